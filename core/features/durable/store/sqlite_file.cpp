#include "core/features/durable/store/sqlite_file.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>

#include "core/base/fork.h"
#include "core/base/text.h"
#include "core/features/durable/store/rules.h"

namespace motet::store {

namespace {

Status file_error(const char *action, const std::string &path) {
    const std::string reason = std::generic_category().message(errno);
    return {Code::IO, std::string("cannot ") + action + " " + printable(path) + ": " + reason};
}

bool set_file_lock(const Descriptor &file, short type) {
    struct flock whole = {};
    whole.l_type = type;
    return fcntl(file.get(), F_OFD_SETLK, &whole) == 0;
}

void sql_partition_of(sqlite3_context *context, int, sqlite3_value **values) {
    const auto *key = static_cast<const char *>(sqlite3_value_blob(values[0]));
    const auto size = static_cast<size_t>(sqlite3_value_bytes(values[0]));
    if (const int count = sqlite3_value_int(values[1]); count > 0) {
        sqlite3_result_int(context, partition_of_key({key, size}, count));
    }
}

}  // namespace

SqliteFile::Rows::~Rows() { sqlite3_reset(statement_); }

bool SqliteFile::Rows::next() {
    if (!file_.error_.ok()) {
        return false;
    }
    const int result = sqlite3_step(statement_);
    file_.note(result);
    return result == SQLITE_ROW;
}

int64_t SqliteFile::Rows::number(int column) const { return sqlite3_column_int64(statement_, column); }

std::string SqliteFile::Rows::bytes(int column) const {
    const auto *data = static_cast<const char *>(sqlite3_column_blob(statement_, column));
    if (data == nullptr) {
        file_.note(sqlite3_errcode(file_.connection_));  // the value is empty, or there was no memory for it
        return {};
    }
    return {data, static_cast<size_t>(sqlite3_column_bytes(statement_, column))};
}

void SqliteFile::Rows::bind(int64_t value) { file_.note(sqlite3_bind_int64(statement_, ++bound_, value)); }

void SqliteFile::Rows::bind(const std::string &text) {
    file_.note(sqlite3_bind_text64(statement_, ++bound_, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8));
}

void SqliteFile::Rows::bind(Blob blob) {
    const char *data = blob.bytes.empty() ? "" : blob.bytes.data();  // a null pointer would bind NULL
    file_.note(sqlite3_bind_blob64(statement_, ++bound_, data, blob.bytes.size(), SQLITE_STATIC));
}

SqliteFile::SqliteFile(std::string path) : path_(std::move(path)), error_(store_is_not_open()) {}

SqliteFile::~SqliteFile() {
    disconnect();
    if (lock_.get() >= 0) {
        set_file_lock(lock_, F_UNLCK);  // a child process that is starting can still have the descriptor
    }
}

SqliteFile::Inode SqliteFile::inode_of(const std::string &path) {
    struct stat file = {};
    return stat(path.c_str(), &file) == 0 ? Inode(file.st_dev, file.st_ino) : Inode();
}

// The locks of SQLite belong to the process, and end when the program closes any descriptor of the file. This lock
// belongs to one descriptor. It also conflicts with those of SQLite, in this process and in others.
Status SqliteFile::lock(bool creates) {
    Descriptor file(::open(path_.c_str(), O_RDWR | O_CLOEXEC | (creates ? O_CREAT : 0), 0600));
    struct stat found = {};
    if (file.get() < 0 || fstat(file.get(), &found) != 0) {
        return errno == ENOENT && !creates ? store_is_empty() : file_error("open", path_);
    }
    if (!S_ISREG(found.st_mode)) {
        return {Code::IO, printable(path_) + " is not a regular file"};
    }
    close_in_child(file.get());
    if (!set_file_lock(file, F_WRLCK)) {
        if (errno != EAGAIN && errno != EACCES) {
            return file_error("lock", path_);
        }
        return {Code::ADDRESS_IN_USE, printable(path_) + " is locked by another node or program; a SQLite store serves "
                                                         "one node, and a cluster needs PostgreSQL"};
    }
    lock_ = std::move(file);
    inode_ = {found.st_dev, found.st_ino};
    return {};
}

void SqliteFile::check_inode() {
    if (error_.ok() && !is_in_memory() && inode_of(path_) != inode_) {
        fail({Code::IO, printable(path_) +
                            " was deleted, moved or replaced; move it back, or stop the node and restore a backup"});
    }
}

void SqliteFile::disconnect() {
    for (const auto &[sql, statement] : statements_) {
        sqlite3_finalize(statement);
    }
    statements_.clear();
    sqlite3_close(std::exchange(connection_, nullptr));
    log_path_.clear();
}

void SqliteFile::open(bool creates) {
    if (is_in_memory() && connection_ != nullptr) {  // its rows would end with the connection
        error_ = {};
        if (sqlite3_get_autocommit(connection_) == 0) {
            run("ROLLBACK");
        }
        return;
    }
    disconnect();
    error_ = is_interrupted_ ? store_is_interrupted() : lock_.get() < 0 && !is_in_memory() ? lock(creates) : Status();
    check_inode();
    if (error_.ok()) {
        note(sqlite3_open_v2(is_in_memory() ? ":memory:" : path_.c_str(), &connection_,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE, "unix-none"));
    }
    if (!error_.ok()) {
        return;
    }
    // Otherwise SQLite compiles a statement again for each new parameter that could select a partial index.
    note(sqlite3_db_config(connection_, SQLITE_DBCONFIG_ENABLE_QPSG, 1, nullptr));
    const auto is_interrupted = [](void *file) -> int { return static_cast<SqliteFile *>(file)->is_interrupted_; };
    sqlite3_progress_handler(connection_, 10'000, is_interrupted, this);
    note(sqlite3_create_function(connection_, "partition_of", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr,
                                 sql_partition_of, nullptr, nullptr));
    run_script("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL; PRAGMA cache_size = -65536;"
               "PRAGMA journal_size_limit = 67108864; PRAGMA cell_size_check = ON; PRAGMA secure_delete = FAST");
}

void SqliteFile::use_log() {
    if (is_in_memory()) {
        return;
    }
    run_script("PRAGMA journal_mode = WAL; PRAGMA schema_version");  // the first read creates the log
    if (error_.ok()) {
        log_path_ = sqlite3_filename_wal(sqlite3_db_filename(connection_, "main"));
        log_inode_ = inode_of(log_path_);
    }
}

void SqliteFile::run_script(const char *sql) {
    if (error_.ok()) {
        note(sqlite3_exec(connection_, sql, nullptr, nullptr, nullptr));
    }
}

sqlite3_stmt *SqliteFile::prepare(const char *sql) {
    if (error_.ok() && is_interrupted_) {
        fail(store_is_interrupted());
    }
    if (!error_.ok()) {
        return nullptr;
    }
    sqlite3_stmt *&statement = statements_[sql];
    if (statement == nullptr) {
        note(sqlite3_prepare_v3(connection_, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr));
    }
    return statement;
}

void SqliteFile::note(int result) {
    if (result == SQLITE_OK || result == SQLITE_ROW || result == SQLITE_DONE) {
        return;
    }
    const int cause = errno;
    std::string text = printable(path_ + ": " + sqlite3_errmsg(connection_));
    if (result == SQLITE_CORRUPT || result == SQLITE_NOTADB) {
        text += "; if it is the right file, it is damaged: restore a backup";
    } else if ((result == SQLITE_IOERR || result == SQLITE_CANTOPEN) && cause != 0) {
        text += ": " + std::generic_category().message(cause);
    }
    fail(result == SQLITE_INTERRUPT ? store_is_interrupted() : Status(Code::IO, std::move(text)));
}

void SqliteFile::fail(Status status) {
    if (error_.ok()) {
        error_ = std::move(status);
    }
}

int64_t SqliteFile::changes() const { return error_.ok() ? sqlite3_changes(connection_) : 0; }

Status SqliteFile::finish() {
    if (error_.ok() && sqlite3_get_autocommit(connection_) == 0) {
        run("COMMIT");
    }
    check_inode();  // a commit to a deleted file succeeds
    if (!log_path_.empty() && inode_of(log_path_) != log_inode_) {
        fail({Code::IO, printable(log_path_) + " was deleted, moved or replaced; it is a part of the store"});
    }
    if (error_.ok()) {
        return {};
    }
    if (!is_in_memory()) {
        disconnect();  // rolls back, and copies the commits of a deleted log into the database
    }
    return {error_.code(), error_.message()};
}

void SqliteFile::copy_from(const SqliteFile &source) {
    if (sqlite3_backup *copy = sqlite3_backup_init(connection_, "main", source.connection_, "main")) {
        sqlite3_backup_step(copy, -1);
        note(sqlite3_backup_finish(copy));
    } else {
        note(sqlite3_errcode(connection_));
    }
}

// The copy gets its name when it is complete.
Status SqliteFile::copy_to(const std::string &target) {
    if (inode_of(target) != Inode()) {
        return {Code::ALREADY_EXISTS, printable(target) + " exists; a backup needs a new file"};
    }
    std::string partial = (target.starts_with('/') ? "" : "./") + target + ".partial-XXXXXX";
    const Descriptor folder(::open(partial.substr(0, partial.rfind('/') + 1).c_str(), O_RDONLY | O_CLOEXEC));
    const Descriptor copy(folder.get() < 0 ? -1 : mkostemp(partial.data(), O_CLOEXEC));
    if (copy.get() < 0) {
        return file_error("create", target);
    }
    run("VACUUM INTO ?", partial);
    Status status = finish();
    if (!status.ok()) {
        status = {status.code(), "cannot write " + printable(target) + " from " + status.message()};
    } else if (fsync(copy.get()) != 0 || std::rename(partial.c_str(), target.c_str()) != 0 ||
               fsync(folder.get()) != 0) {
        status = file_error("write", target);
    }
    unlink(partial.c_str());
    unlink((partial + "-journal").c_str());
    return status;
}

}  // namespace motet::store
