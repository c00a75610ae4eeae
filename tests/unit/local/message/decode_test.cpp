#include "core/local/message/decode.h"

#include <gtest/gtest.h>

#include <map>

#include "core/local/message/codec.h"

namespace motet {
namespace {

struct DecodedPair {
    int8_t number = 0;
    std::optional<std::string> text;

    auto fields(auto use) { return use(number, text); }
};

struct DecodedMessage {
    uint32_t id = 0;
    std::vector<DecodedPair> pairs;
    std::map<std::string, bool> flags;
    std::string note = "none";

    static constexpr std::string_view names[] = {"id", "pairs", "flags", "note"};
    static constexpr size_t kRequired = 1;
    auto fields(auto use) { return use(id, pairs, flags, note); }
};

std::vector<uint8_t> packed_json(std::string_view json) {
    const std::string packed = json_to_msgpack(json).value();
    return {packed.begin(), packed.end()};
}

bool decodes(std::string_view json, const DecodeLimits &limits = {}) {
    return decode<DecodedMessage>(packed_json(json), limits).has_value();
}

TEST(DecodeTest, ReadsKnownFieldsAndSkipsOthers) {
    const auto input = packed_json(
        R"({"new": [{"id": 1}], "pairs": [[-128, "a", [0]], [1, null]], "note": null, "flags": {"on": true}, "id": 7})");
    const DecodedMessage message = decode<DecodedMessage>(input).value();
    EXPECT_EQ(message.id, 7u);
    ASSERT_EQ(message.pairs.size(), 2u);
    EXPECT_EQ(message.pairs[0].number, -128);
    EXPECT_EQ(message.pairs[0].text, "a");
    EXPECT_FALSE(message.pairs[1].text);
    EXPECT_TRUE(message.flags.at("on"));
    EXPECT_EQ(message.note, "none");
    for (size_t size = 0; size < input.size(); ++size) {
        EXPECT_FALSE(decode<DecodedMessage>(Bytes(input).first(size))) << size;
    }
}

TEST(DecodeTest, RefusesMissingFieldsOtherTypesAndNumbersOutOfRange) {
    EXPECT_TRUE(decodes(R"({"id": 4294967295})"));
    for (const char *json :
         {"{}", "[1]", R"({"id": null})", R"({"id": -1})", R"({"id": 4294967296})", R"({"id": true})", R"({"id": 1.0})",
          R"({"id": 1, "note": 2})", R"({"id": 1, "pairs": [[128, ""]]})", R"({"id": 1, "pairs": [[1]]})",
          R"({"id": 1, "flags": {"on": 1}})"}) {
        EXPECT_FALSE(decodes(json)) << json;
    }
}

TEST(DecodeTest, RefusesADuplicateKeyAndNamesTheField) {
    const uint8_t twice[] = {0x82, 0xa2, 'i', 'd', 1, 0xa2, 'i', 'd', 2};
    Decoder decoder(twice);
    DecodedMessage message;
    EXPECT_FALSE(decoder.read(message));
    EXPECT_EQ(decoder.failed_field(), "id");
}

TEST(DecodeTest, LimitsApplyToSkippedValuesToo) {
    const char *json = R"({"id": 1, "new": [[1, 2, 3], "four", {"$ref": "/x"}]})";
    EXPECT_TRUE(decodes(json, {.depth = 3, .array = 3, .map = 2, .text = 4, .binary = 0, .extension = 3}));
    for (const DecodeLimits &limits :
         {DecodeLimits{.depth = 2}, {.array = 2}, {.map = 1}, {.text = 3}, {.extension = 2}}) {
        EXPECT_FALSE(decodes(json, limits));
    }
    const uint8_t binary[] = {0xc4, 2, 0, 0};
    EXPECT_TRUE(decode<Bytes>(binary, {.binary = 2}));
    EXPECT_FALSE(decode<Bytes>(binary, {.binary = 1}));
}

TEST(DecodeTest, ACountBeyondTheInputFailsAtOnce) {
    const uint8_t huge[] = {0xdd, 0xff, 0xff, 0xff, 0xff, 1};
    EXPECT_FALSE(decode<std::vector<uint64_t>>(huge));
    EXPECT_FALSE(decode<Field>(huge));
}

}  // namespace
}  // namespace motet
