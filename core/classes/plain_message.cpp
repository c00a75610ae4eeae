#include "core/classes/plain_message.h"

#include "core/features/contract/contracts.h"
#include "core/features/contract/payload_check.h"
#include "core/local/message/value_check.h"

namespace motet::classes {

static const contract::Schema &undeclared() {
    static const contract::Schema &schema = *[] {
        auto *any = new contract::Schema();
        any->name = "the message";
        return any;
    }();
    return schema;
}

// Returns an error unless a message is of this type, under its present or a former name, and fits its declaration.
static Status check_received(System &system, const Envelope &message, TypeId type, const contract::Schema *schema) {
    const auto name_of = [&system](TypeId number) {
        const char *name = system.types().name(number);
        return std::string(name ? name : "an unknown type");
    };
    if (message.type() != type && (!schema || schema != Contracts::of(system).reader_of(name_of(message.type())))) {
        return {Code::TYPE_MISMATCH, name_of(type) + " is expected, not " + name_of(message.type())};
    }
    if (const Status valid = message.payload().empty() ? Status() : check_value(message.payload()); !valid.ok()) {
        return {Code::TYPE_MISMATCH, name_of(type) + ": " + valid.message()};
    }
    return schema ? check_message(*schema, message.payload()) : Status();
}

std::unique_ptr<PlainMessage> PlainMessage::make(System &system, const char *name, const Envelope *from) {
    constexpr uint8_t kNoFields[] = {0x80};
    Result<TypeId> type = name   ? system.types().intern(name)
                          : from ? Result<TypeId>(from->type())
                                 : Status(Code::INVALID, "a value needs the name of a type, or a message to copy");
    if (!type.ok()) {
        return failed(std::move(type.status()));
    }
    const char *known = system.types().name(type.value());
    const contract::Schema *schema = known ? Contracts::of(system).reader_of(known) : nullptr;
    if (Status fits = from ? check_received(system, *from, type.value(), schema) : Status(); !fits.ok()) {
        return failed(std::move(fits));
    }
    const Bytes payload = from ? from->payload() : schema ? Bytes() : Bytes(kNoFields);
    std::unique_ptr<PlainMessage> made(new PlainMessage(schema ? *schema : undeclared(), payload));
    made->system = Ptr<System>(&system);
    made->type = type.value();
    return made;
}

std::unique_ptr<PlainMessage> PlainMessage::failed(Status error) {
    std::unique_ptr<PlainMessage> made(new PlainMessage(undeclared(), {}));
    made->errors.note(std::move(error));
    return made;
}

PlainMessage *PlainMessage::of(Value *value) {
    return value && value == &value->document().root() ? dynamic_cast<PlainMessage *>(&value->document()) : nullptr;
}

Result<Bytes> PlainMessage::checked_payload() {
    const Bytes bytes = bytes_in(payload());
    errors.note(errors.ok() ? check_payload(schema(), bytes) : Status());
    return errors.ok() ? Result<Bytes>(bytes) : errors.status();
}

}  // namespace motet::classes
