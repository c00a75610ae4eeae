// Members for tests: number n has uid n and port 1000 + n, in the system Unit.
#pragma once

#include "core/cluster/state/state.h"

namespace motet {

inline Address address_of(uint64_t number) {
    return Address::tcp("Unit", "10.0.0.1", static_cast<uint16_t>(1000 + number));
}

inline Member make_member(uint64_t number, MemberStatus status = MemberStatus::up) {
    Member member;
    member.node = {address_of(number), number};
    member.status = status;
    member.up_number = status == MemberStatus::up ? static_cast<uint32_t>(number) : 0;
    return member;
}

inline Member suspecting(Member observer, std::initializer_list<uint64_t> subjects) {
    ++observer.observed;
    for (const uint64_t subject : subjects) {
        observer.suspicions.push_back({subject, 0});
    }
    return observer;
}

inline void put(Members &members, const Member &member) { members.put(MemberVersions().write(member)); }

// Returns the members 1 to count, all Up.
inline Members make_members(uint64_t count) {
    Members members;
    for (uint64_t number = 1; number <= count; ++number) {
        put(members, make_member(number));
    }
    return members;
}

template <typename How> void change(Members &members, uint64_t uid, How how) {
    Member member = *members.find(uid);
    how(member);
    put(members, member);
}

inline void change_status(Members &members, uint64_t uid, MemberStatus status) {
    change(members, uid, [status](Member &member) { member.status = status; });
}

inline State state_of(uint64_t self, std::initializer_list<Member> members) {
    State state(self);
    for (const Member &member : members) {
        state.apply(member, 0);
    }
    return state;
}

}  // namespace motet
