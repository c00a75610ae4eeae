#include "core/local/message/fields.h"

#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/base/random.h"
#include "core/local/message/decode.h"

namespace motet {
namespace {

Bytes bytes(const msgpack::sbuffer &buffer) {
    return {reinterpret_cast<const uint8_t *>(buffer.data()), buffer.size()};
}

// {a: {b: 1, "deep": [2, {"b": 3}]}, [1]: 4, b: "text", c: bin, d: -5, e: ref, f: 1.5}
msgpack::sbuffer sample() {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> packer(buffer);
    packer.pack_map(7);
    packer.pack("a");
    packer.pack_map(2);
    packer.pack("b");
    packer.pack(1);
    packer.pack("deep");
    packer.pack_array(2);
    packer.pack(2);
    packer.pack(std::map<std::string, int>{{"b", 3}});
    packer.pack(std::vector<std::string>{"b"});
    packer.pack(4);
    packer.pack("b");
    packer.pack("text");
    packer.pack("c");
    packer.pack(std::vector<unsigned char>{7, 8});
    packer.pack("d");
    packer.pack(-5);
    packer.pack("e");
    packer.pack_ext(2, kRefExtension);
    packer.pack_ext_body("/x", 2);
    packer.pack("f");
    packer.pack(1.5);
    return buffer;
}

bool has_field(Bytes map, std::string_view name) { return !find_folded_field(map, name).is(Field::Kind::absent); }

TEST(FieldsTest, FindsTopLevelFields) {
    const msgpack::sbuffer map = sample();
    const auto find = [&](const char *name) { return find_folded_field(bytes(map), name); };
    const Field a = find("a"), b = find("b"), c = find("c"), d = find("d"), e = find("e"), f = find("f");
    EXPECT_EQ(f.real, 1.5);
    EXPECT_EQ(e.kind, Field::Kind::ref);
    EXPECT_EQ(e.bytes, "/x");
    EXPECT_EQ(d.kind, Field::Kind::integer);
    EXPECT_TRUE(d.negative);
    EXPECT_EQ(static_cast<int64_t>(d.integer), -5);
    EXPECT_EQ(c.kind, Field::Kind::binary);
    EXPECT_EQ(c.bytes, "\x07\x08");
    EXPECT_EQ(b.kind, Field::Kind::text);
    EXPECT_EQ(b.bytes, "text");
    EXPECT_EQ(a.kind, Field::Kind::map);
    EXPECT_EQ(find("nothing").kind, Field::Kind::absent);
}

TEST(FieldsTest, ReadsIntegersOfEverySize) {
    for (int bit = 0; bit < 63; ++bit) {
        const int64_t power = int64_t{1} << bit;
        for (const int64_t number : {power - 1, power, -power, -power - 1}) {
            msgpack::sbuffer shortest;
            msgpack::sbuffer longest;
            msgpack::packer(shortest).pack_map(1).pack("n").pack(number);
            msgpack::packer(longest).pack_map(1).pack("n").pack_fix_int64(number);
            for (const Bytes map : {bytes(shortest), bytes(longest)}) {
                const Field field = find_folded_field(map, "n");
                EXPECT_EQ(field.kind, Field::Kind::integer);
                EXPECT_EQ(static_cast<int64_t>(field.integer), number);
                EXPECT_EQ(field.negative, number < 0) << number;
            }
        }
    }
}

TEST(FieldsTest, FieldThatIsCutOffIsNotFound) {
    msgpack::sbuffer map;
    msgpack::packer packer(map);
    packer.pack_map(16).pack("b").pack_nil().pack("list").pack(std::vector<double>(16)).pack("b").pack("text");
    EXPECT_EQ(find_folded_field(bytes(map), "b").bytes, "text");
    for (size_t size = 0; size < map.size(); ++size) {
        EXPECT_FALSE(has_field(bytes(map).first(size), "b")) << size;
    }
}

TEST(FieldsTest, RefusesAllButMaps) {
    const uint8_t number[] = {7};
    const uint8_t array[] = {0x91, 0x81, 0xa1, 'a', 1};
    const uint8_t cut_off[] = {0x82, 0xa1, 'a', 1, 0xa1};
    EXPECT_FALSE(has_field({}, "a"));
    EXPECT_FALSE(has_field(number, "a"));
    EXPECT_FALSE(has_field(array, "a"));
    EXPECT_FALSE(has_field(cut_off, "b"));
    EXPECT_TRUE(has_field(cut_off, "a")) << "what comes later is not read";
}

TEST(FieldsTest, AllRefsAreSeenHoweverDeep) {
    const auto refs_in = [](Bytes value) {
        std::vector<std::string> refs;
        EXPECT_TRUE(all_refs(value, [&](std::string_view path) {
            refs.emplace_back(path);
            return true;
        }));
        return refs;
    };
    EXPECT_EQ(refs_in(bytes(sample())), std::vector<std::string>{"/x"});
    EXPECT_FALSE(all_refs(bytes(sample()), [](std::string_view path) { return path != "/x"; }));

    // These bytes follow a value of each format whose content looks like a ref.
    const std::string fake("\xd4\x01/", 3);
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> packer(buffer);
    packer.pack_array(100'000);
    for (const size_t size : {3, 40, 300, 70'000}) {
        const std::string content = fake + std::string(size - fake.size(), '/');
        packer.pack(content);
        packer.pack_bin(static_cast<uint32_t>(size));
        packer.pack_bin_body(content.data(), static_cast<uint32_t>(size));
        packer.pack_ext(size, 2);
        packer.pack_ext_body(content.data(), static_cast<uint32_t>(size));
    }
    for (const int64_t number :
         std::vector<int64_t>{1, -1, 200, -100, 60'000, -30'000, 4'000'000'000, -2'000'000'000}) {
        packer.pack(number);
    }
    packer.pack(INT64_MIN).pack(UINT64_MAX).pack(1.5).pack(1.5F).pack(true).pack_nil();
    packer.pack_map(20).pack(1).pack_map(70'000).pack_array(20);
    std::vector<std::string> expected;
    for (const size_t size : {1, 2, 4, 8, 16, 5, 300, 2'000}) {
        expected.emplace_back(size, '/');
        packer.pack_ext(size, kRefExtension);
        packer.pack_ext_body(expected.back().data(), static_cast<uint32_t>(size));
    }
    EXPECT_EQ(refs_in(bytes(buffer)), expected);
    for (size_t size = 0; size < 2'000; ++size) {
        (void)refs_in(bytes(buffer).first(size));  // must not read beyond the end
    }
}

TEST(FieldsTest, DeepNestingIsRefused) {
    std::vector<uint8_t> deep{0x82, 0xa1, 'a'};
    deep.resize(deep.size() + 100'000, 0x91);
    deep.insert(deep.end(), {0, 0xa1, 'b', 1});
    EXPECT_FALSE(decode_field<int>(deep, "b"));
    EXPECT_FALSE(has_field(deep, "b"));
}

TEST(FieldsTest, SurvivesDamagedAndRandomInput) {
    Random random(1);
    const msgpack::sbuffer map = sample();
    for (int round = 0; round < 20'000; ++round) {
        std::vector<uint8_t> damaged(bytes(map).begin(), bytes(map).end());
        for (uint64_t i = random.below(4) + 1; i > 0; --i) {
            damaged[random.below(damaged.size())] = static_cast<uint8_t>(random.next());
        }
        damaged.resize(random.below(damaged.size()) + 1);
        EXPECT_LE(find_folded_field(damaged, "c").bytes.size(), damaged.size());
        EXPECT_LE(decode<Field>(damaged).value_or(Field()).count, damaged.size());
    }
}

}  // namespace
}  // namespace motet
