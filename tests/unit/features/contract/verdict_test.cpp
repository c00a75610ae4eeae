#include "core/features/contract/verdict.h"

#include <gtest/gtest.h>

#include "core/features/contract/mismatch.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

std::string worst_of(const Schema &writer, const Schema &reader) {
    const std::vector<Difference> differences = compare_payloads(writer, reader);
    return std::string(name_of(differences.empty() ? Verdict::same : differences[0].verdict));
}

Schema with_fields(const std::string &fields) {
    return named("t.T", "{'record':'T'}", ",'records':{'T':[" + fields + "]}");
}

struct Pair {
    const char *first;
    const char *second;
    const char *forward;  // the first one writes
    const char *backward;
};

TEST(Verdict, OfTypesInBothDirections) {
    const Pair pairs[] = {
        {"'i32'", "'i64'", "compatible", "narrower"},
        {"'u8'", "'i8'", "narrower", "narrower"},
        {"'u64'", "'int'", "compatible", "narrower"},
        {"'f32'", "'f64'", "compatible", "narrower"},
        {"'u32'", "'f64'", "compatible", "incompatible"},
        {"'i64'", "'f64'", "narrower", "incompatible"},
        {"'i32'", "'f32'", "narrower", "incompatible"},
        {"'duration'", "'i64'", "suspect", "suspect"},
        {"'duration'", "'f64'", "incompatible", "incompatible"},
        {"'text'", "{'optional':'text'}", "compatible", "incompatible"},
        {"'text'", "'bytes'", "incompatible", "incompatible"},
        {"'uuid'", "'text'", "compatible", "narrower"},
        {"'decimal'", "'text'", "compatible", "narrower"},
        {"'date'", "'localdatetime'", "incompatible", "incompatible"},
        {"'time'", "'text'", "incompatible", "incompatible"},
        {"{'optional':'ref'}", "'any'", "compatible", "narrower"},
        {"'opaque'", "'any'", "incompatible", "incompatible"},
        {"{'set':'i8'}", "{'list':'i8'}", "compatible", "narrower"},
        {"{'list':'i8'}", "{'list':'text'}", "incompatible", "incompatible"},
        {"{'tuple':['i8','u8']}", "{'list':'i16'}", "compatible", "narrower"},
        {"{'tuple':['i8','u8']}", "{'tuple':['i8']}", "incompatible", "incompatible"},
        {"{'map':['i8','text']}", "{'map':['i16','text']}", "compatible", "narrower"},
        {"{'enum':['a_b','c']}", "{'enum':['C','AB']}", "same", "same"},
        {"{'enum':['a']}", "{'enum':['a','b']}", "compatible", "incompatible"},
        {"{'enum':['a'],'fallback':'a'}", "{'enum':['a','b']}", "compatible", "compatible"},
        {"{'enum':['a']}", "'text'", "compatible", "narrower"},
        {"{'enum':['a']}", "{'enum':[0]}", "incompatible", "incompatible"},
        {"{'enum':[1,300]}", "'i16'", "compatible", "narrower"},
        {"{'enum':[1,300]}", "'u8'", "narrower", "narrower"},
        {"'text'", "{'either':['i8','text']}", "compatible", "incompatible"},
        {"'i16'", "{'either':['i8','f64']}", "narrower", "incompatible"},
        {"{'either':['i8','f32']}", "'f64'", "compatible", "narrower"},
        {"{'array':'f32','rank':2}", "{'array':'any'}", "compatible", "narrower"},
        {"{'array':'f32'}", "{'array':'f64'}", "incompatible", "incompatible"},
        {"{'array':'f32','rank':1}", "{'array':'f32','rank':2}", "incompatible", "incompatible"},
        {"{'array':'f32','rank':1}", "{'list':'f32'}", "compatible", "incompatible"},
    };
    for (const Pair &pair : pairs) {
        const Schema first = named("t.T", pair.first);
        const Schema second = named("t.T", pair.second);
        EXPECT_EQ(worst_of(first, second), pair.forward) << pair.first << " to " << pair.second;
        EXPECT_EQ(worst_of(second, first), pair.backward) << pair.second << " to " << pair.first;
    }
}

TEST(Verdict, OfFieldsInBothDirections) {
    const Pair pairs[] = {
        {"{'name':'a_b','type':'i8'},{'name':'c','type':'i8'}", "{'name':'C','type':'i8'},{'name':'AB','type':'i8'}",
         "same", "same"},
        {"{'name':'a','type':'i8'}", "", "compatible", "incompatible"},
        {"{'name':'a','type':'i8','default':1}", "", "compatible", "compatible"},
        {"{'name':'a','type':{'optional':'i8'}}", "", "compatible", "compatible"},
        {"{'name':'a','type':'i8'}", "{'name':'b','type':'i8','was':['a']}", "same", "incompatible"},
        {"{'name':'a','type':'i8','was':['b']}", "{'name':'b','type':'i8','was':['a']}", "same", "same"},
        {"{'name':'retries','type':'int','default':1}", "{'name':'retrys','type':'i32','default':1}", "incompatible",
         "incompatible"},
        {"{'name':'a','type':'text','default':''}", "{'name':'b','type':'i32','default':1}", "incompatible",
         "incompatible"},
        {"{'name':'a','type':'i8','default':1}", "{'name':'a','type':'i8','default':2}", "suspect", "suspect"},
        {"{'name':'a','type':'i8','default':1}", "{'name':'a','type':'i8','computed-default':true}", "same", "same"},
        {"{'name':'a','type':'f32','default':0.10000000149011612}", "{'name':'a','type':'f64','default':0.1}",
         "compatible", "narrower"},
        {"{'name':'next','type':{'list':{'record':'T'}}},{'name':'n','type':'i8'}",
         "{'name':'next','type':{'list':{'record':'T'}}},{'name':'n','type':'i16'}", "compatible", "narrower"},
    };
    for (const Pair &pair : pairs) {
        EXPECT_EQ(worst_of(with_fields(pair.first), with_fields(pair.second)), pair.forward) << pair.first;
        EXPECT_EQ(worst_of(with_fields(pair.second), with_fields(pair.first)), pair.backward) << pair.first;
    }
}

TEST(Verdict, OfUnionsNeedsAFallbackForNewMembers) {
    const std::string records = ",'records':{'A':[{'name':'n','type':'i8'}],'B':[],'C':[{'name':'n','type':'text'}]}";
    const Schema one = named("t.T", "{'union':{'A':{'record':'A'},'B':{'record':'B'}}}", records);
    const Schema open = named("t.T", "{'union':{'B':{'record':'B'}},'fallback':'B'}", records);
    const Schema closed = named("t.T", "{'union':{'B':{'record':'B'}}}", records);
    const Schema changed = named("t.T", "{'union':{'A':{'record':'C'},'B':{'record':'B'}}}", records);
    EXPECT_EQ(worst_of(one, open), "compatible");
    EXPECT_EQ(compare_payloads(one, closed).at(0).text,
              "t.T: the writer can send A, and the reader has only B and no fallback");
    EXPECT_EQ(compare_payloads(one, changed).at(0).text, "t.T(A).n: the writer has i8, and the reader has text");
    EXPECT_EQ(worst_of(one, named("t.T", "{'record':'B'}", records)), "incompatible");
}

// Each record refers to two others, so nearly all pairs of records meet.
Schema tangle(int size, int factor) {
    std::string records;
    for (int index = 0; index < size; ++index) {
        const auto field = [&](const std::string &name, int next) {
            return "{'name':'" + name + "','type':{'record':'" + std::to_string(next % size) + "'}}";
        };
        records += (index ? ",'" : "'") + std::to_string(index) + "':[" + field("a", index + 1) + "," +
                   field("b", index * factor) + "]";
    }
    return named("t.T", "{'record':'0'}", ",'records':{" + records + "}");
}

TEST(Verdict, OfTangledSchemasTakesLimitedWork) {
    EXPECT_EQ(worst_of(tangle(20, 2), tangle(21, 3)), "same");
    EXPECT_EQ(compare_payloads(tangle(700, 2), tangle(701, 3)).at(0).text,
              "t.T: the schemas differ too much to be compared");
}

Catalog catalog_with(std::initializer_list<Schema> schemas) {
    Catalog catalog;
    for (const Schema &schema : schemas) {
        EXPECT_TRUE(catalog.add(schema).ok());
    }
    return catalog;
}

std::string lines_of(const std::vector<Mismatch> &mismatches) {
    std::string lines;
    for (const Mismatch &mismatch : mismatches) {
        lines += std::string(mismatch.label()) + " " + mismatch.describe("A", "B") + "\n";
    }
    return lines;
}

std::string mismatches_of(std::initializer_list<Schema> first, std::initializer_list<Schema> second) {
    return lines_of(compare_catalogs(catalog_with(first), catalog_with(second)));
}

TEST(Mismatch, SkipsTheDirectionOfAReceiver) {
    const Schema plain = named("t.T", "'text'", ",'language':'go'");
    EXPECT_EQ(mismatches_of({plain}, {named("t.T", "{'optional':'text'}", ",'language':'java'")}),
              "incompatible t.T: the writer has optional text, and the reader has text "
              "(writer: B, in java; reader: A, in go)\n");
    EXPECT_EQ(mismatches_of({plain}, {named("t.T", "{'optional':'text'}", ",'receive-only':true")}), "");
    EXPECT_EQ(mismatches_of({plain}, {named("t.Other", "'i8'")}), "");
}

TEST(Mismatch, FollowsFormerNamesOfTypes) {
    const Schema renamed = named("t.New", "'i8'", ",'was':['t.Old']");
    EXPECT_EQ(mismatches_of({named("t.Old", "'i8'", ",'was':['t.New']")}, {renamed}), "");
    EXPECT_EQ(mismatches_of({named("t.Old", "'i16'")}, {renamed}),
              "incompatible t.New: the reader has this type only as t.Old (writer: B; reader: A)\n"
              "narrower t.New: the writer has i16, and the reader has i8 (writer: A; reader: B)\n");
}

TEST(Mismatch, FindsAnotherCodecOrReply) {
    EXPECT_NE(mismatches_of({named("t.T", "'i8'")}, {named("t.T+json", "'i8'")})
                  .find("incompatible t.T: the reader "
                        "has this type only as t.T+json"),
              std::string::npos);
    EXPECT_EQ(mismatches_of({named("t.T", "'i8'"), named("t.T+json", "'i8'")}, {named("t.T+json", "'i8'")}), "");
    const Schema request = named("t.T", "'i8'", ",'reply':'t.A'");
    EXPECT_EQ(mismatches_of({request}, {named("t.T", "'i8'")}), "");
    EXPECT_EQ(mismatches_of({request}, {named("t.T", "'i8'", ",'reply':'t.B','receive-only':true")}),
              "incompatible t.T: the writer expects the reply t.A, and the reader sends t.B (writer: A; reader: B)\n");
    EXPECT_EQ(mismatches_of({request, named("t.A", "'i8'", ",'was':['t.B']")},
                            {named("t.T", "'i8'", ",'reply':'t.B'"), named("t.B", "'i8'", ",'was':['t.A']")}),
              "");
}

TEST(Mismatch, ReleaseThatLacksATypeIsSuspect) {
    const Catalog older = catalog_with({named("t.Old", "'i8'")});
    const Catalog newer = catalog_with({named("t.New", "'i8'")});
    EXPECT_EQ(lines_of(compare_releases(older, newer)),
              "suspect t.Old: the reader lacks this type (writer: A; reader: B)\n");
    EXPECT_EQ(lines_of(compare_releases(Catalog(), newer)), "");
}

Schema host_of(const std::string &name, bool is_stored) { return schema_of(Hosting{is_stored}.schema(name, false)); }

Schema method_of(const std::string &name, const std::string &parameters = "") {
    return named(name + ".pay", "{'record':'T'}", ",'method':'T.pay','records':{'T':[" + parameters + "]}");
}

// Returns the word and the place of each line.
std::string findings_of(std::initializer_list<Schema> older, std::initializer_list<Schema> newer) {
    std::string all;
    for (const Mismatch &each : compare_releases(catalog_with(older), catalog_with(newer))) {
        all += std::string(each.label()) + " " + each.text.substr(0, each.text.find(':') + 1);
    }
    return all;
}

TEST(Mismatch, StoredClassVanishesIfItIsGoneOnlyCalledOrInMemory) {
    const Schema stored = host_of("a", true), state = named("a", "'i8'"), pay = method_of("a");
    EXPECT_EQ(findings_of({stored, state, pay}, {host_of("b", true), method_of("b")}), "vanished a:");
    EXPECT_EQ(findings_of({stored, state, pay}, {pay}), "vanished a:");
    EXPECT_EQ(findings_of({stored, state, pay}, {host_of("a", false), state, pay}), "vanished a:");
    EXPECT_EQ(findings_of({stored, state, pay}, {stored, state, pay}), "");
}

TEST(Mismatch, ClassHasNotesWhereAPlainMessageIsSuspect) {
    const Schema stored = host_of("a", true), in_memory = host_of("a", false), pay = method_of("a");
    EXPECT_EQ(findings_of({in_memory, named("a", "'i8'"), pay}, {}), "note a:");
    EXPECT_EQ(findings_of({pay}, {}), "note a:");
    EXPECT_EQ(findings_of({in_memory, pay}, {in_memory}), "note a.pay:");
    EXPECT_EQ(findings_of({stored, pay}, {stored}), "incompatible a.pay:");
    EXPECT_EQ(findings_of({stored, method_of("a", "{'name':'n','type':'i8','default':1}")},
                          {stored, method_of("a", "{'name':'n','type':'i8','default':2}")}),
              "note a.pay.n:");
}

TEST(Mismatch, RollbackNamesEachNewFieldOfARow) {
    constexpr size_t kAdded = 30;
    const auto release = [](size_t added) {
        std::string fields = "{'name':'count','type':'i8'}";
        for (size_t number = 0; number < added; ++number) {
            fields += ",{'name':'new" + std::to_string(number) + "','type':'i8','default':0}";
        }
        const std::string records = "{'T':[{'name':'value','type':{'record':'Line'}}],'Line':[" + fields + "]}";
        return catalog_with({host_of("a", true), named("a.lines.row", "{'record':'T'}", ",'records':" + records)});
    };
    const std::vector<Mismatch> found = compare_releases(release(0), release(kAdded));
    ASSERT_EQ(found.size(), kAdded);
    EXPECT_TRUE(lines_of({found[0]})
                    .starts_with("rollback a.lines.row.value.new0: the reader lacks this field, so work that meets"))
        << found[0].text;
}

}  // namespace
}  // namespace motet::contract
