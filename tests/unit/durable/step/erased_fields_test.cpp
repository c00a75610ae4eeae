#include "core/durable/step/unknown_fields.h"

#include <gtest/gtest.h>

#include "core/durable/step/stored_message.h"
#include "core/local/message/codec.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::durable {
namespace {

const contract::Schema &account_schema() {
    static const contract::Schema schema = contract::schema_of(R"({'name': 'Account', 'was': ['Customer'],
        'type': {'record': 'Account'}, 'records': {
        'Account': [{'name': 'bonus_points', 'type': 'int', 'default': 0, 'was': ['points']},
                    {'name': 'home', 'type': {'optional': {'record': 'Place'}}},
                    {'name': 'visits', 'type': {'optional': {'list': {'record': 'Place'}}}},
                    {'name': 'places', 'type': {'optional': {'map': ['text', {'record': 'Place'}]}}},
                    {'name': 'pair', 'type': {'optional': {'tuple': ['int', {'either': ['int', {'record': 'Place'}]}]}}},
                    {'name': 'tier', 'type': {'optional': {'enum': ['gold', 'other'], 'fallback': 'other'}}},
                    {'name': 'last', 'type': {'optional': {'union': {'Place': {'record': 'Place'}}, 'fallback': 'Place'}}},
                    {'name': 'extra', 'type': {'optional': 'any'}}],
        'Place': [{'name': 'city', 'type': {'optional': 'text'}},
                  {'name': 'within', 'type': {'optional': {'record': 'Place'}}}]}})");
    return schema;
}

store::State state_from_json(std::string json, const std::string &type = "Account") {
    std::replace(json.begin(), json.end(), '\'', '"');
    return {type, 0, json_to_msgpack(json).value()};
}

// Returns only the names from the text of the error.
std::string erased_names(const contract::Schema &reader, const store::State &stored, const store::State &next,
                         const std::vector<std::string> &retired = {}) {
    std::string text = describe_erased_fields(reader, stored, next, retired, contract::Releases());
    text = text.empty() ? text : text.substr(text.find('"'), text.rfind('"') - text.find('"'));
    std::erase(text, '"');
    return text;
}

std::string erased_of_account(const std::string &stored, const std::vector<std::string> &retired = {}) {
    return erased_names(account_schema(), state_from_json(stored), state_from_json("{}"), retired);
}

TEST(ErasedFields, AreFoundAtEachDepthAndCanBeRetired) {
    for (const auto &[stored, name] : std::vector<std::pair<std::string, std::string>>{
             {"{'bonus': 5000}", "bonus"},
             {"{'bonus': 0}", "bonus"},
             {"{'points': 1, 'bonusPoints': 2}", "points"},
             {"{'home': {'fax': 1}}", "home.fax"},
             {"{'home': {'within': {'within': {'fax': 1}}}}", "home.fax"},
             {"{'visits': [{'city': 'a'}, {'fax': 1}, {'fax': 2}]}", "visits.fax"},
             {"{'places': {'work': {'fax': 1}}}", "places.fax"},
             {"{'pair': [1, {'fax': 1}]}", "pair.fax"},
             {"{'last': {'$type': 'Place', 'fax': 1}}", "last.fax"},
             {"{'last': {'$type': 'Ship', 'port': 1}}", "last.Ship"},
             {"{'tier': 'platinum'}", "tier.platinum"}}) {
        EXPECT_EQ(erased_of_account(stored, {"fax"}), name) << stored;
        EXPECT_EQ(erased_of_account(stored, {"fax", name}), "") << stored;
    }
    EXPECT_EQ(erased_of_account("{'b': 1, 'old_name': 1, 'a': 1}", {"OldName"}), "a, b");
}

// Returns the state after a save of `next`, as JSON; or the error of the read.
std::string after_save(const std::string &stored, const std::string &next, const std::vector<std::string> &retired = {},
                       std::vector<std::string> ignored = {}) {
    const std::string type = "T";
    const contract::Schema reader = contract::schema_of(R"({'name': 'T', 'type': {'record': 'T'},
        'records': {'T': [{'name': 'balance', 'type': 'int', 'default': 0, 'was': ['cents']}]}})");
    const Layout layout{.path = "/user/accounts", .settings = {.retired_fields = retired}, .is_keyed = true};
    ignored.insert(ignored.end(), retired.begin(), retired.end());
    const auto kept = find_kept_fields(&reader, state_from_json(stored, type), layout, ignored, contract::Releases());
    if (!kept.ok()) {
        return kept.status().message();
    }
    store::State saved = state_from_json(next, type);
    if (kept.value()) {
        kept.value()->add_to(saved);
    }
    EXPECT_EQ(describe_erased_fields(reader, state_from_json(stored, type), saved, retired, contract::Releases()), "");
    std::string json = json_from_msgpack(view_of(saved.data)).value();
    std::erase(json, '"');
    return json;
}

TEST(KeptFields, SurviveASaveUnlessTheyAreRetired) {
    const std::string stored = "{'tags': [{'a': [1]}, 2], 'balance': 1, 'note': null}";
    EXPECT_EQ(after_save(stored, "{'balance': 2}", {}, {"tags"}), "{balance:2,tags:[{a:[1]},2],note:null}");
    EXPECT_EQ(after_save(stored, "{'balance': 2}", {"Tags"}), "{balance:2,note:null}");
    EXPECT_EQ(after_save(stored, "{'balance': 2, 'Tags': 0}", {}, {"tags"}), "{balance:2,Tags:0,note:null}");
}

TEST(KeptFields, WithAValueMakeTheStateUnreadableUntilEachIsIgnored) {
    const std::string stored = "{'balance': 1, 'frozen': true, 'limit': 5, 'note': null}";
    EXPECT_TRUE(after_save(stored, "{}").contains("`motet state ignore accounts frozen limit`"));
    EXPECT_TRUE(after_save(stored, "{}", {}, {"Frozen"}).contains("`motet state ignore accounts limit`"));
    EXPECT_EQ(after_save(stored, "{'balance': 2}", {"limit"}, {"frozen"}), "{balance:2,frozen:true,note:null}");
}

TEST(KeptFields, ThatLookLikeARenameMakeTheStateUnreadable) {
    EXPECT_NE(
        after_save("{'amount': 5}", "{}").find(R"("amount", which this program does not know, and lacks "balance")"),
        std::string::npos);
    EXPECT_EQ(after_save("{'amount': 5}", "{'balance': 1}", {"amount"}), "{balance:1}");
    EXPECT_EQ(after_save("{'cents': 5, 'new': 1}", "{'balance': 5}", {}, {"new"}), "{balance:5,new:1}");
    EXPECT_EQ(after_save("{}", "{'balance': 1}"), "{balance:1}");
}

TEST(ErasedFields, DoNotIncludeWhatTheProgramHasSeen) {
    for (const char *stored :
         {"{'BonusPoints': 1}", "{'points': 1}", "{'home': {'city': 'a'}}", "{'places': {'work': {}}}",
          "{'extra': {'a': {'b': 1}}}", "{'tier': 'gold'}", "{'tier': null}", "{'unknown': null}"}) {
        EXPECT_EQ(erased_of_account(stored), "") << stored;
    }
}

TEST(ErasedFields, DoNotIncludeWhatTheSaveHasKept) {
    EXPECT_EQ(erased_names(account_schema(), state_from_json("{'a': 1, 'b': 1}"), state_from_json("{'a': 2}")), "b");
}

TEST(ErasedFields, AreFoundUnderAFormerName) {
    EXPECT_EQ(erased_names(account_schema(), state_from_json("{'bonus': 1}", "Customer"), state_from_json("{}")),
              "bonus");
}

}  // namespace
}  // namespace motet::durable
