#include "core/features/contract/sql_json.h"

#include <gtest/gtest.h>

#include "core/local/message/codec.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {

using namespace std::string_literals;

// Returns the JSON with ' for ", or the name of the error.
static std::string shown_for_sql(const Schema *schema, const std::string &payload, std::string_view field = {}) {
    Result<std::string> json =
        sql_json(schema, {reinterpret_cast<const uint8_t *>(payload.data()), payload.size()}, field);
    std::string text = json.ok() ? json.value() : code_name(json.status().code());
    std::ranges::replace(text, '"', '\'');
    return text;
}

static std::string payload_of(std::string json) {
    std::ranges::replace(json, '\'', '"');
    return json_to_msgpack(json).value();
}

TEST(SqlJson, NamesAreInSnakeCase) {
    for (const char *name : {"accountId", "AccountID", "account-id", "ACCOUNT_ID", "account_id"}) {
        EXPECT_EQ(snake_case(name), "account_id");
    }
    EXPECT_EQ(snake_case("HTTPServer2Name"), "http_server2_name");
    EXPECT_EQ(snake_case("UserIDsByURLs"), "user_ids_by_urls");
    EXPECT_EQ(snake_case("größe"), "größe");
}

TEST(SqlJson, ValuesWithoutASchema) {
    const std::pair<std::string, const char *> vectors[] = {
        {payload_of("{'keepMe':[null,true,-1,18446744073709551615,{},[]]}"),
         "{'keepMe':[null,true,-1,18446744073709551615,{},[]]}"},
        {payload_of("[5.0,100000.0,0.1,-0.0,1e22,1e-7]"), "[5.0,100000.0,0.1,-0.0,1e+22,1e-07]"},
        {"\x93\xca\x7f\xc0\0\0\xca\x7f\x80\0\0\xca\xff\x80\0\0"s, "['NaN','Infinity','-Infinity']"},
        {"\xa9\0\xff\"\\\n\x1f\xc3\xa9z"s, "'\xef\xbf\xbd\xef\xbf\xbd\\'\\\\\\n\\u001féz'"},
        {"\x92\xc4\x02\xff\0\xc4\0"s, "['/wA=','']"},
        {"\xd5\x01/a", "'/a'"},
        {"\xd6\xff\x69\x57\x35\xa5", "'2026-01-02T03:04:05.000000Z'"},
        {"\xd7\xff\0\0\x1f\x3c\x69\x57\x35\xa5"s, "'2026-01-02T03:04:05.000001Z'"},  // and 999 ns
        {"\xc7\x0c\xff\x3b\x9a\xc9\xff\0\x70\x1c\xd2\xfa\x95\x78\xff"s, "'Y001000000000-12-31T23:59:59.999999Z'"},
        {"\xc7\x0c\xff\0\0\0\0\xff\x8f\xe3\x10\x14\x64\x14\0"s, "'-1000000000-01-01T00:00:00.000000Z'"},
        {"\x83\x01\x02\xc0\x03\x91\xa1k\x04", "{'1':2,'null':3,'[\\'k\\']':4}"},
        {std::string(64, '\x91') + "\x90", "MALFORMED"},
        {"\xdd\xff\xff\xff\xff", "MALFORMED"},
        {"\x01\x01", "MALFORMED"},
        {"", "MALFORMED"},
    };
    for (const auto &[payload, json] : vectors) {
        EXPECT_EQ(shown_for_sql(nullptr, payload), json);
    }
    EXPECT_LT(shown_for_sql(nullptr, std::string(60, '\x81') + std::string(61, '\x01')).size(), 1000u);
}

TEST(SqlJson, LateDateSortsLastAndADefaultKeepsItsParts) {
    const Schema row = named("Row", "{'record':'Row'}", R"(,'records':{'Row':[{'name':'until','type':'date'},
        {'name':'states','type':{'list':{'enum':['IN_USE']}},'default':['inUse']}]})");
    EXPECT_EQ(shown_for_sql(&row, payload_of("{'until':'+999999999-12-31'}")),
              "{'until':'Y000999999999-12-31','states':['in_use']}");
}

TEST(SqlJson, SchemaGivesNamesFloatsAndDefaults) {
    const Schema row = named("Row", "{'record':'Row'}", R"(,'records':{
        'Row':[{'name':'Value','type':{'list':{'optional':{'union':{'ByCard':{'record':'Card'}}}}}}],
        'Card':[{'name':'ownerName','type':'text','was':['holder'],'default':'none'},
            {'name':'Fee','type':'f32','default':2},
            {'name':'state','type':{'enum':['IN_USE','Lost']},'default':'inUse'},
            {'name':'limits','type':{'map':['text',{'either':['f64','text']}]},'default':{}},
            {'name':'made','type':'time','computed-default':true}]})");
    const std::pair<const char *, const char *> vectors[] = {
        {"{'$type':'ByCard','unknown':[1]}",
         "{'$type':'ByCard','owner_name':'none','fee':2.0,'state':'in_use','limits':{},'made':null}"},
        {"{'limits':{'perDay':5},'state':'LOST','fee':0.10000000149011612,'holder':'Ada','$type':'ByCard'}",
         "{'$type':'ByCard','owner_name':'Ada','fee':0.1,'state':'lost','limits':{'perDay':5.0},'made':null}"},
        {"{'$type':'ByCard','owner_name':'Bob','holder':'Ada','fee':3,'state':'InUse'}",
         "{'$type':'ByCard','owner_name':'Bob','fee':3.0,'state':'in_use','limits':{},'made':null}"},
        {"{'$type':'Later','someField':1}", "{'$type':'Later','someField':1}"},
        {"null", "null"},
    };
    for (const auto &[value, json] : vectors) {
        const std::string payload = payload_of("{'other':[1],'value':["s + value + "]}");
        EXPECT_EQ(shown_for_sql(&row, payload, "value"), "["s + json + "]");
        EXPECT_EQ(shown_for_sql(&row, payload), "{'value':["s + json + "]}");
    }
    EXPECT_EQ(shown_for_sql(&row, payload_of("{'other':1}"), "value"), "MALFORMED");
}

}  // namespace motet::contract
