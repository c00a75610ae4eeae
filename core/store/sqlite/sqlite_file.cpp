#include "core/store/sqlite/sqlite_file.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/assertion.h"
#include "core/base/descriptor.h"
#include "core/base/text.h"
#include "core/store/rules.h"
#include "core/store/sqlite/sqlite_vfs.h"

namespace motet::store {

namespace {

Status file_error(const char *action, const std::string &path) {
    const std::string reason = std::generic_category().message(errno);
    return {Code::IO, std::string("cannot ") + action + " " + printable(path) + ": " + reason};
}

void sql_partition_of(sqlite3_context *context, int, sqlite3_value **values) {
    const auto *key = static_cast<const char *>(sqlite3_value_blob(values[0]));
    const auto size = static_cast<size_t>(sqlite3_value_bytes(values[0]));
    if (const int count = sqlite3_value_int(values[1]); count > 0) {
        sqlite3_result_int(context, partition_of_key({key, size}, count));
    }
}

}  // namespace

// Other software reads more into such a URL than the name of a file. Each of those forms is refused, since a wrong
// guess would open a new, empty store. The messages show no query and no host, in which a password can be.
Result<std::string> sqlite_path(const std::string &setting, const std::string &file) {
    const auto refuse = [&setting](const std::string &why) { return Status(Code::BAD_VALUE, setting + ": " + why); };
    const size_t slashes = std::min(file.find_first_not_of('/'), file.size());
    const std::string name = file.substr(slashes);
    if (name == ":memory:") {
        return refuse("a file must follow \"sqlite:\"; for a store in memory, the whole URL is memory");
    }
    if (name.empty() || slashes == 2 || file.starts_with("file:") || file.starts_with(' ')) {
        return refuse("a file must follow \"sqlite:\", as in sqlite:motet.db or sqlite:/srv/motet.db");
    }
    if (name.contains('?')) {
        return refuse(
            "Motet sets the options of SQLite itself, so its URL has no query; remove the \"?\" and all after it");
    }
    if (slashes == 3) {
        return refuse("three slashes are ambiguous, because they begin a relative path in SQLAlchemy and an absolute "
                      "one elsewhere; write sqlite:" +
                      printable(name) + " or sqlite:/" + printable(name));
    }
    if (file.starts_with("~/")) {
        return refuse("only a shell replaces ~ by the home folder; write its path");
    }
    std::error_code error;
    const std::filesystem::path path = std::filesystem::absolute(slashes > 0 ? "/" + name : name, error);
    if (error) {
        return Status(Code::BAD_VALUE,
                      setting + ": the working directory is unknown (" + error.message() + "); use an absolute path");
    }
    return path.string();
}

SqliteFile::Rows::~Rows() { sqlite3_reset(prepared_ ? prepared_->statement : nullptr); }

// A step prepares its statement again after a change of the schema, which can change its columns.
bool SqliteFile::Rows::next() {
    if (!file_.error_.ok()) {
        return false;
    }
    auto &[statement, columns] = *prepared_;
    const int result = sqlite3_step(statement);
    file_.note(result);
    file_.note_rejection(result, statement);
    if (result == SQLITE_ROW &&
        (sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_REPREPARE, 1) > 0 || columns.empty())) {
        columns.clear();
        for (int column = 0; column < sqlite3_column_count(statement); ++column) {
            const char *const name = sqlite3_column_name(statement, column);
            columns.emplace_back(name != nullptr ? name : "");
        }
    }
    return result == SQLITE_ROW;
}

int SqliteFile::Rows::column_of(std::string_view name) const {
    const std::vector<std::string> &columns = prepared_->columns;
    const auto found = std::ranges::find(columns, name);
    if (found == columns.end()) {
        file_.fail(
            {Code::IO, "this statement has no column " + std::string(name) + ": " + sqlite3_sql(prepared_->statement)});
    }
    return static_cast<int>(found - columns.begin());  // SQLite reads a column beyond the last as NULL
}

int64_t SqliteFile::Rows::number_at(int column) const { return sqlite3_column_int64(prepared_->statement, column); }

bool SqliteFile::Rows::is_null(std::string_view name) const {
    return sqlite3_column_type(prepared_->statement, column_of(name)) == SQLITE_NULL;
}

std::string SqliteFile::Rows::bytes(std::string_view name) const {
    const int column = column_of(name);
    const auto *data = static_cast<const char *>(sqlite3_column_blob(prepared_->statement, column));
    if (data == nullptr) {
        file_.note(sqlite3_errcode(file_.connection_));  // the value is empty, or there was no memory for it
        return {};
    }
    return {data, static_cast<size_t>(sqlite3_column_bytes(prepared_->statement, column))};
}

void SqliteFile::Rows::bind(int64_t value) { file_.note(sqlite3_bind_int64(prepared_->statement, ++bound_, value)); }

// A null pointer would bind NULL, here and below.
void SqliteFile::Rows::bind(std::string_view text) {
    file_.note(sqlite3_bind_text64(prepared_->statement, ++bound_, text.empty() ? "" : text.data(), text.size(),
                                   SQLITE_STATIC, SQLITE_UTF8));
}

void SqliteFile::Rows::bind(Blob blob) {
    const char *data = blob.bytes.empty() ? "" : blob.bytes.data();
    file_.note(sqlite3_bind_blob64(prepared_->statement, ++bound_, data, blob.bytes.size(), SQLITE_STATIC));
}

SqliteFile::SqliteFile(std::string path, Nanos patience)
    : path_(std::move(path)), patience_(patience), error_(store_is_not_open()) {}

SqliteFile::~SqliteFile() { disconnect(); }

Status SqliteFile::open_file(bool creates) {
    if (struct stat found = {}; stat(path_.c_str(), &found) == 0 && !S_ISREG(found.st_mode)) {
        return {Code::IO, printable(path_) + " is not a regular file"};
    }
    if (!file_.open(path_, creates ? std::optional<mode_t>(0600) : std::nullopt)) {
        return errno == ENOENT && !creates ? store_is_empty() : file_error("open", path_);
    }
    return {};
}

void SqliteFile::check_inode() {
    if (error_.ok() && !is_in_memory() && inode_of(path_) != file_.inode()) {
        fail({Code::IO, printable(path_) +
                            " was deleted, moved or replaced; move it back, or stop the node and restore a backup"});
    }
}

void SqliteFile::disconnect() {
    for (const auto &[sql, prepared] : statements_) {
        sqlite3_finalize(prepared.statement);
    }
    statements_.clear();
    sqlite3_close(std::exchange(connection_, nullptr));
    turn_.unlock();
    log_ = index_ = {};
    log_pages_ = pinned_pages_ = 0;
}

void SqliteFile::open(bool creates) {
    is_writing_ = false;
    rejection_ = {};
    // Rows in memory would end with the connection. And closing a file releases the locks that another driver has on it
    // in this process, such as that of a test.
    if (is_simulated() && connection_ != nullptr) {
        error_ = {};
        roll_back();
        return;
    }
    disconnect();
    error_ = is_interrupted_                     ? store_is_interrupted()
             : file_.is_open() || is_in_memory() ? Status()
                                                 : open_file(creates);
    check_inode();
    if (error_.ok()) {
        note(sqlite3_open_v2(is_in_memory() ? ":memory:" : path_.c_str(), &connection_,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE,
                             shared_file_vfs()));
    }
    if (error_.ok()) {
        configure();
    }
}

void SqliteFile::configure() {
    // Otherwise SQLite compiles a statement again for each new parameter that could select a partial index.
    note(sqlite3_db_config(connection_, SQLITE_DBCONFIG_ENABLE_QPSG, 1, nullptr));
    const auto is_interrupted = [](void *file) -> int { return static_cast<SqliteFile *>(file)->is_interrupted_; };
    sqlite3_progress_handler(connection_, 10'000, is_interrupted, this);
    note(sqlite3_create_function(connection_, "partition_of", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr,
                                 sql_partition_of, nullptr, nullptr));
    busy_limit_ = patience_;
    const auto is_busy = [](void *file, int count) -> int {
        return static_cast<SqliteFile *>(file)->waits_again(count);
    };
    sqlite3_busy_handler(connection_, is_busy, this);
    const auto has_committed = [](void *file, sqlite3 *, const char *, int pages) {
        static_cast<SqliteFile *>(file)->log_pages_ = pages;
        return SQLITE_OK;
    };
    sqlite3_wal_hook(connection_, has_committed, this);  // this replaces the automatic checkpoints
    run_script("PRAGMA synchronous = FULL; PRAGMA cache_size = -65536; PRAGMA journal_size_limit = 67108864;"
               "PRAGMA cell_size_check = ON; PRAGMA secure_delete = FAST; PRAGMA foreign_keys = ON");
    if (is_simulated()) {
        run_script("PRAGMA synchronous = OFF");
    }
}

// The locks of SQLite are busy only because of a reader, another program, or a connection that opens or closes.
bool SqliteFile::waits_again(int attempts) {
    const Nanos now = SystemClock().mono();
    busy_since_ = attempts == 0 ? now : busy_since_;
    if (is_interrupted_ || now - busy_since_ >= busy_limit_) {
        return false;
    }
    std::this_thread::sleep_for(std::chrono::microseconds(attempts < 10 ? 100 : 2000));
    return true;
}

// The switch needs the turn, because SQLite fails at once if two connections attempt it together.
void SqliteFile::use_log() {
    if (is_in_memory()) {
        return;
    }
    run_script("PRAGMA schema_version");  // a read finds out whether the file has a log
    if (number("SELECT journal_mode <> 'wal' FROM pragma_journal_mode") != 0) {
        take_turn();
        run_script("PRAGMA journal_mode = WAL; PRAGMA schema_version");  // the first read creates the log
    }
    if (error_.ok()) {
        const std::string database = sqlite3_db_filename(connection_, "main");  // without symbolic links
        log_ = {database + "-wal", inode_of(database + "-wal")};
        index_ = {database + "-shm", inode_of(database + "-shm")};
    }
}

void SqliteFile::take_turn() {
    if (error_.ok() && !is_simulated()) {
        fail(turn_.lock(patience_, is_interrupted_));
    }
}

void SqliteFile::begin_write() {
    take_turn();
    is_writing_ = true;
    run("BEGIN IMMEDIATE");
}

// The log starts again from its beginning only when no reader uses it. With several processes that moment may never
// come by itself, so the checkpoint waits for readers, but briefly, because all writers wait meanwhile. It runs within
// the turn, since a checkpoint that meets a write can lose commits in SQLite before 3.51.3 (the WAL-reset bug). Its
// errors do not matter: the commit is in the log. Source: https://sqlite.org/wal.html.
//
// Large commits change many of the same pages, so several of them share a checkpoint, which writes each page once.
void SqliteFile::limit_log() {
    constexpr int kFewestPages = 1000, kMostPages = 8000, kCommits = 9;
    constexpr Nanos kWaitForReaders = 20 * kMillisecond;
    const int pages = std::exchange(log_pages_, 0);
    pinned_pages_ = pages > 0 && pages < pinned_pages_ ? 0 : pinned_pages_;
    const int growth = pages > earlier_pages_ ? pages - earlier_pages_ : pages;
    earlier_pages_ = pages > 0 ? pages : earlier_pages_;
    if (pages >= pinned_pages_ + std::clamp(kCommits * std::min(growth, kMostPages), kFewestPages, kMostPages)) {
        busy_limit_ = std::min(kWaitForReaders, patience_);
        const int result = sqlite3_wal_checkpoint_v2(connection_, "main", SQLITE_CHECKPOINT_RESTART, nullptr, nullptr);
        pinned_pages_ = result == SQLITE_OK ? 0 : pages;
        earlier_pages_ = pinned_pages_;
        busy_limit_ = patience_;
    }
}

// The commits of a deleted log exist only as long as a connection has it open, so each one copies them into the
// database before it closes. No process can write to a new log until all have closed (sqlite_vfs.h).
void SqliteFile::save_deleted_log() {
    sqlite3_exec(connection_, "ROLLBACK", nullptr, nullptr, nullptr);
    (void)turn_.lock(patience_, is_interrupted_);
    sqlite3_wal_checkpoint_v2(connection_, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
}

void SqliteFile::run_script(const char *sql) {
    if (error_.ok()) {
        note(sqlite3_exec(connection_, sql, nullptr, nullptr, nullptr));
    }
}

SqliteFile::Prepared *SqliteFile::prepare(const char *sql, [[maybe_unused]] int parameters) {
    if (error_.ok() && is_interrupted_) {
        fail(store_is_interrupted());
    }
    if (!error_.ok()) {
        return nullptr;
    }
    Prepared &prepared = statements_[sql];
    sqlite3_stmt *&statement = prepared.statement;
    if (statement == nullptr) {
        const int result = sqlite3_prepare_v3(connection_, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr);
        note(result);
        note_rejection(result, nullptr);
    }
    if (error_.ok() && !is_writing_ && !sqlite3_stmt_readonly(statement)) {
        fail({Code::INVALID_STATE, std::string("this statement needs begin_write(): ") + sql});
    }
    MOTET_ASSERT(statement == nullptr || sqlite3_bind_parameter_count(statement) == parameters);
    return statement != nullptr ? &prepared : nullptr;
}

void SqliteFile::note(int result) {
    if (result == SQLITE_OK || result == SQLITE_ROW || result == SQLITE_DONE) {
        return;
    }
    const int cause = errno;
    std::string text = printable(path_ + ": " + sqlite3_errmsg(connection_));
    if (result == SQLITE_CORRUPT || result == SQLITE_NOTADB) {
        text += "; if it is the right file, it is damaged: restore a backup";
    } else if (result == SQLITE_BUSY) {
        text += " by another program; end its transaction";
    } else if (sqlite3_extended_errcode(connection_) == SQLITE_IOERR_VNODE) {
        text = printable(path_) + " is in use with another -wal or -shm file; all its processes must run on one " +
               "machine, and share the whole folder";
    } else if ((result == SQLITE_IOERR || result == SQLITE_CANTOPEN) && cause != 0) {
        text += ": " + std::generic_category().message(cause);
    }
    const bool is_stopped = result == SQLITE_INTERRUPT || (result == SQLITE_BUSY && is_interrupted_);
    const Code code = result == SQLITE_NOTADB ? Code::INCOMPATIBLE : Code::IO;
    fail(is_stopped ? store_is_interrupted() : Status(code, std::move(text)));
}

// A step prepares its statement again after a change of the schema. Only a second try tells whether that has failed.
void SqliteFile::note_rejection(int result, sqlite3_stmt *running) {
    if (result != SQLITE_ERROR && result != SQLITE_CONSTRAINT && result != SQLITE_TOOBIG && result != SQLITE_MISMATCH) {
        return;
    }
    std::string text = printable(sqlite3_errmsg(connection_));
    const bool is_duplicate = sqlite3_extended_errcode(connection_) == SQLITE_CONSTRAINT_UNIQUE;
    bool fits = running != nullptr;
    if (fits && result == SQLITE_ERROR) {
        sqlite3_stmt *again = nullptr;
        fits = sqlite3_prepare_v2(connection_, sqlite3_sql(running), -1, &again, nullptr) == SQLITE_OK;
        sqlite3_finalize(again);
    }
    rejection_ = {fits ? Code::REFUSAL : Code::INVALID, std::move(text), is_duplicate ? kUniqueIndex : ""};
}

Status SqliteFile::take_rejection() {
    if (!rejection_.ok()) {
        error_ = {};
    }
    return std::exchange(rejection_, {});
}

bool SqliteFile::violates_deferred_key() const {
    int has_some = 0, ignored = 0;
    return error_.ok() &&
           sqlite3_db_status(connection_, SQLITE_DBSTATUS_DEFERRED_FKS, &has_some, &ignored, 0) == SQLITE_OK &&
           has_some != 0;
}

void SqliteFile::roll_back() {
    if (error_.ok() && sqlite3_get_autocommit(connection_) == 0) {
        run("ROLLBACK");
    }
}

Status SqliteFile::reject(Status rejection) {
    roll_back();
    Status status = finish();
    return std::move(status.ok() ? rejection : status);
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
    rejection_ = {};
    is_writing_ = false;
    if (error_.ok()) {
        limit_log();
        turn_.unlock();
    }
    check_inode();  // a commit to a deleted file succeeds
    for (const Companion *each : {&log_, &index_}) {
        if (each->is_gone()) {
            fail({Code::IO, printable(each->path) + " was deleted, moved or replaced; it is a part of the store"});
        }
    }
    if (error_.ok()) {
        return {};
    }
    if (log_.is_gone()) {
        save_deleted_log();
    }
    if (!is_simulated()) {
        disconnect();  // rolls back
    }
    return error_;
}

void SqliteFile::copy_from(const SqliteFile &source) {
    MOTET_ASSERT(connection_ && source.connection_);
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
    is_writing_ = true;  // but only to the copy, so it needs no turn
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
