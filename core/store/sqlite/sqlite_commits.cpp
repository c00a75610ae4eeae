#include <algorithm>

#include "core/store/columns.h"
#include "core/store/keys.h"
#include "core/store/sqlite/sql.h"
#include "core/store/sqlite/sqlite_parts.h"

namespace motet::store {

namespace {

class SqliteCommits final : public StoreCommits, SqliteTables {
  public:
    using SqliteTables::SqliteTables;

    Status claim(std::span<const Claim> claims, int64_t new_writer) override {
        begin_revision();
        if (new_writer != 0) {
            file_.run(sqlite_sql::forget_writers);
            file_.run(sqlite_sql::insert_writer, new_writer, claims.empty() ? std::string() : claims[0].node);
        }
        for (const Claim &claim : claims) {
            if (messages_.count_of(claim.path) != claim.count) {
                messages_.end_backlogs(claim.path);
                file_.run(sqlite_sql::change_count, claim.path, claim.count);
                file_.run(sqlite_sql::repartition, claim.path, claim.count);
            }
            file_.run(sqlite_sql::claim, claim.path, claim.partition, claim.count, claim.owner, claim.cluster,
                      claim.node);
            file_.run(sqlite_sql::wake_messages, claim.path, claim.partition);
            file_.run(sqlite_sql::wake_backlogs, claim.path, claim.partition);
        }
        return file_.finish();
    }

    Result<Checked> check(std::span<const Claim> claims, int64_t writer) override {
        return seal(claims, {writer, -1}, 0);
    }

    Result<Checked> seal(std::span<const Claim> claims, LastCommit last, int64_t new_writer) override {
        file_.begin_write();
        file_.run(sqlite_sql::touch_store);
        file_.run(sqlite_sql::rename_writer, last.writer, last.number, new_writer);
        Checked stored{{},
                       std::max(number_of(last.writer), number_of(new_writer)),
                       file_.number(sqlite_sql::time_of_commit, last.writer, new_writer)};
        for (const Claim &own : claims) {
            auto row = file_.query(sqlite_sql::find_claim, own.path, own.partition);
            stored.claims.push_back(row.next() ? claim_in(row, own) : Claim{own.path, own.partition, own.count});
        }
        return file_.finish(std::move(stored));
    }

    Result<bool> commit(const Batch &batch, bool *has_repeats) override {
        file_.begin_write();
        if (!is_last(batch.last) || !is_current({}, batch.claims)) {
            return file_.finish(false);
        }
        file_.run(sqlite_sql::count_commit, batch.last.writer);
        for (const auto &[actor, state, upload] : batch.saves) {
            if (state) {
                file_.run(sqlite_sql::save_state, actor.path, Blob{actor.key}, state->type, state->version,
                          Blob{state->data}, batch.now);
            } else {
                file_.run(sqlite_sql::delete_state, actor.path, Blob{actor.key});
            }
        }
        if (Status rejection = rows_.write(batch.rows, batch.now); !rejection.ok()) {
            return file_.reject(std::move(rejection));
        }
        if (Status taken = tasks_.check_names(batch); !taken.ok()) {
            return file_.reject(std::move(taken));
        }
        tasks_.write(batch.tasks, batch.now);
        Result<bool> repeats = messages_.write(batch);
        if (!repeats.ok()) {
            return file_.reject(std::move(repeats.status()));
        }
        if (has_repeats) {
            *has_repeats = repeats.value();
        }
        return file_.finish(true);
    }

    Result<Resumed> resume(const Resume &resume) override {
        const auto &[claim, known, last] = resume;
        file_.begin_write();
        Resumed resumed;
        for (auto rows = file_.query(sqlite_sql::edits_of_claim, claim.path, claim.partition, claim.owner);
             rows.next();) {
            resumed.edits.push_back({rows.bytes("key"), rows.flag("is_erased")});
        }
        if (resumed.edits.empty() || std::ssize(resumed.edits) < known || !is_last(last)) {
            resumed = {.is_lost = true};
        } else if (std::ssize(resumed.edits) == known) {
            resumed = {};
            file_.run(sqlite_sql::forget_edits, claim.path, claim.partition);
            file_.run(sqlite_sql::resume_claim, claim.path, claim.partition);
            file_.run(sqlite_sql::count_commit, last.writer);
        }
        return file_.finish(std::move(resumed));
    }

    Result<std::vector<Due>> read(const Read &read) override {
        file_.begin_read();
        std::vector<Due> all;
        SqliteMessages::Budget budget{read.most_bytes, read.most_bytes};
        const bool has_all_commits = is_current(read.last);
        for (const Read::Partition &partition : read.partitions) {
            const bool is_claimed = has_all_commits && is_held(partition.claim);
            all.push_back(is_claimed ? messages_.read(partition, read.now, budget) : Due());
        }
        return file_.finish(std::move(all));
    }

    Result<Takeover> take_over(std::span<const Claim> claims) override {
        file_.begin_read();
        Takeover found;
        for (auto rows = file_.query(sqlite_sql::list_ignored); rows.next();) {
            found.ignored.push_back({rows.bytes("path"), rows.bytes("name")});
        }
        for (size_t at = 0; at < claims.size(); ++at) {
            for (auto rows =
                     file_.query(sqlite_sql::count_lines, claims[at].path, claims[at].partition, Takeover::kMaxCounted);
                 rows.next();) {
                found.lines.push_back(line_in(rows, at));
            }
        }
        return file_.finish(std::move(found));
    }

    Status heed(const IgnoredField &field) override {
        file_.begin_write();
        file_.run(sqlite_sql::heed, field.path, field.name);
        return file_.finish();
    }

    Result<std::vector<Rival>> find_rivals(const RivalQuery &query) override {
        std::vector<Rival> rivals;
        for (auto rows = file_.query(sqlite_sql::find_rivals, query.path, query.cluster, query.now); rows.next();) {
            rivals.push_back({rows.bytes("node"), rows.number("expires") - query.now});
        }
        return file_.finish(std::move(rivals));
    }

    Status change_cluster(std::span<const Claim> claims, int32_t cluster) override {
        file_.begin_write();
        for (const Claim &claim : claims) {
            file_.run(sqlite_sql::change_cluster, claim.path, claim.partition, claim.owner, cluster);
        }
        return file_.finish();
    }

    Result<std::vector<Clear>> list_clears() override { return file_.finish(rows_.list_clears()); }

  private:
    bool is_last(LastCommit last) { return last.writer == 0 || number_of(last.writer) == last.number; }
};

}  // namespace

std::unique_ptr<StoreCommits> make_sqlite_commits(SqliteFile &file) { return std::make_unique<SqliteCommits>(file); }

}  // namespace motet::store
