// PeerKeys is the list of public keys that nodes with CURVE accept. It is the same on all nodes. The owner of a key may
// be the nodes at the places after the key.
//
//   # comment
//   <public key> [client] <place> [<place>...]
//
// With the word "client", it is the key of clients, otherwise of members. A client without a place has the place "*".
//
// A place is "host:port", "host" (all its ports), or "*" (every node that no other line names). A place may have
// several keys, and the node there may use any of them.
// Knows: keys, places. Must never know: sockets, when the file changes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/rights.h"
#include "core/local/message/address.h"
#include "core/remote/keys/curve_key.h"

namespace motet {

class PeerKeys {
  public:
    // Errors: BAD_VALUE, with the line.
    static Result<PeerKeys> parse(std::string_view text);

    size_t size() const { return keys_.size(); }
    bool contains(const CurveKey &key) const { return keys_.count(key) > 0; }

    // Returns the keys to try at an address: those with the wanted rights, or all if none has them.
    std::vector<CurveKey> candidates(const Address &address, Rights wanted = Rights::member) const;

    // Returns whether a place has this key and another one with the same rights, so that callers must try both.
    bool has_alternative(const CurveKey &key) const;

    // Returns the rights of the owner of a key as the node at an address; nothing: it may not be that node.
    std::optional<Rights> rights(const CurveKey &key, const Address &address) const;

  private:
    using Keys = std::vector<std::pair<CurveKey, Rights>>;
    const Keys *keys_of(const Address &address) const;

    std::set<CurveKey> keys_;
    std::map<std::string, Keys> by_place_;
};

}  // namespace motet
