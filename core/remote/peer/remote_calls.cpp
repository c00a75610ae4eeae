#include "core/remote/peer/remote_calls.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/ask_watch.h"
#include "core/local/actor/ask/wait_graph.h"
#include "core/local/message/signals.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

static uintptr_t key_of_peer(const Peer &peer) { return reinterpret_cast<uintptr_t>(&peer); }

// The sender of an ask of another node.
class RemoteCalls::RemoteCall final : public RemoteRef, public Call {
  public:
    RemoteCall(RemoteCalls &calls, Peer &caller, uint64_t ask, const wire::CallTerms &terms, Nanos now)
        : RemoteRef(Ptr<Peer>(&caller), ask),
          Call(*this, caller.system->clock(), now,
               now + static_cast<Nanos>(std::min<uint64_t>(terms.time_left, kMaxDelay)), {terms.items, terms.bytes},
               nullptr),
          calls_(calls), client_(terms.client) {
        const std::lock_guard lock(calls.mutex_);
        entry_ = calls.calls_.emplace(Key{key_of_peer(caller), ask, ++calls.arrivals_}, this).first;
    }

    ~RemoteCall() override {
        if (!is_listed_) {
            return;
        }
        const std::lock_guard lock(calls_.mutex_);
        unlist();
    }

    // Returns nullptr unless the call is from a client, and is a stream or asks for a page of a follow.
    static RemoteCall *of_client(Call &call) {
        auto *remote = dynamic_cast<RemoteCall *>(&call);
        return remote && remote->client_ != 0 && (call.is_stream() || remote->is_for_page_.load()) ? remote : nullptr;
    }

    ClientId client() const { return client_; }
    void note_page() { is_for_page_.store(true); }
    void note_watched() { is_watched_.store(true); }
    bool is_watched() const { return is_watched_.load(); }
    void note_passed_on() { is_passed_on_.store(true); }

    // Returns whether a stream with this status is open on this node. It also is while its last messages wait for space
    // in the queue to its reader, because they take memory.
    bool is_open_here(Code state) const {
        return (state == Code::OK && !is_passed_on_.load()) || unsent_ends_.load() > 0;
    }

    Call *call() const override { return const_cast<RemoteCall *>(this); }

    // A client has no part in the console, so the node that answers it counts its asks for the charts.
    void count(Code outcome) {
        if (!is_stream() && !is_counted_.exchange(true)) {
            peer().system->asks().count(peer().system->clock().mono() - start(), outcome);
        }
    }

    Due give_up(Code state) {
        answered();
        return end(state);
    }

    Code tell(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) override {
        if (is_stream()) {
            return ActorRef::tell(type, payload, sender, trace);
        }
        const Due due = end_by(type, payload);
        const Code code = RemoteRef::tell(type, payload, sender, trace);
        due.notify();
        return code;
    }

    // The caller takes each message for an item, so an ordinary reply needs an end behind it.
    Code deliver(Envelope *envelope) override {
        if (!is_stream()) {
            const Due due = end_by(envelope->type(), envelope->payload());
            const Code code = RemoteRef::deliver(envelope);
            due.notify();
            return code;
        }
        ++unsent_ends_;  // before the end, so that the stream counts as open without a gap
        const Due due = end_by(envelope->type(), envelope->payload());
        const auto last = std::make_shared<ReturnedMessages>();
        last->list.push_back(envelope);
        const bool is_item = envelope->type() != types::failure && envelope->type() != types::stream_end;
        if (Envelope *end = is_item ? make_end(1) : nullptr) {
            last->list.push_back(end);
        }
        const auto send = [this, last](Code) {
            --unsent_ends_;  // first, because the reader may open its next stream as soon as it has the end
            for (Envelope *message : std::exchange(last->list, {})) {
                (void)deliver_item(message);
            }
            answered();
        };
        if (const size_t size = size_in_queue(envelope->payload().size()); is_full(size)) {
            notify_writable(size, send);
        } else {
            send(Code::OK);
        }
        due.notify();  // only now, because a waiter can close the system
        return Code::OK;
    }

  private:
    // Returns whether it has counted against the limit of its client.
    bool unlist() MOTET_REQUIRES(calls_.mutex_) {
        calls_.calls_.erase(entry_);
        const auto open = calls_.streams_.find(client_);
        if (open == calls_.streams_.end()) {
            return false;
        }
        const bool has_counted = open->second.erase(this) > 0;
        if (open->second.empty()) {
            calls_.streams_.erase(open);
        }
        return has_counted;
    }

    // A garbage collector can keep hundreds of thousands of senders, which would make the table slow.
    Due end_by(TypeId type, Bytes reply) {
        constexpr Nanos kBetweenPages = 2 * kSecond;
        if (const std::lock_guard lock(calls_.mutex_); !is_stream() && std::exchange(is_listed_, false)) {
            if (unlist() && type == types::follow_page) {
                calls_.between_pages_[client_].push_back(peer().system->clock().mono() + kBetweenPages);
            }
        }
        if (type == types::failure) {
            note_error(decode_failure(reply).code());
        }
        if (peer().is_client()) {
            count(result());
        }
        return end(kReplied);
    }

    // After a large item, all messages use its lane, which keeps their order.
    Code deliver_item(Envelope *item) override {
        bool in_pieces = in_pieces_.load();
        const Code code = transmit(item, in_pieces);
        if (in_pieces) {
            in_pieces_.store(true);
        }
        return code;
    }

    size_t size_in_queue(size_t size) const {
        return in_pieces_.load() ? std::max(size, peer().queue.large().settings().large + 1) : size;
    }

    bool is_congested(size_t size) override {
        if (!is_full(size_in_queue(size))) {
            return false;
        }
        notify_writable(size_in_queue(size), [this](Code) { clear_congestion(); });
        return true;
    }

    RemoteCalls &calls_;
    const ClientId client_;
    Table::iterator entry_;
    bool is_listed_ = true;  // changes under the lock of the table
    std::atomic<int> unsent_ends_{0};
    std::atomic<bool> is_watched_{false};  // its caller was asked to report its end
    std::atomic<bool> is_passed_on_{false};
    std::atomic<bool> is_for_page_{false};
    std::atomic<bool> in_pieces_{false};
    std::atomic<bool> is_counted_{false};
};

Ref RemoteCalls::open(Peer &caller, const Peer &from, uint64_t ask, const wire::CallTerms &terms) {
    const Nanos now = caller.system->clock().mono();
    const auto call = make_counted<RemoteCall>(*this, caller, ask, terms, now);
    if (early_[caller.is_client()].contains({key_of_peer(caller), ask}, now)) {
        call->give_up(Code::CANCELED).notify();
    } else if (&caller != &from) {
        caller.update_call({wire::CallAction::held, ask});
    }
    return call;
}

void RemoteCalls::watch(Call &call) {
    if (auto *remote = dynamic_cast<RemoteCall *>(&call)) {
        remote->note_watched();
        remote->peer().update_call({wire::CallAction::watch, remote->incarnation()});
    }
}

ClientId RemoteCalls::pass_on(Call &call) {
    if (call.take_wants_end()) {
        watch(call);
    }
    if (RemoteCall *stream = RemoteCall::of_client(call)) {
        stream->note_passed_on();
    }
    return client_of(call);
}

ClientId RemoteCalls::client_of(const Call &call) {
    const auto *remote = dynamic_cast<const RemoteCall *>(&call);
    return remote ? remote->client() : 0;
}

// The refs of places are released only after the lock, because the end of an actor can destroy calls.
void RemoteCalls::list(std::vector<OpenCall> &open) {
    const auto first = std::ssize(open);
    {
        const std::lock_guard lock(mutex_);
        open.reserve(open.size() + calls_.size());
        for (const auto &[key, call] : calls_) {
            if (call->is_open_here(call->status())) {
                open.emplace_back(*call);
            }
        }
    }
    const auto has_gone_on = [](const OpenCall &call) { return call.place.stage == CallPlace::Stage::sent; };
    open.erase(std::remove_if(open.begin() + first, open.end(), has_gone_on), open.end());
}

void RemoteCalls::cancel(const std::function<bool(const Call &)> &chosen) {
    std::vector<Call::Due> due;
    {
        const std::lock_guard lock(mutex_);
        for (const auto &[key, call] : calls_) {
            if (chosen(*call)) {
                due.push_back(call->end(Code::CANCELED));
            }
        }
    }
    for (const Call::Due &each : due) {
        each.notify();
    }
}

// A program can keep the sender of a stream long after its end, for example until a garbage collection, so the count
// cannot rely on destructors. A stream whose deadline has passed is ended here: only its reader would do that
// otherwise, and a hostile one could leave the producer waiting while it opens the next.
Status RemoteCalls::admit(Call &call, Page page) {
    if (auto *remote = page == Page::none ? nullptr : dynamic_cast<RemoteCall *>(&call)) {
        remote->note_page();
    }
    RemoteCall *const fresh = RemoteCall::of_client(call);
    if (!fresh) {
        return {};
    }
    std::vector<Call::Due> due;
    bool has_room = false;
    {
        const std::lock_guard lock(mutex_);
        std::set<RemoteCall *> &open = streams_[fresh->client()];
        std::deque<Nanos> &kept = between_pages_[fresh->client()];
        kept.erase(kept.begin(), std::ranges::upper_bound(kept, fresh->start()));
        if (page == Page::further && !kept.empty()) {
            kept.pop_front();
        }
        const size_t limit = max_streams_ - std::min(kept.size(), max_streams_);
        if (kept.empty()) {
            between_pages_.erase(fresh->client());
        }
        if (open.size() >= limit) {
            for (auto each = open.begin(); each != open.end();) {
                RemoteCall &stream = **each;
                const Code status = stream.status();
                if (status == Code::TIMEOUT) {
                    due.push_back(stream.give_up(Code::TIMEOUT));
                }
                each = stream.is_open_here(status) ? std::next(each) : open.erase(each);
            }
        }
        has_room = open.size() < limit;
        if (has_room) {
            open.insert(fresh);
        }
    }
    for (const Call::Due &each : due) {
        each.notify();
    }
    return has_room ? Status()
                    : Status(Code::QUEUE_FULL, "the client has " + std::to_string(max_streams_) +
                                                   " open streams on this node, which is the limit "
                                                   "(remote.clients.max-streams); end one of them first");
}

// Changes the calls of a peer with these incarnations. Returns false if there is none. One may be about to be
// destroyed, but it waits for the lock, and has no waiters.
template <typename Change>
bool RemoteCalls::change(const Peer &peer, uint64_t first, uint64_t last, const Change &change) {
    std::vector<Call::Due> due;
    {
        const std::lock_guard lock(mutex_);
        const auto end = calls_.upper_bound(Key{key_of_peer(peer), last, UINT64_MAX});
        for (auto each = calls_.lower_bound(Key{key_of_peer(peer), first, 0}); each != end; ++each) {
            due.push_back(change(*each->second));
        }
    }
    for (const Call::Due &each : due) {
        each.notify();
    }
    return !due.empty();
}

void RemoteCalls::on_update(Peer &peer, const wire::CallUpdate &update) {
    const Nanos now = peer.system->clock().mono();
    if (update.action == wire::CallAction::credit) {
        change(peer, update.ask, update.ask, [&](Call &call) { return call.grant({update.items, update.bytes}); });
    } else if (update.action == wire::CallAction::held) {
        const Ref ask = peer.system->asks().find(update.ask);
        if (!(ask && Ask::from(ask.get())->held_by(peer, peer.times_lost)) &&
            peer.system->asks().was_given_up(update.ask, false, now)) {
            peer.update_call({wire::CallAction::cancel, update.ask});
        }
    } else if (update.action == wire::CallAction::watch) {
        const Ref ask = peer.system->asks().find(update.ask);
        if (!(ask && Ask::from(ask.get())->held_by(peer, peer.times_lost, true))) {
            peer.update_call(wire::call_ended(update.ask, Code::CANCELED));  // its result is no longer known
        }
    } else if (update.action == wire::CallAction::ended) {
        change(peer, update.ask, update.ask, [&](RemoteCall &call) {
            if (!call.is_watched()) {  // or a caller could end a call that still runs here, and blame its receiver
                return Call::Due();
            }
            call.note_error(wire::result_of(update));
            return call.give_up(Call::kReplied);
        });
    } else {
        const Code state = update.action == wire::CallAction::timeout ? Code::TIMEOUT : Code::CANCELED;
        CallPlace::Seen place;  // is set only once, because a ref must not be released under the lock
        const auto give_up = [&](RemoteCall &call) {
            if (!place.actor) {
                place = call.place().seen();
                if (peer.is_client() && place.stage != CallPlace::Stage::sent) {
                    call.count(state);
                }
            }
            return call.give_up(state);
        };
        if (!change(peer, update.ask, update.ask, give_up)) {
            early_[peer.is_client()].add({key_of_peer(peer), update.ask}, now);
        } else if (state == Code::TIMEOUT && !peer.node.watcher.is_member(peer.address) &&
                   place.stage != CallPlace::Stage::sent) {
            peer.system->monitor().asks().note_timeout_of_outsider(peer.text, place.actor.get());
        }
    }
}

CallPlace::Seen RemoteCalls::find_place(const Peer &peer, uint64_t ask, Budget &budget) {
    if (const Nanos now = peer.system->clock().mono(); now >= budget.until) {
        budget = {now + kSecond, 0};
    }
    const std::lock_guard lock(mutex_);
    auto last = calls_.upper_bound(Key{key_of_peer(peer), ask, UINT64_MAX});
    if (budget.used == Budget::kInSecond || last == calls_.lower_bound(Key{key_of_peer(peer), ask, 0})) {
        return {};
    }
    ++budget.used;
    Call &call = *(--last)->second;
    return call.status() == Code::OK ? call.place().seen() : CallPlace::Seen();
}

wire::Problem RemoteCalls::on_place(Peer &peer, Bytes body) {
    wire::AskPlace place;
    if (const wire::Problem problem = wire::read_place(body, place)) {
        return problem;
    }
    if (place.text.empty()) {
        const CallPlace::Seen seen = find_place(peer, place.ask, places_[peer.is_client()]);
        if (const std::string text = WaitGraph::of(*peer.system).report(seen, peer.is_member); !text.empty()) {
            peer.send_place({place.ask, text});
        }
    } else if (const Ref ask = peer.system->asks().find(place.ask)) {
        Ask::from(ask.get())->report_place(peer, place.text);
    }
    return nullptr;
}

wire::Problem RemoteCalls::on_trail(Peer &peer, Bytes body) {
    wire::Trail trail;
    if (const wire::Problem problem = wire::read_trail(body, trail)) {
        return problem;
    }
    if (peer.is_member) {  // a client does not know that it is one, so its trail is not an error
        WaitGraph::of(*peer.system).follow(find_place(peer, trail.ask, trails_), trail.origin, std::move(trail.names));
    }
    return nullptr;
}

void RemoteCalls::node_lost(const Peer &peer) {
    change(peer, 0, UINT64_MAX, [](RemoteCall &call) { return call.give_up(Code::CANCELED); });
}

template <typename Record>
static void append_to_control(Peer &peer, void (*write)(ByteBuffer &, const Record &), const Record &record) {
    if (peer.queue.refusal() == Code::OK) {
        ByteBuffer bytes;
        write(bytes, record);
        (void)peer.queue.append_record(wire::Lane::control, bytes.view());
    }
}

void Peer::update_call(const wire::CallUpdate &update) {
    if (update.action == wire::CallAction::cancel || update.action == wire::CallAction::timeout) {
        queue.note_ended_ask();
    }
    append_to_control(*this, wire::write_call, update);
}

void Peer::send_place(const wire::AskPlace &place) { append_to_control(*this, wire::write_place, place); }

// A trail names the asks of others, so only a member gets it. A peer that has never sent anything has no rights yet. It
// sends its HELLO to answer a question.
void Peer::send_trail(const wire::Trail &trail) {
    if (is_member) {
        append_to_control(*this, wire::write_trail, trail);
    } else {
        send_place({trail.ask, {}});
    }
}

}  // namespace motet
