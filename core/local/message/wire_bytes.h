// Writes and reads the numbers and texts of which frames consist. Only encoders and decoders include it.
#pragma once

#include <bit>
#include <cstring>
#include <string_view>

#include "core/local/message/wire.h"

namespace motet::wire {

static_assert(std::endian::native == std::endian::little, "numbers are copied as they are in memory");

template <typename T> void put(uint8_t *&at, T value) {
    std::memcpy(at, &value, sizeof(T));
    at += sizeof(T);
}

inline void put_bytes(uint8_t *&at, const void *bytes, size_t size) {
    if (size > 0) {
        std::memcpy(at, bytes, size);
        at += size;
    }
}

inline void put_text(uint8_t *&at, std::string_view text) {
    put<uint16_t>(at, static_cast<uint16_t>(text.size()));
    put_bytes(at, text.data(), text.size());
}

// Writes the header of a record. Returns the place for its body.
inline uint8_t *start_record(ByteBuffer &out, RecordKind kind, size_t size) {
    uint8_t *at = out.extend(kRecordHeaderSize + size);
    put<uint8_t>(at, static_cast<uint8_t>(kind));
    put<uint32_t>(at, static_cast<uint32_t>(size));
    return at;
}

// Reads from the front of some bytes. If there are too few, it fails from then on, and returns zeros.
class ByteReader {
  public:
    explicit ByteReader(Bytes bytes) : rest_(bytes) {}

    template <typename T> T number() {
        T value = 0;
        if (const Bytes bytes = take(sizeof(T)); !bytes.empty()) {
            std::memcpy(&value, bytes.data(), sizeof(T));
        }
        return value;
    }

    Bytes take(size_t size) {
        if (rest_.size() < size) {
            failed_ = true;
            rest_ = {};
            return {};
        }
        const Bytes taken = rest_.first(size);
        rest_ = rest_.subspan(size);
        return taken;
    }

    std::string_view text() { return as_text(take(number<uint16_t>())); }
    Bytes rest() { return take(rest_.size()); }
    bool at_end() const { return rest_.empty(); }
    bool failed() const { return failed_; }

    static std::string_view as_text(Bytes bytes) {
        return {reinterpret_cast<const char *>(bytes.data()), bytes.size()};
    }

  private:
    Bytes rest_;
    bool failed_ = false;
};

inline bool good_text(std::string_view text, size_t max) {
    return !text.empty() && text.size() <= max && is_printable(text);
}

}  // namespace motet::wire
