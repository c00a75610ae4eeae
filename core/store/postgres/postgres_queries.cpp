#include <set>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/store/columns.h"
#include "core/store/inbox.h"
#include "core/store/postgres/postgres_inspection.h"
#include "core/store/postgres/postgres_parts.h"
#include "core/store/postgres/sql.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"

namespace motet::store {

namespace {

ExchangedTasks pg_exchanged_tasks(const PgRow &all) {
    ExchangedTasks result;
    for (const std::string_view serial : all.list("canceled")) {
        result.canceled.push_back(pg_number_of(serial));
    }
    for (const auto &[name, tasks] :
         {std::pair("orphans", &result.orphans), {"late_tasks", &result.late}, {"taken", &result.taken}}) {
        for (const PgRow &row : all.rows(name, postgres_sql::found_task_fields)) {
            tasks->push_back(task_in(row));
            tasks->back().data = row.bytes("data");
        }
    }
    for (const std::string_view kind : all.list("backlogged")) {
        result.backlogged.emplace_back(kind);
    }
    result.next_due = all.number("next_due");
    for (const PgRow &row : all.rows("own", postgres_sql::task_run_fields)) {
        result.own.push_back({row.number("serial"), row.number("run")});
    }
    for (const PgRow &row : all.rows("hosts", postgres_sql::task_host_fields)) {
        result.hosts.push_back(task_host_in(row));
    }
    return result;
}

ListedIds pg_listed_ids(const PgRow &row, int32_t most) {
    const std::vector<std::string_view> ids = row.list("listed");
    ListedIds page{std::vector<uint32_t>(ids.size()), std::string(std::ssize(ids) < most ? "" : ids.back())};
    std::ranges::transform(ids, page.hashes.begin(), [](std::string_view id) { return hash_of_id(id); });
    return page;
}

// Returns for each claim whether it has news. Counters do not commit in their order, so they count as seen only with a
// snapshot that has all writes behind them.
std::vector<bool> pg_take_news(const PgRow &row, std::span<const Claim> claims, Poll::Memo &memo) {
    if (memo.horizon != 0 && memo.horizon < row.number("oldest_xid")) {
        memo.seen = memo.next;
        memo.horizon = 0;
    }
    if (memo.horizon == 0) {
        memo.next = {row.number("mark"), row.number("last_id")};
        memo.horizon = row.number("xid");
    }
    std::set<std::pair<std::string_view, int32_t>> parts;
    for (const PgRow &part : row.rows("parts", postgres_sql::part_name_fields)) {
        parts.emplace(part.view("path"), part.small("part"));
    }
    std::vector<bool> has_news(claims.size(), row.is_null("parts"));
    for (size_t at = 0; at < claims.size() && !parts.empty(); ++at) {
        has_news[at] = parts.contains({claims[at].path, claims[at].partition});
    }
    return has_news;
}

void pg_add_index(PgArray &array, const Table &table, const Index &index) {
    array.add_row(PgText{table.name}, PgText{index.stem}, PgText{index.tag}, index.is_unique, PgText{index.columns});
}

class PostgresQueries final : public StoreQueries {
  public:
    PostgresQueries(PostgresConnection &connection, PgFloors &floors) : connection_(connection), floors_(floors) {}

    Result<std::vector<std::shared_ptr<const State>>> load(const Load &load,
                                                           std::vector<LoadedExtra> *extras) override {
        static const Load::Extra kNone;
        PgArray wanted;
        for (size_t at = 0; at < load.actors.size(); ++at) {
            const auto &[path, key] = load.actors[at];
            const auto &[lists, once] = load.extras.empty() ? kNone : load.extras[at];
            const std::string names = joined(lists, ",", [](const TableRef &list) { return list->name; });
            wanted.add_row(PgText{path}, key, PgText{names}, lists.empty() ? "" : sql_key(key), once);
        }
        const auto read = [&](const PgRow &row) {
            if (extras && !load.extras.empty()) {
                auto &[counters, ids, has_once] =
                    extras->emplace_back(LoadedExtra{{}, pg_listed_ids(row, Load::kListed), row.flag("has_once")});
                const std::vector<std::string_view> numbers = row.list("counters");
                for (size_t at = 0; at + 2 < numbers.size(); at += 3) {
                    counters.push_back(
                        {pg_number_of(numbers[at]), pg_number_of(numbers[at + 1]), pg_number_of(numbers[at + 2])});
                }
            }
            return row.is_null("type") ? nullptr : std::make_shared<const State>(state_in(row));
        };
        return connection_.all(
            postgres_sql::load,
            {pg_held(load.claims), load.last.writer, load.last.number, wanted, load.most_bytes, Load::kListed}, read);
    }

    Result<std::vector<Recalled>> recall(const Recall &recall) override {
        PgArray wanted;
        for (const auto &[actor, once, most_listed, after] : recall.ids) {
            wanted.add_row(PgText{actor.path}, actor.key, once, most_listed, after);
        }
        auto id = recall.ids.begin();
        const auto read = [&](const PgRow &row) {
            Recalled found;
            if (!row.is_null("expires")) {
                found.receipt = receipt_in(row);
            }
            if (const int32_t most = id == recall.ids.end() ? 0 : id++->most_listed; most > 0) {
                found.listed = pg_listed_ids(row, most);
            }
            return found;
        };
        return connection_.all(
            postgres_sql::recall,
            {pg_held(recall.claims), recall.last.writer, recall.last.number, wanted, recall.now, recall.most_bytes},
            read);
    }

    Result<std::vector<FoundRows>> scan(const Scan &scan) override {
        PgArray ranges;
        for (const auto &[table, key, first, last, is_reversed, most, most_bytes, writer] : scan.ranges) {
            const std::string first_id = first ? sql_id(*first) : "", last_id = last ? sql_id(*last) : "";
            ranges.add_row(PgText{table->name}, PgText{name_of(table->kind)}, sql_key(key),
                           first ? PgBytes{first_id} : PgBytes{}, last ? PgBytes{last_id} : PgBytes{}, is_reversed,
                           most, most_bytes, writer);
        }
        std::vector<FoundRows> all;
        const auto on_row = [&](const PgRow &row) {
            const std::string_view what = row.view("what");
            if (what == "counter") {
                all.push_back({.counter = {row.number("last"), row.number("trimmed"), row.number("incarnation"),
                                           row.number("writer"), row.number("number")},
                               .reached = row.number("reached")});
            } else if (all.empty() || all.size() > scan.ranges.size()) {
                return;
            } else if (what == "row") {
                all.back().rows.push_back(
                    {raw_id(row.bytes("id"), scan.ranges[all.size() - 1].table->kind), row.bytes("data")});
            } else if (what == "locked") {
                all.back().is_locked = true;
            } else {
                all.back().error = printable(row.view("error"));
            }
        };
        return result_of(
            connection_.run(postgres_sql::scan,
                            {pg_held(scan.claims), scan.last.writer, scan.last.number, ranges, scan.most_bytes},
                            on_row),
            all);
    }

    // A partition is idle until its next reminder, unless it gets a message or a claim changes. So the first request
    // finds the partitions with such news, and the second looks only at those, and at the ones whose time has come. An
    // idle one still gets a look now and then, because an operator can change the tables by hand.
    Result<Polled> poll(const Poll &poll) override {
        constexpr Millis kLongestIdle = 600'000;
        const std::vector<Claim> &claims = *poll.claims;
        Polled found{.memo = poll.memo};
        Poll::Memo &memo = found.memo;
        std::vector<bool> has_news;
        const auto on_news = [&](const PgRow &row) {
            found.concerns_all = row.is_null("era") || !floors_.keep(row.view("era"), claims, poll.now);
            has_news = pg_take_news(row, claims, memo);
        };
        Status status = connection_.run(
            postgres_sql::news, {poll.last.writer, poll.last.number, memo.seen.mark, memo.seen.last_id}, on_news);
        if (!status.ok() || found.concerns_all || has_news.size() != claims.size()) {
            found = {.concerns_all = true};
            return result_of(std::move(status), found);
        }
        memo.idle_until.resize(claims.size());
        PgArray wanted;
        std::vector<size_t> places;
        for (size_t at = 0; at < claims.size(); ++at) {
            if (const Claim &claim = claims[at]; has_news[at] || poll.now >= memo.idle_until[at]) {
                // A busy one can have many canceled reminders ahead, and gets another look anyway.
                const Millis through = last_due(poll.now + (has_news[at] ? 0 : kLongestIdle));
                pg_add_part(wanted, floors_, claim.path, claim.partition, poll.now, claim.owner, through);
                places.push_back(at);
            }
        }
        const auto on_times = [&](const PgRow &row) {
            const std::vector<std::string_view> times = row.list("times");
            for (size_t at = 0; at < std::min(times.size(), places.size()); ++at) {
                if ((memo.idle_until[places[at]] = pg_number_of(times[at])) == 0) {
                    found.places.push_back(places[at]);
                }
            }
        };
        status =
            places.empty() ? Status() : connection_.run(postgres_sql::poll, {wanted, last_due(poll.now)}, on_times);
        memo.is_quiet = std::ranges::all_of(memo.idle_until, [&](Millis time) { return time > last_due(poll.now); });
        return result_of(std::move(status), found);
    }

    // Silence counts against the rows only if the server is found at work on them.
    Status rehearse(const Rehearsal &rehearsal) override {
        const PgRowChanges rows(rehearsal.rows);
        const auto mark = static_cast<int64_t>(random_number());
        connection_.limit_next(rehearsal.patience);
        Status status = connection_.run(postgres_sql::rehearse,
                                        {mark, rehearsal.lock_wait / kMillisecond, rows.writes, rows.counters});
        if (status.code() != Code::TIMEOUT) {
            return status;
        }
        const std::string server = connection_.server().start;
        const bool is_same = connection_.open().ok() && connection_.server().start == server;
        const Result<bool> has_run = is_same ? connection_.one(postgres_sql::abandon, {mark},
                                                               [](const PgRow &row) { return row.flag("has_run"); })
                                             : false;
        return has_run.ok() && has_run.value()
                   ? Status(Code::FAILED, "a trigger or index is too slow: " + status.message())
                   : std::move(status);
    }

    Status upload(std::span<const Save> saves) override {
        PgArray numbers(PgType::bigint), data(PgType::bytea);
        for (const Save &save : saves) {
            numbers.add(pg_bigint(save.upload));
            data.add(save.state->data);
        }
        return connection_.run(postgres_sql::upload, {numbers, data, kUploadLife});
    }

    Result<ExchangedTasks> exchange_tasks(const TaskExchange &request) override {
        PgArray ends, offers, lost(PgType::text);
        for (const TaskEnd &end : request.ends) {
            constexpr std::string_view kThen[] = {"succeeds", "fails", "waits", "parks", "returns"};
            ends.add_row(end.serial, end.run, PgText{kThen[static_cast<size_t>(end.then)]}, end.due, end.attempts,
                         end.crashes, PgBytes{null_if_empty(end.error)}, PgBytes{null_if_empty(end.type)}, end.data,
                         PgBytes{null_if_empty(end.origin)}, PgText{end.release});
        }
        for (const TaskExchange::Offer &offer : request.offers) {
            PgArray groups(PgType::bigint);
            std::ranges::for_each(offer.groups, [&](int64_t id) { groups.add(pg_bigint(id)); });
            offers.add_row(PgText{offer.kind}, offer.room, offer.places, offer.cluster_limit, offer.spacing,
                           offer.is_failing, offer.group_limit, PgText{offer.release}, offer.unused_starts, groups,
                           offer.only_returned);
        }
        for (const std::string &node : request.lost) {
            lost.add(node);
        }
        return connection_.one(postgres_sql::exchange_tasks,
                               {request.node, request.now, request.nonce, request.lasts, ends, request.leaves,
                                request.renews, lost, offers, request.tends, request.failure_type, request.most_bytes,
                                request.lists_own, request.lists_hosts},
                               pg_exchanged_tasks);
    }

    Result<std::vector<Moved>> move_inbox(const InboxMove &move) override {
        Status status;
        const auto count_new_posts = [&](const Portion &portion) {
            int64_t count = 0;
            if (status.ok()) {
                status =
                    connection_.run(postgres_sql::count_new_posts, {portion.first_id, portion.last_id, portion.nonce},
                                    [&](const PgRow &row) { count = row.number("count"); });
            }
            return count;
        };
        std::vector<Moved> all;
        PgArray queues;
        for (const InboxQueue &queue : move.queues) {
            all.push_back(pace_queue(queue, move.most, count_new_posts));
            queues.add_row(PgText{queue.entity}, queue.is_background, all.back().waits);
        }
        if (!status.ok()) {
            return status;
        }
        std::vector<PgArray> listed(all.size());
        status = connection_.run(postgres_sql::list_inbox, {queues, move.most}, [&](const PgRow &row) {
            if (const auto at = static_cast<size_t>(row.number("queue") - 1); at >= all.size()) {
                std::ranges::for_each(all, [](Moved &each) { each.is_locked = true; });
            } else {
                const Message post = post_of_row(move.queues[at], row.bytes("key"), row.view("traceparent"));
                const std::string &key = all[at].keys.emplace_back(post.actor.key);
                listed[at].add_row(row.number("id"), row.bytes("key"), key, pg_hash_of(key), post.line, post.trace);
            }
        });
        for (size_t at = 0; at < all.size() && status.ok(); ++at) {
            const InboxQueue &queue = move.queues[at];
            const auto on_moved = [&](const PgRow &row) {
                all[at].portions.push_back({row.number("first_id"), row.number("last_id"), move.nonce});
                all[at].is_locked = row.flag("is_locked");
            };
            if (!all[at].keys.empty()) {
                status = connection_.run(postgres_sql::move_inbox,
                                         {queue.entity, queue.is_background, queue.path, queue.count, listed[at],
                                          kInboxSuffix, move.origin, move.now, move.nonce},
                                         on_moved);
            }
        }
        return result_of(std::move(status), all);
    }

    Result<std::vector<RecordedSchema>> exchange_schemas(const SchemaExchange &request) override {
        PgArray added, classes(PgType::text);
        for (const auto &[of_class, fingerprint, is_hosted, json] : request.added) {
            added.add_row(PgText{of_class}, PgText{fingerprint}, is_hosted, json);
        }
        for (const std::string &of_class : request.classes) {
            classes.add(of_class);
        }
        std::vector<RecordedSchema> found;
        Status status = request.added.empty() ? Status() : connection_.run(postgres_sql::record_schemas, {added});
        if (status.ok() && !request.classes.empty()) {
            status = connection_.run(postgres_sql::schemas_of_classes, {classes, SchemaExchange::kMaxListed},
                                     [&](const PgRow &row) { found.push_back(recorded_schema_in(row)); });
        }
        return result_of(std::move(status), found);
    }

    Result<int32_t> number_release(const Release &release) override {
        return connection_.one(postgres_sql::number_release, {release.path, release.names, release.number},
                               [](const PgRow &row) { return row.small("its_number"); });
    }

    Status heartbeat(const Heartbeat &heartbeat) override {
        return connection_.run(postgres_sql::heartbeat, {heartbeat.node, heartbeat.lasts});
    }

    Result<bool> has_node(const std::string &node, Millis) override {
        return connection_.one(postgres_sql::has_node, {node}, [](const PgRow &row) { return row.flag("lasts"); });
    }

    Result<bool> has_host(const std::string &path, Millis) override {
        return connection_.one(postgres_sql::has_host, {path}, [](const PgRow &row) { return row.flag("lasts"); });
    }

    Status create_tables(std::span<const TableRef> tables) override {
        PgArray wanted, indexes;
        for (const TableRef &table : tables) {
            wanted.add_row(PgText{table->name}, PgText{table->path}, PgText{table->collection},
                           PgText{name_of(table->kind)});
            for (const Index &index : table->indexes) {
                pg_add_index(indexes, *table, index);
            }
        }
        return connection_.run(postgres_sql::create_tables, {wanted, indexes});
    }

    Result<TableIndexes> list_indexes(const Table &table) override {
        return connection_.one(postgres_sql::list_indexes, {table.name}, [](const PgRow &row) {
            const std::vector<std::string_view> valid = row.list("valid"), enforced = row.list("enforced");
            return TableIndexes{{valid.begin(), valid.end()},
                                printable(row.view("unique_one")),
                                row.flag("is_busy"),
                                printable(row.view("blocker")),
                                {enforced.begin(), enforced.end()}};
        });
    }

    Status make_way(const Table &table) override { return connection_.run(postgres_sql::make_way, {table.name}); }

    // After a failure it drops the invalid index, which would slow down each write; see motet.next_of_build().
    Status build_index(const Table &table, const Index &index) override {
        PgArray wanted;
        pg_add_index(wanted, table, index);
        const uint64_t builder = random_number();
        for (Status failure;;) {
            Result<std::string> next = connection_.one(
                postgres_sql::continue_build, {wanted, builder, !failure.ok(), failure.code() == Code::REFUSAL},
                [](const PgRow &row) { return row.bytes("statement"); });
            if (!next.ok() || next.value().empty()) {
                return std::move(failure.ok() ? next.status() : failure);
            }
            if (Status status = connection_.run_unlimited(next.value()); failure.ok()) {
                failure = std::move(status);
            } else if (!status.ok()) {
                return failure;
            }
        }
    }

    Result<std::vector<FormerTable>> list_tables(const std::string &path) override {
        return connection_.all(postgres_sql::list_tables, {path},
                               [&](const PgRow &row) { return FormerTable{table_in(row, path), row.flag("exists")}; });
    }

    Result<std::vector<Published>> list_published(const std::string &path) override {
        return connection_.all(postgres_sql::list_published, {path},
                               [&](const PgRow &row) { return Published{path, row.small("part"), row.bytes("form")}; });
    }

    Result<std::vector<std::string>> list_row_keys(const Table &table, const std::optional<std::string> &after,
                                                   int32_t most) override {
        std::vector<std::string> keys;
        const auto on_row = [&](const PgRow &row) {
            if (std::optional<std::string> key = raw_key(row.view("key"))) {
                keys.push_back(std::move(*key));
            }
        };
        const std::optional<std::string> first = after ? std::optional(sql_key(*after)) : std::nullopt;
        return result_of(connection_.run(postgres_sql::list_row_keys, {table.name, first, most}, on_row), keys);
    }

    Result<std::vector<StoredState>> list_states(const StateQuery &query) override {
        return connection_.all(
            postgres_sql::list_states,
            {null_if_empty(query.path), query.after.path, query.after.key, query.most, query.most_bytes},
            [](const PgRow &row) { return StoredState{{row.bytes("path"), row.bytes("key")}, state_in(row)}; });
    }

    Result<std::vector<std::string>> list_keys(const ActorId &first, int32_t most) override {
        return connection_.all(postgres_sql::list_keys, {first.path, first.key, most},
                               [](const PgRow &row) { return row.bytes("key"); });
    }

    Result<Survey> survey(std::span<const Claim> claims, Millis now) override {
        PgArray wanted;
        for (const Claim &claim : claims) {
            pg_add_part(wanted, floors_, claim.path, claim.partition, now, int32_t{0});
        }
        Survey survey;
        const auto on_messages = [&](const PgRow &row) {
            if (!row.is_null("parked")) {
                survey.parked = row.number("parked");
                survey.cost += survey.parked;
            } else if (survey.partitions.size() < claims.size()) {
                survey.partitions.push_back({row.number("outside_backlogs") + row.number("in_backlogs"),
                                             row.number("bytes"), row.number("since"), row.bytes("oldest_key"),
                                             row.bytes("oldest_error"), awaits_release(row.bytes("oldest_error"))});
                survey.cost += row.number("outside_backlogs") + row.number("backlogs") +
                               std::min(row.number("backlogs"), Waiting::kMaxSearched) * kSurveyCostOfBacklog;
            }
        };
        const auto on_tasks = [&](const PgRow &row) { survey.tasks.push_back(tasks_of_kind_in(row)); };
        Status status = connection_.run(
            postgres_sql::survey,
            {wanted, last_due(now), Waiting::kMaxCounted, Waiting::kMaxSearched, Survey::kMaxParked}, on_messages);
        return result_of(status.ok() ? connection_.run(postgres_sql::survey_tasks, {now}, on_tasks) : std::move(status),
                         survey);
    }

    Result<Inspection> inspect(std::span<const std::string> paths, Millis now) override {
        Inspection found;
        return result_of(pg_inspect(connection_, paths, now, found), found);
    }

    Result<std::vector<Holder>> find_blockers() override {
        std::vector<Holder> found;
        return result_of(pg_find_blockers(connection_, found), found);
    }

  private:
    PostgresConnection &connection_;
    PgFloors &floors_;
};

}  // namespace

std::unique_ptr<StoreQueries> make_postgres_queries(PostgresConnection &connection, PgFloors &floors) {
    return std::make_unique<PostgresQueries>(connection, floors);
}

}  // namespace motet::store
