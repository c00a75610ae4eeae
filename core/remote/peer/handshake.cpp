#include "core/remote/peer/handshake.h"

#include "core/base/version.h"

namespace motet {

namespace {

// Every release after the first one names itself.
std::string what_runs(const std::string &node, const std::string &release, int protocol) {
    return node + " runs Motet " + (release.empty() ? "0.1.0" : release) + " (protocol " + std::to_string(protocol) +
           ")";
}

}  // namespace

std::optional<wire::Reject> Handshake::check(const wire::Hello &hello, const Caller &caller) const {
    using wire::RejectCode;
    const auto reject = [&](RejectCode code, std::string reason) {
        return wire::Reject{node_, hello.to, code, std::move(reason)};
    };
    const std::string own = node_.address.text();
    const std::string from = hello.from.address.text();
    if (!(hello.to == node_.address)) {
        return reject(RejectCode::wrong_address, "the node was called " + hello.to.text() + ", but it is " + own);
    }
    if (is_own(hello.from.address)) {
        return reject(RejectCode::wrong_address,
                      "the node at " + own + " received a HELLO in the name of " + from + ", which is itself");
    }
    if (caller.known_as != nullptr && !(*caller.known_as == hello.from.address)) {
        return reject(RejectCode::wrong_address,
                      from + " claims to be an instance of the node that is known as " + caller.known_as->text());
    }
    if (hello.version != wire::kVersion) {
        return reject(RejectCode::wrong_version, what_runs(from, hello.motet_version, hello.version) + ", but " +
                                                     what_runs(own, kEngineVersion, wire::kVersion) +
                                                     "; stop all nodes, and start them with the same release");
    }
    if (!caller.is_authorized) {
        return reject(RejectCode::wrong_identity,
                      "the public key " + caller.identity +
                          " is not the one that the table of members or remote.curve.authorized-keys-file of " + own +
                          " has for " + from);
    }
    if (caller.connection != nullptr && !(*caller.connection == hello.from.address)) {
        return reject(RejectCode::wrong_identity,
                      "the connection belongs to " + caller.connection->text() + ", not to " + from);
    }
    if (hello.cookie != cookie_) {
        return reject(RejectCode::wrong_cookie, "the settings remote.cookie of " + from + " and " + own + " differ");
    }
    return std::nullopt;
}

wire::Hello Handshake::hello(const Address &to) const {
    wire::Hello hello;
    hello.from = node_;
    hello.to = to;
    hello.motet_version = kEngineVersion;
    hello.cookie = cookie_;
    return hello;
}

std::optional<Code> Handshake::refusal(wire::RejectCode code, bool active) {
    using wire::RejectCode;
    switch (code) {
    case RejectCode::quarantined:
        return Code::QUARANTINED;
    case RejectCode::client:
        return Code::UNTRUSTED;
    case RejectCode::no_handshake:
        return std::nullopt;
    case RejectCode::wrong_version:
        return active ? std::nullopt : std::optional(Code::VERSION_MISMATCH);
    case RejectCode::wrong_address:
    case RejectCode::wrong_cookie:
    case RejectCode::no_new_peers:
    case RejectCode::wrong_identity:
    case RejectCode::unknown:
        break;
    }
    return active ? std::nullopt : std::optional(Code::PEER_REFUSED);
}

}  // namespace motet
