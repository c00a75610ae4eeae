#include "core/cluster/state/map_reader.h"

#include <msgpack.hpp>

namespace motet {

namespace {

constexpr size_t kZone = 512;  // bytes that the objects of most packets and members need

const msgpack::object &element_at(const void *elements, size_t index) {
    return static_cast<const msgpack::object *>(elements)[index];
}

bool is_number(const msgpack::object &value, uint64_t most) {
    return value.type == msgpack::type::POSITIVE_INTEGER && value.via.u64 <= most;
}

bool is_text(const msgpack::object &value, size_t most) {
    return value.type == msgpack::type::STR && value.via.str.size <= most;
}

}  // namespace

std::optional<uint64_t> ArrayReader::number(size_t index, uint64_t most) const {
    const msgpack::object &value = element_at(elements_, index);
    return is_number(value, most) ? std::optional(value.via.u64) : std::nullopt;
}

std::optional<bool> ArrayReader::boolean(size_t index) const {
    const msgpack::object &value = element_at(elements_, index);
    return value.type == msgpack::type::BOOLEAN ? std::optional(value.via.boolean) : std::nullopt;
}

std::optional<std::string_view> ArrayReader::text(size_t index, size_t most) const {
    const msgpack::object &value = element_at(elements_, index);
    return is_text(value, most) ? std::optional(std::string_view(value.via.str.ptr, value.via.str.size)) : std::nullopt;
}

std::optional<std::string_view> ArrayReader::binary(size_t index) const {
    const msgpack::object &value = element_at(elements_, index);
    return value.type == msgpack::type::BIN ? std::optional(std::string_view(value.via.bin.ptr, value.via.bin.size))
                                            : std::nullopt;
}

Status MapReader::read(std::string_view bytes, size_t depth, const char *name,
                       const std::function<void(MapReader &)> &read) {
    const auto malformed = [name](const std::string &why) { return Status(Code::MALFORMED, name + why); };
    const size_t most = bytes.size();  // elements of any kind: each takes at least a byte
    const msgpack::unpack_limit limit(most, most, most, most, 0, depth);
    const auto in_place = [](msgpack::type::object_type, size_t, void *) { return true; };
    msgpack::zone zone(kZone);
    msgpack::object object;
    try {
        size_t offset = 0;
        bool referenced = false;
        object = msgpack::unpack(zone, bytes.data(), bytes.size(), offset, referenced, in_place, nullptr, limit);
        if (offset != bytes.size()) {
            return malformed(" has bytes after its end");
        }
    } catch (const std::exception &) {
        return malformed(" is not well-formed MessagePack within the limits");
    }
    if (object.type != msgpack::type::MAP) {
        return malformed(" is not a map");
    }
    MapReader map(object.via.map.ptr, object.via.map.size);
    read(map);
    return map.ok() ? Status() : malformed(" is malformed: " + map.error_);
}

const void *MapReader::find(uint32_t key) const {
    const auto *fields = static_cast<const msgpack::object_kv *>(fields_);
    if (key < size_ && is_number(fields[key].key, key) && fields[key].key.via.u64 == key) {
        return &fields[key].val;  // where this version writes it
    }
    for (size_t i = 0; i < size_; ++i) {
        if (is_number(fields[i].key, key) && fields[i].key.via.u64 == key) {
            return &fields[i].val;
        }
    }
    return nullptr;
}

const void *MapReader::find(uint32_t key, const char *name) {
    const void *value = find(key);
    if (!value) {
        fail(std::string(name) + " is missing");
    }
    return value;
}

uint64_t MapReader::number(uint32_t key, uint64_t most, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || !is_number(*value, most)) {
        fail(std::string(name) + " is missing or not a number up to " + std::to_string(most));
        return 0;
    }
    return value->via.u64;
}

int64_t MapReader::negative(uint32_t key, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || value->type != msgpack::type::NEGATIVE_INTEGER) {
        fail(std::string(name) + " is missing or not a negative number");
        return -1;
    }
    return value->via.i64;
}

bool MapReader::boolean(uint32_t key, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || value->type != msgpack::type::BOOLEAN) {
        fail(std::string(name) + " is missing or not a boolean");
        return false;
    }
    return value->via.boolean;
}

std::string_view MapReader::text(uint32_t key, size_t most, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || !is_text(*value, most)) {
        fail(std::string(name) + " is not a text of at most " + std::to_string(most) + " bytes");
        return {};
    }
    return {value->via.str.ptr, value->via.str.size};
}

std::vector<uint8_t> MapReader::bytes(uint32_t key, size_t most, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || value->type != msgpack::type::BIN || value->via.bin.size > most) {
        fail(std::string(name) + " is missing or not at most " + std::to_string(most) + " bytes");
        return {};
    }
    const auto *begin = reinterpret_cast<const uint8_t *>(value->via.bin.ptr);
    return {begin, begin + value->via.bin.size};
}

std::vector<uint64_t> MapReader::words(uint32_t key, size_t most, const char *name) {
    const std::vector<uint8_t> raw = bytes(key, most * 8, name);
    std::vector<uint64_t> words(raw.size() / 8);
    for (size_t i = 0; i < words.size() * 8; ++i) {
        words[i / 8] = words[i / 8] << 8 | raw[i];
    }
    return words;
}

Id128 MapReader::id(uint32_t key, const char *name) {
    const std::vector<uint64_t> pair = words(key, 2, name);
    if (pair.size() != 2) {
        fail(std::string(name) + " is not 16 bytes");
        return {};
    }
    return {pair[0], pair[1]};
}

ArrayReader MapReader::array(uint32_t key, size_t most, const char *name) {
    const auto *value = static_cast<const msgpack::object *>(find(key, name));
    if (!value || value->type != msgpack::type::ARRAY || value->via.array.size > most) {
        fail(std::string(name) + " is missing or not an array of at most " + std::to_string(most));
        return {};
    }
    return {value->via.array.ptr, value->via.array.size};
}

void MapReader::fail(std::string what) {
    if (error_.empty()) {
        error_ = std::move(what);
    }
}

}  // namespace motet
