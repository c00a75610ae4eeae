// Payloads as JSON: text from any author, and MessagePack from any peer.
#include "core/local/message/codec.h"
#include "tests/fuzz/fuzz.h"

namespace motet {
namespace {

using fuzz::require;

Bytes bytes_of(const std::string &text) { return {reinterpret_cast<const uint8_t *>(text.data()), text.size()}; }

// The written text must be readable again and have the same meaning.
void come_back(const std::string &json) {
    const auto value = json_to_msgpack(json);
    require(value.ok(), "what was written as JSON is JSON");
    const auto again = json_from_msgpack(bytes_of(value.value()));
    require(again.ok() && again.value() == json, "it comes back as it was");
}

}  // namespace
}  // namespace motet

MOTET_FUZZER(json, data, size) {
    const auto written = motet::json_from_msgpack({data, size});
    if (written.ok()) {
        motet::come_back(written.value());
    }
    const auto read = motet::json_to_msgpack(motet::fuzz::as_text(data, size));
    if (read.ok()) {
        const auto again = motet::json_from_msgpack(motet::bytes_of(read.value()));
        motet::fuzz::require(again.ok(), "what was read as JSON can be written");
        motet::come_back(again.value());
    }
    motet::fuzz::require(written.ok() || !written.status().message().empty(), "a refusal says why");
    motet::fuzz::require(read.ok() || !read.status().message().empty(), "a refusal says why");
}
