// A copy of a store has the id of the original, and a physical one differs in nothing at all. So a node proves that it
// writes to the same live database as a member: it writes a heartbeat, and asks that member whether its store has it.
// Knows: the questions and their answers. Must never know: which member to ask, or what follows from an answer.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/local/message/address.h"

namespace motet::durable {

// How the store of this node compares with that of a member, whose store has the same id.
enum class StoreMatch : uint8_t {
    unknown,
    same,
    doubtful,  // a heartbeat has not arrived, which a failover can cause too
    copy,      // one of them is a copy of the other
};

// The payload of a motet.durable.Witness. An answer repeats its question.
struct WitnessFields {
    uint64_t witness = 0;  // the instance that is asked
    std::string node;      // whose heartbeat it must look for
    std::string store;     // the id of the store of the witness; empty in a question
    bool is_found = false;
    bool is_copy = false;  // the witness has been refused itself

    static constexpr std::string_view names[] = {"witness", "node", "store", "found", "copy"};
    auto fields(auto use) { return use(witness, node, store, is_found, is_copy); }
};

// Any thread can use it.
class Witnesses {
  public:
    // Returns what is known. Unless that is final, the member is asked, and `then` is called when it has answered, or
    // has not for a second. caller: only the last function of each is kept.
    StoreMatch compare(const UniqueAddress &member, const std::string &caller, std::function<void()> then);

    struct Work {
        std::vector<UniqueAddress> to_ask;
        std::vector<std::function<void()>> to_call;
    };
    Work take_work(Nanos now);

    void on_answer(const WitnessFields &answer, const std::string &own_store);

    // Returns whether a member has shown that this node runs on a copy.
    bool is_copy() const;

    void close();

  private:
    struct Question {
        UniqueAddress member;
        StoreMatch match = StoreMatch::unknown;
        int misses = 0;
        Nanos asked_at = 0;
        enum class Stage : uint8_t { idle, wanted, asked, answered } stage = Stage::idle;
        std::map<std::string, std::function<void()>> waiting = {};
    };

    mutable std::mutex mutex_;
    std::map<uint64_t, Question> questions_ MOTET_GUARDED_BY(mutex_);  // by instance
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet::durable
