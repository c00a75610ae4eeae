#include "core/features/contract/releases.h"

#include <gtest/gtest.h>

#include "core/local/message/codec.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

// more: further parameters, each after a comma.
ClassSchema pay_with(const std::string &more, bool is_hosted = true) {
    const std::string records = ",'method':'A.pay','records':{'Pay':[{'name':'amount','type':'i64'}" + more + "]}";
    return {std::make_shared<const Schema>(named("accounts.pay", "{'record':'Pay'}", records)), is_hosted};
}

ClassSchema pay_in(const std::string &currency, bool is_hosted = true) {
    return pay_with(",{'name':'currency','type':{'optional':'text'},'default':'" + currency + "'}", is_hosted);
}

bool may_skip(const Releases &releases, const std::string &json) {
    return releases.is_default("accounts.pay", {"Currency", json_to_msgpack(json).value()});
}

TEST(Releases, NameStaysClosedWhileTheCatalogOfItsHostIsMissing) {
    const auto host = [](std::vector<std::string> open) {
        Catalog catalog;
        const Hosting options{.followed = {"Lines"}, .open = std::move(open)};
        EXPECT_TRUE(catalog.add(*pay_with("").schema).ok());
        EXPECT_TRUE(catalog.add(Schema::parse(options.schema("accounts", false)).value()).ok());
        return catalog;
    };
    const Catalog closed = host({}), open = host({"Pay", "follow.lines", "freeze"});
    const Openings mixed{{"accounts.pay", false}, {"accounts.follow.lines", false}, {"accounts.freeze", true}};
    EXPECT_EQ(openings_in({&closed, &open}), mixed);
    EXPECT_EQ(openings_in({&open}, mixed), mixed);
    EXPECT_TRUE(openings_in({&open}).at("accounts.pay"));
}

TEST(Releases, OnlyNamesAndTheVersionMakeANewRelease) {
    const auto release = [](const std::string &more, int32_t version = 0) {
        Catalog catalog;
        EXPECT_TRUE(catalog.add(*pay_with(more).schema).ok());
        return hash_of_release(catalog, "accounts", version);
    };
    const int64_t first = release(",{'name':'unit_name','type':{'enum':['Kilo','Gram']}}");
    EXPECT_EQ(
        release(",{'name':'UnitName','was':['unit'],'type':{'optional':{'enum':['GRAM','KILO']}},'default':null}"),
        first);
    EXPECT_NE(release(",{'name':'unit_name','type':{'enum':['Kilo','Gram']}}", 1), first);
    EXPECT_NE(release(",{'name':'unit_name','type':{'enum':['Kilo','Gram','Ton']}}"), first);
    EXPECT_NE(release(",{'name':'unit','type':{'enum':['Kilo','Gram']}}"), first);
    EXPECT_NE(release(",{'name':'next','type':{'optional':{'record':'Pay'}}}"),
              release(",{'name':'next','type':'any'}"));
}

TEST(Releases, NilIsADefaultOnlyWhileNoOtherIsKnown) {
    Releases releases;
    EXPECT_TRUE(may_skip(releases, "null"));
    EXPECT_FALSE(may_skip(releases, R"("")"));
    releases.add(pay_in("EUR"));
    EXPECT_FALSE(may_skip(releases, "null"));
    EXPECT_TRUE(may_skip(releases, R"("EUR")"));
}

TEST(Releases, EachValueCountsIfTwoHostsDifferInTheirDefaults) {
    Releases releases;
    releases.add(pay_in("EUR"));
    releases.add(pay_in("USD"));
    EXPECT_FALSE(may_skip(releases, R"("EUR")"));
    EXPECT_FALSE(may_skip(releases, R"("USD")"));
}

TEST(Releases, EachValueCountsIfARenamedParameterHasAnotherDefault) {
    Releases releases;
    releases.add(pay_with(",{'name':'unit','type':'text','default':'EUR'}"));
    releases.add(pay_with(",{'name':'currency','was':['unit'],'type':'text','default':'USD'}"));
    EXPECT_FALSE(may_skip(releases, R"("USD")"));
}

TEST(Releases, ACallerNeitherOverrulesAHostNorCountsAsOne) {
    const std::string yen = json_to_msgpack(R"({"amount": 1, "currency": "JPY"})").value();
    const Bytes payload(reinterpret_cast<const uint8_t *>(yen.data()), yen.size());
    Releases releases;
    releases.add(pay_in("JPY", false));
    EXPECT_TRUE(may_skip(releases, R"("JPY")"));
    EXPECT_EQ(releases.find_host("accounts.pay", payload), nullptr);
    releases.add(pay_in("EUR"));
    EXPECT_FALSE(may_skip(releases, R"("JPY")"));
    EXPECT_NE(releases.find_host("accounts.pay", payload), nullptr);
}

TEST(Releases, AnUnknownNameIsDoubtedOnceAndHasTheStoreRead) {
    Releases releases;
    EXPECT_FALSE(releases.take_wish());
    EXPECT_TRUE(releases.may_yet_learn("accounts.pya", 0));
    EXPECT_TRUE(releases.take_wish());
    EXPECT_FALSE(releases.may_yet_learn("accounts.pya", 5 * kSecond));
    EXPECT_TRUE(releases.may_yet_learn("accounts.nudge", 5 * kSecond));
}

}  // namespace
}  // namespace motet::contract
