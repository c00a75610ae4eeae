// Audience is the list of receivers of one topic, as this node sees it. It is never changed, only replaced.
//
// Another node gets one copy of a message for all its subscribers without a group. The sending node chooses the
// subscriber of each group, so no other node has to agree.
//
// Knows: refs. Must never know: how subscriptions spread.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "core/features/topic/directory.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Audience final : public RefCounted {
  public:
    // Collects the subscribers of a topic from the subscriptions of this node and its peers.
    Audience(System &system, const std::string &topic, const Subscriptions &own, const Directory::Peers &peers);

    bool empty() const { return here_.empty() && nodes_.empty() && groups_.empty(); }

    // Send copies of a message: to all receivers, or to those of this node without a group. They return OK if a
    // receiver has accepted it, and nothing if there is none. A refused copy is a dead letter. Any thread can call
    // them.
    std::optional<Code> publish(const Envelope &message) const;
    std::optional<Code> publish_here(const Envelope &message) const;

  private:
    struct Group {
        std::vector<Ref> subscribers;
        mutable std::atomic<uint64_t> turn{0};

        ActorRef *next() const;  // nullptr: all have stopped
    };

    void add(Ref subscriber, const std::string &group);
    void send(const Envelope &message, ActorRef &receiver, std::optional<Code> &result) const;

    const Ptr<const Hop> hop_;
    const bool is_service_;
    std::vector<Ref> here_;   // without a group
    std::vector<Ref> nodes_;  // the topic on each node with such subscribers
    std::map<std::string, Group> groups_;
};

}  // namespace motet
