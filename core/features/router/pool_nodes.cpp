#include "core/features/router/pool_nodes.h"

#include <algorithm>

#include "core/features/router/cluster_routees.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr Backoff kNodePause{.least = kSecond, .most = 10 * kSecond};
constexpr Nanos kStableAfter = 5 * kSecond;

Bytes as_question(const std::string &address) {
    return {reinterpret_cast<const uint8_t *>(address.data()), address.size()};
}

}  // namespace

bool PoolNode::is_remote(const System &system) const { return address.has_host() && !system.is_own(address); }

void PoolNode::pause(Nanos now) {
    if (now >= paused_until) {
        pauses = now - kNodePause.most > paused_until ? 0 : pauses + 1;
        paused_until = now + kNodePause.delay(pauses, 0);
    }
}

PoolNodes::PoolNodes(const RouterSettings &settings) : settings_(settings) {
    for (const Address &address : settings.nodes) {
        nodes_.push_back({address});
    }
    if (nodes_.empty() && !settings.cluster) {
        nodes_.emplace_back();
    }
}

void PoolNodes::update(Cell &pool, Nanos now) {
    settings_.cluster ? follow_members(pool.system(), now) : ask_named_nodes(pool, now);
}

void PoolNodes::follow_members(System &system, Nanos now) {
    std::erase_if(nodes_, [](const PoolNode &node) { return !node.is_available(); });
    std::set<Address> joined = members_for_routees(system, settings_);
    for (PoolNode &node : nodes_) {
        if (joined.erase(node.address) == 0) {
            node.contact = PoolNode::Contact::absent;
            stable_at_ = now + kStableAfter;
        }
    }
    for (const Address &address : joined) {
        nodes_.insert(std::ranges::lower_bound(nodes_, address, std::less(), &PoolNode::address), {address});
        stable_at_ = now + kStableAfter;
    }
}

void PoolNodes::ask_named_nodes(Cell &pool, Nanos now) {
    using enum PoolNode::Contact;
    for (PoolNode &node : nodes_) {
        if (node.contact == confirmed || now < node.paused_until) {
            continue;
        }
        node.contact = node.contact == doubted ? asked : absent;
        node.pause(now);
        const std::string address = node.address.text();
        if (const Result<Ref> guardian = pool.system().resolve(address + "/user"); guardian.ok()) {
            (void)guardian.value()->tell(types::identify, as_question(address), &pool, {});
        }
    }
}

void PoolNodes::note_loss(PoolNode &node, const System &system, Nanos now) const {
    node.pause(now);
    if (!settings_.cluster && node.is_remote(system) && node.contact == PoolNode::Contact::confirmed) {
        node.contact = PoolNode::Contact::doubted;
    }
}

void PoolNodes::note_answer(Bytes payload, Nanos now) {
    using enum PoolNode::Contact;
    for (PoolNode &node : nodes_) {
        if (!settings_.cluster && (node.contact == asked || node.contact == absent) &&
            std::ranges::equal(payload, as_question(node.address.text()))) {
            stable_at_ = node.contact == absent ? now + kStableAfter : stable_at_;
            node.contact = confirmed;
            node.paused_until = now;
        }
    }
}

bool PoolNodes::are_stable(Nanos now) const {
    const auto is_settled = [now](const PoolNode &node) { return !node.is_available() || node.takes_routees(now); };
    return now >= stable_at_ && std::ranges::all_of(nodes_, is_settled);
}

std::optional<Nanos> PoolNodes::next_change(Nanos now) const {
    std::optional<Nanos> next = stable_at_ > now ? std::optional(stable_at_) : std::nullopt;
    for (const PoolNode &node : nodes_) {
        if (node.paused_until > now) {
            next = std::min(next.value_or(INT64_MAX), node.paused_until);
        }
    }
    return next;
}

}  // namespace motet
