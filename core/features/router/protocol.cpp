#include "core/features/router/protocol.h"

#include <msgpack.hpp>

#include "core/features/router/hash_key.h"
#include "core/local/actor/inner_message.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

// A Broadcast or a ConsistentHashableEnvelope.
struct RoutedFields {
    std::string_view type;
    Bytes payload;
    Field key;

    static constexpr std::string_view names[] = {"type", "payload", "key"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(type, payload, key); }
};

}  // namespace

ByteVector encode_routees(const std::vector<Routee> &routees) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(1).pack("routees").pack_array(static_cast<uint32_t>(routees.size()));
        for (const Routee &routee : routees) {
            const std::string path = routee.ref->full_path();
            packer.pack_ext(path.size(), kRefExtension).pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
        }
    });
}

std::optional<std::string> decode_routee(Bytes body) {
    const auto routee = decode_field<RefPath>(body, "routee");
    return routee ? std::optional(std::string(routee->path)) : std::nullopt;
}

std::optional<int64_t> decode_change(Bytes body) { return decode_field<int64_t>(body, "change"); }

std::optional<uint64_t> key_of_wrapper(Bytes wrapper) {
    const auto fields = decode<RoutedFields>(wrapper);
    return fields ? hash_of_key(fields->key) : std::nullopt;
}

Code unwrap(const Envelope &wrapper, System &system, Unwrapped &inner) {
    const auto fields = decode<RoutedFields>(wrapper.payload());
    if (!fields) {
        return Code::MALFORMED;
    }
    const auto &[name, payload, key] = *fields;
    inner.key = hash_of_key(key);
    if (!inner.key && wrapper.type() == types::consistent_hashable_envelope) {
        return Code::MALFORMED;
    }
    const Code code = make_inner(wrapper, name, payload, system, inner.envelope);
    if (code == Code::OK) {
        inner.envelope->accepted = wrapper.accepted;
        if (wrapper.passed_on()) {
            inner.envelope->set_hops(wrapper.hops());
        }
    }
    return code;
}

}  // namespace motet
