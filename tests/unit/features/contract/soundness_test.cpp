// Tests the verdicts against the check of payloads, with pairs of schemas and values from seeds.
#include <gtest/gtest.h>

#include <map>

#include <msgpack.hpp>

#include "core/base/random.h"
#include "core/features/contract/payload_check.h"
#include "core/features/contract/verdict.h"
#include "core/local/message/body.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

// Writes a schema. Two makers with one seed make the same choices, except where the noise replaces one.
class SchemaMaker {
  public:
    SchemaMaker(uint64_t seed, uint64_t noise) : seed_(seed), noise_(noise) {}

    Schema make() {
        const std::string root = record(seed_, 3);
        return named("t.T", root, ",'records':{" + records_ + "}");
    }

  private:
    // A choice depends only on its place, so a change does not shift the later ones.
    uint64_t choose(uint64_t place, uint64_t count) const {
        const uint64_t noisy = Random::mix(place ^ noise_);
        return (noise_ != 0 && noisy % 12 == 0 ? noisy >> 8 : Random::mix(place)) % count;
    }
    static uint64_t at(uint64_t place, uint64_t part) { return Random::mix(place + 977 * (part + 1)); }

    std::string one_of(uint64_t place, const std::vector<std::string> &all) const {
        return all[choose(place, all.size())];
    }

    std::string number(uint64_t place) const {
        return one_of(place, {"'i8'", "'i16'", "'i32'", "'i64'", "'u8'", "'u16'", "'u32'", "'u64'", "'int'",
                              "'duration'", "{'enum':[-1,7]}", "{'enum':[7,300],'fallback':7}"});
    }
    std::string text(uint64_t place) const {
        return one_of(place, {"'text'", "'text'", "'uuid'", "'decimal'", "'date'", "'localtime'", "'localdatetime'",
                              "{'enum':['a_b']}", "{'enum':['AB','c']}", "{'enum':['c','d'],'fallback':'d'}"});
    }

    std::string type(uint64_t place, int depth) {
        const std::string plain = required(at(place, 0), depth);
        return one_of(at(place, 1), {plain, plain, plain, plain, "{'optional':" + plain + "}", "'any'"});
    }

    std::string required(uint64_t place, int depth) {
        const uint64_t inner = at(place, 0);
        switch (choose(place, depth == 0 ? 6 : 10)) {
        case 0:
            return number(inner);
        case 1:
            return one_of(at(place, 1), {number(inner), "'f32'", "'f64'", "{'either':['f32','text']}"});
        case 2:
            return one_of(at(place, 1), {text(inner), "{'either':[" + text(inner) + "," + number(inner) + "]}"});
        case 3:
            return one_of(inner, {"'bool'", "'bytes'", "'time'", "'ref'"});
        case 4:
            return one_of(inner, {"{'array':'f32','rank':1}", "{'array':'f32'}", "{'array':'u8','rank':2}",
                                  "{'array':'any'}", "{'array':'any','rank':1}", "{'list':'f32'}"});
        case 5:
            return one_of(inner, {"{'set':'u8'}", "{'set':'i64'}", "{'list':'u8'}", "{'tuple':['u8','u8']}"});
        case 6:
            return "{'list':" + type(inner, depth - 1) + "}";
        case 7:
            return "{'map':[" + one_of(at(place, 1), {"'u8'", "'i32'", "'text'"}) + "," + type(inner, depth - 1) + "]}";
        case 8:
            return record(inner, depth - 1);
        default:
            return "{'union':{'" + one_of(at(place, 1), {"A", "B"}) + "':" + record(inner, depth - 1) +
                   ",'Z':{'record':'Z'}}" + one_of(at(place, 2), {"}", ",'fallback':'Z'}"});
        }
    }

    std::string record(uint64_t place, int depth) {
        std::string fields;
        for (uint64_t index = 0, count = choose(place, 4); index < count; ++index) {
            const uint64_t own = at(place, index);
            const std::string digit = std::to_string(index);
            fields += std::string(index ? "," : "") + "{'name':'" +
                      one_of(at(own, 0), {"f_" + digit + "'", "F" + digit + "'", "g" + digit + "'",
                                          "g" + digit + "','was':['f" + digit + "']"}) +
                      ",'type':" + type(at(own, 1), depth) + one_of(at(own, 2), {"}", ",'computed-default':true}"});
        }
        const std::string name = "R" + std::to_string(++count_);
        records_ += ",'" + name + "':[" + fields + "]";
        return "{'record':'" + name + "'}";
    }

    const uint64_t seed_;
    const uint64_t noise_;
    std::string records_ = "'Z':[{'name':'f0','type':{'optional':'i8'}}]";
    int count_ = 0;
};

// Writes values of a schema, often at the limits of their types.
class ValueMaker {
  public:
    ValueMaker(const Schema &schema, Random &random, BodyPacker &out) : schema_(schema), random_(random), out_(out) {}

    void write(const Type &type) {
        const uint64_t choice = random_.below(1000);
        if (const std::optional<Range> range = range_of(type.kind == Kind::duration ? Kind::i64 : type.kind)) {
            choice % 3 == 0 ? out_.pack(range->least) : out_.pack(choice % 3 == 1 ? range->most : 7);
            return;
        }
        static const std::map<Kind, std::string> texts = {
            {Kind::text, "any text"},   {Kind::uuid, "01020304-0506-0708-090a-0b0c0d0e0f10"},
            {Kind::decimal, "-1.10"},   {Kind::date, "2026-01-02"},
            {Kind::localtime, "03:04"}, {Kind::localdatetime, "2026-01-02T03:04:05.5"}};
        if (texts.contains(type.kind)) {
            out_.pack(texts.at(type.kind));
        } else if (type.parts.empty()) {
            write_simple(type, choice);
        } else {
            write_composite(type, choice);
        }
    }

  private:
    void write_simple(const Type &type, uint64_t choice) {
        switch (type.kind) {
        case Kind::boolean:
            return (void)out_.pack(choice % 2 == 0);
        case Kind::f32:
        case Kind::f64:
            return (void)out_.pack(choice % 2 ? 0.5 : type.kind == Kind::f32 ? 3e38 : 1e300);
        case Kind::bytes:
            return (void)out_.pack_bin(1).pack_bin_body("\xff", 1);
        case Kind::time:
        case Kind::ref:
            return (void)out_.pack_ext(4, type.kind == Kind::ref ? 1 : -1).pack_ext_body("/a/b", 4);
        case Kind::named_enum:
            return (void)out_.pack(type.names[choice % type.names.size()]);
        case Kind::numbered_enum:
            return (void)out_.pack(std::stoi(type.names[choice % type.names.size()]));
        case Kind::array: {
            const std::string dtype = !type.dtype.empty() ? type.dtype : choice % 2 ? "f32" : "u8";
            out_.pack_map(4).pack("$type").pack("motet.Array").pack("dtype").pack(dtype).pack("shape");
            out_.pack(std::vector<int>(type.rank.value_or(choice % 3), 1)).pack("data");
            return (void)out_.pack(std::vector<unsigned char>(find_dtype(dtype)->size));
        }
        case Kind::record:
            return write_record(type, {});
        default:
            return choice % 3 == 0 ? (void)out_.pack_nil() : write({choice % 3 == 1 ? Kind::text : Kind::integer});
        }
    }

    void write_composite(const Type &type, uint64_t choice) {
        const size_t part = choice % type.parts.size();
        const auto count = static_cast<uint32_t>(type.kind == Kind::tuple ? type.parts.size() : choice % 3);
        switch (type.kind) {
        case Kind::optional:
            return choice % 3 == 0 ? (void)out_.pack_nil() : write(type.parts[0]);
        case Kind::either:
            return write(type.parts[part]);
        case Kind::tagged_union:
            return write_record(type.parts[part], type.names[part]);
        case Kind::map:
        case Kind::set:  // one entry cannot be a duplicate
            type.kind == Kind::map ? out_.pack_map(1) : out_.pack_array(1);
            for (const Type &each : type.parts) {
                write(each);
            }
            return;
        default:
            out_.pack_array(count);
            for (size_t index = 0; index < count; ++index) {
                write(type.parts[index % type.parts.size()]);
            }
        }
    }

    void write_record(const Type &type, const std::string &tag) {
        const std::vector<Field> &fields = schema_.records[type.record].fields;
        out_.pack_map(static_cast<uint32_t>(fields.size() + (tag.empty() ? 0 : 1)));
        if (!tag.empty()) {
            out_.pack("$type").pack(tag);
        }
        for (const Field &field : fields) {
            out_.pack(field.name);
            write(field.type);
        }
    }

    const Schema &schema_;
    Random &random_;
    BodyPacker &out_;
};

TEST(Verdict, CompatibleIsNeverRejected) {
    std::map<Verdict, int> pairs;
    std::map<Verdict, int> rejected;
    int passed_at_once = 0;
    for (uint64_t seed = 1; seed <= 4000; ++seed) {
        const Schema writer = SchemaMaker(Random::mix(seed), 0).make();
        const Schema reader = SchemaMaker(Random::mix(seed), Random::mix(~seed)).make();
        const std::vector<Difference> differences = compare_payloads(writer, reader);
        const Verdict verdict = differences.empty() ? Verdict::same : differences[0].verdict;
        Random random(seed);
        bool rejects = false;
        for (int round = 0; round < 10; ++round) {
            const ByteVector payload =
                encode_value([&](BodyPacker &out) { ValueMaker(writer, random, out).write(writer.type); });
            const Status own = check_payload(writer, payload);
            ASSERT_TRUE(own.ok()) << "seed " << seed << ": " << own.message() << "\n" << writer.json;
            const Status read = check_message(reader, payload);
            ASSERT_TRUE(read.ok() || verdict > Verdict::compatible) << "seed " << seed << ": " << read.message() << "\n"
                                                                    << writer.json << "\n"
                                                                    << reader.json;
            rejects = rejects || !read.ok();
            if (has_declared_form(reader, payload)) {
                ++passed_at_once;
                visit_skipped(reader, payload,
                              [seed](const Skipped &part) { FAIL() << "seed " << seed << ": " << part.place; });
                ASSERT_TRUE(read.ok() || reader.json.find("array") != reader.json.npos ||
                            reader.json.find("set") != reader.json.npos)
                    << "seed " << seed << ": " << read.message();  // it leaves the insides of these two to the binding
            }
        }
        ++pairs[verdict];
        rejected[verdict] += rejects ? 1 : 0;
    }
    EXPECT_GT(passed_at_once, 10'000);
    EXPECT_GT(pairs[Verdict::compatible], 300);
    EXPECT_GT(rejected[Verdict::narrower], pairs[Verdict::narrower] / 2);
    EXPECT_GT(rejected[Verdict::incompatible], pairs[Verdict::incompatible] * 3 / 4);
    EXPECT_GT(rejected[Verdict::incompatible], 300);
}

}  // namespace
}  // namespace motet::contract
