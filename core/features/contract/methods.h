// Methods are the rules that all languages share for the calls of a class: which of them run, and which outcomes fit
// them. They follow from the declared schemas and the name of the class; docs/internals/method.md explains them.
// Knows: the names and payloads of calls and results. Must never know: steps, the classes of a language.
#pragma once

#include <array>
#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <tuple>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/call/call_rules.h"
#include "core/features/contract/schema.h"

namespace motet {
class Contracts;
}

namespace motet::contract {

class Methods final : public CallRules {
  public:
    Methods(const Contracts &contracts, const Clock &clock) : contracts_(contracts), clock_(clock) {}

    bool always_runs(TypeId of_class, const Envelope &message) const override;
    CallCheck check(TypeId of_class, const Envelope &message, bool is_outcome) const override;
    Status check_result(const Envelope &reply) const override;
    bool is_call(TypeId type) const override;
    bool is_result(TypeId type) const override { return look_up(0, type).role == Role::result; }
    CallHashes hashes_of(std::string_view type, Bytes payload) const override;
    uint64_t hash_of_arguments(std::string_view type, Bytes payload) const override;

    // Checks that this release understands the arguments of a declared method. sender: nullptr if there is none.
    CallCheck check_arguments(const Schema &method, Bytes payload, const ActorRef *sender) const;

    // Checks a call that is about to be stored as a post, reminder or task, and that its callbacks can take its
    // outcome. An empty type stands for no callback, and a type that is not declared fits everything. Errors: UNTRUSTED
    // (the call itself takes an outcome), TYPE_MISMATCH.
    Status check_call(const std::string &call, bool is_stream = false, const std::string &done = {},
                      const std::string &failed = {}) const;

    // Returns the payload of a callback with its parameter `outcome`, or as it is if it has no such parameter.
    // reply: the stored type and payload with which the post or task has ended.
    std::string with_outcome(const std::string &callback, const std::string &payload, std::string_view reply_type,
                             Bytes reply) const;

    // Checks an entry of the option open_to_sql. Errors: BAD_VALUE.
    Status check_open_to_sql(const std::string &of_class, const std::string &method) const;

    // Makes a call of a row of the inbox. open: the option open_to_sql of this host.
    struct SqlCall {
        CallCheck checked = {};
        const Schema *method = nullptr;  // also after a refusal, if this release has it
        std::string payload = {};
    };
    SqlCall call_from_sql(const std::string &of_class, const std::vector<std::string> &open, std::string_view method,
                          std::string_view arguments) const;

    // Must follow each declaration of a schema.
    void forget();

  private:
    enum class Role : uint8_t { runs = 1, stream, callback, result, unknown };

    struct Entry {
        TypeId of_class = 0;
        TypeId type = 0;
        Role role = Role::runs;
        const Schema *schema = nullptr;  // of a call or result

        auto operator<=>(const Entry &) const = default;
    };

    Entry look_up(TypeId of_class, TypeId type) const;
    Role find_role(std::string_view of_class, std::string_view type) const;
    Status unknown(std::string_view of_class, std::string_view type) const;
    CallCheck check_unknown(std::string_view of_class, const Envelope &call) const;
    CallCheck::Wait wait_of(std::string_view type, Bytes payload, const std::string &name,
                            const ActorRef *sender) const;
    Status check_done(const std::string &call, bool is_stream, const Schema &done) const;

    const Contracts &contracts_;
    const Clock &clock_;
    mutable std::mutex mutex_;
    // Each message of such an actor needs its entry, so recent ones are read without the lock. They are written under
    // the lock, and point into entries_, which only grows.
    mutable std::array<std::atomic<const Entry *>, 1024> recent_{};
    mutable std::set<Entry> entries_ MOTET_GUARDED_BY(mutex_);
    mutable std::set<std::tuple<std::string, bool, std::string>> fitting_ MOTET_GUARDED_BY(mutex_);  // of check_done()
};

}  // namespace motet::contract
