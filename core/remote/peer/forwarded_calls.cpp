#include "core/remote/peer/forwarded_calls.h"

#include <vector>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

void ForwardedCalls::add(const ActorRef &call, Peer &receiver) {
    const std::lock_guard lock(mutex_);
    if (is_closed_ || forwards_.size() >= kMax) {
        return;
    }
    forwards_.emplace(call.incarnation(), Forward{hold(&call), Ptr<RefCounted>(&receiver), receiver.times_lost});
    if (!is_timer_set_) {
        set_timer(receiver);
    }
}

Ref ForwardedCalls::take_back(const ActorRef &sender, const Peer &receiver) {
    const auto *remote = dynamic_cast<const RemoteRef *>(&sender);
    Forwards::node_type taken;  // released after the lock
    const std::lock_guard lock(mutex_);
    for (auto [each, end] = forwards_.equal_range(sender.incarnation()); remote && each != end; ++each) {
        const Forward &forward = each->second;
        if (forward.receiver.get() == &receiver && &static_cast<RemoteRef &>(*forward.call).peer() == &remote->peer()) {
            taken = forwards_.extract(each);
            return taken.mapped().call;
        }
    }
    return {};
}

void ForwardedCalls::node_lost(const Peer &receiver, uint64_t time, const std::string &reason, bool has_closed) {
    Forwards lost;
    {
        const std::lock_guard lock(mutex_);
        for (auto next = forwards_.begin(); next != forwards_.end();) {
            if (const auto each = next++; each->second.receiver.get() == &receiver && each->second.time <= time) {
                lost.insert(forwards_.extract(each));
            }
        }
    }
    for (const auto &[ask, forward] : lost) {
        if (!has_closed && forward.call->call()->status() == Code::OK && forward.call->remove_holder() == 0) {
            Ask::fail(forward.call.get(), {}, Code::UNREACHABLE, "the ask was passed on, and " + reason, nullptr);
        }
    }
}

// any: a peer, through which the timer finds this object, and keeps it in memory.
void ForwardedCalls::set_timer(Peer &any) {
    constexpr Nanos kInterval = 100 * kMillisecond;
    const auto due = [](RefCounted &object, int64_t, uint64_t) {
        auto &peer = static_cast<Peer &>(object);
        peer.node.forwarded.sweep(peer);
    };
    is_timer_set_ = true;
    any.system->timers().schedule(timer_, kInterval, {due, Ptr<RefCounted>(&any)});
}

// A question or its answer can be lost, so the question is repeated now and then.
void ForwardedCalls::sweep(Peer &any) {
    constexpr int kSweepsBetweenQuestions = 50;
    Forwards ended;  // released after the lock
    std::vector<Ref> open;
    {
        const std::lock_guard lock(mutex_);
        for (auto next = forwards_.begin(); next != forwards_.end();) {
            if (const auto each = next++; each->second.call->call()->status() != Code::OK) {
                ended.insert(forwards_.extract(each));
            } else if (each->second.sweeps++ % kSweepsBetweenQuestions == 0) {
                open.push_back(each->second.call);
            }
        }
        is_timer_set_ = false;
        if (!forwards_.empty()) {
            set_timer(any);
        }
    }
    for (const Ref &call : open) {
        RemoteCalls::watch(*call->call());
    }
    for (const auto &[ask, forward] : ended) {
        if (forward.call->call()->result() != Code::OK) {
            static_cast<Peer &>(*forward.receiver).queue.note_ended_ask();
        }
    }
}

void ForwardedCalls::close() {
    Forwards all;  // released after the lock
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    all.swap(forwards_);
}

}  // namespace motet
