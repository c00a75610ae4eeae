// MailTurn says when the mailbox of a durable actor goes before its further stored messages. An ask must see the posts
// that were confirmed before it, but later ones must not keep it waiting for ever. Nor must a backlog, which shows in
// that the actor has worked on its earlier posts for seconds.
// Knows: the counts of IncomingPosts. Must never know: messages.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/durable/step/incoming_posts.h"

namespace motet::durable {

class MailTurn {
  public:
    bool is_next = false;  // stored messages and the mailbox take turns

    // The actor has got stored messages. This and is_due() need its lock.
    void on_offer(const IncomingPosts &posts) { arrived_before_ = posts.arrived(); }

    // Follows a stored message. waiting: in the mailbox, perhaps too few. has_more: the actor has further stored ones.
    bool is_due(const IncomingPosts &posts, int64_t waiting, bool has_more, const Clock &clock) {
        constexpr Nanos kBacklog = 2 * kSecond;
        if (waiting == 0) {
            count_ = 0;
            return false;
        }
        const Nanos now = clock.mono();
        if (count_ <= 0) {
            count_ = static_cast<int32_t>(std::min<int64_t>(waiting, INT32_MAX));
            confirmed_ = posts.confirmed();
            since_ = now;
        }
        const uint32_t handled = has_more ? arrived_before_ : posts.arrived();
        return static_cast<int32_t>(handled - confirmed_) >= 0 || now - since_ >= kBacklog;
    }

    // in_turn: otherwise no post was left to wait for.
    void on_take(bool in_turn) { count_ = in_turn && count_ > 0 ? count_ - 1 : 0; }

  private:
    // So many messages of the mailbox had come at that time, when only so many posts had been confirmed.
    Nanos since_ = 0;
    int32_t count_ = 0;
    uint32_t confirmed_ = 0;

    uint32_t arrived_before_ = 0;  // the stored messages that the actor has
};

}  // namespace motet::durable
