// Addresses, paths and other names. An accepted text has only one spelling.
#include "core/base/trace/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/message.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(name, data, size) {
    using namespace motet;
    using fuzz::require;
    const std::string_view text = fuzz::as_text(data, size);
    if (const Result<Address> address = Address::parse(text); address.ok()) {
        const Result<Address> again = Address::parse(address.value().text());
        require(again.ok() && again.value() == address.value(), "an address comes back as it was");
    }
    if (const Result<ActorPath> path = ActorPath::parse(text); path.ok()) {
        const ActorPath &read = path.value();
        const std::string written = (read.address ? read.address->text() : "") + read.local_text();
        const Result<ActorPath> again = ActorPath::parse(written);
        require(again.ok() && again.value().elements == read.elements &&
                    again.value().incarnation == read.incarnation && again.value().address == read.address,
                "a path comes back as it was");
    }
    Envelope *envelope = Envelope::certain(0, {}, nullptr, {});
    envelope->read_hops(text);
    const Hops hops = envelope->hops();
    envelope->destroy();
    require(hops.first.size() <= Hops::kKept && hops.first.size() <= hops.all, "no more hops than there were");
    if (const auto trace = TraceContext::from_traceparent(text)) {
        require(TraceContext::from_traceparent(trace->to_traceparent()) == trace, "a trace comes back as it was");
    }
    TraceContext::from_bytes(data, size);
    if (const Status named = check_actor_name(text); named.ok()) {
        const Result<ActorPath> path = ActorPath::parse("/user/" + std::string(text));
        require(path.ok() && path.value().exact(), "the name of an actor is an element of a path");
    }
    const size_t middle = text.size() / 2;
    const std::string_view pattern = text.substr(0, std::min(middle, size_t{40}));
    require(is_pattern(pattern) || !matches(pattern, text.substr(middle)) || pattern == text.substr(middle),
            "a name matches itself alone");
}
