// SqliteFile is a connection to a SQLite database, which other processes of the machine can use at the same time.
// Knows: files, statements, transactions. Must never know: the tables.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/store/sqlite/fair_lock.h"
#include "core/store/sqlite/lockable_file.h"
#include "core/store/thresholds.h"

struct sqlite3;
struct sqlite3_stmt;

namespace motet::store {

// Returns the absolute path of what follows "sqlite:" in a setting. Errors: BAD_VALUE.
Result<std::string> sqlite_path(const std::string &setting, const std::string &file);

// After an error, statements do nothing until open(). SQLite ends the transaction at some errors, and would commit each
// later statement alone.
class SqliteFile {
    struct Prepared {
        sqlite3_stmt *statement = nullptr;
        std::vector<std::string> columns = {};  // their names
    };

  public:
    // A parameter that is bound as a blob. Strings are bound as text.
    struct Blob {
        std::string_view bytes;
    };

    // A running statement. Its parameters must outlive it.
    class Rows {
      public:
        template <typename... Values>
        Rows(SqliteFile &file, const char *sql, const Values &...values)
            : file_(file), prepared_(file.prepare(sql, sizeof...(values))) {
            if (prepared_ != nullptr) {
                (bind(values), ...);
            }
        }
        Rows(const Rows &) = delete;
        ~Rows();

        bool next();

        // NULL reads as 0, false or empty. A name that the statement lacks is an error of the file.
        int64_t number(std::string_view name) const { return number_at(column_of(name)); }
        int32_t small(std::string_view name) const { return static_cast<int32_t>(number(name)); }
        bool flag(std::string_view name) const { return number(name) != 0; }
        std::string bytes(std::string_view name) const;
        bool is_null(std::string_view name) const;

      private:
        friend class SqliteFile;

        int column_of(std::string_view name) const;
        int64_t number_at(int column) const;
        void bind(int64_t value);
        void bind(std::string_view text);
        void bind(Blob blob);

        SqliteFile &file_;
        Prepared *const prepared_;
        int bound_ = 0;
    };

    // With an empty path, the database is in memory, and lasts as long as this object. patience: how long a call
    // waits for one other user of the file. The error after that time is what names a frozen process in the log.
    // With kSimulated it never waits, not even for the disk, and no other SqliteFile may write to the file.
    static constexpr Nanos kSimulated = 0;
    explicit SqliteFile(std::string path, Nanos patience = 5 * kSecond);
    ~SqliteFile();

    const std::string &path() const { return path_; }

    // Returns the file, for locks of the caller within kFreeBytes. They last as long as this object.
    const LockableFile &locks() const { return file_; }
    static constexpr LockableFile::Range kFreeBytes{int64_t{1} << 52, int64_t{1} << 52};

    // Connects again. After the first success, it accepts only the file that it has found then.
    void open(bool creates);

    // Switches to a write-ahead log. That changes the file, so the caller first checks that it is a store.
    void use_log();

    // Begins a transaction that writes, after those of all writers that have waited longer.
    void begin_write();

    // Lets several statements read one snapshot. A single one needs no transaction. Neither waits for a writer.
    void begin_read() { run("BEGIN"); }

    // Returns a copy of a statement that lasts as long as this object. Equal ones get the same address.
    const char *keep(std::string sql) { return kept_.insert(std::move(sql)).first->c_str(); }

    // sql: a constant or a result of keep(), because its address names the prepared statement. It can call
    // partition_of(key, count).
    template <typename... Values> Rows query(const char *sql, const Values &...values) {
        return {*this, sql, values...};
    }

    // Returns the value of a statement that has one column, or 0 if it finds no row.
    template <typename... Values> int64_t number(const char *sql, const Values &...values) {
        Rows rows = query(sql, values...);
        return rows.next() ? rows.number_at(0) : 0;
    }

    // Returns the number of changed rows.
    template <typename... Values> int64_t run(const char *sql, const Values &...values) {
        query(sql, values...).next();
        return changes();
    }

    void run_script(const char *sql);

    // Commits the open transaction, if there is one, and lets the next writer begin. Returns the first error since
    // open().
    Status finish();

    // Does the same, and returns a value if there was no error. REQUIRES: no Rows exist.
    template <typename T> Result<T> finish(T value) {
        Status status = finish();
        return status.ok() ? Result<T>(std::move(value)) : Result<T>(std::move(status));
    }

    // Ends the transaction without an effect, and returns its argument. The file stays open, unless that fails too.
    Status reject(Status rejection);

    void fail(Status status);
    bool is_ok() const { return error_.ok(); }

    // Forgets the error if a user's change of a table can be its cause, and returns it: REFUSAL if a value is to blame,
    // and INVALID if the statement no longer fits the table. The transaction may have ended then.
    Status take_rejection();
    static constexpr const char *kUniqueIndex = "unique index";  // the subject of a rejection that such an index causes

    // Returns whether a deferred foreign key would fail the commit, where its error cannot be told from others.
    bool violates_deferred_key() const;

    Status copy_to(const std::string &target);

    // Replaces all content by that of another database. REQUIRES: both are open, and simulated.
    void copy_from(const SqliteFile &source);

    void interrupt() { is_interrupted_ = true; }

    Thresholds thresholds;  // for the statements of the store

  private:
    // A file beside the database, as the connection has opened it.
    struct Companion {
        std::string path;
        Inode inode;

        bool is_gone() const { return !path.empty() && inode_of(path) != inode; }
    };

    bool is_in_memory() const { return path_.empty(); }
    bool is_simulated() const { return is_in_memory() || patience_ == kSimulated; }
    Status open_file(bool creates);
    void configure();
    void take_turn();
    bool waits_again(int attempts);
    void limit_log();
    void save_deleted_log();
    void check_inode();
    void disconnect();
    void roll_back();
    Prepared *prepare(const char *sql, int parameters);
    void note(int result);
    void note_rejection(int result, sqlite3_stmt *running);
    int64_t changes() const;

    const std::string path_;
    const Nanos patience_;
    LockableFile file_;
    FairLock turn_{file_};
    Companion log_;
    Companion index_;
    int log_pages_ = 0;      // after the last commit of this connection
    int earlier_pages_ = 0;  // after the commit before that
    int pinned_pages_ = 0;   // the size of the log when a reader last kept it from starting again
    Nanos busy_limit_ = 0;   // of each wait for a lock of SQLite
    Nanos busy_since_ = 0;
    sqlite3 *connection_ = nullptr;
    std::unordered_map<const char *, Prepared> statements_;
    std::unordered_set<std::string> kept_;
    Status error_;
    Status rejection_;  // the same error, for take_rejection()
    bool is_writing_ = false;
    std::atomic<bool> is_interrupted_ = false;
};

}  // namespace motet::store
