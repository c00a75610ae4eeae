#include "core/local/message/handshake.h"

#include <msgpack.hpp>

#include "core/local/message/decode.h"

namespace motet::wire {

namespace {

constexpr size_t kMaxKeys = 32;
constexpr size_t kMaxText = 2048;
constexpr DecodeLimits kHandshakeLimits{
    .depth = 4, .array = kMaxKeys, .map = kMaxKeys, .text = kMaxText, .binary = kMaxText, .extension = kMaxText};

struct BufferStream {
    ByteBuffer &out;
    void write(const char *bytes, size_t size) { out.append({reinterpret_cast<const uint8_t *>(bytes), size}); }
};

using Packer = msgpack::packer<BufferStream>;

template <typename Fill>
ByteBuffer write_map(FrameKind kind, Lane lane, uint64_t from, uint64_t to, uint32_t keys, Fill fill) {
    ByteBuffer frame;
    begin_frame(frame);
    BufferStream stream{frame};
    Packer packer(stream);
    packer.pack_map(keys);
    fill(packer);
    FrameHeader header;
    header.kind = kind;
    header.lane = lane;
    header.from = from;
    header.to = to;
    finish_frame(frame, header);
    return frame;
}

void pack(Packer &packer, const char *key, const std::string &value) { packer.pack(key).pack(value); }
void pack(Packer &packer, const char *key, uint64_t value) { packer.pack(key).pack(value); }

// The optional fields of the three frames are a Field each, because a value of another type counts as missing.
struct HelloFields {
    std::string_view address;
    std::string_view to;
    uint8_t version = 0;
    std::string_view cookie;
    Field known_peer_uid;
    Field sent;
    Field session_generation;
    Field resets;
    Field secret;
    Field echo;
    Field known_generation;
    Field motet_version;

    static constexpr std::string_view names[] = {
        "address", "to",     "version", "cookie",           "known-peer-uid", "sent", "session-generation",
        "resets",  "secret", "echo",    "known-generation", "motet-version"};
    static constexpr size_t kRequired = 4;
    auto fields(auto use) {
        return use(address, to, version, cookie, known_peer_uid, sent, session_generation, resets, secret, echo,
                   known_generation, motet_version);
    }
};

struct WelcomeFields {
    std::string_view address;
    std::string_view called;
    Field session_generation;

    static constexpr std::string_view names[] = {"address", "called", "session-generation"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) { return use(address, called, session_generation); }
};

struct RejectFields {
    std::string_view address;
    uint8_t code = 0;
    std::string reason;
    Field called;

    static constexpr std::string_view names[] = {"address", "code", "reason", "called"};
    static constexpr size_t kRequired = 3;
    auto fields(auto use) { return use(address, code, reason, called); }
};

bool is_unsigned(const Field &field) { return field.is(Field::Kind::integer) && !field.negative; }
uint64_t number_or_zero(const Field &field) { return is_unsigned(field) ? field.integer : 0; }

// The text is logged before its sender has proved anything.
std::string release_or_nothing(const Field &field) {
    constexpr size_t kMaxRelease = 32;
    const bool is_valid = field.is(Field::Kind::text) && field.bytes.size() <= kMaxRelease && is_printable(field.bytes);
    return std::string(is_valid ? field.bytes : "");
}

Status bad_handshake(const std::string &reason) { return Status(Code::MALFORMED, "handshake: " + reason); }

// Reads the fields of a frame, and returns its sender. The uid in the header is the valid one, and is required.
template <class Fields> Result<UniqueAddress> read_handshake(const FrameHeader &header, Bytes body, Fields &fields) {
    Decoder decoder(body, kHandshakeLimits);
    if (!decoder.read(fields)) {
        const std::string name(decoder.failed_field());
        return bad_handshake(name.empty() ? "not a well-formed map within the limits"
                                          : '"' + name + "\" is missing or not valid");
    }
    if (!decoder.at_end()) {
        return bad_handshake("bytes follow the map");
    }
    Result<Address> address = Address::parse(fields.address);
    if (!address.ok() || header.from == 0) {
        return bad_handshake(address.ok() ? "a uid of 0" : address.status().message());
    }
    return UniqueAddress{std::move(address.value()), header.from};
}

}  // namespace

ByteBuffer write_hello(const Hello &hello, Lane lane) {
    const uint32_t keys = 5 + (hello.known_peer_uid == 0 ? 0 : 2) + (hello.session_generation == 0 ? 0 : 1) +
                          (hello.resets == 0 ? 0 : 1) + (hello.secret == 0 ? 0 : 1) + (hello.echo == 0 ? 0 : 1) +
                          (hello.known_generation == 0 ? 0 : 1) + (hello.motet_version.empty() ? 0 : 1);
    return write_map(FrameKind::hello, lane, hello.from.uid, 0, keys, [&](Packer &packer) {
        pack(packer, "address", hello.from.address.text());
        pack(packer, "to", hello.to.text());
        pack(packer, "oldest-version", hello.version);  // without it, Motet 0.1.0 drops the frame in silence
        pack(packer, "version", hello.version);
        pack(packer, "cookie", hello.cookie);
        if (hello.known_peer_uid != 0) {
            pack(packer, "known-peer-uid", hello.known_peer_uid);
            pack(packer, "sent", hello.sent);
        }
        if (hello.session_generation != 0) {
            pack(packer, "session-generation", hello.session_generation);
        }
        if (hello.resets != 0) {
            pack(packer, "resets", hello.resets);
        }
        if (hello.secret != 0) {
            pack(packer, "secret", hello.secret);
        }
        if (hello.echo != 0) {
            pack(packer, "echo", hello.echo);
        }
        if (hello.known_generation != 0) {
            pack(packer, "known-generation", hello.known_generation);
        }
        if (!hello.motet_version.empty()) {
            pack(packer, "motet-version", hello.motet_version);
        }
    });
}

ByteBuffer write_welcome(const Welcome &welcome, Lane lane, uint64_t to) {
    return write_map(FrameKind::welcome, lane, welcome.from.uid, to, welcome.session_generation == 0 ? 3 : 4,
                     [&](Packer &packer) {
                         pack(packer, "address", welcome.from.address.text());
                         pack(packer, "called", welcome.called.text());
                         pack(packer, "version", kVersion);
                         if (welcome.session_generation != 0) {
                             pack(packer, "session-generation", welcome.session_generation);
                         }
                     });
}

ByteBuffer write_reject(const Reject &reject, Lane lane, uint64_t to) {
    return write_map(FrameKind::reject, lane, reject.from.uid, to, reject.called ? 4 : 3, [&](Packer &packer) {
        pack(packer, "address", reject.from.address.text());
        if (reject.called) {
            pack(packer, "called", reject.called->text());
        }
        pack(packer, "code", static_cast<uint64_t>(reject.code));
        pack(packer, "reason", reject.reason.substr(0, kMaxText));
    });
}

Result<Hello> read_hello(const FrameHeader &header, Bytes body) {
    HelloFields hello;
    Result<UniqueAddress> from = read_handshake(header, body, hello);
    Result<Address> to = Address::parse(hello.to);
    if (!from.ok() || !to.ok()) {
        return from.ok() ? bad_handshake(to.status().message()) : std::move(from.status());
    }
    const bool both = is_unsigned(hello.known_peer_uid) && is_unsigned(hello.sent);
    return Hello{std::move(from.value()),
                 std::move(to.value()),
                 hello.version,
                 release_or_nothing(hello.motet_version),
                 std::string(hello.cookie),
                 both ? hello.known_peer_uid.integer : 0,
                 both ? hello.sent.integer : 0,
                 number_or_zero(hello.session_generation),
                 number_or_zero(hello.resets),
                 number_or_zero(hello.secret),
                 number_or_zero(hello.echo),
                 number_or_zero(hello.known_generation)};
}

Result<Welcome> read_welcome(const FrameHeader &header, Bytes body) {
    WelcomeFields welcome;
    Result<UniqueAddress> from = read_handshake(header, body, welcome);
    Result<Address> called = Address::parse(welcome.called);
    if (!from.ok() || !called.ok()) {
        return from.ok() ? bad_handshake(called.status().message()) : std::move(from.status());
    }
    return Welcome{std::move(from.value()), std::move(called.value()), number_or_zero(welcome.session_generation)};
}

Result<Reject> read_reject(const FrameHeader &header, Bytes body) {
    RejectFields reject;
    Result<UniqueAddress> from = read_handshake(header, body, reject);
    if (!from.ok()) {
        return std::move(from.status());
    }
    for (char &c : reject.reason) {
        c = is_printable({&c, 1}) ? c : '?';  // because it will be logged
    }
    const bool known = reject.code >= 1 && reject.code <= static_cast<uint8_t>(RejectCode::client);
    Result<Address> called = Address::parse(reject.called.is(Field::Kind::text) ? reject.called.bytes : "");
    return Reject{std::move(from.value()), called.ok() ? std::optional(std::move(called.value())) : std::nullopt,
                  known ? static_cast<RejectCode>(reject.code) : RejectCode::unknown, std::move(reject.reason)};
}

}  // namespace motet::wire
