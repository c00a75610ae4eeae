// Durable entities on real threads, so that the thread sanitizer sees their steps, the writer and the handover. The
// simulator has the faults, but only one thread.
#include <atomic>
#include <cstring>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <motet/motet.h>
#include <unistd.h>

#include "tests/soon.h"

namespace motet::stress::entities_test {

constexpr int kAccounts = 12;
constexpr int64_t kPatienceNs = 120 * MOTET_SECOND;

void expect_ok(motet_error_t *error) {
    EXPECT_EQ(error, nullptr) << motet_error_message(error);
    motet_error_free(error);
}

// A member that hosts accounts. An account counts its deposits, and posts each to the account "total".
class Bank {
  public:
    explicit Bank(const std::filesystem::path &file) {
        const std::string url = "sqlite:" + file.string();
        motet_config_t *config = motet_config_new();
        for (const auto &[key, value] : {std::pair("cluster.url", url.c_str()), std::pair("log.level", "error"),
                                         std::pair("cluster.quorum-lease.duration", "60s"),  // for a sanitizer
                                         std::pair("actor.threads", "3")}) {
            expect_ok(motet_config_set(config, key, value));
        }
        expect_ok(motet_system_start(config, &system_));
        motet_config_free(config);
        const motet_member_t members[] = {{"option partitions = 6", nullptr},
                                          {"count: i64", nullptr},
                                          {"deposit() -> i64", deposit, this},
                                          {"read() -> i64", read},
                                          {nullptr, nullptr}};
        motet_props_t *props = nullptr;
        expect_ok(motet_system_declare_class(system_, "accounts", members, sizeof *members, &props));
        expect_ok(motet_props_set(props, "entities.passivate-after", "20ms"));
        expect_ok(motet_system_host(system_, "accounts", props, nullptr));
        motet_props_free(props);
    }

    ~Bank() {
        expect_ok(motet_system_close(system_, kPatienceNs));
        motet_system_free(system_);
    }

    // Returns the count of the account after the call, or 0 if that has failed.
    int64_t call(const std::string &key, const char *method) {
        motet_request_t *request = motet_request_new(system_, method, key.c_str());
        motet_request_set(request, "timeout", "120s");
        const motet_value_t *result = nullptr;
        expect_ok(motet_request_wait(request, &result));
        const int64_t count = motet_value_int(result, nullptr);
        motet_request_free(request);
        return count;
    }

    std::atomic<int> steps{0};

  private:
    static int32_t read(motet_context_t *, motet_value_t *self, const motet_value_t *, motet_value_t *out) {
        return motet_value_set_int(out, nullptr, motet_value_int(self, "count"));
    }

    static int32_t deposit(motet_context_t *context, motet_value_t *self, const motet_value_t *in, motet_value_t *out) {
        ++static_cast<Bank *>(motet_context_user_data(context))->steps;
        motet_value_set_int(self, "count", motet_value_int(self, "count") + 1);
        if (std::strcmp(motet_context_key(context), "total") != 0) {
            motet_context_post(context, motet_request_new(motet_context_system(context), "accounts.deposit", "total"));
        }
        return read(context, self, in, out);
    }

    motet_system_t *system_ = nullptr;
};

TEST(DurableEntities, CountEachDepositOnceThroughPassivationsAndMoves) {
    const std::filesystem::path folder = testing::TempDir() + "motet-stress-" + std::to_string(getpid());
    std::filesystem::create_directory(folder);
    {
        Bank bank(folder / "bank.db");
        std::atomic<bool> is_over{false};
        std::atomic<int> deposits{0};
        std::vector<std::thread> customers;
        for (int customer = 0; customer < 4; ++customer) {
            customers.emplace_back([&, customer] {
                for (int turn = customer; !is_over; ++turn) {  // all stay with one key for a while, so others rest
                    deposits += bank.call(std::to_string(turn / 16 % kAccounts), "accounts.deposit") > 0;
                }
            });
        }
        for (int round = 0; round < 2; ++round) {
            const int before = bank.steps;
            EXPECT_TRUE(soon([&] { return bank.steps > before + 200; }));
            Bank second(folder / "bank.db");
            EXPECT_TRUE(soon([&] { return second.steps > 200; }));
        }
        is_over = true;
        for (std::thread &customer : customers) {
            customer.join();
        }
        int64_t sum = 0;
        for (int key = 0; key < kAccounts; ++key) {
            sum += bank.call(std::to_string(key), "accounts.read");
        }
        EXPECT_EQ(sum, deposits);
        int64_t total = 0;
        EXPECT_TRUE(soon([&] { return (total = bank.call("total", "accounts.read")) >= deposits; }));
        EXPECT_EQ(total, deposits);
    }
    std::filesystem::remove_all(folder);
}

}  // namespace motet::stress::entities_test
