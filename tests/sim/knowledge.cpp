#include "tests/sim/knowledge.h"

#include <algorithm>
#include <utility>

#include "core/base/random.h"

namespace motet {

namespace {

uint64_t hash_of(const Member &member) {
    const std::hash<std::string> text;
    uint64_t hash = 0;
    const auto add = [&hash](uint64_t value) { hash = Random::mix(hash + value); };
    add(member.uid());
    add(text(member.node.address.text()));
    add(static_cast<uint64_t>(member.status));
    add(member.incarnation);
    add(member.up_number);
    add(text(member.version));
    for (const std::string &role : member.roles) {
        add(text(role));
    }
    add(member.observed);
    for (const SuspicionRecord &suspicion : member.suspicions) {
        add(suspicion.subject);
        add(suspicion.incarnation);
    }
    return hash;
}

}  // namespace

void Numbers::count(uint32_t number, bool add) {
    auto at = std::lower_bound(numbers_.begin(), numbers_.end(), number);
    at = add ? numbers_.insert(at, number) + 1 : numbers_.erase(at);
    const bool others = at != numbers_.end() && *at == number;
    repeats_ += others ? (add ? 1 : -1) : 0;
}

std::optional<uint32_t> Numbers::repeated() const {
    return repeats_ == 0 ? std::nullopt : std::optional(*std::adjacent_find(numbers_.begin(), numbers_.end()));
}

MemberRef Knowledge::put(const MemberRef &version) {
    MemberRef before = std::exchange(versions_[version->uid()], version);
    if (before && !before->removed()) {
        count(*before, false);
    }
    if (!version->removed()) {
        count(*version, true);
    }
    return before;
}

void Knowledge::count(const Member &member, bool add) {
    hash_ += add ? hash_of(member) : -hash_of(member);
    if (!member.gone()) {
        living_.count(member.node.address.port, add);
    }
    if (member.up_number != 0) {
        ages_.count(member.up_number, add);
    }
    for (const SuspicionRecord &suspicion : member.suspicions) {
        suspecters_[suspicion.subject] += add ? 1 : -1;
    }
}

int Knowledge::unrefuted_suspecters_of(uint64_t uid) const {
    const auto found = suspecters_.find(uid);
    return found == suspecters_.end() ? 0 : found->second;
}

}  // namespace motet
