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
constexpr int64_t kPatienceMs = 120'000;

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
        deposit = motet_system_type(system_, "stress.Deposit");
        read = motet_system_type(system_, "stress.Read");
        count_ = motet_system_type(system_, "stress.Count+raw");
        total_ = account("total");
        motet_props_t *props = motet_props_new(receive, this);
        for (const auto &[key, value] : {std::pair("durable", "on"), std::pair("entities.partitions", "6"),
                                         std::pair("entities.passivate-after", "20ms")}) {
            expect_ok(motet_props_set(props, key, value));
        }
        expect_ok(motet_system_host(system_, "accounts", props, nullptr));
        motet_props_free(props);
    }

    ~Bank() {
        expect_ok(motet_system_close(system_, kPatienceMs));
        motet_ref_free(total_);
        motet_system_free(system_);
    }

    // Returns the count of the account after the message, or -1 if the ask has failed.
    int64_t ask(const std::string &key, motet_type_t type) {
        motet_ref_t *target = account(key);
        motet_future_t *future = nullptr;
        expect_ok(motet_ref_ask(target, type, nullptr, 0, kPatienceMs, nullptr, 0, &future));
        expect_ok(motet_future_wait(future));
        const motet_message_t *reply = motet_future_reply(future);
        const int64_t count = reply ? count_in(motet_message_data(reply)) : -1;
        motet_future_free(future);
        motet_ref_free(target);
        return count;
    }

    motet_type_t deposit = 0, read = 0;
    std::atomic<int> steps{0};

  private:
    static int64_t count_in(const uint8_t *data) {
        int64_t count = 0;
        std::memcpy(&count, data, sizeof count);
        return count;
    }

    motet_ref_t *account(const std::string &key) {
        motet_ref_t *ref = nullptr;
        const auto *data = reinterpret_cast<const uint8_t *>(key.data());
        expect_ok(motet_system_entity(system_, "accounts", data, key.size(), &ref));
        return ref;
    }

    static int32_t receive(motet_context_t *context, const motet_message_t *message, void *state) {
        Bank &bank = *static_cast<Bank *>(state);
        const motet_type_t type = motet_message_type(message);
        if (type != bank.deposit && type != bank.read) {
            return MOTET_OK;
        }
        const motet_ref_t *self = motet_context_self(context);
        int64_t count = 0;
        if (motet_step_state_type(self, MOTET_STEP_CURRENT) != 0) {
            motet_bytes_t *saved = nullptr;
            expect_ok(motet_step_state(self, MOTET_STEP_CURRENT, &saved));
            count = count_in(motet_bytes_data(saved));
            motet_bytes_free(saved);
        }
        const auto *data = reinterpret_cast<const uint8_t *>(&count);
        if (type == bank.deposit) {
            ++bank.steps;
            ++count;
            expect_ok(motet_step_save(self, MOTET_STEP_CURRENT, bank.count_, data, sizeof count));
            if (motet_ref_equal(self, bank.total_)) {
                return MOTET_OK;
            }
            expect_ok(motet_step_post(self, MOTET_STEP_CURRENT, bank.total_, bank.deposit, nullptr, 0, nullptr, 0));
        }
        return motet_context_reply(context, bank.count_, data, sizeof count);
    }

    motet_system_t *system_ = nullptr;
    motet_type_t count_ = 0;
    motet_ref_t *total_ = nullptr;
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
                    deposits += bank.ask(std::to_string(turn / 16 % kAccounts), bank.deposit) > 0;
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
            sum += bank.ask(std::to_string(key), bank.read);
        }
        EXPECT_EQ(sum, deposits);
        int64_t total = 0;
        EXPECT_TRUE(soon([&] { return (total = bank.ask("total", bank.read)) >= deposits; }));
        EXPECT_EQ(total, deposits);
    }
    std::filesystem::remove_all(folder);
}

}  // namespace motet::stress::entities_test
