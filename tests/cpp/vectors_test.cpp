// Payloads that all languages must read and write in the same way: tests/vectors/payload.tsv. This covers the types
// that a C++ program can declare.
#include "support.h"

#include <cstdio>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>

namespace {

struct Inner {
    std::string name;
    std::int64_t count = 0;
    MOTET_FIELDS(name, count)
};

struct Sample {
    bool flag = false;
    std::int32_t small = 0;
    std::uint64_t large = 0;
    double ratio = 0;
    std::string text;
    std::vector<std::int64_t> numbers;
    Inner inner;
    std::optional<Inner> nothing;
    std::map<std::string, std::int64_t> pages;
    motet::Ref who;
    MOTET_FIELDS(flag, small, large, ratio, text, numbers, inner, nothing, pages, who)
};

struct SampleJson : Sample {};

// A message with one field. The number distinguishes types with equal fields.
template <class Content, int = 0> struct VectorOf {
    Content content{};
    MOTET_FIELDS(content)
};

enum class Color { RED, GREEN };
MOTET_ENUM(Color, RED, GREEN)

using Map = VectorOf<std::map<std::string, std::int64_t>>;
using Names = VectorOf<std::map<std::int32_t, std::string>>;
using Id = VectorOf<std::string, 1>;
using Decimal = VectorOf<std::string, 2>;

struct VectorLine {
    std::string text;
    MOTET_FIELDS(text)
};

struct VectorBlob {
    std::vector<std::uint8_t> data;
    MOTET_FIELDS(data)
};

}  // namespace

MOTET_MESSAGE(VectorOf<std::int8_t>, "vector.Int8");
MOTET_MESSAGE(VectorOf<std::int32_t>, "vector.Int32");
MOTET_MESSAGE(VectorOf<std::int64_t>, "vector.Int64");
MOTET_MESSAGE(VectorOf<std::uint64_t>, "vector.Uint64");
MOTET_MESSAGE(VectorOf<float>, "vector.Float32");
MOTET_MESSAGE(VectorOf<double>, "vector.Float64");
MOTET_MESSAGE(VectorOf<std::string>, "vector.Text");
MOTET_MESSAGE(VectorOf<std::vector<std::uint8_t>>, "vector.Bytes");
MOTET_MESSAGE(VectorOf<std::vector<std::int64_t>>, "vector.List");
MOTET_MESSAGE(Map, "vector.Map");
MOTET_MESSAGE(Names, "vector.Names");
MOTET_MESSAGE(VectorOf<std::chrono::system_clock::time_point>, "vector.Time");
MOTET_MESSAGE(VectorOf<std::chrono::nanoseconds>, "vector.Duration");
MOTET_MESSAGE(Id, "vector.Id");
MOTET_MESSAGE(Decimal, "vector.Decimal");
MOTET_MESSAGE(VectorOf<std::optional<std::int64_t>>, "vector.Maybe");
MOTET_MESSAGE(VectorOf<Color>, "vector.Color");
MOTET_MESSAGE(Sample, "vector.Sample");
MOTET_MESSAGE(SampleJson, "vector.Sample+json");
MOTET_MESSAGE(VectorLine, "vector.Line+utf8");
MOTET_MESSAGE(VectorBlob, "vector.Blob+raw");

namespace {

std::string describe_value(const std::string &value) { return "'" + value + "'"; }
std::string describe_value(const std::vector<std::uint8_t> &value) { return "x" + hex(value); }
std::string describe_value(Color value) { return value == Color::RED ? "'RED'" : "'GREEN'"; }
std::string describe_value(std::chrono::nanoseconds value) { return std::to_string(value.count()) + " ns"; }

std::string describe_value(double value) {
    char digits[64];
    std::snprintf(digits, sizeof digits, "%.4f", value);
    return digits;
}

std::string describe_value(std::chrono::system_clock::time_point value) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(value);
    char digits[64];
    std::snprintf(digits, sizeof digits, "@%lld.%09lld", static_cast<long long>(seconds.time_since_epoch().count()),
                  static_cast<long long>((value - seconds).count()));
    return digits;
}

template <class Number>
    requires std::is_integral_v<Number>
std::string describe_value(Number value) {
    return std::to_string(value);
}

std::string describe_value(const std::optional<std::int64_t> &value) { return value ? describe_value(*value) : "nil"; }

std::string describe_value(const std::vector<std::int64_t> &value) {
    std::string items;
    for (const std::int64_t item : value) {
        items += (items.empty() ? "" : ", ") + describe_value(item);
    }
    return "[" + items + "]";
}

template <class Key, class Item> std::string describe_value(const std::map<Key, Item> &value) {
    std::string items;
    for (const auto &[key, item] : value) {
        items += (items.empty() ? "" : ", ") + describe_value(key) + ": " + describe_value(item);
    }
    return "{" + items + "}";
}

template <class Content, int tag> std::string describe_value(const VectorOf<Content, tag> &value) {
    return "{'content': " + describe_value(value.content) + "}";
}

std::string describe_value(const Inner &value) {
    return "{'name': " + describe_value(value.name) + ", 'count': " + describe_value(value.count) + "}";
}
std::string describe_value(const VectorLine &value) { return "{'text': " + describe_value(value.text) + "}"; }
std::string describe_value(const VectorBlob &value) { return "{'data': " + describe_value(value.data) + "}"; }

std::string describe_value(const Sample &value) {
    return std::string("{'flag': ") + (value.flag ? "true" : "false") + ", 'small': " + describe_value(value.small) +
           ", 'large': " + describe_value(value.large) + ", 'ratio': " + describe_value(value.ratio) +
           ", 'text': " + describe_value(value.text) + ", 'numbers': " + describe_value(value.numbers) +
           ", 'inner': " + describe_value(value.inner) +
           ", 'nothing': " + (value.nothing ? describe_value(*value.nothing) : "nil") +
           ", 'pages': " + describe_value(value.pages) + ", 'who': <" + value.who.path() + ">}";
}

struct PayloadVector {
    std::string type, payload, meaning, notes;

    // Whether the fourth column contains a word.
    bool says(const std::string &word) const { return (" " + notes + " ").find(" " + word + " ") != std::string::npos; }
};

// Reads and writes the payload if it is of this type.
template <class T> bool check(const motet::System &system, const PayloadVector &vector) {
    if (vector.type != motet::message_name<T>::value) {
        return false;
    }
    try {
        const T message = motet::detail::decode_message<T>(system.get(), bytes_of(vector.payload));
        EXPECT_FALSE(vector.says("cpp")) << vector.type << " " << vector.payload;
        EXPECT_EQ(describe_value(message), vector.meaning);
        motet::detail::encode_message(message, [&](motet::Bytes bytes) {
            EXPECT_TRUE(hex(bytes) == vector.payload || vector.says("rewritten"))
                << vector.payload << " " << hex(bytes);
            return 0;
        });
    } catch (const motet::Error &error) {
        EXPECT_TRUE(vector.says("cpp")) << vector.type << " " << vector.meaning << ": " << error.what();
        EXPECT_NE(std::string(error.what()).find("content"), std::string::npos) << error.what();
    }
    return true;
}

template <class... T> int check_one_of(const motet::System &system, const PayloadVector &vector) {
    return (check<T>(system, vector) || ...) ? 1 : 0;
}

TEST(CppVectors, AreReadAndWrittenAlike) {
    motet::Config config = quiet();
    config.set("system.name", "vectors");
    motet::System system(config);
    std::ifstream file("tests/vectors/payload.tsv");  // tests run in the root of the repository
    std::string line;
    int count = 0;
    while (std::getline(file, line)) {
        std::istringstream parts(line);
        PayloadVector vector;
        for (std::string *part : {&vector.type, &vector.payload, &vector.meaning, &vector.notes}) {
            std::getline(parts, *part, '\t');
        }
        count += check_one_of<VectorOf<std::int8_t>, VectorOf<std::int32_t>, VectorOf<std::int64_t>,
                              VectorOf<std::uint64_t>, VectorOf<float>, VectorOf<double>, VectorOf<std::string>,
                              VectorOf<std::vector<std::uint8_t>>, VectorOf<std::vector<std::int64_t>>, Map, Names,
                              VectorOf<std::chrono::system_clock::time_point>, VectorOf<std::chrono::nanoseconds>, Id,
                              Decimal, VectorOf<std::optional<std::int64_t>>, VectorOf<Color>, Sample, SampleJson,
                              VectorLine, VectorBlob>(system, vector);
    }
    EXPECT_GT(count, 80);
    system.close(patience);
}

}  // namespace
