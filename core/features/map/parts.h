// A counter, set, flag or register consists of parts. Each part is an entry of the replicated map, so it spreads and
// merges like any other. The key of this entry is the name of the part:
//
//     FF key / FF  c generation           the counter exists
//                  c generation =         its summary
//                  c generation writer    the share of one writer
//                  f dot                  the flag was switched on
//                  r                      the text of the register
//                  s element FF dot       the element was added to the set
//
// The byte FF is not part of any UTF-8 text. Generations, writers and dots are random numbers of 8 bytes.
#pragma once

#include <optional>

#include "core/features/map/entries.h"

namespace motet {

struct Part {
    enum class Kind { generation, summary, share, flag, text, element };
    static constexpr std::string_view kType = "part";  // of its entry
    static constexpr size_t kNumberSize = 8;
    static constexpr size_t kMaxAdded = 4 + 2 * kNumberSize;  // bytes of a name, without its key and element

    Kind kind = Kind::text;
    std::string_view key = {};
    std::string_view element = {};
    uint64_t generation = 0;
    uint64_t writer = 0;

    bool is_of_counter() const { return kind == Kind::generation || kind == Kind::summary || kind == Kind::share; }

    // Returns nothing if this is not the name of a part. The result refers to the name.
    static std::optional<Part> parse(std::string_view name);

    // Returns whether a text can be the key of a counter, set, flag or register.
    static bool is_key(std::string_view key);

    // Returns whether a name and its entry are a part that every reader understands.
    static bool is_valid(std::string_view name, const Entry &entry);

    // Returns the entry of a part, without a version.
    static Entry entry(ByteVector payload, const TraceContext &trace = {});

    // These return the common beginning of the names of some parts.
    static std::string at_and_below(std::string_view key);  // an empty key: of all parts
    static std::string of_counter(std::string_view key);
    static std::string of_generation(std::string_view key, uint64_t generation);
    static std::string of_flag(std::string_view key);
    static std::string of_register(std::string_view key);
    static std::string of_element(std::string_view key, std::string_view element);

    // Numbers in names and payloads are little endian.
    template <class Container> static Container with_number(Container bytes, uint64_t number) {
        for (size_t i = 0; i < kNumberSize; ++i) {
            bytes.push_back(static_cast<typename Container::value_type>(number >> 8 * i));
        }
        return bytes;
    }
    template <class Container> static uint64_t number_at(const Container &bytes, size_t at) {
        uint64_t number = 0;
        for (size_t i = 0; i < kNumberSize; ++i) {
            number |= uint64_t{static_cast<uint8_t>(bytes[at + i])} << 8 * i;
        }
        return number;
    }
};

}  // namespace motet
