// Several processes use one SQLite file.
#include <sqlite3.h>
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <fstream>
#include <future>
#include <optional>
#include <set>

#include "core/base/random.h"
#include "core/store/sqlite/sqlite_file.h"
#include "tests/unit/store/fixture.h"
#include "tests/unit/store/processes.h"

namespace motet::store {

// A connection of the program, through the usual VFS.
class OwnSqlite {
  public:
    explicit OwnSqlite(const std::string &file) { sqlite3_open(file.c_str(), &connection_); }
    ~OwnSqlite() { sqlite3_close(connection_); }

    // Returns the last value of the result, or the error.
    std::string run(const char *sql) {
        std::string last;
        const auto keep = [](void *text, int, char **values, char **) {
            *static_cast<std::string *>(text) = values[0] != nullptr ? values[0] : "";
            return 0;
        };
        return sqlite3_exec(connection_, sql, keep, &last, nullptr) == SQLITE_OK ? last : sqlite3_errmsg(connection_);
    }

  private:
    sqlite3 *connection_ = nullptr;
};

class SqliteSharing : public StoreFixture {
  protected:
    static constexpr Nanos kLong = 3600 * kSecond;
    static constexpr Nanos kShort = 50 * kMillisecond;
    static constexpr const char *kLast = "SELECT max(number) FROM entries";

    void SetUp() override {
        const auto first = connect_file();
        first->begin_write();
        first->run_script("CREATE TABLE entries (number INTEGER PRIMARY KEY, data); INSERT INTO entries VALUES (0, 0)");
        must(first->finish());
    }

    static Status reconnect(SqliteFile &connection) {
        connection.open(true);
        connection.use_log();
        connection.run_script("PRAGMA synchronous = OFF");  // these tests kill processes, and not the machine
        return connection.finish();
    }

    std::unique_ptr<SqliteFile> connect_file(Nanos patience = kLong) {
        auto connection = std::make_unique<SqliteFile>(file, patience);
        must(reconnect(*connection));
        return connection;
    }

    // Commits the next number, with about this many pages.
    static Result<int64_t> append(SqliteFile &connection, int64_t pages = 0) {
        connection.begin_write();
        const int64_t number = connection.number(kLast) + 1;
        connection.run("INSERT INTO entries VALUES (?, randomblob(?))", number, pages * 4096);
        connection.run("UPDATE entries SET data = 0 WHERE number = ?", number - 5);
        Status status = connection.finish();
        return status.ok() ? Result<int64_t>(number) : Result<int64_t>(std::move(status));
    }

    // Waits until a writer has a ticket after the given one, and returns that.
    int64_t next_ticket(int64_t after = int64_t{1} << 56) {
        LockableFile probe;
        EXPECT_TRUE(probe.open(file));
        std::optional<LockableFile::Range> found;
        wait_for([&] { return (found = probe.obstacle(LockableFile::Lock::exclusive, {after + 1, 0})).has_value(); });
        return found->start;
    }

    uintmax_t pages_of_log() { return std::filesystem::file_size(file + "-wal") / 4096; }
};

TEST_F(SqliteSharing, KilledWritersLoseNoCommitWhileTheProgramOpensTheFile) {
    struct Shared {
        std::atomic<int> commits;
        std::array<std::atomic<bool>, 1 << 20> is_confirmed;
    };
    void *memory_of_all = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    Shared &shared = *static_cast<Shared *>(memory_of_all);
    const auto write = [&] {
        for (auto connection = connect_file();; ++shared.commits) {
            const int64_t number = must(append(*connection, 20));
            if (shared.is_confirmed.at(number).exchange(true)) {
                throw std::runtime_error("the commit " + std::to_string(number) + " was lost");
            }
            if (number % 3 == 0) {
                OwnSqlite(file).run(kLast);
                std::ifstream(file).close();
                std::ifstream(file + "-shm").close();
            }
        }
    };
    std::array<std::optional<Forked>, 3> writers;
    const auto has_failed = [&] {
        return std::ranges::any_of(writers, [](const auto &each) { return each && each->has_ended(); });
    };
    Random random(1);
    for (int kills = 0; kills < 40; ++kills) {
        if (kills % 10 == 9) {  // the next process must recover the log
            std::ranges::for_each(writers, [](auto &each) { each.reset(); });
        }
        writers[random.below(writers.size())].emplace(write);
        const int goal = shared.commits + 1 + static_cast<int>(random.below(20));
        wait_for([&] { return shared.commits >= goal || has_failed(); });
        ASSERT_FALSE(has_failed());
    }
    std::ranges::for_each(writers, [](auto &each) { each.reset(); });
    const int64_t next = must(append(*connect_file()));
    EXPECT_GT(next, shared.commits);
    EXPECT_FALSE(shared.is_confirmed.at(next));
    EXPECT_EQ(OwnSqlite(file).run("SELECT count(*) FROM entries"), std::to_string(next + 1));
    EXPECT_EQ(OwnSqlite(file).run("PRAGMA integrity_check"), "ok");
    munmap(memory_of_all, sizeof(Shared));
}

TEST_F(SqliteSharing, WritersCommitInTheOrderOfTheirArrival) {
    const auto eager = connect_file();
    eager->begin_write();
    std::vector<std::future<int64_t>> waiters;
    for (int64_t ticket = int64_t{1} << 56; waiters.size() < 4; ticket = next_ticket(ticket)) {
        waiters.push_back(std::async(std::launch::async, [&] { return must(append(*connect_file())); }));
    }
    must(eager->finish());
    EXPECT_EQ(must(append(*eager)), 5);
    for (size_t i = 0; i < waiters.size(); ++i) {
        EXPECT_EQ(waiters[i].get(), static_cast<int64_t>(i) + 1);
    }
}

TEST_F(SqliteSharing, FrozenWriterIsNamedAndStopsOnlyWriters) {
    std::optional<Forked> frozen(std::in_place, [&] {
        const auto connection = connect_file();
        connection->begin_write();
        connection->run("INSERT INTO entries VALUES (7, 0)");
        raise(SIGSTOP);
    });
    ASSERT_TRUE(frozen->is_frozen());
    const auto other = connect_file(kShort);
    EXPECT_TRUE(fails(append(*other), "process " + std::to_string(frozen->pid) + " has been writing"));
    must(reconnect(*other));
    must(other->copy_to(folder + "/backup"));
    EXPECT_EQ(OwnSqlite(folder + "/backup").run(kLast), "0");
    frozen.reset();
    EXPECT_EQ(must(append(*other)), 1);
}

TEST_F(SqliteSharing, FrozenWaiterLosesItsPlace) {
    const Forked waiter([&] {
        const auto connection = connect_file();
        raise(SIGSTOP);
        (void)append(*connection);
    });
    ASSERT_TRUE(waiter.is_frozen());
    const auto other = connect_file(kShort);
    other->begin_write();
    kill(waiter.pid, SIGCONT);
    next_ticket();
    kill(waiter.pid, SIGSTOP);
    ASSERT_TRUE(waiter.is_frozen());
    must(other->finish());
    EXPECT_EQ(must(append(*other)), 1);
    kill(waiter.pid, SIGCONT);
    wait_for([&] { return waiter.has_ended(); });
    EXPECT_EQ(must(append(*other)), 3);
}

TEST_F(SqliteSharing, WriterThatHasPassedAFrozenWaiterStarvesNoOther) {
    const Forked waiter([&] {
        const auto connection = connect_file();
        raise(SIGSTOP);
        (void)append(*connection);
    });
    ASSERT_TRUE(waiter.is_frozen());
    const auto busy = connect_file(3 * kSecond), other = connect_file(8 * kSecond);
    busy->begin_write();
    kill(waiter.pid, SIGCONT);
    next_ticket();
    kill(waiter.pid, SIGSTOP);
    ASSERT_TRUE(waiter.is_frozen());
    auto result = std::async(std::launch::async, [&] { return append(*other); });
    do {
        must(busy->finish());
        busy->begin_write();
    } while (result.wait_for(std::chrono::milliseconds(20)) != std::future_status::ready);
    EXPECT_EQ(must(result.get()), 1);
}

TEST_F(SqliteSharing, InterruptEndsTheWaitForTheTurn) {
    const auto holder = connect_file(), waiter = connect_file();
    holder->begin_write();
    auto result = std::async(std::launch::async, [&] { return append(*waiter); });
    next_ticket();
    waiter->interrupt();
    EXPECT_TRUE(fails(result.get(), "interrupted"));
}

TEST_F(SqliteSharing, ForkedChildKeepsNoLockOfItsKilledParent) {
    std::array<int, 2> ends;
    ASSERT_EQ(pipe(ends.data()), 0);
    const Descriptor reading(ends[0]), writing(ends[1]);
    std::optional<Forked> parent(std::in_place, [&] {
        const auto connection = connect_file();
        connection->begin_write();
        if (char byte; fork() == 0) {  // it lives until the test closes the pipe
            close(writing.get());
            kill(getppid(), SIGSTOP);
            _exit(static_cast<int>(read(reading.get(), &byte, 1)));
        }
        pause();
    });
    ASSERT_TRUE(parent->is_frozen());
    parent.reset();
    EXPECT_EQ(must(append(*connect_file(kShort))), 1);
    EXPECT_FALSE(std::filesystem::exists(file + "-wal"));  // only the last connection deletes it
}

TEST_F(SqliteSharing, WritersOfMotetAndOfTheProgramExcludeEachOther) {
    const auto connection = connect_file(kShort);
    OwnSqlite own(file);
    connection->begin_write();
    EXPECT_EQ(own.run("BEGIN IMMEDIATE"), "database is locked");
    must(connection->finish());
    EXPECT_EQ(own.run("BEGIN; INSERT INTO entries VALUES (7, 0)"), "");
    EXPECT_TRUE(fails(append(*connection), "locked by another program"));
    EXPECT_EQ(own.run("COMMIT"), "");
    must(reconnect(*connection));
    EXPECT_EQ(must(append(*connection)), 8);
}

// Without its locks, the connection of the program would be left with a deleted log.
TEST_F(SqliteSharing, ClosingKeepsTheLocksOfTheProgramAndLeaksNoDescriptor) {
    const auto descriptors = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}); };
    connect_file();
    const auto before = descriptors();
    {
        OwnSqlite own(file);
        EXPECT_EQ(own.run(kLast), "0");
        connect_file();
        const auto with_spares = descriptors();
        for (int number = 1; number <= 3; ++number) {
            must(append(*connect_file()));
            EXPECT_EQ(own.run(kLast), std::to_string(number));
        }
        EXPECT_EQ(descriptors(), with_spares);
    }
    connect_file();
    EXPECT_EQ(descriptors(), before);
}

TEST_F(SqliteSharing, LogGrowsOnlyWhileAReaderNeedsIt) {
    const std::array writers{connect_file(), connect_file()};
    const auto write_pages = [&](int pages) {
        for (int i = 0; i < pages / 50; ++i) {
            must(append(*writers[i % 2], 50));
        }
    };
    write_pages(2500);
    EXPECT_LT(pages_of_log(), 1100u);
    OwnSqlite reader(file);
    EXPECT_EQ(reader.run("BEGIN; SELECT max(number) FROM entries"), "50");
    write_pages(2500);
    EXPECT_EQ(reader.run("SELECT max(number) FROM entries; COMMIT"), "50");
    const uintmax_t pinned = pages_of_log();
    EXPECT_GT(pinned, 2000u);
    write_pages(3000);
    EXPECT_LT(pages_of_log(), pinned + 1100);
}

TEST_F(SqliteSharing, DeletedLogOrIndexLosesNoCommitOfAnyProcess) {
    for (const std::string suffix : {"-wal", "-shm"}) {
        const auto first = connect_file(), second = connect_file();
        must(append(*first));
        const int64_t newest = must(append(*second));
        ASSERT_TRUE(std::filesystem::remove(file + suffix));
        for (SqliteFile *each : {first.get(), second.get()}) {
            SqliteFile newcomer(file);
            EXPECT_TRUE(fails(reconnect(newcomer), "in use with another -wal or -shm file"));
            EXPECT_TRUE(fails(each->finish(), suffix + " was deleted"));
        }
        must(reconnect(*first));
        EXPECT_EQ(must(append(*first)), newest + 1);
    }
}

TEST_F(SqliteSharing, ReplacedDatabaseNeverGetsTheLogOfARunningProcess) {
    auto running = connect_file();
    must(running->copy_to(folder + "/backup"));
    must(append(*running));
    std::filesystem::rename(folder + "/backup", file);
    SqliteFile newcomer(file);
    EXPECT_TRUE(fails(reconnect(newcomer), "in use with another"));
    EXPECT_TRUE(fails(append(*running), "replaced"));
    std::filesystem::copy_file(file, folder + "/without-log");
    EXPECT_EQ(OwnSqlite(folder + "/without-log").run(kLast), "0");
}

TEST_F(SqliteSharing, StatementThatWritesNeedsTheTurn) {
    const auto connection = connect_file();
    connection->run("DELETE FROM entries");
    EXPECT_TRUE(fails(connection->finish(), "needs begin_write()"));
}

TEST_F(SqliteSharing, NodesThatStartTogetherCreateOneStore) {
    for (int round = 0; round < 5; ++round) {
        url = "sqlite:" + folder + "/" + std::to_string(round);
        std::array<std::future<std::string>, 4> nodes;
        for (auto &node : nodes) {
            node = std::async(std::launch::async, [&] { return must(another()->open("shop")); });
        }
        std::set<std::string> ids;
        for (auto &node : nodes) {
            ids.insert(node.get());
        }
        EXPECT_EQ(ids.size(), 1u);
    }
}

}  // namespace motet::store
