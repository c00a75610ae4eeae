#include "core/local/actor/ask/deferral.h"

#include <msgpack.hpp>

#include "core/local/actor/ask/call.h"
#include "core/local/actor/proxy.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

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

std::string deferral_text(std::string_view reason) {
    return std::string("the call has not run, because ").append(kNeedsRelease).append(reason);
}

bool is_deferral(const Status &error) {
    return (error.code() == Code::UNHANDLED || error.code() == Code::TYPE_MISMATCH) &&
           std::string_view(error.message()).find(kNeedsRelease) != std::string_view::npos;
}

ByteVector encode_deferral(const Envelope &call, const Status &reason, const ActorRef &receiver) {
    const std::string text = is_deferral(reason) ? std::string(reason.message()) : deferral_text(reason.message());
    const std::string path = called_path(receiver);
    return encode_body<DeferralKeys>(reason.code(), std::string_view(text), std::string_view(path),
                                     name_of_call(receiver.system(), call.type()), call.payload());
}

bool defer_call(const Envelope &call, const Status &reason, const ActorRef &receiver) {
    if (!call.sender() || !call.sender()->is_ask()) {
        return false;
    }
    hold(call.sender())
        ->deliver(Envelope::certain(types::failure, encode_deferral(call, reason, receiver), &receiver, call.trace()));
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
