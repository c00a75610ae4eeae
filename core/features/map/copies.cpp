#include "core/features/map/copies.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "core/base/config/cluster_use.h"
#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/path.h"

namespace motet {

static constexpr int kOftenAsked = 60;       // after this number of questions without an answer, a node has no map
static constexpr int kTicksBetweenAsks = 5;  // ticks until the other nodes are asked again

Copies::Copies(Cell &self, bool is_client)
    : self_(self), available_(AvailableNodes::of(self.system())), is_client_(is_client),
      is_alone_(!allows_cluster(self.system().config())), secret_(self.system().secret_number()) {}

bool Copies::follow() {
    const uint64_t version = available_.version();
    if (version == std::exchange(version_, version)) {
        return false;
    }
    MemberPeers peers = available_.peers();
    standing_ = peers.standing;
    is_untrusted_ = peers.is_untrusted;
    if (is_excluded()) {
        peers.reachable.clear();
    }
    const std::map<Address, uint64_t> before = std::exchange(nodes_, std::move(peers.reachable));
    joined_ = standing_ == Standing::up || standing_ == Standing::left || !nodes_.empty();
    const auto differs = [](const std::map<Address, uint64_t> &nodes, const std::pair<const Address, uint64_t> &node) {
        const auto found = nodes.find(node.first);
        return found == nodes.end() || found->second != node.second;
    };
    for (const auto &node : before) {
        if (differs(nodes_, node)) {
            if (!is_client_ && may_have_one(node.second)) {
                cut_off_.insert(node.second);
            }
            asked_.erase(node.second);
            refs_.erase(node.second);
        }
    }
    for (const auto &node : nodes_) {
        if (differs(before, node)) {
            cut_off_.erase(node.second);
            ask(node.first, node.second);
        }
    }
    const std::set<uint64_t> known = std::exchange(unreachable_, {});
    for (const auto &node : peers.unreachable) {
        unreachable_.insert(node.second);
        if (differs(before, node) && !known.contains(node.second)) {  // it has never been asked
            cut_off_.insert(node.second);
        }
    }
    if (standing_ == Standing::left) {  // it will not notice the removal of those that leave
        cut_off_ = unreachable();
    }
    return true;
}

// If a node was declared down while it could reach all members, they continue without it.
std::set<uint64_t> Copies::unreachable() const {
    std::set<uint64_t> nodes;
    std::set_intersection(cut_off_.begin(), cut_off_.end(), unreachable_.begin(), unreachable_.end(),
                          std::inserter(nodes, nodes.end()));
    return nodes.empty() && standing_ == Standing::downed ? cut_off_ : nodes;
}

void Copies::ask_again() {
    for (const auto &[address, node] : nodes_) {
        if (asked_.contains(node)) {
            ask(address, node);
        }
    }
}

void Copies::ask(const Address &address, uint64_t node) {
    if (const int times = ++asked_[node]; times > kOftenAsked && times % kTicksBetweenAsks != 0) {
        return;
    }
    ActorPath path = ActorPath::parse(self_.path()).value();
    path.address = address;
    const uint64_t question = node ^ secret_;  // the answer contains it
    if (const Result<Ref> there = self_.system().resolve(path); there.ok()) {
        (void)there.value()->tell(types::identify, {reinterpret_cast<const uint8_t *>(&question), sizeof question},
                                  &self_, {});
    }
}

bool Copies::may_have_one(uint64_t node) const {
    const auto asked = asked_.find(node);
    return asked == asked_.end() ? refs_.contains(node) : asked->second <= kOftenAsked;
}

bool Copies::all_known() const {
    return std::none_of(asked_.begin(), asked_.end(), [this](const auto &node) { return may_have_one(node.first); });
}

size_t Copies::count() const {
    const auto unknown =
        std::count_if(asked_.begin(), asked_.end(), [this](const auto &node) { return may_have_one(node.first); });
    return 1 + refs_.size() + cut_off_.size() + static_cast<size_t>(unknown);
}

void Copies::tell(uint64_t node, TypeId type, Bytes payload) const {
    if (const auto copy = refs_.find(node); copy != refs_.end()) {
        (void)copy->second->tell(type, payload, &self_, {});
    }
}

Ref Copies::handle_identity(const Envelope &identity) {
    uint64_t node = 0;
    if (identity.payload().size() == sizeof node) {
        std::memcpy(&node, identity.payload().data(), sizeof node);
        node ^= secret_;
    }
    const auto asked = asked_.find(node);
    if (asked == asked_.end()) {
        return {};
    }
    if (!identity.sender()) {  // no actor is there now
        asked->second = std::max(asked->second, kOftenAsked + 1);
    }
    return hold(identity.sender());
}

uint64_t Copies::sender(const Envelope &envelope) {
    const std::string path = envelope.sender()->path();
    const std::optional<Address> from = node_in(path);
    const auto node = from ? nodes_.find(*from) : nodes_.end();
    if (node == nodes_.end() || path.starts_with(from->text() + "/system/")) {
        return 0;
    }
    asked_.erase(node->second);
    refs_.emplace(node->second, hold(envelope.sender()));
    return node->second;
}

}  // namespace motet
