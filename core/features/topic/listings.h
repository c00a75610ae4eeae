// Listings sends the lists of subscribers to the actors that watch them, as fast as these accept them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/features/topic/directory.h"
#include "core/local/actor/cell.h"

namespace motet {

class Listings {
  public:
    static constexpr size_t kMaxWatches = 100'000;

    // self: the sender of the listings.
    Listings(const ActorRef &self, const Directory &directory) : self_(self), directory_(directory) {}

    // Returns the payload of a Listing.
    ByteVector of(const std::string &topic) const;

    // actor: the path of watcher. watch() returns false if there are too many watches.
    bool watch(const std::string &topic, const std::string &actor, Ptr<Cell> watcher);
    void unwatch(const std::string &topic, const std::string &actor);
    bool watches(const std::string &topic, const std::string &actor) const { return all_.contains({topic, actor}); }

    void changed(const std::string &topic);

    // Sends each watcher the listing that it does not have. A watcher with a full mailbox gets it after try_again().
    void send();
    bool has_refused() const { return !refused_.empty(); }
    void try_again() { due_.merge(std::exchange(refused_, {})); }

  private:
    struct Watch {
        Ptr<Cell> watcher;
        uint64_t sent = 0;  // a hash of its last listing
    };

    const ActorRef &self_;
    const Directory &directory_;
    std::map<std::pair<std::string, std::string>, Watch> all_;  // by topic and actor
    std::set<std::string> due_;                                 // topics
    std::set<std::string> refused_;
};

}  // namespace motet
