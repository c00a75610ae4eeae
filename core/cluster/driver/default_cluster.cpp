#include "core/cluster/driver/default_cluster.h"

#include <algorithm>

namespace motet {

static bool stays_alone(const Membership &machine) {
    const Member *own = machine.state().own();
    return !machine.ended() && machine.state().members().size() <= 1 && (!own || own->status < MemberStatus::leaving);
}

void DefaultCluster::found(Membership &machine, Now now) {
    if (choice_ == Choice::none && machine.join(now, {machine.self().address}).ok()) {  // it fails with a table
        choice_ = Choice::own;
        reason_ = "this node hosts entities in a cluster of its own, because its settings name none";
    }
    is_host_ = is_host_ || choice_ == Choice::own || choice_ == Choice::store;
}

bool DefaultCluster::may_join_store(const Membership &machine) const {
    return of_store_ && (choice_ == Choice::none || choice_ == Choice::own) && stays_alone(machine);
}

void DefaultCluster::join_store(Membership &machine) {
    if (may_join_store(machine)) {
        choice_ = Choice::store;
        reason_ = "this node joins the programs that use its store, because its settings name no cluster";
        machine.succession().change_settings(*of_store_);
    }
}

std::optional<Status> DefaultCluster::before_join(Membership &machine, const std::vector<Address> &seeds) {
    const Address &self = machine.self().address;
    if (machine.ended()) {
        return std::nullopt;
    }
    const auto is_peer = [&](const Address &seed) { return !(seed == self) && machine.state().living_at(seed); };
    if (choice_ == Choice::store && std::ranges::any_of(seeds, is_peer)) {  // their store has joined them already
        return Status();
    }
    if (is_host_ && seeds != std::vector{self}) {
        return Status(Code::INVALID_STATE, "this node has started a cluster of its own to host entities; "
                                           "join before you host them, or set cluster.url");
    }
    if (is_host_ && choice_ != Choice::store) {
        on_joined();
        return Status();
    }
    if (choice_ == Choice::store && check_seeds(seeds, self).ok()) {
        reason_ = "this node leaves the cluster of its store, because it was told to join seed nodes";
        machine.succession().change_settings(own_);
    }
    return std::nullopt;
}

bool DefaultCluster::yields_to(Membership &machine, const Address &from, Bytes bytes) {
    if (choice_ != Choice::store || !is_host_ || !stays_alone(machine)) {
        return false;
    }
    const Result<Packet> packet = decode(bytes);
    const Hello *hello = packet.ok() ? std::get_if<Hello>(&packet.value().body) : nullptr;
    if (!hello || hello->system != machine.self().address.system) {
        return false;
    }
    reason_ = "this node leaves the cluster of its store, in which it is alone, to be the seed node of " + from.text();
    machine.succession().change_settings(own_);
    choice_ = Choice::seed;
    return true;
}

void DefaultCluster::on_effect(const Effect &effect) {
    if (const auto *sent = choice_ == Choice::seed ? std::get_if<SendPacket>(&effect) : nullptr) {
        const Result<Packet> packet = decode(sent->bytes);
        has_refused_ = has_refused_ || (packet.ok() && std::holds_alternative<Refusal>(packet.value().body));
    }
}

bool DefaultCluster::returns_to_store(Membership &machine) {
    if (choice_ == Choice::seed && !stays_alone(machine)) {
        on_joined();
    }
    if (!std::exchange(has_refused_, false) || choice_ != Choice::seed) {
        return false;
    }
    choice_ = Choice::store;
    reason_ = "this node returns to the cluster of its store, because it has refused the node that asked";
    machine.succession().change_settings(*of_store_);
    return true;
}

}  // namespace motet
