// What the tests of all stores share. Tests with Postgres in their names run in tests/durable/postgres.py.
#pragma once

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

#include "core/store/keys.h"
#include "core/store/memory/memory_store.h"
#include "core/store/rules.h"
#include "core/store/store.h"

namespace motet::store {

inline void must(const Status &status) {
    if (!status.ok()) {
        throw std::runtime_error(status.message());
    }
}

template <typename T> T must(Result<T> result) {
    must(result.status());
    return std::move(result.value());
}

inline testing::AssertionResult fails(const Status &status, const std::string &part) {
    return testing::AssertionResult(!status.ok() && status.message().find(part) != part.npos) << status.message();
}

template <typename T> testing::AssertionResult fails(const Result<T> &result, const std::string &part) {
    return fails(result.status(), part);
}

inline std::string postgres_variable(const char *name) {
    const char *value = std::getenv(name);
    return value != nullptr ? value : throw std::runtime_error("run this test in tests/durable/postgres.py");
}

// Returns the output of a shell command, without its last line break.
inline std::string shell(const std::string &command) {
    FILE *pipe = popen(("exec 2>&1\n" + command).c_str(), "re");
    std::string output;
    for (int byte; (byte = std::fgetc(pipe)) != EOF;) {
        output += static_cast<char>(byte);
    }
    if (pclose(pipe) != 0) {
        throw std::runtime_error(command + ": " + output);
    }
    return output.substr(0, output.find_last_not_of('\n') + 1);
}

inline std::string psql(const std::string &sql) {
    return shell("psql -XAtq -v ON_ERROR_STOP=1 $POSTGRES_URL <<'end'\n" + sql + "\nend");
}

class StoreFixture : public testing::Test {
  protected:
    static constexpr const char *kPath = "/user/accounts";

    ~StoreFixture() override {
        store.reset();
        std::filesystem::remove_all(folder);
    }

    void create(const std::string &kind) {
        if (kind == "Sqlite") {
            url = "sqlite:" + file;
        } else if (kind == "Postgres") {
            url = postgres_variable("POSTGRES_STORE_URL");
            psql("DROP SCHEMA IF EXISTS motet, motet_private, motet_erased CASCADE");
        }
        store = another();
    }

    // Lets the times of tasks follow those of the requests, as in SQLite. The store must be open.
    void stop_clock_of_server() const {
        if (url.starts_with("postgres")) {
            psql("CREATE OR REPLACE FUNCTION motet.clock_lead(now bigint) RETURNS bigint RETURN 0");
        }
    }

    std::unique_ptr<Store> another() { return url.empty() ? connect(memory) : must(make_store(url, 300 * kSecond)); }

    std::string reopen() {
        store = another();
        return must(store->open("shop"));
    }

    // Opens the store, and claims all partitions of kPath.
    void start(int32_t count = 1) {
        must(store->open("shop"));
        claims.clear();
        for (int32_t partition = 0; partition < count; ++partition) {
            claims.push_back({kPath, partition, count, last_owner -= 1, "node"});
        }
        last = {last_owner -= 1, 0};
        must(store->commits().claim(claims, last.writer));
    }

    void commit(Batch batch) {
        batch.claims = claims;
        batch.last = last;
        ASSERT_TRUE(must(store->commits().commit(batch)));
        ++last.number;
    }

    Checked check() { return must(store->commits().check(claims, last.writer)); }

    // Erases a key in all rounds, and returns the number of its posts and replies.
    int64_t erase(const ActorId &actor) {
        Erased erased{.has_more = true};
        int64_t count = 0;
        for (; erased.has_more; count += erased.count) {
            erased = must(store->admin().erase({.actor = actor, .after = erased.after}));
        }
        while (must(store->admin().finish_edit(actor, 0)) == Unfinished::rows) {
        }
        return count;
    }

    static Save save(const std::string &key, const std::string &data) {
        return {{kPath, key}, std::make_shared<State>(State{"Balance", 3, data})};
    }

    static Post post(const std::string &key, const std::string &data, const std::string &once = "") {
        return {{.actor = {kPath, key}, .type = "Credit", .data = data}, once, 1000};
    }

    static Reminder reminder(const std::string &name, Millis due, const std::string &data,
                             Reminder::Change change = Reminder::Change::replace, const std::string &schedule = "") {
        return {change, {.actor = {kPath, "a"}, .due = due, .name = name, .schedule = schedule, .data = data}};
    }

    static Attempt failure(const Message &message, const std::string &error,
                           Attempt::Then then = Attempt::Then::stays) {
        return {row_of(message), then, message.attempts + 1, error};
    }

    static Post post_from(const std::string &sender, const std::string &data) {
        Post made = post("a", data);
        made.message.line = line_of("a", {kPath, sender});
        return made;
    }

    static Attempt parking(const Message &message, const std::string &error) {
        return failure(message, error, Attempt::Then::parks);
    }

    std::string load(const std::string &key) {
        const auto state = must(store->queries().load({{}, {{kPath, key}}})).at(0);
        return state ? state->data : "none";
    }

    struct Limits {
        Millis now = 100;
        int32_t most = 100'000;
        int64_t bytes = 1 << 30;
        std::vector<std::string> busy;
        int32_t backlogs = 100'000;
        int64_t ahead = 1 << 30;
        int64_t full_at = INT64_MAX;
        int64_t seen = 0;
    };

    std::vector<Due> results(const Limits &limits) {
        Read request{{}, limits.now, limits.bytes, last};
        for (const Claim &claim : claims) {
            request.partitions.push_back(
                {claim, limits.busy, limits.most, limits.backlogs, limits.ahead, limits.full_at, limits.seen});
        }
        return must(store->commits().read(request));
    }

    std::vector<Message> due() { return due(Limits()); }
    std::vector<Message> due(const Limits &limits) {
        const std::vector<Due> found = results(limits);
        std::vector<Message> all;
        for (const Claim &claim : claims) {
            EXPECT_TRUE(found.at(claim.partition).is_claimed);
            for (const Message &message : found.at(claim.partition).messages) {
                EXPECT_EQ(message.count, claim.count);
                EXPECT_EQ(row_of(message).partition, claim.partition);
                all.push_back(message);
            }
        }
        return all;
    }

    static std::string data_of(const std::vector<Message> &messages) {
        std::string all;
        for (const Message &message : messages) {
            all += message.data;
        }
        return all;
    }

    const std::string folder = mkdtemp((testing::TempDir() + "motet-store-XXXXXX").data());
    const std::string file = folder + "/motet.db";
    std::shared_ptr<MemoryDatabase> memory = std::make_shared<MemoryDatabase>(1);
    std::string url;
    std::unique_ptr<Store> store;
    std::vector<Claim> claims;
    LastCommit last;
    int64_t last_owner = INT64_MAX;
};

}  // namespace motet::store
