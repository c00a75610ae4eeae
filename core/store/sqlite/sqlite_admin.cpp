#include <unistd.h>

#include <algorithm>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/base/user.h"
#include "core/store/columns.h"
#include "core/store/keys.h"
#include "core/store/row_rules.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sql.h"
#include "core/store/sqlite/sqlite_members.h"
#include "core/store/sqlite/sqlite_parts.h"

namespace motet::store {

namespace {

class SqliteAdmin final : public StoreAdmin, SqliteTables {
  public:
    SqliteAdmin(SqliteFile &file, StoreCommits &commits) : SqliteTables(file), commits_(commits) {}

    Result<KeyView> view_key(const KeyQuery &query) override {
        const std::string &path = query.actor.path;
        const Blob key{query.actor.key};
        file_.begin_read();
        KeyView view;
        if (auto row = file_.query(sqlite_sql::find_state, path, key); row.next()) {
            view.state = std::make_shared<const State>(state_in(row));
            view.saved = row.number("saved");
        }
        rows_.view_key(query, view);
        for (auto rows =
                 file_.query(sqlite_sql::tasks_of_key, path, key, query.most + 1, query.most_bytes, query.most_read);
             rows.next();) {
            view.tasks.push_back(viewed_task_in(rows, query.actor));
        }
        view.named = describe(ids_of(sqlite_sql::all_named, path, key, query.most_read), false, query);
        view.waiting = list_waiting(query);
        view.sent = list_sent(query);
        return file_.finish(std::move(view));
    }

    Result<std::shared_ptr<const State>> put(const Put &put, const Change &by) override {
        const ActorId &actor = put.actor;
        begin_revision();
        std::shared_ptr<const State> former = find_state(actor);
        if (!former) {
            return file_.finish(std::move(former));
        }
        file_.run(sqlite_sql::save_state, actor.path, Blob{actor.key}, put.type, put.version.value_or(former->version),
                  Blob{put.data}, put.now);
        suspend(actor, false);
        note(by, actor);
        file_.run(sqlite_sql::wake_lines, actor.path, backlog_of(actor.key));
        RowChanges changes;
        if (TableRef table = rows_.table_of_state(actor.path)) {
            changes.rows = {{std::move(table), actor.key, 0, std::make_shared<const Row>(Row{"", put.json})}};
        }
        if (put.republishes) {
            changes.published = {{actor.path, partition_of(actor), ""}};
        }
        return write_and_finish(changes, put.now, std::move(former));
    }

    // To find the sent posts it reads all messages, so it does that before it takes the turn to write.
    Result<Erased> erase(const Erasure &erasure, const Change &by) override {
        const ActorId &actor = erasure.actor;
        const std::vector<int64_t> sent = erasure.anonymous.empty()
                                              ? std::vector<int64_t>()
                                              : ids_of(sqlite_sql::all_sent, actor.path, Blob{actor.key});
        begin_revision();
        note(by, actor);
        for (const int64_t id : sent) {
            file_.run(sqlite_sql::forget_sender, id, Blob{erasure.anonymous});
        }
        Erased erased{.after = erasure.after};
        if (!erasure.anonymous.empty()) {
            const std::string entity = actor.path.substr(actor.path.rfind('/') + 1);
            erased.count = file_.run(sqlite_sql::erase_inbox_rows, entity, sql_key(actor.key));
        }
        const int64_t posts = erase_posts(actor, erasure.most);
        const int64_t replies = posts < erasure.most ? erase_replies(erasure, false, erased.after) : 0;
        erased.count += posts + replies;
        erased.has_more = std::max(posts, replies) >= erasure.most;
        if (posts > 0 || !erased.has_more) {
            suspend(actor, true);
        }
        const RowChanges clear{.clears = {{actor.path, actor.key, ""}}};
        if (erased.has_more && !erasure.anonymous.empty()) {
            file_.run(sqlite_sql::begin_trial);
            if (Status rejection = rows_.write(clear, erasure.now); !rejection.ok()) {
                return file_.reject(std::move(rejection));
            }
            file_.run(sqlite_sql::undo_trial);
        }
        if (erased.has_more) {
            return file_.finish(std::move(erased));
        }
        std::string from_the_first;
        erased.count += erase_replies(erasure, true, from_the_first);
        file_.run(sqlite_sql::delete_state, actor.path, Blob{actor.key});
        messages_.erase_named(actor);
        tasks_.cancel(actor.path, actor.key, "");
        return write_and_finish(clear, erasure.now, std::move(erased));
    }

    Result<Unfinished> finish_edit(const ActorId &actor, Millis now) override {
        const auto own_clears = [&] {
            std::vector<Clear> clears = rows_.list_clears();
            std::erase_if(clears, [&](const Clear &each) { return each.path != actor.path || each.key != actor.key; });
            return clears;
        };
        file_.begin_write();
        if (Status rejection = rows_.write({.clears = own_clears()}, now); !rejection.ok()) {
            return file_.reject(std::move(rejection));
        }
        const int32_t partition = partition_of(actor);
        file_.run(sqlite_sql::revoke_abandoned_claim, actor.path, partition, now);
        file_.run(sqlite_sql::forget_outdated_edits);
        const bool awaits_owner = file_.number(sqlite_sql::has_edits, actor.path, partition) != 0;
        return file_.finish(!own_clears().empty() ? Unfinished::rows
                            : awaits_owner        ? Unfinished::owner
                                                  : Unfinished::nothing);
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        std::vector<StoredMessage> page;
        int64_t bytes = 0;
        visit_messages(query, [&](const SqliteFile::Rows &row) {
            bytes += std::ssize(page.emplace_back(message_in(row)).message.data);
            return std::ssize(page) < query.most && bytes < query.most_bytes;
        });
        return file_.finish(std::move(page));
    }

    Result<int64_t> retry(const Selection &selection, const Change &by) override {
        begin_revision();
        const std::vector<int64_t> ids = select({true, selection.id, selection.path, selection.key});
        note_selected(by, ids, selection);
        if (!selection.id) {
            file_.run(sqlite_sql::record_lines, by.time, author(by), by.what, selection.path, selection.key.has_value(),
                      Blob{selection.key.value_or("")});
        }
        int64_t count =
            change_all(sqlite_sql::resume_tasks, selection) + change_all(sqlite_sql::retry_lines, selection);
        for (const int64_t id : ids) {
            count += file_.run(sqlite_sql::retry_message, id);
        }
        return file_.finish(count);
    }

    Result<int64_t> discard(const Selection &selection, const Change &by) override {
        begin_revision();
        const std::vector<int64_t> ids = select(selection);
        note_selected(by, ids, selection);
        for (const int64_t id : ids) {
            file_.run(sqlite_sql::revoke_claim_of_message, id);
            discard_row(id);
        }
        return file_.finish(std::ssize(ids) + change_all(sqlite_sql::discard_tasks, selection));
    }

    Status commit_outcomes(const Batch &batch) override { return std::move(commits_.commit(batch).status()); }

    Result<std::vector<ListedTask>> list_tasks(const TaskQuery &query) override {
        std::vector<ListedTask> page;
        const bool with_data = query.most_bytes > 0;
        int64_t bytes = 0;
        for (auto rows =
                 file_.query(sqlite_sql::list_tasks, query.kind, query.status, query.group, query.path, Blob{query.key},
                             query.name, query.type_ending, query.after, query.most, with_data);
             (!with_data || bytes < query.most_bytes) && rows.next();) {
            bytes += std::ssize(page.emplace_back(listed_task_in(rows)).task.data);
        }
        return file_.finish(std::move(page));
    }

    Result<int64_t> retry_tasks(std::span<const int64_t> serials, Millis now, const Change &by) override {
        file_.begin_write();
        std::vector<int64_t> changed;
        for (const int64_t serial : serials) {
            if (file_.run(sqlite_sql::end_pause_of_task, serial, now) > 0 ||
                file_.run(sqlite_sql::resume_task, serial) > 0) {
                changed.push_back(serial);
            }
        }
        note_all(sqlite_sql::record_tasks, by, changed);
        return file_.finish(int64_t{std::ssize(changed)});
    }

    Result<int64_t> fail_tasks(std::span<const int64_t> serials, const Message &failure, const Change &by) override {
        file_.begin_write();
        const int64_t count = std::ranges::count_if(
            serials, [this](int64_t serial) { return file_.number(sqlite_sql::has_task, serial) != 0; });
        note_all(sqlite_sql::record_tasks, by, serials);
        tasks_.fail(serials, failure.type, failure.data, failure.stored, failure.nonce);
        return file_.finish(count);
    }

    Result<bool> pause_kind(const std::string &kind, bool is_paused, const Change &by) override {
        file_.begin_write();
        const bool is_known = file_.run(sqlite_sql::pause_kind, kind, is_paused) > 0;
        if (is_known) {
            note(by, {});
        }
        return file_.finish(is_known);
    }

    Result<bool> ignore(const std::string &path, std::span<const std::string> names, const Change &by) override {
        begin_revision();
        const bool is_known = file_.run(sqlite_sql::revoke_claims_of_path, path) > 0;
        if (is_known) {
            for (const std::string &name : names) {
                file_.run(sqlite_sql::ignore, path, name);
            }
            note(by, {path, ""});
        }
        return file_.finish(is_known);
    }

    Result<std::vector<StoredPath>> list_paths(const PathQuery &query) override {
        std::vector<StoredPath> page;
        for (std::string path = query.after;
             std::ssize(page) < query.most && !(path = text_of("path", sqlite_sql::path_after, path)).empty();) {
            std::string host = text_of("node", sqlite_sql::host_of, path, query.now);
            if ((host.empty() || !query.only_unhosted) && file_.number(sqlite_sql::has_data, path) != 0) {
                page.push_back({path, std::move(host)});
            }
        }
        return file_.finish(std::move(page));
    }

    Result<Fork> fork(Millis now, const Change &by) override {
        begin_revision();
        Fork forked{text_of("node", sqlite_sql::any_node, now)};
        if (forked.host.empty()) {
            file_.run(sqlite_sql::delete_all_backlogs);
            forked.paused = file_.run(sqlite_sql::pause_messages, kPausedByFork);
            file_.run(sqlite_sql::delete_all_task_hosts);
            file_.run(sqlite_sql::delete_all_canceled_tasks);
            forked.paused += file_.run(sqlite_sql::pause_tasks, kPausedByFork);
            forked.deleted = file_.run(sqlite_sql::empty_inbox);
            file_.run(sqlite_sql::forget_owners);
            note(by, {});
            file_.run(sqlite_sql::set_store_id, store_id_of(random_number()));
            file_.fail(file_.path().empty() ? Status() : forget_sqlite_members(file_.path()));
        }
        return file_.finish(std::move(forked));
    }

    Status record(const Change &change) override {
        file_.begin_write();
        note(change, change.actor);
        return file_.finish();
    }

    Result<std::vector<Change>> list_changes(const ChangeQuery &query) override {
        const auto &[path, key, before, number, most] = query;
        std::vector<Change> page;
        for (auto rows = key ? file_.query(sqlite_sql::changes_of_key, path, Blob{*key}, before, number, most)
                             : file_.query(sqlite_sql::changes_of_path, path, before, number, most);
             rows.next();) {
            page.push_back(change_in(rows));
        }
        return file_.finish(std::move(page));
    }

    Status backup(const std::string &file) override { return file_.copy_to(file); }

  private:
    static std::string author(const Change &by) { return by.who.empty() ? "user " + name_of_user(geteuid()) : by.who; }

    void note(const Change &by, const ActorId &actor) {
        file_.run(sqlite_sql::record, by.time, author(by), by.what, actor.path, Blob{actor.key});
    }

    void note_all(const char *sql, const Change &by, std::span<const int64_t> ids) {
        const std::string list = "[" + joined(ids, ",", [](int64_t id) { return std::to_string(id); }) + "]";
        file_.run(sql, by.time, author(by), by.what, list);
    }

    // Records these messages, and the parked tasks of a selection.
    void note_selected(const Change &by, std::span<const int64_t> ids, const Selection &selection) {
        note_all(sqlite_sql::record_messages, by, ids);
        if (!selection.id) {
            note_all(sqlite_sql::record_tasks, by,
                     ids_of(sqlite_sql::parked_tasks_of, selection.path, selection.key.has_value(),
                            Blob{selection.key.value_or("")}));
        }
    }

    template <typename... Values> std::vector<int64_t> ids_of(const char *sql, const Values &...values) {
        std::vector<int64_t> ids;
        for (auto rows = file_.query(sql, values...); rows.next();) {
            ids.push_back(rows.number("id"));
        }
        return ids;
    }

    // Returns a column of the first row; an empty text if there is none.
    template <typename... Values> std::string text_of(const char *column, const char *sql, const Values &...values) {
        auto row = file_.query(sql, values...);
        return row.next() ? row.bytes(column) : "";
    }

    template <typename T> Result<T> write_and_finish(const RowChanges &changes, Millis now, T value) {
        Status rejection = rows_.write(changes, now);
        return rejection.ok() ? file_.finish(std::move(value)) : file_.reject(std::move(rejection));
    }

    int32_t partition_of(const ActorId &actor) { return partition_of_key(actor.key, messages_.count_of(actor.path)); }

    void suspend(const ActorId &actor, bool is_erased) {
        const int32_t partition = partition_of(actor);
        file_.run(sqlite_sql::suspend_claim, actor.path, partition);
        file_.run(sqlite_sql::note_edit, actor.path, partition, Blob{actor.key}, is_erased);
    }

    // Returns the queues and due times at which posts for an actor can be, the newest posts first. Without claims, each
    // sender has guessed the number of partitions.
    std::vector<MessageId> places_of_posts(const ActorId &actor, int64_t most_lines) {
        std::vector<int32_t> partitions;
        if (messages_.count_of(actor.path) > 0) {
            partitions = {partition_of(actor)};
        } else {
            for (MessageId queue{actor.path, -1}; to_next_queue(file_, queue) && queue.path == actor.path;
                 queue.backlog = INT64_MAX) {
                partitions.push_back(queue.partition);
            }
        }
        std::vector<MessageId> places;
        for (const int32_t partition : partitions) {
            places.insert(places.end(),
                          {{actor.path, partition, 0, kPost}, {actor.path, partition, backlog_of(actor.key), kPost}});
            for (const int64_t line : ids_of(sqlite_sql::lines_of_key, actor.path, backlog_of(actor.key), most_lines)) {
                places.push_back({actor.path, partition, line, kPost});
            }
            places.push_back({actor.path, partition, 0, kParked});
        }
        return places;
    }

    KeyView::Messages describe(std::vector<int64_t> ids, bool is_partial, const KeyQuery &query) {
        KeyView::Messages messages{{}, is_partial};
        ids.resize(std::min(ids.size(), static_cast<size_t>(query.most) + 1));
        for (const int64_t id : ids) {
            if (auto row = file_.query(sqlite_sql::find_message, id); row.next()) {
                auto &[message, size] = messages.found.emplace_back(KeyView::Message{message_in(row).message});
                if (size = std::ssize(message.data); size > query.most_bytes) {
                    std::string().swap(message.data);
                }
            }
        }
        return messages;
    }

    KeyView::Messages list_waiting(const KeyQuery &query) {
        std::vector<int64_t> ids;
        bool is_partial = false;
        for (const MessageId &at : places_of_posts(query.actor, query.most_read)) {
            int32_t left = query.most_read;
            for (auto rows = file_.query(sqlite_sql::queue_of_posts, at.path, at.partition, at.backlog, at.due);
                 left > 0 && rows.next(); --left) {
                if (rows.flag("is_post") && rows.bytes("key") == query.actor.key) {
                    ids.push_back(rows.number("id"));
                }
            }
            is_partial = is_partial || left == 0;
        }
        std::ranges::sort(ids);
        return describe(std::move(ids), is_partial, query);
    }

    // It steps from queue to queue in the index, so that reminders cost nothing.
    KeyView::Messages list_sent(const KeyQuery &query) {
        std::vector<int64_t> ids;
        int32_t left = query.most_read;
        for (MessageId at{"", -1}; left > 0 && to_next_queue(file_, at); --left) {
            for (const Millis due : {kPost, kParked}) {
                for (auto rows = file_.query(sqlite_sql::queue_of_posts, at.path, at.partition, at.backlog, due);
                     left > 0 && rows.next(); --left) {
                    if (ActorId{rows.bytes("sender_path"), rows.bytes("sender_key")} == query.actor) {
                        ids.push_back(rows.number("id"));
                    }
                }
            }
        }
        std::ranges::sort(ids);
        return describe(std::move(ids), left <= 0, query);
    }

    // The actor can go on between two rounds. It must not get a post without the earlier ones, so the newest go first.
    int64_t erase_posts(const ActorId &actor, int32_t most) {
        std::vector<int64_t> ids;
        for (const MessageId &at : places_of_posts(actor, INT64_MAX)) {
            for (auto rows =
                     file_.query(sqlite_sql::newest_posts, at.path, at.partition, at.backlog, at.due, Blob{actor.key});
                 std::ssize(ids) < most && rows.next();) {
                ids.push_back(rows.number("id"));
            }
        }
        std::ranges::for_each(ids, [this](int64_t id) { discard_row(id); });
        return std::ssize(ids);
    }

    // A receipt without a type belongs to a post that can still be handled, until the last round.
    int64_t erase_replies(const Erasure &erasure, bool is_last, std::string &after) {
        const std::string first = after;
        std::vector<int64_t> places;
        for (auto rows = file_.query(sqlite_sql::replies_to_erase, erasure.actor.path, Blob{erasure.actor.key},
                                     Blob{first}, is_last, Blob{erasure.reply.data});
             (is_last || std::ssize(places) < erasure.most) && rows.next();) {
            places.push_back(rows.number("place"));
            after = rows.bytes("once");
        }
        for (const int64_t place : places) {
            file_.run(sqlite_sql::replace_reply, place, erasure.reply.type, Blob{erasure.reply.data});
        }
        return std::ssize(places);
    }

    // It ignores the limits of the query, and ends when `visit` returns false.
    void visit_messages(const MessageQuery &query, const auto &visit) {
        const MessageId after = query.after.path < query.path ? MessageId{query.path} : query.after;
        const char *const sql = query.only_parked    ? sqlite_sql::parked_after
                                : query.only_failing ? sqlite_sql::failing_after
                                                     : sqlite_sql::messages_after;
        for (auto rows = file_.query(sql, after.path, after.partition, after.backlog, after.due, after.id);
             rows.next() && (query.path.empty() || rows.bytes("path") == query.path);) {
            if ((!query.key || rows.bytes("key") == *query.key) && !visit(rows)) {
                return;
            }
        }
    }

    std::vector<int64_t> select(const Selection &selection) {
        const auto &[only_parked, id, path, key] = selection;
        std::vector<int64_t> ids;
        if (!id) {
            visit_messages({path, key, only_parked}, [&](const SqliteFile::Rows &row) {
                ids.push_back(row.number("id"));
                return true;
            });
        } else if (auto row = file_.query(sqlite_sql::find_message, id->first);
                   row.next() && row.number("nonce") == id->second && (!only_parked || row.number("due") == kParked) &&
                   (path.empty() || row.bytes("path") == path) && (!key || row.bytes("key") == *key)) {
            ids.push_back(id->first);
        }
        return ids;
    }

    // Runs a statement that takes the path and the key of a selection, unless that names one message.
    int64_t change_all(const char *sql, const Selection &selection) {
        return selection.id
                   ? 0
                   : file_.run(sql, selection.path, selection.key.has_value(), Blob{selection.key.value_or("")});
    }

    // It leaves the claim alone.
    void discard_row(int64_t id) {
        file_.run(sqlite_sql::wake_line_of_message, id);
        if (file_.run(sqlite_sql::park_discarded, id) == 0) {
            messages_.erase(id, file_.number(sqlite_sql::due_of_message, id));
        }
    }

    StoreCommits &commits_;
};

}  // namespace

std::unique_ptr<StoreAdmin> make_sqlite_admin(SqliteFile &file, StoreCommits &commits) {
    return std::make_unique<SqliteAdmin>(file, commits);
}

}  // namespace motet::store
