// EntityRef is the lasting reference of an entity, "rooms/a". It names no node and no instance, so it outlives
// passivations, moves and processes.
//
// The key does not travel in the payload. The reference makes itself the first hop of each message, and hops stay with
// a message through proxies, stashes and frames. So routing decodes and copies nothing, and works with every codec.
//
// Knows: names and keys. Must never know: where entities run. A higher module implements the two interfaces.
#pragma once

#include <string>
#include <string_view>
#include <typeinfo>

#include "core/local/actor/extensions.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/address.h"

namespace motet {

class Cell;

// Returns "/user/rooms", the path of the actor that stands for the entities with a name on each of their hosts.
inline std::string host_path(std::string_view name) { return std::string("/user/").append(name); }

// The entities with one name, as this node reaches them. Any thread can call all methods.
class EntityGroup : public RefCounted {
  public:
    explicit EntityGroup(std::string name) : name_(std::move(name)) {}

    const std::string &name() const { return name_; }

    // Sends a message whose first hop is the entity, or keeps it until a host is known. hash: that of the key.
    virtual Code deliver(Envelope *envelope, uint64_t hash) MOTET_OUTWARD = 0;

    // Answers ActorRef::check_room() for an entity.
    virtual Code check_room(Room &room, std::string_view escaped_key) MOTET_OUTWARD = 0;

    // Returns the receiver to which a message would go next; nullptr if it would wait for a host.
    virtual Ref next_receiver(std::string_view escaped_key) const = 0;

    // Returns the instance of an entity if that runs on this node, and nullptr otherwise.
    virtual Ptr<Cell> local_instance(std::string_view escaped_key) const = 0;

    // Begins to look for a host although no message waits, unless one is known.
    virtual void look_up() MOTET_OUTWARD = 0;

  private:
    const std::string name_;
};

// What becomes of a client's message for an entity.
enum class Opening : uint8_t {
    closed,
    in_other_release,  // which no member runs at present, so the message can wait for one
    open,
};

// Any thread can call all methods.
class EntityProvider : public Extension {
  public:
    // Returns the group with a valid name, whether or not a node hosts it.
    virtual Ptr<EntityGroup> group(std::string_view name) = 0;

    // Returns whether this node has opened a name to clients. Empty: any name.
    virtual bool is_open_to_clients(std::string_view name) const = 0;

    // Returns whether clients may send a type of the program, or FollowFields::as_call_of(), to such entities.
    virtual Opening opening_of(std::string_view name, std::string_view type) const = 0;

    // Returns whether members host a name, and none of them with a store.
    virtual bool lacks_store(const std::string &name) const = 0;

    // Returns whether a name means the same entities here and on another node.
    virtual bool shares_entities(const Address &node) const = 0;

    // Joins the programs that use the same store, unless this node was told to join others.
    virtual void join_by_store() = 0;
};

class EntityRef final : public ActorRef, public Pooled {
  public:
    // Errors: BAD_NAME; INVALID_STATE if the system has no provider.
    static Result<Ref> make(System &system, std::string_view name, std::string_view key);
    static Result<Ref> make(System &system, Ptr<EntityGroup> group, std::string_view key);

    // escaped_key: the result of name_of_key(), which is a valid name.
    EntityRef(System &system, Ptr<EntityGroup> group, std::string_view escaped_key);
    ~EntityRef() override;

    // Returns nullptr for other refs, also for the instance of an entity.
    static const EntityRef *from(const ActorRef *ref) {
        return ref && typeid(*ref) == typeid(EntityRef) ? static_cast<const EntityRef *>(ref) : nullptr;
    }

    Code deliver(Envelope *envelope) MOTET_OUTWARD override;
    Code check_room(Room &room) MOTET_OUTWARD override;
    void deliver_system(SystemMessage *message) MOTET_OUTWARD override;
    System &system() const override { return *system_; }
    std::string path() const override { return hop_->who(); }
    std::string lasting_path() const override { return hop_->who(); }
    uint64_t incarnation() const override { return 0; }

    EntityGroup &group() const { return *group_; }
    std::string_view escaped_key() const { return std::string_view(hop_->who()).substr(group_->name().size() + 1); }

  private:
    const Ptr<System> system_;
    const Ptr<EntityGroup> group_;
    const Ptr<const Hop> hop_;
    const uint64_t hash_;
};

// Returns the hash that decides where an entity runs.
uint64_t hash_of_entity(std::string_view escaped_key);

// Returns the lasting path of the entity to which a message was sent; empty if there is none.
std::string_view addressed_entity(const Envelope &message);

// Returns the escaped key of that entity if it has this name; empty otherwise.
std::string_view addressed_key(const Envelope &message, std::string_view name);

// Returns the actor of this node that a ref stands for now; nullptr if there is none. An entity writes its lasting path
// into a request to the engine, such as a subscription, but means its running instance.
Ptr<Cell> local_actor_of(ActorRef *ref);

}  // namespace motet
