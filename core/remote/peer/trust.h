// Trust decides what clients may do on this node. A client is a peer that is not a member. They may send messages of
// open types to open actors. An actor is open if the client has its full reference, or if the settings list its path.
// An entity is open if this node has hosted its name as open.
// Every message of a client passes why_refused(), however it has arrived. That also admits the questions for three
// actors below /system, which decide themselves what they answer: the receptionist, the finder and the contracts.
// Knows: settings, types, paths. Must never know: connections.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>

#include "core/base/config/config.h"
#include "core/base/hash.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/message/address.h"
#include "core/local/message/type_table.h"

namespace motet {

// Identifies a client for its limits, with the same number on all nodes. It is never 0.
using ClientId = uint64_t;

// key: the one that the client has proved. A client chooses its address and its uid freely, so neither can identify it,
// and all clients without a key count as one.
inline ClientId client_with_key(std::string_view key) { return stable_hash(key) | 1; }

// A client with a login makes a new key at each start, so all keys of one login are one client.
inline ClientId client_with_login(const std::string &login) { return client_with_key("login " + login); }

class Trust {
  public:
    // Returns whether an address is that of this node, or of one that it knows.
    using IsKnown = std::function<bool(const Address &)>;

    // Returns nullptr if the node has no entities.
    using FindEntities = std::function<const EntityProvider *()>;

    // The reason for a message that need not fail, since it can wait for that release; see defer_call().
    static constexpr std::string_view kOpenInOtherRelease =
        "a client sent it, and not all hosts that have it list it in the option open_to_clients";

    Trust(const Config &config, TypeTable &types, IsKnown is_known, FindEntities find_entities = nullptr);

    // Returns the rights of peers that have proved no identity.
    Rights of_unauthenticated() const { return untrusted_ ? Rights::client : Rights::member; }

    // Returns whether clients may send to a path at all.
    bool is_open(std::string_view path) const;

    // Returns why a message of a client must not be delivered; empty if it may. The rules for types and references
    // also apply to the message inside a wrapper. path: of its target, as for admits(). has_open_sender: see
    // may_name().
    std::string_view why_refused(const Address &client, TypeId type, Bytes payload, std::string_view path,
                                 bool has_open_sender) const;

    // The part of these rules that the option open_to_clients sets. Other targets than entities pass it.
    std::string_view why_closed(TypeId type, Bytes payload, std::string_view path) const;

    // The part of these rules that needs no payload, so that a large message can be refused before it takes memory.
    // path: of the target, "/user/a#17". Without the incarnation, or with a pattern, it is only a name.
    bool admits(TypeId type, std::string_view path) const;

    // Returns whether a client may name an actor as the sender of a message, or in its payload: its own, or an open
    // one. Otherwise, other actors would send there for the client, with their own rights. A path without an address
    // belongs to this node. The node of an open actor must be known, so that no client makes this node call others.
    bool may_name(const Address &client, std::string_view path) const;

    // Applies may_name() to all references in a payload. A payload that is neither MessagePack nor JSON has none.
    bool may_name_all(const Address &client, std::string_view type_name, Bytes payload) const;

  private:
    std::string_view why_content_refused(const Address &client, Bytes wrapper) const;
    const EntityProvider *entities() const { return find_entities_ ? find_entities_() : nullptr; }

    const TypeTable &types_;
    const bool untrusted_;
    const IsKnown is_known_;
    const FindEntities find_entities_;
    std::unordered_set<TypeId> harmful_;
    std::unordered_set<std::string> trusted_paths_;
};

}  // namespace motet
