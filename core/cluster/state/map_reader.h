// MapReader reads a MessagePack map with small numbers as keys, in place. It keeps the first error. Every value that it
// returns after an error is empty, so that a caller reads all fields and checks for an error once.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/cluster/state/member.h"

namespace motet {

// The elements of an array. A getter returns nothing if the element has another type or is above its limit.
class ArrayReader {
  public:
    size_t size() const { return size_; }
    std::optional<uint64_t> number(size_t index, uint64_t most = UINT64_MAX) const;
    std::optional<bool> boolean(size_t index) const;
    std::optional<std::string_view> text(size_t index, size_t most) const;
    std::optional<std::string_view> binary(size_t index) const;

  private:
    friend class MapReader;
    ArrayReader() = default;
    ArrayReader(const void *elements, size_t size) : elements_(elements), size_(size) {}

    const void *elements_ = nullptr;  // of msgpack::object, whose header only source files include
    size_t size_ = 0;
};

class MapReader {
  public:
    // Parses bytes that are exactly one map, and calls read with it. name: of the map, for errors. depth: how deep
    // arrays and maps may nest. Views that the reader returns point into the bytes. Errors: MALFORMED.
    static Status read(std::string_view bytes, size_t depth, const char *name,
                       const std::function<void(MapReader &)> &read);

    bool has(uint32_t key) const { return find(key) != nullptr; }

    // Each fails if the key is missing, or if its value has another type or is above its limit.
    uint64_t number(uint32_t key, uint64_t most, const char *name);
    uint32_t number32(uint32_t key, const char *name) { return static_cast<uint32_t>(number(key, UINT32_MAX, name)); }
    uint64_t number64(uint32_t key, const char *name) { return number(key, UINT64_MAX, name); }
    Nanos time(uint32_t key, const char *name) { return static_cast<Nanos>(number(key, INT64_MAX, name)); }
    int64_t negative(uint32_t key, const char *name);
    bool boolean(uint32_t key, const char *name);
    std::string_view text(uint32_t key, size_t most, const char *name);
    std::vector<uint8_t> bytes(uint32_t key, size_t most, const char *name);
    std::vector<uint64_t> words(uint32_t key, size_t most, const char *name);  // 8 bytes each, big endian
    Id128 id(uint32_t key, const char *name);
    ArrayReader array(uint32_t key, size_t most, const char *name);

    // Records an error, unless there is one already.
    void fail(std::string what);
    bool ok() const { return error_.empty(); }

  private:
    MapReader(const void *fields, size_t size) : fields_(fields), size_(size) {}
    const void *find(uint32_t key) const;
    const void *find(uint32_t key, const char *name);  // fails if the key is missing

    const void *fields_;  // of msgpack::object_kv
    size_t size_;
    std::string error_;
};

}  // namespace motet
