#include "core/local/actor/entity_ref.h"

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"

namespace motet {

// The proxies on the way would take these for themselves, and stop many entities for a PoisonPill.
static bool is_for_one_instance(TypeId type) {
    return type < types::first_user &&
           (is_signal(type) || is_protocol(type) || is_poison(type) || type == types::flush || type == types::flushed);
}

Result<Ref> EntityRef::make(System &system, std::string_view name, std::string_view key) {
    if (Status valid = check_entities_name(name); !valid.ok()) {
        return valid;
    }
    EntityProvider *const provider = system.extensions().entities();
    if (!provider) {
        return Status(Code::INVALID_STATE, "this system has no entities");
    }
    return make(system, provider->group(name), key);
}

Result<Ref> EntityRef::make(System &system, Ptr<EntityGroup> group, std::string_view key) {
    if (key.empty() || key.size() > kMaxKeySize) {
        return Status(Code::BAD_NAME,
                      "an entity of " + group->name() + ": " +
                          (key.empty() ? "the key is empty"
                                       : "the key " + excerpt(key) + " has " + std::to_string(key.size()) +
                                             " bytes, but at most " + std::to_string(kMaxKeySize) + " are accepted"));
    }
    return Ref(make_counted<EntityRef>(system, std::move(group), name_of_key(key)));
}

EntityRef::EntityRef(System &system, Ptr<EntityGroup> group, std::string_view escaped_key)
    : system_(&system), group_(std::move(group)), hop_(make_counted<Hop>((group_->name() + '/').append(escaped_key))),
      hash_(hash_of_entity(escaped_key)) {}

EntityRef::~EntityRef() = default;

// Earlier hops are dropped, because the key must be the first one.
Code EntityRef::deliver(Envelope *envelope) {
    if (envelope->type() == types::identify) [[unlikely]] {
        if (envelope->sender()) {
            (void)hold(envelope->sender())->tell(types::actor_identity, envelope->payload(), this, envelope->trace());
        }
        envelope->destroy();
        return Code::OK;
    }
    if (is_for_one_instance(envelope->type())) [[unlikely]] {
        return system_->dead_letters().take(envelope, Code::INVALID, *this, 0,
                                            "an entity cannot be stopped or controlled from outside; send it a "
                                            "message of the program, for which it stops itself");
    }
    envelope->clear_hops();
    envelope->pass(hop_);
    return group_->deliver(envelope, hash_);
}

Code EntityRef::check_room(Room &room) {
    const std::string_view outer = std::exchange(room.entity, hop_->who());
    const Code code = group_->check_room(room, escaped_key());
    room.entity = outer;
    return code;
}

// An entity never ends, so it has nothing to report to a watcher.
void EntityRef::deliver_system(SystemMessage *message) { delete message; }

uint64_t hash_of_entity(std::string_view escaped_key) {
    return escaped_key.find('%') == std::string_view::npos ? stable_hash(escaped_key)
                                                           : stable_hash(unescape_name(escaped_key));
}

std::string_view addressed_entity(const Envelope &message) {
    const Hop *first = message.first_hop();
    return first && is_lasting_path(first->who()) ? std::string_view(first->who()) : std::string_view();
}

std::string_view addressed_key(const Envelope &message, std::string_view name) {
    const std::string_view entity = addressed_entity(message);
    const size_t slash = entity.find('/');
    return entity.substr(0, slash) == name ? entity.substr(slash + 1) : std::string_view();
}

Ptr<Cell> local_actor_of(ActorRef *ref) {
    const EntityRef *entity = EntityRef::from(ref);
    return entity ? entity->group().local_instance(entity->escaped_key()) : Ptr<Cell>(Cell::from(ref));
}

}  // namespace motet
