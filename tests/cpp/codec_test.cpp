#include "support.h"

#include <motet/msgpack.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <unordered_map>

enum class Key { minor = 1, major = 2 };
MOTET_ENUM_NUMBERS(Key, minor, major)
enum class Clef : std::int8_t { unknown = -1, treble = 1, bass = 2 };
MOTET_ENUM_NUMBERS(Clef, unknown, treble, bass)
MOTET_ENUM_FALLBACK(Clef, unknown)
enum class Mode { slow, fast };
MOTET_ENUM(Mode, slow, fast)

namespace {

struct Forms {
    std::int8_t small = 0;
    std::int64_t large = 0;
    std::uint64_t natural = 0;
    double real = 0;
    float half = 0;
    bool loud = false;
    Key key = Key::minor;
    std::string text;
    std::vector<std::vector<std::int32_t>> bars;
    std::map<std::string, std::int32_t> pages;
    bool operator==(const Forms &) const = default;
    MOTET_FIELDS(small, large, natural, real, half, loud, key, text, bars, pages)
    MOTET_DEFAULTS(small, large, natural, real, half, loud, key, text, bars, pages)
};

// A field may have any name.
struct Staff {
    Clef use = Clef::treble;
    std::map<Key, std::vector<Key>> names;
    bool operator==(const Staff &) const = default;
    MOTET_FIELDS(use, names)
};

struct Tree {
    std::vector<Tree> children;
    MOTET_FIELDS(children)
    MOTET_DEFAULTS(children)
};

// Described only for msgpack-cxx.
struct Plain {
    std::int32_t number = 0;
    Forms forms;
    MSGPACK_DEFINE_MAP(number, forms)
};

using Payload = std::vector<std::uint8_t>;

template <class Value> Payload encoded(const Value &value) {
    Payload payload;
    motet::detail::encode(value, "test.Value", [&](motet::Bytes bytes) {
        payload.assign(bytes.begin(), bytes.end());
        return 0;
    });
    return payload;
}

template <class Value> Value decoded(const Payload &payload) {
    return motet::detail::decode<Value>(nullptr, payload, "test.Value");
}

template <class Value> std::string refusal(const Payload &payload) {
    try {
        decoded<Value>(payload);
    } catch (const motet::Error &error) {
        EXPECT_EQ(error.code(), motet::Code::type_mismatch);
        return error.what();
    }
    return "accepted";
}

// Returns a map with one field. value: the encoded value.
Payload field(const std::string &name, const Payload &value) {
    Payload payload;
    payload.push_back(0x81);
    payload.push_back(static_cast<std::uint8_t>(0xa0 + name.size()));
    std::copy(name.begin(), name.end(), std::back_inserter(payload));
    std::copy(value.begin(), value.end(), std::back_inserter(payload));
    return payload;
}

const std::string kDoesNotFit = "test.Value.";

TEST(CppCodec, EverySizeOfNumberTextAndArray) {
    for (int bits = 0; bits < 63; ++bits) {
        for (std::int64_t number : {std::int64_t{1} << bits, (std::int64_t{1} << bits) - 1, -(std::int64_t{1} << bits),
                                    -(std::int64_t{1} << bits) - 1}) {
            Forms forms;
            forms.large = number;
            forms.natural = std::uint64_t{1} << bits;
            forms.real = static_cast<double>(number) / 3;
            EXPECT_EQ(decoded<Forms>(encoded(forms)), forms) << number;
        }
    }
    for (std::size_t size : {0, 1, 15, 16, 31, 32, 255, 256, 65535, 65536}) {
        Forms forms{-128,
                    std::numeric_limits<std::int64_t>::min(),
                    std::numeric_limits<std::uint64_t>::max(),
                    -0.0,
                    1.5f,
                    true,
                    Key::major,
                    std::string(size, 'a'),
                    std::vector<std::vector<std::int32_t>>(size, {7, -7}),
                    {}};
        for (std::size_t page = 0; page < size; ++page) {
            forms.pages[std::to_string(page)] = static_cast<std::int32_t>(page);
        }
        EXPECT_EQ(decoded<Forms>(encoded(forms)), forms) << size;
    }
}

TEST(CppCodec, EnumsAreNumbers) {
    const Staff staff{Clef::bass, {{Key::minor, {Key::major, Key::minor}}}};
    EXPECT_EQ(decoded<Staff>(encoded(staff)), staff);
    EXPECT_EQ(encoded(Key::major), Payload{2});
    EXPECT_EQ(refusal<Key>({3}), "test.Value: a declared number of the enum is expected, not the given integer");
    EXPECT_EQ(decoded<Clef>({3}), Clef::unknown);
    EXPECT_EQ(encoded(Clef::unknown), Payload{0xff});
    EXPECT_NE(refusal<Clef>({0xc3}), "accepted");
}

TEST(CppCodec, NumbersMayBeLongerThanTheyMust) {
    EXPECT_EQ(decoded<Forms>(field("small", {0xd3, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x80})).small, -128);
    EXPECT_EQ(decoded<Forms>(field("small", {0xcf, 0, 0, 0, 0, 0, 0, 0, 5})).small, 5);
    EXPECT_EQ(decoded<Forms>(field("natural", {0xd1, 0x01, 0x00})).natural, 256u);
    EXPECT_EQ(decoded<Forms>(field("real", {0xca, 0x3f, 0x80, 0, 0})).real, 1.0);
    EXPECT_EQ(decoded<Forms>(field("real", {0xff})).real, -1.0) << "an integer is a real number";
    EXPECT_EQ(decoded<Forms>(field("text", {0xdb, 0, 0, 0, 1, 'a'})).text, "a");
    EXPECT_EQ(decoded<Forms>(field("bars", {0xdd, 0, 0, 0, 1, 0xdc, 0, 1, 9})).bars[0][0], 9);
}

TEST(CppCodec, WhatDoesNotFitIsNamed) {
    const std::string small = kDoesNotFit + "small: an integer from -128 to 127 is expected, not ";
    EXPECT_EQ(refusal<Forms>(field("small", {0xcc, 0x80})), small + "the given integer");
    EXPECT_EQ(refusal<Forms>(field("small", {0xd1, 0xff, 0x7f})), small + "the given integer");
    EXPECT_EQ(refusal<Forms>(field("small", {0xc0})), small + "nil");
    EXPECT_EQ(refusal<Forms>(field("natural", {0xff})),
              kDoesNotFit + "natural: an integer from 0 to 18446744073709551615 is expected, not the given integer");
    EXPECT_EQ(refusal<Forms>(field("loud", {0x01})),
              kDoesNotFit + "loud: a boolean is expected, not the given integer");
    EXPECT_EQ(refusal<Forms>(field("bars", {0x92, 0x90, 0x91, 0x80})),
              kDoesNotFit + "bars[1][0]: an integer from -2147483648 to 2147483647 is expected, not a map");
    EXPECT_EQ(refusal<Forms>(field("pages", {0x81, 0xa1, 'a', 0xa0})),
              kDoesNotFit + "pages[...]: an integer from -2147483648 to 2147483647 is expected, not the given text");
    EXPECT_EQ(refusal<Forms>({0x81, 0xc1}), "test.Value: the payload is not MessagePack: parse error");
}

// Kinds has fields without their own format in MessagePack, and containers of the standard library.
struct Kinds {
    std::chrono::sys_time<std::chrono::milliseconds> when;
    std::chrono::duration<double> within{};
    std::set<std::string> tags;
    std::unordered_map<std::int32_t, std::vector<bool>> table;
    std::pair<std::int32_t, std::string> pair;
    std::array<std::int32_t, 2> two{};
    std::array<std::uint8_t, 3> three{};
    std::list<std::optional<std::string>> maybe;
    Mode mode = Mode::slow;
    bool operator==(const Kinds &) const = default;
    MOTET_FIELDS(when, within, tags, table, pair, two, three, maybe, mode)
    MOTET_DEFAULTS(when, within, tags, table, pair, two, three, maybe, mode)
};

TEST(CppCodec, TimesContainersAndNamesSurvive) {
    const Kinds kinds{std::chrono::sys_days(std::chrono::year{1969} / 12 / 31) + 23h + 5ms,
                      1.5s,
                      {"a", "b"},
                      {{-5, {true, false}}},
                      {7, "seven"},
                      {1, 2},
                      {3, 4, 5},
                      {"x", std::nullopt},
                      Mode::fast};
    EXPECT_EQ(decoded<Kinds>(encoded(kinds)), kinds);
    EXPECT_EQ(encoded(Mode::fast), (Payload{0xa4, 'f', 'a', 's', 't'}));
    EXPECT_EQ(refusal<Kinds>(field("when", {0xd7, 0xff, 0, 0, 0, 4, 0, 0, 0, 0})),
              kDoesNotFit + "when: the time is more exact than the unit of the field");
    EXPECT_EQ(refusal<Kinds>(field("tags", {0x92, 0xa1, 'a', 0xa1, 'a'})),
              kDoesNotFit + "tags: an item of a set comes twice");
    EXPECT_EQ(refusal<Kinds>(field("two", {0x91, 0x01})), kDoesNotFit + "two: 2 items are expected, not 1");
    EXPECT_EQ(refusal<Kinds>(field("mode", {0xa1, 'x'})),
              kDoesNotFit + "mode: one of slow, fast is expected, not the given text");
}

template <class Value> std::string unsent(const Value &value) {
    try {
        encoded(value);
    } catch (const motet::Error &error) {
        EXPECT_EQ(error.code(), motet::Code::invalid);
        return error.what();
    }
    return "sent";
}

struct Doubt {
    std::vector<std::optional<motet::Ref>> values;
    std::chrono::hours within{};
    MOTET_FIELDS(values, within)
};

TEST(CppCodec, WhatCannotBeSentIsNamed) {
    const std::string refused = "a message cannot be sent: test.Value.";
    Forms forms;
    forms.text = "caf\xe9";
    EXPECT_EQ(unsent(forms), refused + "text: the text is not UTF-8; std::vector<unsigned char> holds any bytes");
    forms.text = "caf\xc3\xa9";
    EXPECT_EQ(unsent(forms), "sent");
    EXPECT_EQ(unsent(Doubt{{std::nullopt, motet::Ref()}, {}}),
              refused + "values[1]: the reference is empty; a std::optional<motet::Ref> can have no actor");
    EXPECT_EQ(unsent(Staff{static_cast<Clef>(9), {}}),
              refused + "use: the enum has no declared member with the given number");
    EXPECT_EQ(unsent(Doubt{{}, std::chrono::hours::max()}),
              refused + "within: a duration has 64 bits of nanoseconds, at most 292 years");
    Tree tree;
    for (int level = 0; level < 40; ++level) {
        tree = Tree{{tree}};
    }
    EXPECT_NE(unsent(tree).find("nested deeper than 64"), std::string::npos);
}

TEST(CppCodec, WhatIsNotKnownIsSkippedWhateverItIs) {
    Payload unknown = {0xde, 0,    12,                                             // a map with 12 entries
                       0x01, 0x90,                                                 // a number as key
                       0x91, 0x01, 0x80,                                           // an array as key
                       0xc0, 0xc2,                                                 // nil as key
                       0xa1, 'a',  0xc4, 2,    7,   7,                             // binary
                       0xa1, 'b',  0xd6, 3,    1,   2,    3,    4,                 // an extension of fixed size
                       0xa1, 'c',  0xc7, 1,    3,   9,                             // an extension of any size
                       0xa1, 'd',  0x81, 0xa1, 'x', 0x92, 0xc3, 0xd0, 0x80,        // nested
                       0xa1, 'e',  0xcb, 0,    0,   0,    0,    0,    0,    0, 0,  // a double
                       0xa1, 'f',  0xda, 0,    1,   'z',                           // text
                       0xa4, 't',  'e',  'x',  't', 0xa2, 'l',  'a',               // the known field
                       0xa1, 'g',  0xdf, 0,    0,   0,    1,    0xa0, 0xdc, 0, 0,  // a map with an empty array
                       0xa1, 'h',  0xce, 0,    0,   0,    1};                      // a number
    EXPECT_EQ(decoded<Forms>(unknown).text, "la");
    for (std::size_t size = 1; size < unknown.size(); ++size) {
        EXPECT_NE(refusal<Forms>({unknown.begin(), unknown.begin() + static_cast<std::ptrdiff_t>(size)}), "accepted");
    }
}

TEST(CppCodec, DepthIsBounded) {
    Payload deep;
    for (int level = 0; level < 300; ++level) {
        Payload head = field("children", {0x91});
        std::copy(head.begin(), head.end(), std::back_inserter(deep));
    }
    deep.push_back(0x80);
    EXPECT_NE(refusal<Tree>(deep).find("nested deeper than 64"), std::string::npos);
    EXPECT_NE(refusal<Forms>(deep).find("nested deeper than 64"), std::string::npos);
    EXPECT_EQ(decoded<Tree>(field("children", {0x91, 0x80})).children.size(), 1u);
}

TEST(CppCodec, StructsThatOnlyMsgpackKnowsTravelToo) {
    Plain plain;
    plain.number = 7;
    plain.forms.text = "la";
    Plain back = decoded<Plain>(encoded(plain));
    EXPECT_EQ(back.number, 7);
    EXPECT_EQ(back.forms, plain.forms);
    EXPECT_EQ(refusal<Plain>(field("forms", field("small", {0xc0}))),
              kDoesNotFit + "small: an integer from -128 to 127 is expected, not nil");
}

struct Holder {
    std::vector<Plain> plains;
    MOTET_FIELDS(plains)
};

TEST(CppCodec, FieldOfAnotherTypeIsNamedToo) {
    EXPECT_EQ(refusal<Holder>(field("plains", {0x91, 0x81, 0xa6, 'n', 'u', 'm', 'b', 'e', 'r', 0xa0})),
              kDoesNotFit + "plains[0]: the value does not fit the type of the field");
}

TEST(CppCodec, DamagedBytesAreReadOrRefused) {
    Forms forms{1, 1000000, 70000, 0.5, 1.5f, true, Key::major, "Spem in alium", {{1, 2}, {}, {300}}, {{"a", 1}}};
    const Payload whole = encoded(forms);
    std::mt19937 random(1);
    int refused = 0;
    for (int round = 0; round < 20000; ++round) {
        Payload damaged = whole;
        for (int hit = 0; hit <= round % 3; ++hit) {
            damaged[random() % damaged.size()] = static_cast<std::uint8_t>(random());
        }
        damaged.resize(round % 5 == 0 ? random() % damaged.size() : damaged.size());
        refused += refusal<Forms>(damaged) != "accepted";
    }
    EXPECT_GT(refused, 5000);
    EXPECT_LT(refused, 20000);
}

}  // namespace
