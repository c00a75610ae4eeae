// SqliteFile is the only connection to a SQLite database, with the lock that keeps all others out.
// Knows: files, statements, transactions. Must never know: the tables.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "core/base/descriptor.h"
#include "core/base/status.h"

struct sqlite3;
struct sqlite3_stmt;

namespace motet::store {

// After an error, statements do nothing until open(). SQLite ends the transaction at some errors, and would commit each
// later statement alone.
class SqliteFile {
  public:
    // A parameter that is bound as a blob. Strings are bound as text.
    struct Blob {
        std::string_view bytes;
    };

    // A running statement. Its parameters must outlive it.
    class Rows {
      public:
        template <typename... Values>
        Rows(SqliteFile &file, const char *sql, const Values &...values) : file_(file), statement_(file.prepare(sql)) {
            if (statement_ != nullptr) {
                (bind(values), ...);
            }
        }
        Rows(const Rows &) = delete;
        ~Rows();

        bool next();
        int64_t number(int column) const;
        int32_t small(int column) const { return static_cast<int32_t>(number(column)); }
        std::string bytes(int column) const;

      private:
        void bind(int64_t value);
        void bind(const std::string &text);
        void bind(Blob blob);

        SqliteFile &file_;
        sqlite3_stmt *const statement_;
        int bound_ = 0;
    };

    // With an empty path, the database is in memory, and lasts as long as this object.
    explicit SqliteFile(std::string path);
    ~SqliteFile();

    const std::string &path() const { return path_; }

    // Connects again. The lock stays from the first success until the destructor.
    void open(bool creates);

    // Switches to a write-ahead log. That changes the file, so the caller first checks that it is a store.
    void use_log();

    // sql: a literal, because its address names the prepared statement. It can call partition_of(key, count).
    template <typename... Values> Rows query(const char *sql, const Values &...values) {
        return {*this, sql, values...};
    }

    // Returns the first value of the result, or 0.
    template <typename... Values> int64_t number(const char *sql, const Values &...values) {
        Rows rows = query(sql, values...);
        return rows.next() ? rows.number(0) : 0;
    }

    // Returns the number of changed rows.
    template <typename... Values> int64_t run(const char *sql, const Values &...values) {
        query(sql, values...).next();
        return changes();
    }

    void run_script(const char *sql);

    // Commits the open transaction, if there is one. Returns the first error since open().
    Status finish();

    void fail(Status status);
    Status copy_to(const std::string &target);

    // Replaces all content by that of another database. REQUIRES: both are open, and in memory.
    void copy_from(const SqliteFile &source);

    void interrupt() { is_interrupted_ = true; }

  private:
    using Inode = std::pair<uint64_t, uint64_t>;  // with its device; zeros if there is no file

    static Inode inode_of(const std::string &path);
    bool is_in_memory() const { return path_.empty(); }
    Status lock(bool creates);
    void check_inode();
    void disconnect();
    sqlite3_stmt *prepare(const char *sql);
    void note(int result);
    int64_t changes() const;

    const std::string path_;
    std::string log_path_;
    Descriptor lock_;
    Inode inode_;
    Inode log_inode_;
    sqlite3 *connection_ = nullptr;
    std::unordered_map<const char *, sqlite3_stmt *> statements_;
    Status error_;
    std::atomic<bool> is_interrupted_ = false;
};

}  // namespace motet::store
