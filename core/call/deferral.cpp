#include "core/call/deferral.h"

#include <msgpack.hpp>

#include "core/local/actor/ask/call.h"
#include "core/local/actor/proxy.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

constexpr std::string_view kNotRun = "the call has not run, because ";
constexpr std::string_view kNeedsRelease = "it needs a host of another release: ";

struct DeferralKeys {
    static constexpr std::string_view names[] = {"code", "error", "receiver", "type", "payload"};
};

struct DeferredCall {
    std::string_view receiver;
    std::string_view type;
    Bytes payload;

    static constexpr std::string_view names[] = {"receiver", "type", "payload"};
    auto fields(auto use) { return use(receiver, type, payload); }
};

struct Repetition final : RefCounted {
    Ref ask;
    Ref target;
    TypeId type = 0;
    ByteVector payload;
    TraceContext trace;
    Timer timer;

    static void send(RefCounted &object, int64_t, uint64_t) {
        const auto &own = static_cast<Repetition &>(object);
        if (own.ask->call()->status() == Code::OK) {
            (void)own.target->deliver(Envelope::certain(own.type, own.payload, own.ask.get(), own.trace));
        }
    }
};

std::string_view name_of_call(System &system, TypeId type) {
    const char *name = system.types().name(type);
    return name ? name : "";
}

}  // namespace

Status deferral(Code code, std::string_view why) {
    return Status(code, std::string(kNotRun).append(kNeedsRelease).append(why)).with(Reason::given_back);
}

std::string_view cause_of_deferral(const Status &error) {
    const std::string_view text = error.message();
    return text.substr(is_deferral(error) ? std::min(text.size(), kNotRun.size() + kNeedsRelease.size()) : 0);
}

ByteVector encode_deferral(const Envelope &call, const Status &error, const ActorRef &receiver) {
    const std::string path = called_path(receiver);
    return with_reason(encode_body<DeferralKeys>(error.code(), std::string_view(error.message()),
                                                 std::string_view(path), name_of_call(receiver.system(), call.type()),
                                                 call.payload()),
                       Reason::given_back);
}

bool returns_call(const Envelope &failure) { return decode<DeferredCall>(failure.payload()).has_value(); }

bool defer_call(const Envelope &call, const Status &error, const ActorRef &receiver) {
    if (!call.sender() || !call.sender()->is_ask()) {
        return false;
    }
    hold(call.sender())
        ->deliver(Envelope::certain(types::failure, encode_deferral(call, error, receiver), &receiver, call.trace()));
    return true;
}

bool repeat_deferred(const Envelope &failure, ActorRef &ask, ActorRef &target, TypeId type, Nanos pause) {
    const std::optional<DeferredCall> call = decode<DeferredCall>(failure.payload());
    if (!call || call->receiver.empty() || !target.public_path().ends_with(call->receiver) ||
        call->type != name_of_call(ask.system(), type)) {
        return false;
    }
    const auto next = make_counted<Repetition>();
    next->ask = hold(&ask);
    next->target = hold(&target);
    next->type = type;
    next->payload.assign(call->payload.begin(), call->payload.end());
    next->trace = failure.trace();
    ask.system().timers().schedule(next->timer, pause, {Repetition::send, Ptr<RefCounted>(next)});
    return true;
}

}  // namespace motet
