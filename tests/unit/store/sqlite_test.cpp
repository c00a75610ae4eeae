#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <fstream>

#include "tests/unit/store/fixture.h"

namespace motet::store {

class SqliteFaults : public StoreFixture {
  protected:
    void SetUp() override {
        create("Sqlite");
        start();
        commit({.saves = {save("a", "1")}});
    }

    void TearDown() override { vfs->xSetSystemCall(vfs, nullptr, nullptr); }

    // Runs a statement as a program with its own SQLite does.
    int run_sql(const char *sql) {
        sqlite3 *connection = nullptr;
        sqlite3_open(file.c_str(), &connection);
        const int result = sqlite3_exec(connection, sql, nullptr, nullptr, nullptr);
        sqlite3_close(connection);
        return result;
    }

    // Lets SQLite find the disk full after this number of writes.
    void fill_disk_after(int writes) {
        static int left;
        left = writes;
        const auto write = +[](int descriptor, const void *data, size_t size, off_t at) -> ssize_t {
            errno = ENOSPC;
            return --left < 0 ? -1 : pwrite(descriptor, data, size, at);
        };
        for (const char *name : {"pwrite", "pwrite64"}) {
            vfs->xSetSystemCall(vfs, name, reinterpret_cast<sqlite3_syscall_ptr>(write));
        }
    }

    sqlite3_vfs *const vfs = sqlite3_vfs_find("unix-none");
};

TEST_F(SqliteFaults, FullDiskAtEachWriteStoresNothing) {
    const Batch batch{.claims = claims, .saves = {save("a", "2")}, .posts = {post("a", "1", "once")}, .last = last};
    for (int writes = 0;; ++writes) {
        fill_disk_after(writes);
        const Result<bool> result = store->commits().commit(batch);
        if (result.ok()) {
            EXPECT_TRUE(result.value() && writes > 5);
            break;
        }
        ASSERT_TRUE(fails(result, "disk is full"));
        must(store->open("shop"));
        ASSERT_EQ(load("a") + data_of(due()), "1");
    }
    ++last.number;
    reopen();
    EXPECT_EQ(load("a") + data_of(due()), "21");
}

TEST_F(SqliteFaults, TwoNodesNeverGiveTheSameMessageId) {
    const auto second = another();
    must(second->open("shop"));
    commit({.posts = {post("a", "1")}});
    ASSERT_TRUE(must(second->commits().commit({.posts = {post("a", "2")}})));
    commit({.posts = {post("a", "3")}});
    EXPECT_EQ(data_of(due()), "123");
}

TEST_F(SqliteFaults, ReadersAndKillLoseNoCommit) {
    store.reset();
    const auto node = [&] {
        reopen();
        std::filesystem::copy_file(file, folder + "/copy");
        const bool has_read = run_sql("SELECT * FROM states") == SQLITE_OK;
        shell("python3 -c \"import sqlite3; sqlite3.connect('" + file +
              "', timeout=0).execute('SELECT * FROM states')\"");
        commit({.saves = {save("a", "2")}});
        raise(has_read ? SIGKILL : SIGABRT);
    };
    EXPECT_EXIT(node(), testing::KilledBySignal(SIGKILL), "");
    reopen();
    EXPECT_EQ(load("a"), "2");
}

TEST_F(SqliteFaults, DeletedFileConfirmsNothing) {
    std::filesystem::remove(file);
    EXPECT_TRUE(fails(store->commits().commit({claims}), "was deleted"));
    EXPECT_TRUE(fails(store->open("shop"), "was deleted"));
    EXPECT_FALSE(std::filesystem::exists(file));
}

TEST_F(SqliteFaults, WorksAgainWhenTheFileIsMovedBack) {
    std::filesystem::rename(file, folder + "/moved");
    EXPECT_TRUE(fails(store->commits().commit({claims}), "moved"));
    std::filesystem::rename(folder + "/moved", file);
    start();
    EXPECT_EQ(load("a"), "1");
}

TEST_F(SqliteFaults, DeletedLogLosesNoCommit) {
    ASSERT_TRUE(std::filesystem::remove(file + "-wal"));
    EXPECT_TRUE(fails(store->commits().commit({claims}), "-wal was deleted"));
    start();
    EXPECT_EQ(load("a"), "1");
}

TEST_F(SqliteFaults, DamagedPageIsNeverAMissingState) {
    store.reset();
    std::filesystem::rename(file, folder + "/good");
    int errors = 0;
    for (size_t at = 0; at < std::filesystem::file_size(folder + "/good"); at += 4096) {
        std::filesystem::copy_file(folder + "/good", file, std::filesystem::copy_options::overwrite_existing);
        std::fstream(file).seekp(at) << std::string(4096, 'x');
        const auto damaged = another();
        (void)damaged->open("shop");
        const auto states = damaged->queries().load({{}, {{kPath, "a"}}});
        EXPECT_TRUE(states.ok() ? states.value().at(0) != nullptr : bool(fails(states, "damaged"))) << at;
        errors += !states.ok();
    }
    EXPECT_GE(errors, 4);
}

TEST_F(SqliteFaults, RefusesNewerFormatsAndOtherDatabases) {
    store.reset();
    ASSERT_EQ(run_sql("INSERT INTO formats VALUES (99, 99, '9.9')"), SQLITE_OK);
    EXPECT_TRUE(fails(another()->open("shop"), "has format 99"));
    std::filesystem::remove(file);
    ASSERT_EQ(run_sql("CREATE TABLE orders (id)"), SQLITE_OK);
    const std::string before = shell("cksum " + file);
    EXPECT_TRUE(fails(another()->open("shop"), "another program"));
    EXPECT_EQ(shell("cksum " + file), before);
    url = "sqlite:" + folder + "/missing/motet.db";
    EXPECT_TRUE(fails(another()->open("shop"), "No such file"));
}

TEST_F(SqliteFaults, BackupIsCompleteOrAbsent) {
    const std::string copy = folder + "/backups/copy";
    EXPECT_TRUE(fails(store->admin().backup(copy), "No such file"));
    std::filesystem::create_directory(folder + "/backups");
    fill_disk_after(3);
    EXPECT_TRUE(fails(store->admin().backup(copy), "disk is full"));
    EXPECT_TRUE(std::filesystem::is_empty(folder + "/backups"));
    fill_disk_after(INT32_MAX);
    const std::string id = must(store->open("shop"));
    must(store->admin().backup(copy));
    commit({.saves = {save("a", "2")}});
    EXPECT_EQ(store->admin().backup(copy).code(), Code::ALREADY_EXISTS);
    url = "sqlite:" + copy;
    EXPECT_EQ(reopen(), id);
    EXPECT_EQ(load("a"), "1");
}

}  // namespace motet::store
