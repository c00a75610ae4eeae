// The fields of a class that is not durable are in its object, which the engine never sees. They pass through the
// engine only between two objects: the last hook of one leaves their encoding in its actor, and the start of the next
// one takes it from there. So they outlast a restart, and cost a method nothing.
//
// In a move, the parent takes them from the actor that has ended, and sends them to the next host as one message for
// each key. That message precedes all others of its key (put_oldest_first()), and starts the entity there.
//
// Knows: bytes and names. Must never know: what the bytes mean, where a partition goes.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/local/actor/cell.h"

namespace motet {

// Returns whether an actor runs an object of a class that is not durable. actor can be nullptr.
bool keeps_fields(const Cell *actor);

// These three need a turn of the actor, or its end. An empty text stands for no fields. Taking them leaves none, so
// that an object which ends without its last hook cannot bring back an older state.
void leave_fields(Cell &actor, std::string_view fields);
bool has_left_fields(const Cell &actor);
std::string take_left_fields(Cell &actor);

// The new object cannot decode the fields that it has taken, and begins with its initial ones.
void warn_of_unreadable_fields(const Cell &actor, std::string_view reason);

// The keys of one partition that are between two actors, with their fields.
class MovingFields {
  public:
    bool empty() const { return by_name_.empty(); }
    bool has(const std::string &name) const { return by_name_.contains(name); }
    std::vector<std::string> names() const;

    void add(const std::string &name, std::string fields) { by_name_.insert_or_assign(name, std::move(fields)); }

    // Removes a key, and returns its fields; empty if it has none, or is not here.
    std::string take(const std::string &name);

    // Moves all to the front of the stash of the entities' parent, as messages for the next host.
    void hand_over(Cell &parent);

  private:
    std::map<std::string, std::string> by_name_;
};

// Destroys the fields among the messages that wait on a node which the others have removed. They may have started these
// keys again, so the fields are out of date.
void drop_moving_fields(Stash &stash, std::vector<Envelope *> &others);

}  // namespace motet
