#include "core/local/message/type_table.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/fork.h"
#include "core/local/message/codec.h"

namespace motet {

static constexpr EngineType rule_of(TypeId type) {
    return type >= types::first_user ? EngineType{.needed = Rights::client}
           : type > 0                ? kTypesByNumber[static_cast<size_t>(type)]
                                     : EngineType();
}

Rights rights_needed(TypeId type) { return rule_of(type).needed; }

bool is_protocol(TypeId type) { return rule_of(type).sender == Sender::peer; }

// If the constructor fails, the entries are still released.
TypeTable::TypeTable(TypeId last_learned) : TypeTable(Empty(), last_learned) {
    for (const EngineType &reserved : kEngineTypes) {
        put(reserved.type, reserved.name);
    }
}

TypeTable &TypeTable::of_process() {
    // Never destroyed, because a thread can use it while the process ends.
    static TypeTable &table = []() -> TypeTable & {
        auto *made = new TypeTable;
        hold_at_fork(made->mutex_);
        return *made;
    }();
    return table;
}

TypeTable::~TypeTable() {
    for (auto &slot : pages_) {
        Page *page = slot.load();
        if (!page) {
            continue;
        }
        for (auto &name : *page) {
            delete name.load();
        }
        delete page;
    }
}

void TypeTable::put(TypeId type, std::string name) {
    auto &slot = pages_[static_cast<size_t>(type) / kPageSize];
    Page *page = slot.load(std::memory_order_relaxed);
    if (!page) {
        page = new Page{};
        slot.store(page, std::memory_order_release);
    }
    auto kept = std::make_unique<const std::string>(name);
    numbers_.emplace(std::move(name), type);
    (*page)[static_cast<size_t>(type) % kPageSize].store(kept.release(), std::memory_order_release);
}

// Returns the number of an engine type that users may send; nothing for other names.
static std::optional<TypeId> sendable(std::string_view name) {
    for (const EngineType &reserved : kEngineTypes) {
        if (name == reserved.name && is_sendable(reserved.type)) {
            return reserved.type;
        }
    }
    return std::nullopt;
}

static Status check_printable(std::string_view name) {
    const bool printable = std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c < 0x7f; });
    if (name.empty() || name.size() > TypeTable::kMaxNameSize || !printable) {
        return Status(Code::INVALID, "message type \"" + std::string(name.substr(0, 64)) +
                                         "\": a name has 1 to 255 bytes of printable ASCII without spaces");
    }
    return {};
}

Status TypeTable::check(std::string_view name) {
    if (is_engines(name) && !sendable(name)) {
        return Status(Code::INVALID, "message type \"" + std::string(name.substr(0, 64)) +
                                         "\": names that start with \"motet.\" are reserved");
    }
    if (!name.empty() && !names_codec_well(name)) {
        return Status(Code::INVALID,
                      "message type \"" + std::string(name.substr(0, 64)) +
                          "\": what stands behind a '+' is a codec's name, of lower-case letters, digits, "
                          "'.', '-' and '_'");
    }
    return check_printable(name);
}

Result<TypeId> TypeTable::intern(std::string_view name) {
    Status valid = check(name);
    return valid.ok() ? intern_any(name) : Result<TypeId>(std::move(valid));
}

Result<TypeId> TypeTable::intern_any(std::string_view name) {
    if (Status valid = check_printable(name); !valid.ok()) {
        return valid;
    }
    const std::lock_guard lock(mutex_);
    if (const auto known = numbers_.find(std::string(name)); known != numbers_.end()) {
        if (const auto learned = learned_.find(known->second); learned != learned_.end()) {
            learned->second.asked_for = true;
        }
        return known->second;
    }
    if (next_ >= kMaxTypes) {
        return Status(Code::TOO_LARGE, "message type \"" + std::string(name) + "\": the program has asked for " +
                                           std::to_string(kMaxTypes - types::first_user) + " names already");
    }
    put(next_, std::string(name));
    return next_++;
}

Result<TypeId> TypeTable::learn(std::string_view name) {
    if (Status valid = check_printable(name); !valid.ok()) {
        return valid;
    }
    const std::lock_guard lock(mutex_);
    auto known = numbers_.find(std::string(name));
    if (known == numbers_.end()) {
        const TypeId type = next_learned();
        learned_[type].name = name;
        known = numbers_.emplace(name, type).first;
    }
    if (const auto learned = learned_.find(known->second); learned != learned_.end()) {
        ++learned->second.holders;
    }
    return known->second;
}

// The numbers begin again after two thousand million.
TypeId TypeTable::next_learned() {
    do {
        last_learned_ = last_learned_ == std::numeric_limits<TypeId>::max() ? kFirstLearned : last_learned_ + 1;
    } while (learned_.contains(last_learned_));
    return last_learned_;
}

void TypeTable::release(TypeId type) {
    const std::lock_guard lock(mutex_);
    const auto learned = learned_.find(type);
    if (learned != learned_.end() && --learned->second.holders == 0 && !std::exchange(learned->second.released, true)) {
        released_.push_back(type);
        forget_released();
    }
}

void TypeTable::forget_released() {
    while (released_.size() > kMaxReleased) {
        const auto oldest = learned_.find(released_.front());
        released_.pop_front();
        oldest->second.released = false;
        if (oldest->second.holders == 0 && !oldest->second.asked_for) {
            numbers_.erase(oldest->second.name);
            learned_.erase(oldest);
        }
    }
}

std::optional<TypeId> TypeTable::find(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto known = numbers_.find(std::string(name));
    if (known == numbers_.end()) {
        return std::nullopt;
    }
    const auto learned = learned_.find(known->second);
    return learned == learned_.end() || learned->second.asked_for ? std::optional(known->second) : std::nullopt;
}

const char *TypeTable::name(TypeId type) const {
    if (type >= kFirstLearned) {
        static thread_local std::array<char, kMaxNameSize + 1> text;  // the name may be forgotten meanwhile
        const std::lock_guard lock(mutex_);
        const auto learned = learned_.find(type);
        if (learned == learned_.end()) {
            return nullptr;
        }
        text[learned->second.name.copy(text.data(), kMaxNameSize)] = '\0';
        return text.data();
    }
    const Page *page =
        type <= 0 ? nullptr : pages_[static_cast<size_t>(type) / kPageSize].load(std::memory_order_acquire);
    const std::string *name =
        page ? (*page)[static_cast<size_t>(type) % kPageSize].load(std::memory_order_acquire) : nullptr;
    return name ? name->c_str() : nullptr;
}

}  // namespace motet
