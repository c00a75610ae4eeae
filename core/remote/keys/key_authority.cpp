#include "core/remote/keys/key_authority.h"

#include <algorithm>
#include <charconv>
#include <sodium.h>
#include <string>

#include "core/base/text.h"
#include "core/local/message/timestamp.h"

namespace motet {

namespace {

// Returns whether a text is Base64 for exactly as many bytes as the array has.
template <size_t count> bool decode_base64(std::string_view text, std::array<uint8_t, count> &bytes) {
    size_t size = 0;
    return !text.empty() &&
           sodium_base642bin(bytes.data(), count, text.data(), text.size(), " \r\n", &size, nullptr,
                             sodium_base64_VARIANT_ORIGINAL) == 0 &&
           size == count;
}

// Removes the last line of a text, and returns it without its line break.
std::string_view take_last_line(std::string_view &text) {
    const std::string_view lines = text.substr(0, text.size() - (text.ends_with('\n') ? 1 : 0));
    const size_t begin = lines.rfind('\n') + 1;  // 0 if there is only one line
    text = text.substr(0, begin);
    return lines.substr(begin);
}

// Removes a label and the word after it from the beginning of a line. Returns that word; empty without the label.
std::string_view take_labeled_word(std::string_view &line, std::string_view label) {
    if (!line.starts_with(label)) {
        return {};
    }
    const std::string_view word = line.substr(label.size(), line.find(' ', label.size()) - label.size());
    line.remove_prefix(label.size() + word.size());
    return word;
}

Result<ListValidity> read_validity(std::string_view line, std::string_view system, int64_t now) {
    std::string_view rest = line;
    const std::string_view signed_for = take_labeled_word(rest, "# valid for ");
    const std::string_view serial = take_labeled_word(rest, " serial ");
    const std::string_view until = take_labeled_word(rest, " until ");
    const std::optional<Timestamp> time = parse_timestamp(until);
    ListValidity validity;
    const auto [end, error] = std::from_chars(serial.data(), serial.data() + serial.size(), validity.serial);
    if (!time || !rest.empty() || error != std::errc() || end != serial.data() + serial.size()) {
        return Status(Code::BAD_VALUE, "the line before its signature is \"" + printable(line.substr(0, 120)) +
                                           "\"; expected \"# valid for SYSTEM serial 1 until 2030-01-31T00:00:00Z\"");
    }
    if (signed_for != system) {
        return Status(Code::BAD_VALUE, "it is signed for the system \"" + printable(signed_for.substr(0, 120)) +
                                           "\", but system.name is \"" + std::string(system) + "\"");
    }
    if (now >= time->seconds) {
        return Status(Code::BAD_VALUE, "it has expired at " + std::string(until) + "; sign it again");
    }
    validity.until = time->seconds;
    return validity;
}

}  // namespace

Result<KeyAuthority> KeyAuthority::parse(std::string_view text) {
    constexpr std::string_view kBeginOfKey = "-----BEGIN PUBLIC KEY-----";
    // The DER encoding of every Ed25519 key begins with these bytes.
    constexpr uint8_t kAlgorithm[] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00};
    KeyAuthority authority;
    for (size_t at = text.find(kBeginOfKey); at != std::string_view::npos; at = text.find(kBeginOfKey)) {
        text.remove_prefix(at + kBeginOfKey.size());
        std::array<uint8_t, sizeof kAlgorithm + crypto_sign_PUBLICKEYBYTES> encoded = {};
        if (!decode_base64(text.substr(0, text.find('-')), encoded) ||
            !std::equal(std::begin(kAlgorithm), std::end(kAlgorithm), encoded.begin())) {
            return Status(Code::BAD_VALUE, "public key number " + std::to_string(authority.keys_.size() + 1) +
                                               " is damaged or of another algorithm; expected Ed25519");
        }
        std::copy(encoded.begin() + sizeof kAlgorithm, encoded.end(), authority.keys_.emplace_back().begin());
    }
    if (authority.keys_.empty()) {
        return Status(Code::BAD_VALUE, "it has no public key; expected the output of \"openssl pkey -pubout\"");
    }
    return authority;
}

Result<ListValidity> KeyAuthority::verify(std::string_view list, std::string_view system, int64_t now) const {
    std::string_view last = take_last_line(list);
    std::array<uint8_t, crypto_sign_BYTES> signature = {};
    if (!decode_base64(take_labeled_word(last, "# signature "), signature) || !last.empty()) {
        return Status(Code::BAD_VALUE, "it is not signed; expected \"# signature BASE64\" as its last line, because "
                                       "remote.curve.authority-file is set");
    }
    const auto has_signed = [&](const auto &key) {
        const auto *bytes = reinterpret_cast<const uint8_t *>(list.data());
        return crypto_sign_verify_detached(signature.data(), bytes, list.size(), key.data()) == 0;
    };
    if (sodium_init() < 0 || std::none_of(keys_.begin(), keys_.end(), has_signed)) {
        return Status(Code::BAD_VALUE,
                      "it was changed after it was signed, or no key of remote.curve.authority-file has signed it");
    }
    return read_validity(take_last_line(list), system, now);
}

}  // namespace motet
