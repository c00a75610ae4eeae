#include "core/store/postgres/postgres_members.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/sql.h"

namespace motet::store {

namespace {

TableContent pg_table_content(const PgRow &answer) {
    const auto number = [](const PgRow &row, const char *name) { return static_cast<uint64_t>(row.number(name)); };
    TableContent content{
        answer.bytes("c_era"), answer.flag("c_settled"), number(answer, "c_founded"), number(answer, "c_version"), {}};
    for (const PgRow &row : answer.rows("c_rows", postgres_sql::member_row_fields)) {
        content.rows.push_back({number(row, "uid"),
                                row.bytes("address"),
                                number(row, "since"),
                                number(row, "beat"),
                                row.number("wait_ns"),
                                row.flag("evicted"),
                                {},
                                false});
        for (std::string_view uids = row.view("unreachable"); uids.size() >= 8; uids.remove_prefix(8)) {
            content.rows.back().unreachable.push_back(static_cast<uint64_t>(pg_number_of(uids.substr(0, 8))));
        }
    }
    return content;
}

KeyRow pg_key_row(const PgRow &row) {
    using Kind = KeyRow::Kind;
    const std::string_view kind = row.view("kind");
    return {kind == "member"     ? Kind::member
            : kind == "client"   ? Kind::client
            : kind == "operator" ? Kind::operator_
            : kind == "reader"   ? Kind::reader
                                 : Kind::locked_out,
            row.bytes("key"), row.bytes("address"), row.bytes("login")};
}

class PostgresMembers final : public MemberTable {
  public:
    PostgresMembers(std::string name, const std::string &url, std::string cluster, Nanos timeout, std::string key)
        : name_(std::move(name)), cluster_(std::move(cluster)), timeout_ms_(std::to_string(timeout / kMillisecond)),
          keys_{std::move(key)}, connection_(url, timeout) {}

    std::string name() const override { return name_; }
    std::vector<std::string> hosts() override { return connection_.hosts(); }

    Result<TableContent> run(const TableRound &round) override {
        TableContent content;
        Status status = connected(Opener::node, [&] { return call(round, content); });
        return status.ok() ? Result<TableContent>(std::move(content)) : std::move(status);
    }

    Result<std::vector<KeyRow>> read_keys(const KeyRound &round) override {
        std::vector<KeyRow> rows;
        const auto take = [&rows](const PgRow &answer) {
            rows.clear();
            std::ranges::transform(answer.rows("c_rows", postgres_sql::key_row_fields), std::back_inserter(rows),
                                   pg_key_row);
        };
        keys_ = round.keys.empty() ? keys_ : round.keys;
        Status status = round.client.empty() ? connected(Opener::node, [&] { return member_keys(round, take); })
                                             : connected(Opener::visitor, [&] { return client_keys(round, take); });
        return status.ok() ? Result<std::vector<KeyRow>>(std::move(rows)) : std::move(status);
    }

    Result<std::vector<KeyRow>> list_members() override {
        std::vector<KeyRow> rows;
        Status status = as_operator([&] {
            return connection_.run(postgres_sql::list_members, {}, [&rows](const PgRow &row) {
                rows.push_back({KeyRow::Kind::member, row.bytes("key"), row.bytes("address"), ""});
            });
        });
        return status.ok() ? Result<std::vector<KeyRow>>(std::move(rows)) : std::move(status);
    }

    Status add_operator(const std::string &key, const std::string &member) override {
        return as_operator(
            [&] { return connection_.run(postgres_sql::add_operator, {key, member, kClientRowLife / kMillisecond}); });
    }

    void interrupt() override { connection_.interrupt(); }

  private:
    template <typename Request> Status as_operator(const Request &request) {
        Status status = is_open_ ? Status() : open_as_operator();
        if (status.ok()) {
            status = request();
        }
        is_open_ = status.ok();
        return status;
    }

    // The database enforces the rights. They are read here only for a better error.
    Status open_as_operator() {
        Status status = connection_.open();
        std::optional<bool> may_read;
        if (status.ok()) {
            status = connection_.run(postgres_sql::may_read_members, {},
                                     [&](const PgRow &row) { may_read = row.flag("may_read"); });
        }
        if (!status.ok()) {
            return status;
        }
        if (may_read != true) {
            return may_read ? Status(Code::UNTRUSTED, "this login may not read the table of members; use the "
                                                      "cluster.url of the members, and not that of a client")
                            : Status(Code::NOT_FOUND);
        }
        return migrate(connection_, postgres_member_formats(), Opener::visitor);
    }

    template <typename Request> Status connected(Opener opener, const Request &request) {
        Status status = is_open_ ? Status() : open(opener);
        if (status.ok()) {
            status = request();
        }
        is_open_ = status.ok();
        if (status.code() == Code::TIMEOUT) {
            return Status(Code::TIMEOUT, "no answer within " + timeout_ms_ + " ms (cluster.quorum-lease.duration)");
        }
        return status;
    }

    // A changed key is offered at each read, because a standby that takes over may still have the old one. The UPDATE
    // writes nothing if the row is right.
    Status member_keys(const KeyRound &round, const auto &take) {
        Status status;
        if (!round.keys.empty()) {
            status = connection_.run(postgres_sql::set_member_key, {cluster_, round.uid, joined(keys_, " ")});
        }
        return status.ok() ? connection_.run(postgres_sql::peer_keys, {cluster_, timeout_ms_}, take)
                           : std::move(status);
    }

    Status client_keys(const KeyRound &round, const auto &take) {
        Status status;
        for (auto key = keys_.begin(); key != keys_.end() && status.ok(); ++key) {
            status = connection_.run(postgres_sql::client_keys,
                                     {cluster_, timeout_ms_, *key, round.client, kClientRowLife / kMillisecond}, take);
        }
        return status;
    }

    Status open(Opener opener) {
        const Formats formats = postgres_member_formats();
        Status status = connection_.open();
        if (status.ok()) {
            const std::string script = postgres_creation("members", postgres_sql::members_script, formats);
            status = create_if_missing(connection_, "members", script, has_existed_);
        }
        has_existed_ = has_existed_ || status.ok();
        return status.ok() ? migrate(connection_, formats, opener) : std::move(status);
    }

    Status call(const TableRound &round, TableContent &content) {
        const char *kind = round.kind == TableRound::Kind::join    ? "join"
                           : round.kind == TableRound::Kind::leave ? "leave"
                                                                   : "renew";
        std::string unreachable;
        for (const uint64_t uid : round.unreachable) {
            unreachable += pg_bigint(static_cast<int64_t>(uid));
        }
        PgArray removals;
        for (const TableRound::Removal &removal : round.remove) {
            removals.add_row(static_cast<int64_t>(removal.uid), static_cast<int64_t>(removal.beat));
        }
        PgArray evictions(PgType::bigint);
        for (const uint64_t uid : round.evict) {
            evictions.add(pg_bigint(static_cast<int64_t>(uid)));
        }
        return connection_.run(postgres_sql::member_round,
                               {cluster_, timeout_ms_, kind, round.uid, round.address, round.wait, unreachable,
                                round.era, round.settle, removals, evictions, round.min_version, joined(keys_, " ")},
                               [&content](const PgRow &answer) { content = pg_table_content(answer); });
    }

    const std::string name_;
    const std::string cluster_;
    const std::string timeout_ms_;
    std::vector<std::string> keys_;
    PostgresConnection connection_;
    bool is_open_ = false;
    bool has_existed_ = false;
};

}  // namespace

Result<std::unique_ptr<MemberTable>> make_postgres_members(const std::string &url, const std::string &cluster,
                                                           Nanos timeout, const std::string &key) {
    Result<std::string> name = postgres_name_of("cluster.url", url);
    if (!name.ok()) {
        return std::move(name.status());
    }
    return std::unique_ptr<MemberTable>(std::make_unique<PostgresMembers>(name.value(), url, cluster, timeout, key));
}

Formats postgres_member_formats() {
    return {.subject = "the table of members",
            .table = "motet.member_formats",
            .lock = "motet.clusters",
            .routines = postgres_sql::members_script};
}

}  // namespace motet::store
