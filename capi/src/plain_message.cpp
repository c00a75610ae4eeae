#include "core/classes/plain_message.h"

#include "capi/src/behavior.h"
#include "capi/src/value.h"

using motet::Bytes;
using motet::classes::PlainMessage;
using namespace motet::capi;

namespace {

struct Encoded {
    motet_type_t type;
    Bytes payload;
};

Result<Encoded> encode_plain(const motet_value_t *value) {
    PlainMessage *message = PlainMessage::of(to_value(value));
    if (message == nullptr) {
        return Status(Code::INVALID, "only a whole message can be sent, not a part of one");
    }
    Result<Bytes> payload = message->checked_payload();
    return payload.ok() ? Result<Encoded>(Encoded{message->type, payload.value()}) : std::move(payload.status());
}

// A message that has not fitted has no system, and is declined. Any other error is a bug of the handler.
Status error_of_handled(const PlainMessage &message) {
    const Status error = message.errors.status();
    return error.ok() ? Status() : Status(message.system ? Code::FAILED : error.code(), error.message());
}

}  // namespace

const motet_value_t *motet::capi::handled_value(const motet_context &context) {
    if (context.in == nullptr && context.message != nullptr) {
        context.in = PlainMessage::make(context.context.system(), nullptr, context.message->envelope).release();
        context.in->is_lent = true;
    }
    return context.in != nullptr && context.in->system ? to_handle(&context.in->root()) : nullptr;
}

Code motet::capi::end_handled_value(const motet_context &context, Code code) noexcept {
    const std::unique_ptr<PlainMessage> message(std::exchange(context.in, nullptr));
    return static_cast<Code>(guard_number([&] {
        const Status error = error_of_handled(*message);
        if (!error.ok()) {
            context.context.fail(error.code(), error.message());
        }
        return to_number(error.ok() ? code : error.code());
    }));
}

motet_value_t *motet_value_new(motet_system_t *system, const char *type, const motet_message_t *from) {
    return guard_or(static_cast<motet_value_t *>(nullptr), [&] {
        Result<motet::Ptr<motet::Node>> node = find_node(system);
        std::unique_ptr<PlainMessage> made =
            node.ok() ? PlainMessage::make(node.value()->system(), type, from != nullptr ? from->envelope : nullptr)
                      : PlainMessage::failed(std::move(node.status()));
        return to_handle(&made.release()->root());
    });
}

motet_error_t *motet_value_free(motet_value_t *message) {
    return guard([&]() -> Status {
        if (message == nullptr) {
            return {};
        }
        PlainMessage *whole = PlainMessage::of(to_value(message));
        if (whole == nullptr || whole->is_lent) {
            return {Code::INVALID, "only a message that the program has made can be freed"};
        }
        return std::unique_ptr<PlainMessage>(whole)->errors.status();
    });
}

int32_t motet_ref_tell_value(const motet_ref_t *target, const motet_ref_t *sender, const motet_value_t *message) {
    return guard_number([&] {
        Result<Encoded> encoded = encode_plain(message);
        if (!encoded.ok()) {
            return to_number(encoded.status().code());
        }
        const auto [type, payload] = encoded.value();
        return motet_ref_tell(target, sender, type, payload.data(), payload.size());
    });
}

motet_error_t *motet_ref_ask_value(const motet_ref_t *target, const motet_value_t *message, int64_t timeout_ns,
                                   motet_future_t **out) {
    Encoded question{};
    motet_error_t *error = guard({cleared(out), {"message", message}}, [&] {
        Result<Encoded> encoded = encode_plain(message);
        question = encoded.ok() ? encoded.value() : question;
        return std::move(encoded.status());
    });
    return error != nullptr ? error
                            : motet_ref_ask(target, question.type, question.payload.data(), question.payload.size(),
                                            timeout_ns, out);
}

// The error of a reply must not pass as TYPE_MISMATCH, which would blame the message that is handled.
int32_t motet_context_reply_value(motet_context_t *context, const motet_value_t *message) {
    return guard_number([&]() -> int32_t {
        if (context == nullptr) {
            return MOTET_E_INVALID;
        }
        if (const Status error = context->in != nullptr ? error_of_handled(*context->in) : Status(); !error.ok()) {
            return motet_context_fail(context, to_number(error.code()), error.message().c_str());
        }
        Result<Encoded> encoded = encode_plain(message);
        if (!encoded.ok()) {
            return motet_context_fail(context, MOTET_E_FAILED, encoded.status().message().c_str());
        }
        const auto [type, payload] = encoded.value();
        return motet_context_reply(context, type, payload.data(), payload.size());
    });
}
