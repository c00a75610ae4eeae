#include "core/sharding/handover/remote_proxy.h"

#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"

namespace motet {

std::string shared_path(std::string local_path) {
    constexpr std::string_view kUser = "/user/";
    if (local_path.starts_with(kUser) && std::string_view(local_path).substr(kUser.size()).starts_with(kSenderPrefix)) {
        local_path.erase(kUser.size(), kSenderPrefix.size());
    }
    return local_path;
}

Result<Ref> find_proxy(Context &context, const Address &node, const char *child, uint64_t incarnation) {
    ActorPath there = ActorPath::parse(shared_path(context.self().tree().local_path())).value();
    there.address = node;
    there.incarnation = incarnation;
    if (child) {
        there.elements.emplace_back(child);
    }
    return context.system().resolve(there);
}

void tell_proxy(Context &context, const Address &node, TypeId type, const HandoverMark &mark) {
    if (const Result<Ref> proxy = find_proxy(context, node); proxy.ok()) {
        (void)context.tell(*proxy.value(), type, mark.bytes());
    }
}

}  // namespace motet
