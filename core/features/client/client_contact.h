// ClientContact knows whether a client has its cluster. A client is up, and ready, while it knows members that accept
// work and one of them has answered recently.
//
// Any thread. Knows: when a member has answered. Must never know: how members are found.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/system.h"

namespace motet {

class ClientContact final : public Extension {
  public:
    explicit ClientContact(System &system);

    // Returns nullptr unless the node is a client.
    static ClientContact *of(System &system) { return system.extensions().find<ClientContact>(); }

    // Returns why the client is not up; empty: it is.
    std::string why_not_up() const;

    // Negative: without limit. Errors: TIMEOUT with that reason, CLOSED.
    Status wait_up(Nanos timeout);

    void note_answer();
    void note_members(bool any);               // the routers and topics of this node can see them now
    void note_refusal(const Address &member);  // it does not list the members for this client

    void close(Nanos) override;

  private:
    bool is_up() const MOTET_REQUIRES(mutex_);
    std::string explain() const MOTET_REQUIRES(mutex_);

    System &system_;
    const Nanos longest_silence_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::optional<Nanos> answered_at_ MOTET_GUARDED_BY(mutex_);
    std::optional<Address> refused_by_ MOTET_GUARDED_BY(mutex_);  // since the last answer
    bool has_members_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
