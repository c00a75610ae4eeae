#include <motet/binding/support.h>
#include <motet/codec.h>

#include "capi/src/objects.h"
#include "core/base/json.h"
#include "core/local/message/codec.h"
#include "core/local/message/value_check.h"

using motet::Result;
using motet::Status;
using motet::capi::cleared;
using motet::capi::guard;

namespace {

std::string_view to_text(const uint8_t *data, size_t size) { return {reinterpret_cast<const char *>(data), size}; }

// Converts bytes to others.
template <class Make>
motet_error_t *make_bytes(const uint8_t *data, size_t size, motet_bytes_t **out, const Make &make) {
    return guard({cleared(out), {"data", data, size}}, [&]() -> Status {
        Result<std::string> made = make();
        if (!made.ok()) {
            return std::move(made.status());
        }
        *out = new motet_bytes{std::move(made.value())};
        return {};
    });
}

}  // namespace

const char *motet_type_codec(const char *type_name) {
    return type_name == nullptr ? nullptr : motet::codec_of(type_name).data();
}

int32_t motet_utf8_valid(const uint8_t *data, size_t size) {
    return size == 0 || (data != nullptr && motet::is_utf8(to_text(data, size)));
}

motet_error_t *motet_msgpack_check(const uint8_t *data, size_t size) {
    return guard({{"data", data, size}}, [&] { return motet::check_value({data, size}); });
}

motet_error_t *motet_json_from_msgpack(const uint8_t *data, size_t size, motet_bytes_t **out) {
    return make_bytes(data, size, out, [&] { return motet::json_from_msgpack({data, size}); });
}

motet_error_t *motet_json_for_people(const uint8_t *data, size_t size, motet_bytes_t **out) {
    return make_bytes(data, size, out,
                      [&] { return motet::json_from_msgpack({data, size}, motet::JsonReader::person); });
}

motet_error_t *motet_json_to_msgpack(const uint8_t *data, size_t size, motet_bytes_t **out) {
    return make_bytes(data, size, out, [&] { return motet::json_to_msgpack(to_text(data, size)); });
}

const uint8_t *motet_bytes_data(const motet_bytes_t *bytes) {
    return bytes == nullptr ? nullptr : reinterpret_cast<const uint8_t *>(bytes->bytes.c_str());
}

size_t motet_bytes_size(const motet_bytes_t *bytes) { return bytes == nullptr ? 0 : bytes->bytes.size(); }

void motet_bytes_free(motet_bytes_t *bytes) { delete bytes; }
