// The numbers of types, and the engine's types that other nodes may send.
#include "core/local/message/type_table.h"

#include <gtest/gtest.h>

#include <limits>
#include <set>
#include <string>

namespace motet {
namespace {

// Other nodes cannot send any other engine type.
const std::set<TypeId> kOpenToClients{
    types::identify,          types::actor_identity, types::failure,        types::stream_end,
    types::client_question,   types::client_answer,  types::get_entry,      types::get_entries,
    types::subscribe_entries, types::get_data,       types::subscribe_data, types::ticket_question,
    types::ticket_answer,     types::get_listing,    types::get_loads,      types::contract_summary,
    types::contract_request,  types::contract_page,  types::post,           types::posted,
    types::entities_question, types::follow,         types::follow_page};
const std::set<TypeId> kForMembers{types::poison_pill,
                                   types::entities_answer,
                                   types::kill,
                                   types::stopped,
                                   types::get_routees,
                                   types::routees,
                                   types::add_routee,
                                   types::remove_routee,
                                   types::adjust_pool_size,
                                   types::set_partition_share,
                                   types::partition_share,
                                   types::child_envelope,
                                   types::list_keys,
                                   types::key_page,
                                   types::finish_span,
                                   types::span_finished,
                                   types::broadcast,
                                   types::consistent_hashable_envelope,
                                   types::entry,
                                   types::entries,
                                   types::put_entry,
                                   types::map_exchange,
                                   types::map_quorum,
                                   types::add_to_counter,
                                   types::add_to_set,
                                   types::remove_from_set,
                                   types::set_flag,
                                   types::set_register,
                                   types::remove_data,
                                   types::data_updated,
                                   types::merged_data,
                                   types::stop_after_calls,
                                   types::flush,
                                   types::flushed,
                                   types::partition_recall,
                                   types::partition_question,
                                   types::partition_answer,
                                   types::handover_question,
                                   types::handover_answer,
                                   types::cluster_packet,
                                   types::subscribe,
                                   types::unsubscribe,
                                   types::subscribed,
                                   types::unsubscribed,
                                   types::watch_listing,
                                   types::listing,
                                   types::topic_update,
                                   types::watch_loads,
                                   types::set_load,
                                   types::loads,
                                   types::load_gossip,
                                   types::console_question,
                                   types::console_answer,
                                   types::durable_wake,
                                   types::durable_witness,
                                   types::entity_fields,
                                   types::task_progress};

TEST(TypeTable, EveryEngineTypeHasItsRequiredRights) {
    const TypeTable table;
    size_t named = 0;
    for (TypeId type = -1; type < types::first_user; ++type) {
        const Rights expected = kOpenToClients.contains(type) ? Rights::client
                                : kForMembers.contains(type)  ? Rights::member
                                                              : Rights::self;
        EXPECT_EQ(rights_needed(type), expected) << type;
        EXPECT_EQ(is_sendable(type), expected != Rights::self) << type;
        EXPECT_TRUE(expected == Rights::self || table.name(type)) << type;
        named += table.name(type) ? 1 : 0;
    }
    EXPECT_EQ(named, std::size(kEngineTypes)) << "each type has a row";
    EXPECT_EQ(rights_needed(types::first_user), Rights::client);
}

TEST(TypeTable, ProtocolTypesAreMarked) {
    for (TypeId type = 0; type <= types::first_user; ++type) {
        const bool expected =
            type == types::map_exchange || type == types::map_quorum || type == types::cluster_packet ||
            type == types::ticket_question || type == types::ticket_answer || type == types::topic_update ||
            type == types::load_gossip || type == types::console_question || type == types::console_answer ||
            type == types::durable_wake || type == types::durable_witness || type == types::entity_fields ||
            (type >= types::partition_recall && type <= types::entities_answer) ||
            (type >= types::partition_question && type <= types::client_answer) ||
            (type >= types::contract_summary && type <= types::contract_page);
        EXPECT_EQ(is_protocol(type), expected) << type;
    }
}

std::string name_of(const TypeTable &types, TypeId type) {
    const char *name = types.name(type);
    return name ? name : "";
}

TEST(TypeTable, ForgetsReleasedNamesOfOtherNodes) {
    TypeTable types;
    const TypeId order = types.intern("shop.Order").value();
    const TypeId held = types.learn("other.Held").value();
    const TypeId asked_for = types.learn("other.AskedFor").value();
    const TypeId released = types.learn("other.Released").value();
    EXPECT_EQ(types.learn("shop.Order").value(), order);
    EXPECT_FALSE(types.find("other.AskedFor").has_value());
    EXPECT_EQ(types.intern("other.AskedFor").value(), asked_for);
    EXPECT_EQ(types.find("other.AskedFor"), asked_for);
    types.release(order);
    types.release(asked_for);
    types.release(released);
    EXPECT_EQ(name_of(types, released), "other.Released");
    std::set<TypeId> numbers;
    for (size_t i = 0; i < 2 * TypeTable::kMaxReleased; ++i) {
        numbers.insert(types.learn("other.Type" + std::to_string(i)).value());
        types.release(*numbers.rbegin());
    }
    EXPECT_EQ(numbers.size(), 2 * TypeTable::kMaxReleased);
    EXPECT_EQ(name_of(types, order), "shop.Order");
    EXPECT_EQ(name_of(types, held), "other.Held");
    EXPECT_EQ(name_of(types, asked_for), "other.AskedFor");
    EXPECT_EQ(types.name(released), nullptr);
    EXPECT_GT(types.learn("other.Released").value(), *numbers.rbegin());
}

TEST(TypeTable, BeginsAgainWithTheFirstFreeNumber) {
    constexpr TypeId kLast = std::numeric_limits<TypeId>::max();
    TypeTable types(kLast - 1);
    EXPECT_EQ(types.learn("other.Last").value(), kLast);
    EXPECT_EQ(types.learn("other.First").value(), TypeTable::kFirstLearned);
}

TEST(TypeTable, ChecksANameWithoutANumberForIt) {
    TypeTable types;
    EXPECT_TRUE(TypeTable::check("shop.Order").ok());
    EXPECT_TRUE(TypeTable::check("motet.PoisonPill").ok());
    EXPECT_FALSE(types.find("shop.Order").has_value());
    for (const char *name : {"", "two words", "motet.Terminated", "motet.New", "shop.Order+"}) {
        EXPECT_EQ(TypeTable::check(name).code(), Code::INVALID) << name;
    }
}

}  // namespace
}  // namespace motet
