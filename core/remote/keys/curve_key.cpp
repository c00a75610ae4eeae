#include "core/remote/keys/curve_key.h"

#include <unistd.h>
#include <zmq.h>

#include "core/base/text.h"
#include "core/remote/keys/guarded_file.h"

namespace motet {

namespace {

constexpr size_t kZ85Size = 40;

using Z85 = std::array<char, kZ85Size + 1>;

Status no_curve() {
    return Status(Code::TRANSPORT, "the ZeroMQ library of this machine was built without CURVE; install one that was "
                                   "built with libsodium");
}

CurveKey decode(const Z85 &text) {
    CurveKey key = {};
    zmq_z85_decode(key.data(), text.data());
    return key;
}

}  // namespace

std::string key_text(const CurveKey &key) { return hex(key); }

std::optional<CurveKey> parse_key(std::string_view text) {
    CurveKey key = {};
    if (text.size() != 2 * key.size()) {
        return std::nullopt;
    }
    for (size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        const int digit = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
        if (digit < 0) {
            return std::nullopt;
        }
        key[i / 2] = static_cast<uint8_t>(key[i / 2] << 4 | digit);
    }
    return key;
}

Result<CurveKeyPair> CurveKeyPair::make() {
    Z85 open = {};
    Z85 secret = {};
    if (zmq_has("curve") == 0 || zmq_curve_keypair(open.data(), secret.data()) != 0) {
        return no_curve();
    }
    return CurveKeyPair{decode(secret), decode(open)};
}

Result<CurveKeyPair> CurveKeyPair::of_secret(const CurveKey &secret) {
    Z85 text = {};
    Z85 open = {};
    zmq_z85_encode(text.data(), secret.data(), secret.size());
    if (zmq_has("curve") == 0 || zmq_curve_public(open.data(), text.data()) != 0) {
        return no_curve();
    }
    return CurveKeyPair{secret, decode(open)};
}

// complaint: follows the path in the error for a file without a key.
static Result<CurveKey> read_key_file(const std::string &path, bool is_secret, const char *complaint) {
    const Result<std::string> text = read_guarded_file(path, is_secret);
    if (!text.ok()) {
        return text.status();
    }
    const std::optional<CurveKey> key = parse_key(std::string_view(text.value()).substr(0, text.value().find('\n')));
    if (!key) {
        return Status(Code::BAD_VALUE, "\"" + path + "\" " + complaint);
    }
    return *key;
}

Result<CurveKey> read_public_key(const std::string &path) {
    return read_key_file(path, false, "has no public key; expected a file NAME.key.pub");
}

Result<CurveKeyPair> CurveKeyPair::read(const std::string &path) {
    Result<CurveKey> secret =
        read_key_file(path, true, "holds no secret key; make one with: motet keygen <another file>");
    if (!secret.ok()) {
        return std::move(secret.status());
    }
    return of_secret(secret.value());
}

Status CurveKeyPair::write(const std::string &path) const {
    if (access((path + ".pub").c_str(), F_OK) == 0) {
        return Status(Code::ALREADY_EXISTS, "\"" + path + ".pub\" exists already, and keys are never overwritten");
    }
    if (Status status = write_new_file(path, 0600, key_text(secret) + "\n"); !status.ok()) {
        return status;
    }
    Status status = write_new_file(path + ".pub", 0644, key_text(open) + "\n");
    if (!status.ok()) {
        ::unlink(path.c_str());
    }
    return status;
}

}  // namespace motet
