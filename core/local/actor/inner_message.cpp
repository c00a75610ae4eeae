#include "core/local/actor/inner_message.h"

#include <msgpack.hpp>
#include <ranges>

#include "core/base/text.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct ChildEnvelopeFields {
    std::string_view path;
    std::string_view type;
    Bytes payload;

    static constexpr std::string_view names[] = {"path", "type", "payload"};
    auto fields(auto use) { return use(path, type, payload); }
};

Status send_to_child(Cell &cell, const Envelope &wrapper) {
    const auto fields = decode<ChildEnvelopeFields>(wrapper.payload());
    if (!fields || fields->path.size() > kMaxLocalPathSize) {
        return {Code::MALFORMED, "a ChildEnvelope needs a message, and a path of at most " +
                                     std::to_string(kMaxLocalPathSize) + " bytes"};
    }
    const auto &[path, type, payload] = *fields;
    const size_t slash = path.find('/');
    const std::string_view name = path.substr(0, slash);
    const Ptr<Cell> child = cell.children().find(name);
    if (!child) {
        return {Code::STOPPED, "it has no child \"" + printable(name) + "\""};
    }
    Envelope *next = nullptr;
    if (slash != std::string_view::npos) {
        const ByteVector rest = encode_fields(ChildEnvelopeFields{path.substr(slash + 1), type, payload});
        next = Envelope::certain(types::child_envelope, rest, wrapper.sender(), wrapper.trace());
    } else if (const Code code = make_inner(wrapper, type, payload, cell.system(), next); code != Code::OK) {
        return Status(code);
    }
    next->set_hops(wrapper.hops());
    next->pass(cell.hop());
    next->accepted = true;
    cell.state().cold().ending.has_addressed_children = true;
    (void)child->deliver(next);
    return {};
}

}  // namespace

Code make_inner(const Envelope &wrapper, std::string_view type, Bytes payload, System &system, Envelope *&inner) {
    Result<TypeId> number = system.types().learn(type);
    const bool engines = number.ok() && number.value() >= types::first_user && type.starts_with("motet.");
    if (number.ok()) {
        system.types().release(number.value());
    }
    // A protocol trusts the sender of its messages, and the sender of a wrapper is not checked.
    if (!number.ok() || engines || !is_sendable(number.value()) ||
        (number.value() < types::first_user && is_protocol(number.value()))) {
        return Code::MALFORMED;
    }
    inner = Envelope::make(number.value(), payload, wrapper.sender(), wrapper.trace());
    return inner ? Code::OK : Code::NO_MEMORY;
}

Code check_room_of_child(Cell &cell, Room &room) {
    const auto fields = decode<ChildEnvelopeFields>(room.payload);
    if (!fields || fields->path.empty() || fields->path.size() > kMaxLocalPathSize) {
        return Code::OK;
    }
    room.needs_payload = true;
    const TypeId type = std::exchange(room.type, 0);
    Code code = Code::OK;
    Ptr<Cell> actor(&cell);
    for (const auto name : std::views::split(fields->path, '/')) {
        actor = actor && code == Code::OK ? actor->children().find(std::string_view(name)) : Ptr<Cell>();
        code = actor ? passed_back(Ref(actor)->check_room(room)) : code;
    }
    room.type = type;
    return code;
}

void pass_to_child(Cell &cell, Envelope *wrapper) {
    Status sent = send_to_child(cell, *wrapper);
    if (sent.ok()) {
        release_handled(cell, wrapper);
    } else {
        cell.system().dead_letters().take(wrapper, sent.code(), cell, 0, sent.message());
    }
}

}  // namespace motet
