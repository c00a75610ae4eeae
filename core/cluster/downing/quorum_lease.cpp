#include "core/cluster/downing/quorum_lease.h"

#include <algorithm>
#include <set>

#include "core/base/assertion.h"

namespace motet {

namespace {

constexpr size_t kGrantors = 3;

std::vector<uint64_t> grantors(const View &view) {
    std::vector<uint64_t> grantors;
    for (const Member *member : view.state.by_address()) {
        if (grantors.size() == kGrantors) {
            break;
        }
        if (member->full() && view.reachable(member->uid())) {
            grantors.push_back(member->uid());
        }
    }
    return grantors;
}

// An exiting member still has to end the work that only one node may do.
bool may_have_work(const Member &member) { return member.up_number != 0 && !member.gone(); }

}  // namespace

// A node renews more often if its quorum lease has expired, or soon will. It also does so while it waits until a quorum
// knows of a removal. It reports at once when it knows of a removal itself.
std::vector<QuorumLease::Sending> QuorumLease::renew(Nanos now, const View &view) {
    const Member *own = view.state.own();
    if (!own || !may_have_work(*own)) {
        return {};
    }
    const std::vector<uint64_t> grantors = motet::grantors(view);
    const bool is_grantor = std::find(grantors.begin(), grantors.end(), view.self) != grantors.end();
    if (is_grantor && now >= next_confirmation_) {
        next_confirmation_ = now + max_age_ / 12;
        confirm(now, view);
        MOTET_ASSERT(confirmed_.at <= now);  // no lease reaches further than its duration
        extend(confirmed_.at + settings_.duration, confirmed_.epoch);
    }
    const uint64_t epoch = view.state.epoch();
    if (now < next_round_ && sent_epoch_ == epoch) {
        return {};
    }
    sent_epoch_ = epoch;
    const Nanos age = now - (valid_until_ - settings_.duration);
    next_round_ = now + max_age_ / (age > max_age_ / 2 || epoch_ < epoch ? 12 : 4);
    const auto is_gone = [&](const auto &entry) { return !view.state.find(entry.first); };
    std::erase_if(stamps_, is_gone);
    std::erase_if(acknowledgements_, is_gone);
    std::vector<Sending> sendings;
    for (const uint64_t grantor : grantors) {
        if (grantor != view.self) {
            sendings.push_back({grantor, {now, own->votes() ? stamps_[grantor] : 0, epoch}});  // 0: no acknowledgement
        }
    }
    return sendings;
}

// The latest moment since which a quorum has acknowledged this node.
void QuorumLease::confirm(Nanos now, const View &view) {
    acknowledgements_[view.self] = {now, view.state.epoch()};
    std::vector<std::pair<uint64_t, Acknowledgement>> newest(acknowledgements_.begin(), acknowledgements_.end());
    std::sort(newest.begin(), newest.end(), [](const auto &a, const auto &b) { return a.second.at > b.second.at; });
    const auto suffice = [&](size_t count) {
        std::set<uint64_t> side;
        for (size_t i = 0; i < count; ++i) {
            side.insert(newest[i].first);
        }
        return is_quorum(downing_, view.state.members(), side, view.state.settled_up_number());
    };
    size_t too_few = 0;
    size_t enough = newest.size();
    if (!suffice(enough)) {
        return;
    }
    const auto narrow = [&](size_t count) {
        if (too_few < count && count < enough) {
            (suffice(count) ? enough : too_few) = count;
        }
    };
    narrow(quorum_);  // usually as many as last time
    narrow(quorum_ - 1);
    while (enough - too_few > 1) {
        narrow((too_few + enough) / 2);
    }
    quorum_ = enough;
    confirmed_ = newest[enough - 1].second;
    for (size_t i = 0; i < enough; ++i) {
        confirmed_.epoch = std::min(confirmed_.epoch, newest[i].second.epoch);
    }
}

QuorumLeaseReply QuorumLease::answer(uint64_t from, const QuorumLeaseRequest &request, Nanos now, const View &view) {
    Acknowledgement &known = acknowledgements_[from];
    if (request.stamp <= now) {
        known = {std::max(known.at, request.stamp), std::max(known.epoch, request.epoch)};
    }
    const Member *member = view.state.find(from);
    const bool may_act = member && may_have_work(*member) && view.reachable(from);
    const Nanos left = may_act ? confirmed_.at + settings_.duration - now : 0;
    return {request.asked, now, std::max<Nanos>(left, 0), confirmed_.epoch};
}

void QuorumLease::answered(uint64_t from, const QuorumLeaseReply &reply, Nanos now) {
    if (reply.asked > now || reply.left > settings_.duration) {
        return;
    }
    next_round_ = stamps_[from] == 0 ? 0 : next_round_;  // it can be acknowledged only now
    stamps_[from] = std::max(stamps_[from], reply.stamp);
    if (reply.left > 0) {
        extend(reply.asked + reply.left, reply.epoch);
    }
}

void QuorumLease::extend(Nanos until, uint64_t epoch) {
    valid_until_ = std::max(valid_until_, until);
    epoch_ = std::max(epoch_, epoch);
}

}  // namespace motet
