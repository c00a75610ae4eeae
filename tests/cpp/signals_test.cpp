// Decodes the payloads of all signals and events: tests/vectors/messages.tsv.
#include <gtest/gtest.h>
#include <motet/motet.hpp>

#include <fstream>
#include <map>
#include <sstream>

#include "support.h"

namespace {

template <class Value> std::string describe(const Value &value);

template <class Values, class Describe> std::string joined(const Values &values, Describe &&describe_one) {
    std::string text;
    for (const auto &value : values) {
        text += (text.empty() ? "" : ", ") + describe_one(value);
    }
    return text;
}

std::string describe_bytes(const std::vector<std::uint8_t> &bytes) {
    std::string text = "x";
    for (const std::uint8_t byte : bytes) {
        char digits[3];
        std::snprintf(digits, sizeof digits, "%02x", byte);
        text += digits;
    }
    return text;
}

template <class Value> std::string describe_fields(const Value &value) {
    std::string text;
    motet::detail::for_each_field(value, [&](std::string_view name, const auto &field) {
        text += (text.empty() ? "'" : ", '") + std::string(name) + "': " + describe(field);
    });
    return "{" + text + "}";
}

template <class Value> std::string describe(const Value &value) {
    if constexpr (motet::detail::HasFields<Value>) {
        return describe_fields(value);
    } else if constexpr (std::is_same_v<Value, std::string>) {
        return "'" + value + "'";
    } else if constexpr (std::is_same_v<Value, bool>) {
        return value ? "true" : "false";
    } else if constexpr (std::is_same_v<Value, motet::Code>) {
        return std::to_string(static_cast<std::int32_t>(value));
    } else if constexpr (std::is_same_v<Value, std::chrono::nanoseconds>) {
        return std::to_string(value.count());
    } else if constexpr (std::is_same_v<Value, std::optional<std::string>>) {
        return value ? describe(*value) : "nil";
    } else if constexpr (std::is_same_v<Value, std::vector<std::uint8_t>>) {
        return describe_bytes(value);
    } else if constexpr (std::is_same_v<Value, std::map<std::string, std::string>>) {
        return "{" +
               joined(value, [](const auto &item) { return describe(item.first) + ": " + describe(item.second); }) +
               "}";
    } else if constexpr (std::is_integral_v<Value>) {
        return std::to_string(value);
    } else {
        return "[" + joined(value, [](const auto &item) { return describe(item); }) + "]";
    }
}

struct Vector {
    std::vector<std::uint8_t> payload;
    std::string meaning;
};

// The vectors by the names of the messages.
std::multimap<std::string, Vector> read_vectors() {
    std::ifstream file("tests/vectors/messages.tsv");  // tests run in the root of the repository
    std::multimap<std::string, Vector> vectors;
    for (std::string line; std::getline(file, line);) {
        std::istringstream columns(line);
        std::string number, name, payload, meaning;
        if (line.starts_with("#") || !std::getline(columns, number, '\t') || !std::getline(columns, name, '\t') ||
            !std::getline(columns, payload, '\t') || !std::getline(columns, meaning)) {
            continue;
        }
        std::vector<std::uint8_t> bytes;
        for (std::size_t i = 0; i < payload.size(); i += 2) {
            bytes.push_back(static_cast<std::uint8_t>(std::stoi(payload.substr(i, 2), nullptr, 16)));
        }
        vectors.emplace(name, Vector{bytes, meaning});
    }
    return vectors;
}

template <class Signal>
void check(const motet::System &system, const char *name, std::multimap<std::string, Vector> &vectors) {
    if constexpr (motet::detail::HasFields<Signal>) {
        const auto [begin, end] = vectors.equal_range(name);
        for (auto vector = begin; vector != end; ++vector) {
            const auto signal = motet::detail::decode_message<Signal>(system.get(), vector->second.payload);
            EXPECT_EQ(describe(signal), vector->second.meaning) << name;
        }
        vectors.erase(begin, end);
    }
}

TEST(CppSignals, AllVectorsAreDecoded) {
    motet::System system(quiet());
    std::multimap<std::string, Vector> vectors = read_vectors();
    EXPECT_GT(vectors.size(), 60u);
#define MOTET_TYPE(number, Name, ...) check<scope::Name>(system, #Name, vectors);
#define MOTET_INTERNAL(...)
#define MOTET_STRUCT(...)
#define MOTET_FIELD(...)
#define MOTET_FIELDS_OF(...)
#define MOTET_TOPIC(...)
    {
        namespace scope = motet::cluster;
#include "../../core/cluster/state/events.def"
    }
    {
        namespace scope = motet;
#include "../../core/features/contract/messages.def"
#include "../../core/local/message/signals.def"
    }
    {
        namespace scope = motet::remoting;
#include "../../core/remote/peer/events.def"
    }
    EXPECT_TRUE(vectors.empty()) << vectors.begin()->first;
    system.close(patience);
}

}  // namespace
