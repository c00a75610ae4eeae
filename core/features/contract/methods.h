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

#include "core/base/lock_check.h"
#include "core/features/contract/schema.h"
#include "core/local/actor/method_rules.h"

namespace motet {
class Contracts;
}

namespace motet::contract {

class Methods final : public MethodRules {
  public:
    explicit Methods(const Contracts &contracts) : contracts_(contracts) {}

    bool always_runs(TypeId of_class, TypeId type) const override { return role(of_class, type) == Role::runs; }
    Status check(TypeId of_class, const Envelope &message, bool is_outcome) const override;
    bool is_result(TypeId type) const override { return role(0, type) == Role::result; }

    // Checks a call that is about to be stored as a post, reminder or task, and that its callbacks can take its
    // outcome. An empty type stands for no callback, and a type that is not declared fits everything. Errors: UNTRUSTED
    // (the call itself takes an outcome), TYPE_MISMATCH.
    Status check_call(const std::string &call, bool is_stream = false, const std::string &done = {},
                      const std::string &failed = {}) const;

    // Returns the payload of a callback with its parameter `outcome`, or as it is if it has no such parameter.
    // reply: the stored type and payload with which the post or task has ended.
    std::string with_outcome(const std::string &callback, const std::string &payload, std::string_view reply_type,
                             Bytes reply) const;

    // Must follow each declaration of a schema.
    void forget();

  private:
    enum class Role : uint8_t { runs = 1, stream, callback, result, unknown };

    Role role(TypeId of_class, TypeId type) const;
    Role find_role(std::string_view of_class, std::string_view type) const;
    Status unknown(std::string_view of_class, std::string_view type) const;
    Status check_done(const std::string &call, bool is_stream, const Schema &done) const;

    const Contracts &contracts_;
    mutable std::mutex mutex_;
    // Each message of such an actor needs its role, so recent ones are read without the lock. An entry has a class, a
    // type and their role, and is written under the lock.
    mutable std::array<std::atomic<uint64_t>, 1024> roles_{};
    mutable std::set<std::tuple<std::string, bool, std::string>> fitting_ MOTET_GUARDED_BY(mutex_);  // of check_done()
};

}  // namespace motet::contract
