#include "core/store/postgres/postgres_members.h"

#include <optional>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"

namespace motet::store {

namespace {

// The first format; changes belong in postgres_member_formats(), whose migrations end this block. The procedure is
// apply_round() in SQL. The advisory lock is that with which the store creates the schema. Nothing else takes it.
//
// - A round that only renews locks only its own row. Any other one first locks the row of its cluster, so two rounds
//   cannot deadlock, and of two joins the later one sees the earlier one.
// - The era is the start of the server, so it also changes when a standby takes over: that has started at another
//   microsecond, and a server cannot become a standby again without a restart. The functions of the WAL would show a
//   promotion too, but Amazon Aurora refuses them.
// - The era also names the table, so it changes when a dump is restored, even on the same server.
// - Beside an open snapshot, a statement passes over all versions of a row that it finds by its key. So a renewal only
//   locks its member's row, and the beat is a part of the key of another row. Readers stop at the newest one.
// - A renewal waits for the synchronous standby, so it does not succeed on a primary that was replaced.
// - The lock timeout keeps the sessions of rounds that were given up from piling up.
// - client_keys() runs with the rights of its owner, so the login of a client needs no right on any table. Members only
//   read the rows of clients, so a client that keeps a transaction open delays no member.
constexpr const char *kPgMembersCreation = R"(
BEGIN ISOLATION LEVEL READ COMMITTED;
DO $creation$
BEGIN
PERFORM pg_advisory_xact_lock(x'4d6f746574'::bigint);
IF EXISTS (SELECT FROM pg_tables WHERE schemaname = 'motet' AND tablename = 'members') THEN
    RETURN;
ELSIF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'motet') THEN
    CREATE SCHEMA motet;
END IF;
CREATE TABLE motet.clusters (name text PRIMARY KEY, era text NOT NULL, settled bool NOT NULL, founded bigint NOT NULL,
    version bigint NOT NULL);
CREATE TABLE motet.members (cluster text, uid bigint, address text NOT NULL, since bigint NOT NULL,
    wait_ns bigint NOT NULL, evicted bool NOT NULL, unreachable bytea NOT NULL, key text NOT NULL,
    workers text NOT NULL, PRIMARY KEY (cluster, uid)) WITH (fillfactor = 20, vacuum_truncate = off);
CREATE TABLE motet.beats (cluster text, uid bigint, beat bigint, PRIMARY KEY (cluster, uid, beat))
    WITH (vacuum_truncate = off);
CREATE TABLE motet.clients (cluster text, login name, key text CHECK (length(key) = 64),
    address text NOT NULL CHECK (length(address) < 512), since timestamptz NOT NULL, expires timestamptz NOT NULL,
    PRIMARY KEY (cluster, login, key)) WITH (fillfactor = 50, vacuum_truncate = off);
CREATE TYPE motet.key_row AS (is_client bool, key text, address text, workers text);
CREATE TYPE motet.member_row AS (uid bigint, address text, since bigint, beat bigint, wait_ns bigint, evicted bool,
    unreachable bytea);
CREATE TYPE motet.removal AS (uid bigint, beat bigint);

CREATE FUNCTION motet.beat_of(its_cluster text, its_uid bigint) RETURNS SETOF bigint LANGUAGE sql STABLE AS
    'SELECT beat FROM motet.beats WHERE (cluster, uid) = (its_cluster, its_uid) ORDER BY beat DESC LIMIT 1';

CREATE PROCEDURE motet.member_round(own_cluster text, timeout_ms text, kind text, own_uid bigint, own_address text,
    own_wait bigint, own_unreachable bytea, known_era text, settles bigint, removals motet.removal[], evictions bigint[],
    min_version bigint, own_key text, OUT c_era text, OUT c_settled bool, OUT c_founded bigint, OUT c_version bigint,
    OUT c_rows motet.member_row[]) LANGUAGE plpgsql AS $$
DECLARE
    server_era text := concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
        'motet.clusters'::regclass::oid);
    now_ms bigint := extract(epoch FROM clock_timestamp()) * 1000;
    c motet.clusters;
    changes bool;
    own motet.members;
    gone motet.removal;
    has_removed bool := false;
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        COMMIT;
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    PERFORM set_config('lock_timeout', timeout_ms, true), set_config('jit', 'off', true),
        set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
        CASE WHEN current_setting('synchronous_commit') IN ('off', 'local')
            THEN set_config('synchronous_commit', 'on', true) END;
    SELECT * INTO c FROM motet.clusters WHERE name = own_cluster;
    changes := NOT FOUND OR c.era <> server_era OR kind = 'join' OR settles <> 0 OR min_version > c.version
        OR cardinality(removals) + cardinality(evictions) > 0;
    IF changes THEN
        INSERT INTO motet.clusters VALUES (own_cluster, server_era, false, now_ms, now_ms) ON CONFLICT DO NOTHING;
        SELECT * INTO c FROM motet.clusters WHERE name = own_cluster FOR UPDATE;
        IF c.era <> server_era THEN
            c.era := server_era;
            c.settled := false;
            c.version := greatest(c.version + 1, now_ms);
        END IF;
    END IF;
    IF kind = 'join' THEN
        INSERT INTO motet.members VALUES (own_cluster, own_uid, own_address, greatest(c.version + 1, now_ms),
            own_wait, false, '', own_key, '') ON CONFLICT DO NOTHING;
        IF FOUND THEN
            INSERT INTO motet.beats VALUES (own_cluster, own_uid, 0);
            c.version := greatest(c.version + 1, now_ms);
        END IF;
    ELSE
        SELECT * INTO own FROM motet.members WHERE (cluster, uid) = (own_cluster, own_uid) FOR NO KEY UPDATE;
    END IF;
    IF own.uid IS NOT NULL AND (kind = 'leave' OR NOT own.evicted) THEN
        UPDATE motet.beats SET beat = beat + 1
            WHERE (cluster, uid, beat) = (own_cluster, own_uid, (SELECT * FROM motet.beat_of(own_cluster, own_uid)));
        IF kind = 'leave' THEN
            UPDATE motet.members SET wait_ns = own_wait, evicted = true WHERE (cluster, uid) = (own_cluster, own_uid);
        ELSIF own.unreachable <> own_unreachable THEN
            UPDATE motet.members SET unreachable = own_unreachable WHERE (cluster, uid) = (own_cluster, own_uid);
        END IF;
        IF kind = 'renew' AND changes AND known_era = server_era THEN
            IF settles <> 0 AND NOT c.settled THEN
                c.settled := true;
                c.version := greatest(c.version + 1, now_ms);
            END IF;
            c.version := greatest(c.version, min_version);
            UPDATE motet.members SET evicted = true WHERE cluster = own_cluster AND uid = ANY (evictions);
            FOREACH gone IN ARRAY removals LOOP  -- the lock comes first, so that it sees a renewal that was under way
                PERFORM FROM motet.members WHERE (cluster, uid) = (own_cluster, gone.uid) FOR UPDATE;
                DELETE FROM motet.beats WHERE (cluster, uid, beat) = (own_cluster, gone.uid, gone.beat);
                IF FOUND THEN
                    DELETE FROM motet.members WHERE (cluster, uid) = (own_cluster, gone.uid);
                    has_removed := true;
                END IF;
            END LOOP;
            IF has_removed THEN
                c.version := greatest(c.version + 1, now_ms);
            END IF;
        END IF;
    END IF;
    IF changes THEN
        UPDATE motet.clusters SET era = c.era, settled = c.settled, version = c.version WHERE name = own_cluster;
    END IF;
    SELECT era, settled, founded, version, ARRAY(
            SELECT (uid, address, since, beat, wait_ns, evicted, unreachable)::motet.member_row
            FROM motet.members, motet.beat_of(cluster, uid) beat WHERE cluster = own_cluster ORDER BY since)
        INTO c_era, c_settled, c_founded, c_version, c_rows FROM motet.clusters WHERE name = own_cluster;
    COMMIT;
END $$;

CREATE PROCEDURE motet.member_keys(own_cluster text, timeout_ms text, own_uid bigint, own_workers text,
    OUT c_rows motet.key_row[]) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('lock_timeout', timeout_ms, true);
    UPDATE motet.members SET workers = own_workers
        WHERE cluster = own_cluster AND uid = own_uid AND workers <> own_workers;
    c_rows := ARRAY(SELECT (false, key, address, workers)::motet.key_row FROM motet.members
            WHERE cluster = own_cluster ORDER BY since)
        || ARRAY(SELECT (true, key, address, '')::motet.key_row FROM motet.clients
            WHERE cluster = own_cluster AND expires > now() ORDER BY since);
END $$;

CREATE PROCEDURE motet.client_keys(own_cluster text, timeout_ms text, own_key text, own_address text, life_ms bigint,
    OUT c_rows motet.key_row[]) LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    expiry timestamptz := clock_timestamp() + least(life_ms, 60000) * interval '1 ms';
BEGIN
    PERFORM set_config('lock_timeout', timeout_ms, true);
    UPDATE motet.clients SET expires = expiry WHERE cluster = own_cluster AND login = session_user AND key = own_key
        AND address = own_address;
    IF NOT FOUND AND own_key <> '' THEN
        DELETE FROM motet.clients WHERE (cluster, login, key) IN (
            SELECT cluster, login, key FROM motet.clients WHERE expires < now() FOR UPDATE SKIP LOCKED);
        IF (SELECT count(*) FROM motet.clients WHERE login = session_user) >= 10000 THEN
            RAISE 'the login % has 10000 rows in motet.clients, which is the limit', session_user;
        END IF;
        INSERT INTO motet.clients VALUES (own_cluster, session_user, own_key, own_address, now(), expiry)
            ON CONFLICT (cluster, login, key) DO UPDATE SET address = own_address, since = now(), expires = expiry;
    END IF;
    c_rows := ARRAY(SELECT (false, key, address, workers)::motet.key_row FROM motet.members
        WHERE cluster = own_cluster ORDER BY since);
END $$;
REVOKE ALL ON PROCEDURE motet.client_keys FROM PUBLIC;
)";

constexpr const char *kPgMembersFormat4 = R"(
CREATE TABLE motet.member_formats (format int PRIMARY KEY, needs int, motet_version text);
GRANT SELECT ON motet.member_formats TO PUBLIC;
)";

// peer_keys() replaces member_keys(), which the next release can drop. It judges the login of a client itself, because
// a session outlives the right to log in, and a client can keep its row from being deleted.
constexpr const char *kPgMembersFormat5 = R"(
CREATE TABLE motet.operators (key text PRIMARY KEY, member text NOT NULL, expires timestamptz NOT NULL)
    WITH (vacuum_truncate = off);
CREATE TYPE motet.peer_row AS (kind int, key text, address text, workers text, login text);

CREATE PROCEDURE motet.peer_keys(own_cluster text, timeout_ms text, own_uid bigint, own_workers text,
    OUT c_rows motet.peer_row[]) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('lock_timeout', timeout_ms, true);
    UPDATE motet.members SET workers = own_workers
        WHERE cluster = own_cluster AND uid = own_uid AND workers <> own_workers;
    c_rows := ARRAY(SELECT (0, key, address, workers, '')::motet.peer_row FROM motet.members
            WHERE cluster = own_cluster ORDER BY since)
        || ARRAY(SELECT (CASE WHEN rolcanlogin THEN 1 ELSE 2 END, key, address, '', login)::motet.peer_row
            FROM motet.clients LEFT JOIN pg_catalog.pg_roles ON rolname = login
            WHERE cluster = own_cluster AND expires > now() ORDER BY since)
        || ARRAY(SELECT (3, key, member, '', '')::motet.peer_row FROM motet.operators WHERE expires > now());
END $$;

CREATE PROCEDURE motet.add_operator(own_key text, its_member text, life_ms bigint) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('synchronous_commit', 'off', true);  -- an operator is needed most when the standby is gone
    DELETE FROM motet.operators WHERE key IN (
        SELECT key FROM motet.operators WHERE expires < now() FOR UPDATE SKIP LOCKED);
    INSERT INTO motet.operators VALUES (own_key, its_member, now() + life_ms * interval '1 ms')
        ON CONFLICT (key) DO UPDATE SET expires = excluded.expires;
END $$;
)";

std::string pg_unsigned(uint64_t value) { return pg_bigint(static_cast<int64_t>(value)); }

TableContent pg_table_content(const PgRow &answer) {
    const auto number = [](const PgRow &row, size_t column) { return static_cast<uint64_t>(row.number(column)); };
    TableContent content{answer.bytes(0), answer.number(1) != 0, number(answer, 2), number(answer, 3), {}};
    for (const PgRow &row : pg_rows_of(answer.view(4))) {
        content.rows.push_back({number(row, 0),
                                row.bytes(1),
                                number(row, 2),
                                number(row, 3),
                                row.number(4),
                                row.number(5) != 0,
                                {},
                                false});
        for (std::string_view uids = row.view(6); uids.size() >= 8; uids.remove_prefix(8)) {
            content.rows.back().unreachable.push_back(number(PgRow{{uids.substr(0, 8)}}, 0));
        }
    }
    return content;
}

class PostgresMembers final : public MemberTable {
  public:
    PostgresMembers(std::string name, const std::string &url, std::string cluster, Nanos timeout, std::string key)
        : name_(std::move(name)), cluster_(std::move(cluster)),
          timeout_ms_(std::to_string(timeout / kMillisecond)), keys_{std::move(key)}, connection_(url, timeout) {}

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
            for (const PgRow &row : pg_rows_of(answer.view(0))) {
                rows.push_back({static_cast<KeyRow::Kind>(row.number(0)), row.bytes(1), row.bytes(2), row.bytes(3),
                                row.values.size() > 4 ? row.bytes(4) : ""});  // a client gets rows without a login
            }
        };
        keys_ = round.keys.empty() ? keys_ : round.keys;
        Status status = round.client.empty() ? connected(Opener::node, [&] { return member_keys(round, take); })
                                             : connected(Opener::visitor, [&] { return client_keys(round, take); });
        return status.ok() ? Result<std::vector<KeyRow>>(std::move(rows)) : std::move(status);
    }

    Result<std::vector<KeyRow>> list_members() override {
        std::vector<KeyRow> rows;
        Status status = as_operator([&] {
            return connection_.run("SELECT key, address FROM motet.members WHERE NOT evicted ORDER BY since", {},
                                   [&rows](const PgRow &row) {
                                       rows.push_back({KeyRow::Kind::member, row.bytes(0), row.bytes(1), ""});
                                   });
        });
        return status.ok() ? Result<std::vector<KeyRow>>(std::move(rows)) : std::move(status);
    }

    Status add_operator(const std::string &key, const std::string &member) override {
        return as_operator([&] {
            return connection_.run("CALL motet.add_operator($1, $2, $3)",
                                   {key, member, pg_bigint(kClientRowLife / kMillisecond)});
        });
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
        std::optional<bool> may_write;
        if (status.ok()) {
            status = connection_.run("SELECT has_table_privilege(pg_class.oid, 'INSERT') FROM pg_class "
                                     "JOIN pg_namespace ON pg_namespace.oid = relnamespace "
                                     "WHERE nspname = 'motet' AND relname = 'members'",
                                     {}, [&](const PgRow &row) { may_write = row.number(0) != 0; });
        }
        if (!status.ok()) {
            return status;
        }
        if (may_write != true) {
            return may_write ? Status(Code::UNTRUSTED, "this login may not write the table of members; use the "
                                                       "cluster.url of the members, and not that of a client")
                             : Status(Code::NOT_FOUND);
        }
        Formats formats = postgres_member_formats();
        formats.for_visitors = 5;
        return migrate(connection_, formats, Opener::visitor);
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
        const std::string uid = pg_unsigned(round.uid);
        Status status;
        if (!round.keys.empty()) {
            status = connection_.run("UPDATE motet.members SET key = $3 WHERE cluster = $1 AND uid = $2 AND key <> $3",
                                     {cluster_, uid, joined(keys_, " ")});
        }
        return status.ok() ? connection_.run("CALL motet.peer_keys($1, $2, $3, $4, NULL)",
                                             {cluster_, timeout_ms_, uid, round.workers}, take)
                           : std::move(status);
    }

    Status client_keys(const KeyRound &round, const auto &take) {
        Status status;
        for (auto key = keys_.begin(); key != keys_.end() && status.ok(); ++key) {
            status = connection_.run(
                "CALL motet.client_keys($1, $2, $3, $4, $5, NULL)",
                {cluster_, timeout_ms_, *key, round.client, pg_bigint(kClientRowLife / kMillisecond)}, take);
        }
        return status;
    }

    Status open(Opener opener) {
        const Formats formats = postgres_member_formats();
        Status status = connection_.open();
        if (status.ok()) {
            const std::string script = kPgMembersCreation + postgres_migrations(formats) + "END $creation$; COMMIT;";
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
            unreachable += pg_unsigned(uid);
        }
        PgArray removals;
        for (const TableRound::Removal &removal : round.remove) {
            removals.add_row(static_cast<int64_t>(removal.uid), static_cast<int64_t>(removal.beat));
        }
        PgArray evictions(PgType::bigint);
        for (const uint64_t uid : round.evict) {
            evictions.add(pg_unsigned(uid));
        }
        return connection_.run("CALL motet.member_round($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, "
                               "NULL, NULL, NULL, NULL, NULL)",
                               {cluster_, timeout_ms_, kind, pg_unsigned(round.uid), round.address,
                                pg_bigint(round.wait), unreachable, round.era, pg_bigint(round.settle ? 1 : 0),
                                removals, evictions, pg_unsigned(round.min_version), joined(keys_, " ")},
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
            .first = 3,
            .migrations = {{kPgMembersFormat4}, {kPgMembersFormat5}}};
}

}  // namespace motet::store
