// Stores have hashes of these texts, and nodes of different releases compare them. They are those of Motet 0.1.0.
#include <gtest/gtest.h>

#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

std::string with_apostrophes(std::string json) {
    std::ranges::replace(json, '"', '\'');
    return json;
}

TEST(CanonicalForm, OfAMethodNeverChanges) {
    const Schema schema =
        named("t.m", "{'record':'Z'}", R"(,'method':'m','was':['t.l'],'reply':'t.r','stream':true,'records':{
        'A':[{'name':'n','type':{'enum':[10,9]},'computed-default':true}],
        'Z':[{'name':'Outcome','type':'i8'},{'name':'u','type':{'optional':{'union':{'T':{'record':'A'}}}}},
             {'name':'é\\','was':['O_ld'],'type':{'tuple':[{'array':'f32','rank':2},{'array':'any'}]}},
             {'name':'e','type':{'enum':['A','a b'],'fallback':'A'}},
             {'name':'d','type':'any','default':{'y':[1e-7,2.0,1e22],'x':'\n\u0001'}}]})");
    EXPECT_EQ(with_apostrophes(schema.canonical),
              R"({'name':'t.m','was':['t.l'],'reply':'t.r','stream':true,'type':{'record':[0]},'records':[)"
              R"({'d':{'type':'any','was':[],'default':{'x':'\n\u0001','y':[1e-07,2,1e+22]}},)"
              R"('e':{'type':{'enum':[['a b','a'],'a',false]},'was':[]},'outcome':null,)"
              R"('u':{'type':{'optional':[{'union':[['T'],null,false,{'record':[1]}]}]},'was':[],'default':null},)"
              R"('é\\':{'type':{'tuple':[{'array':['f32',2]},{'array':['',null]}]},'was':['old']}},)"
              R"({'n':{'type':{'enum':[['10','9'],null,true]},'was':[],'computed-default':true}}]})");
    EXPECT_EQ(with_apostrophes(names_in(schema)), "t.m 0 \nd:e:['a b','a']outcome:u:['t']1 é\\:\nn:['10','9']");
}

TEST(CanonicalForm, OfOptionsNeverChanges) {
    const Schema all =
        schema_of(Hosting{true, 2, {"B", "a"}, {"l"}, {}, {}, {"o"}, {"s"}, true, "i\n", "n"}.schema("t", true));
    const std::string host = "{'stored':true,'version':2,'retired':['a','b'],'lists':['l'],'maps':[],'followed':[],'"
                             "open':['o'],'sql':['s']}";
    EXPECT_EQ(with_apostrophes(all.canonical),
              "{'name':'t.host.options','was':[],'reply':'','receive-only':true,'host':" + host +
                  ",'type':'opaque','records':[]}");
    EXPECT_EQ(with_apostrophes(names_in(all)), "t.host.options" + host + ' ');
    EXPECT_EQ(with_apostrophes(schema_of(Hosting().schema("t", false)).json),
              "{'host':{'followed':[],'lists':[],'maps':[],'open':[],'retired':[],'version':0},"
              "'name':'t.host.options','receive-only':true,'type':'opaque'}");
}

}  // namespace
}  // namespace motet::contract
