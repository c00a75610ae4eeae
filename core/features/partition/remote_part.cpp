#include "core/features/partition/remote_part.h"

#include "core/local/actor/path.h"
#include "core/local/actor/system.h"

namespace motet {

Result<Ref> find_part(Context &context, const Address &node, const char *child, uint64_t incarnation) {
    ActorPath there = ActorPath::parse(context.self().path()).value();
    there.address = node;
    there.incarnation = incarnation;
    if (child) {
        there.elements.emplace_back(child);
    }
    return context.system().resolve(there);
}

void tell_part(Context &context, const Address &node, TypeId type, const HandoverMark &mark, uint64_t incarnation) {
    if (const Result<Ref> part = find_part(context, node, nullptr, incarnation); part.ok()) {
        (void)context.tell(*part.value(), type, mark.bytes());
    }
}

}  // namespace motet
