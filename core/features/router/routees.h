// Routees is the list of receivers of a router. It is never changed, only replaced.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/router/hash_ring.h"
#include "core/local/actor/ask/ask_load.h"
#include "core/local/actor/cell.h"
#include "core/local/message/actor_ref.h"

namespace motet {

struct Routee {
    Ref ref;
    Ptr<Cell> actor;         // the actor itself, if it is on this node and existed
    bool own = false;        // the router has created it, and stops it
    bool by_path = false;    // the present actor at the path, on this node; actor is the last known one
    std::string node = {};   // the address of its member, for a router in a cluster
    Ptr<AskLoad> asks = {};  // for the logics that choose by them

    // Returns the routee for a path. Without an incarnation, it is always the present actor there. Errors: BAD_NAME,
    // BAD_ADDRESS.
    static Result<Routee> find(System &system, std::string_view path);

    // Searches again for the actor at the path. Returns true if it is another one.
    bool refresh();

    // Returns whether ref must search for the actor with each message, because there was none or it has stopped.
    bool stale() const { return by_path && (!actor || actor->stopped()); }

    // See busyness_of().
    Busyness busyness(std::optional<Nanos> asked_at) const;

    // Returns the present receiver.
    ActorRef &target() const { return by_path && !stale() ? static_cast<ActorRef &>(*actor) : *ref; }
};

struct Routees {
    std::vector<Routee> list;
    HashRing ring;           // of the paths; only for consistent hashing and affinity
    bool is_closed = false;  // the router stops, and accepts no further routee
    int64_t missing = 0;     // routees that a pool should have, and has not
    std::string why_missing;

    // Only for the logic adaptive.
    std::map<std::string, std::map<std::string, int64_t>> loads;  // by metric and address
    std::vector<double> weights;                                  // for each routee, the sum up to and including it

    bool empty() const { return list.empty(); }
    size_t size() const { return list.size(); }
    const Routee &operator[](size_t index) const { return list[index]; }
    auto begin() const { return list.begin(); }
    auto end() const { return list.end(); }
};

}  // namespace motet
