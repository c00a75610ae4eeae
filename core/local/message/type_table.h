// TypeTable assigns numbers to the names of message types. All systems of a process share one table, so that messages
// need no conversion between them.
// Knows: names. Must never know: payloads. Reserved types have the same numbers in every process.
#pragma once

#include <array>
#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

// The messages of the engine by their numbers. Numbers without a message have no rights.
inline constexpr auto kTypesByNumber = [] {
    std::array<EngineType, types::first_user> by_number{};
    for (const EngineType &known : kEngineTypes) {
        by_number[static_cast<size_t>(known.type)] = known;
    }
    return by_number;
}();

// A type of the program has the empty row.
constexpr const EngineType &row_of_type(TypeId type) {
    return kTypesByNumber[type > 0 && type < types::first_user ? static_cast<size_t>(type) : 0];
}

constexpr TypeGroup group_of(TypeId type) { return row_of_type(type).group; }

// Returns whether a type is a signal. The engine sends it or handles it, and an actor may leave it unhandled.
constexpr bool is_signal(TypeId type) {
    const TypeGroup group = group_of(type);
    return group > TypeGroup::none && group < TypeGroup::request;
}

// Returns whether a type is a notice that the engine must deliver. No full mailbox rejects or drops it. After the end
// of the actor, it does not become a dead letter.
constexpr bool is_owed(TypeId type) {
    return type == types::terminated || type == types::timer_tick || type == types::continuation ||
           type == types::writable || type == types::remote_child || type == types::catch_up_mark;
}

// Returns whether a type stops its receiver after the messages that it already has.
constexpr bool is_poison(TypeId type) {
    return type == types::poison_pill || type == types::stop_after_calls || type == types::children_caught_up;
}

// Returns whether a type is an event for subscribers. It does not become a dead letter if a subscriber has ended
// meanwhile.
constexpr bool is_event(TypeId type) { return group_of(type) == TypeGroup::event; }

// Returns the rights that the sender of this type needs on this node.
Rights rights_needed(TypeId type);

// Returns whether programs and other nodes may send this type: types of programs, and those that every actor or an
// actor of the engine understands.
inline bool is_sendable(TypeId type) { return type >= types::first_user || rights_needed(type) != Rights::self; }

// Returns whether a type belongs to a protocol between nodes. There, each node can send messages only in its own name.
bool is_protocol(TypeId type);

// Returns whether a name belongs to the engine.
constexpr bool is_engines(std::string_view name) { return name.starts_with("motet."); }

class TypeTable {
  public:
    static constexpr size_t kMaxNameSize = 255;
    static constexpr TypeId kMaxTypes = 1 << 16;        // that the program can ask for
    static constexpr TypeId kFirstLearned = kMaxTypes;  // the numbers below are never learned
    static constexpr size_t kMaxReleased = 4096;        // learned names without a holder

    // last_learned: the number before the next one for a name from another node.
    explicit TypeTable(TypeId last_learned = kFirstLearned - 1);
    ~TypeTable();

    static TypeTable &of_process();

    // Returns the number of a name. A new name gets a number. A name of a user must not begin with "motet.", unless
    // users may send this type.
    Result<TypeId> intern(std::string_view name);

    // Returns whether intern() accepts a name. Assigns no number.
    static Status check(std::string_view name);

    // Does the same as intern() without the rule for "motet.", for names of the engine.
    Result<TypeId> intern_any(std::string_view name);

    // Does the same for a name from another node, and holds it until release(). The table forgets a learned name some
    // time after its last release, unless the program has asked for its number. No other name gets that number.
    Result<TypeId> learn(std::string_view name);
    void release(TypeId type);

    // Returns the number of a name that the program has asked for.
    std::optional<TypeId> find(std::string_view name) const;

    // Returns the name of a number; nullptr if it is unknown. Valid until the next call on the same thread. Takes a
    // lock only for learned names.
    const char *name(TypeId type) const;

  private:
    struct Empty {};
    TypeTable(Empty, TypeId last_learned) : last_learned_(last_learned) {}

    struct Learned {
        std::string name;
        size_t holders = 0;
        bool asked_for = false;  // by the program: it stays
        bool released = false;   // it is in released_
    };

    static constexpr size_t kPageSize = 256;
    using Page = std::array<std::atomic<const std::string *>, kPageSize>;

    void put(TypeId type, std::string name);
    TypeId next_learned();
    void forget_released();

    mutable std::mutex mutex_;
    std::unordered_map<std::string, TypeId> numbers_;
    std::array<std::atomic<Page *>, kMaxTypes / kPageSize> pages_{};
    TypeId next_ = types::first_user;
    std::unordered_map<TypeId, Learned> learned_;
    std::deque<TypeId> released_;  // the earliest first
    TypeId last_learned_;
};

}  // namespace motet
