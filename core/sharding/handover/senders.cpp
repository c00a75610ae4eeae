#include "core/sharding/handover/senders.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/local/actor/system.h"

namespace motet {

bool Senders::add(Context &context, const Cluster &cluster, const RemoteRef &proxy) {
    const Address &node = proxy.peer().address;
    const bool is_member = cluster.inspect([&node](const Membership &machine, Now) {
        return can_answer(machine.view(), machine.state().living_at(node));
    });
    if (is_member) {
        by_node_[node] = {proxy.full_path(), context.system().secret_number()};
    }
    return is_member;
}

void Senders::ask(Context &context, TypeId type, uint64_t self) const {
    for (const auto &[node, sender] : by_node_) {
        if (const Result<Ref> proxy = context.system().resolve(sender.proxy); proxy.ok()) {
            (void)context.tell(*proxy.value(), type, HandoverMark{self, sender.secret}.bytes());
        }
    }
}

// The answer has the path of the actor, so it stays behind all messages, also large ones. It must not enter the
// mailbox, which can be full or paused. So it has an incarnation that does not exist, and the node replies when it
// arrives.
void Senders::answer(Context &context, const HandoverMark &recall, const RemoteRef &proxy) {
    constexpr uint64_t kNoActor = 1;
    if (const Result<Ref> end = find_proxy(context, proxy.peer().address, kInstanceName, kNoActor); end.ok()) {
        (void)end.value()->tell(types::flush, recall.bytes(), &proxy, {});
    }
}

// Without a sender, it is the reply to answer(), or the asked proxy is missing.
bool Senders::on_flushed(const HandoverMark &mark, const ActorRef *from) {
    const auto found = std::ranges::find(by_node_, mark.number, [](const auto &entry) { return entry.second.secret; });
    if (found == by_node_.end()) {
        return false;
    }
    if (!from) {
        by_node_.erase(found);
    }
    return true;
}

void Senders::forget_ended(const View &view) {
    std::erase_if(by_node_,
                  [&view](const auto &entry) { return !can_answer(view, view.state.living_at(entry.first)); });
}

void Senders::report(Context &context, const std::string &partition) const {
    MOTET_ASSERT(!empty());
    System &system = context.system();
    if (const std::optional<std::string> more = system.log().admit("recalls", system.clock().mono())) {
        system.log().warning(partition + " must move to another node, but still waits for the last " + "messages of " +
                             by_node_.begin()->first.text() + *more);
    }
}

}  // namespace motet
