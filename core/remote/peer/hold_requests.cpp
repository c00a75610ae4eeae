#include "core/remote/peer/hold_requests.h"

#include "core/local/actor/cell.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/remote/peer/peer.h"

namespace motet {

namespace {

constexpr Nanos kHoldTime = 1 * kSecond;  // how long one request lasts
constexpr Nanos kCheckInterval = 10 * kMillisecond;

void send_hold(Peer &peer, const std::string &path, Nanos time) {
    ByteBuffer record;
    wire::write_define(record, wire::RecordKind::hold, {static_cast<uint32_t>(time / kMillisecond), path});
    peer.connection.send_control(record.view());
}

}  // namespace

HoldRequests::HoldRequests() = default;

HoldRequests::~HoldRequests() = default;

bool HoldRequests::is_needed(const Cell &actor) {
    constexpr int kHalf = 2;
    // The first proxy gets the messages of a handover. Its backlog cannot shrink before they have arrived.
    const bool awaits_handover = actor.is_proxy() && !actor.parent()->is_proxy();
    return !awaits_handover && MailboxLoad(actor).is_filled(kHalf);
}

void HoldRequests::add(Peer &peer, Cell &actor, std::string_view path, Nanos now) {
    constexpr size_t kMaxActors = 10'000;  // for each peer
    const std::string name(path.substr(0, path.find('#')));
    next_check_ = requests_.empty() ? now + kCheckInterval : next_check_;
    auto &requests = requests_[&peer];
    if (requests.size() < kMaxActors && requests.try_emplace(name, Request{Ptr<Cell>(&actor), now}).second) {
        send_hold(peer, name, kHoldTime);
    }
}

void HoldRequests::forget(Peer &peer) { requests_.erase(&peer); }

void HoldRequests::clear() { requests_.clear(); }

void HoldRequests::renew(Now now) {
    constexpr int kQuarter = 4;
    next_check_ = now.mono + kCheckInterval;
    for (auto &[peer, requests] : requests_) {
        for (auto each = requests.begin(); each != requests.end();) {
            auto &[path, request] = *each;
            const bool over = request.actor->stopped() || !MailboxLoad(*request.actor).is_filled(kQuarter);
            if (over || now.mono >= request.sent_at + kHoldTime / 2) {
                request.sent_at = now.mono;
                send_hold(*peer, path, over ? 0 : kHoldTime);
            }
            each = over ? requests.erase(each) : std::next(each);
        }
    }
    std::erase_if(requests_, [](const auto &entry) { return entry.second.empty(); });
}

}  // namespace motet
