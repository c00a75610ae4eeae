#include "core/features/contract/content_hash.h"

#include <gtest/gtest.h>

#include "core/local/message/codec.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {

static std::vector<uint8_t> packed(std::string json) {
    std::ranges::replace(json, '\'', '"');
    const std::string bytes = json_to_msgpack(json).value();
    return {bytes.begin(), bytes.end()};
}

static uint64_t hash_of_json(const Schema *schema, const char *json) { return hash_of_content(schema, packed(json)); }

TEST(ContentHash, IgnoresOnlyWhatCannotMatterToAReader) {
    const Schema trip = named("Trip", "{'record':'Trip'}",
                              ",'records':{'Trip':[{'name':'route','type':{'list':'text'}},"
                              "{'name':'tags','type':{'set':'text'}},{'name':'limits','type':{'map':['text','int']}},"
                              "{'name':'max_price','type':{'optional':'int'}},{'name':'seats','type':'int'}]}");
    const std::pair<const char *, const char *> same[] = {
        {"{'tags':['a','b']}", "{'tags':['b','a']}"},
        {"{'limits':{'a':1,'b':2},'seats':1}", "{'seats':1,'limits':{'b':2,'a':1}}"},
        {"{'max_price':5}", "{'maxPrice':5,'seats':0,'route':null,'tags':[],'added':''}"},
    };
    const std::pair<const char *, const char *> different[] = {
        {"{'route':['Oslo','Rome']}", "{'route':['Rome','Oslo']}"},
        {"{'route':['']}", "{'route':['','']}"},
        {"{'limits':{'cash':50}}", "{'limits':{'cash':50,'card':0}}"},
        {"{'limits':{'a':1}}", "{'limits':{'A':1}}"},
        {"{'limits':{'a':1,'b':2}}", "{'limits':{'a':2,'b':1}}"},
        {"{'max_price':0}", "{'max_price':null}"},
        {"{'added':1}", "{'added':2}"},
    };
    for (const auto &[first, second] : same) {
        EXPECT_EQ(hash_of_json(&trip, first), hash_of_json(&trip, second)) << first;
        EXPECT_EQ(loose_hash_of_content(packed(first)), loose_hash_of_content(packed(second))) << first;
    }
    for (const auto &[first, second] : different) {
        EXPECT_NE(hash_of_json(&trip, first), hash_of_json(&trip, second)) << first;
        EXPECT_NE(hash_of_json(nullptr, first), hash_of_json(nullptr, second)) << first;
    }
    EXPECT_EQ(hash_of_json(nullptr, same[1].first), hash_of_json(nullptr, same[1].second));
}

}  // namespace motet::contract
