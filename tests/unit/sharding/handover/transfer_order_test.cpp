#include "core/sharding/handover/transfer_order.h"

#include <gtest/gtest.h>

#include "core/local/message/actor_ref.h"
#include "core/local/message/system_message.h"
#include "core/local/message/type_table.h"

namespace motet {
namespace {

TEST(TransferOrder, IsRestoredForEachNodeAlone) {
    const auto hop = [](uint64_t number, uint64_t node) { return transfer_hop(number, node, "/user/a"); };
    const std::vector<std::vector<Ptr<const Hop>>> ways = {
        {hop(10, 7), hop(1, 9)},
        {hop(2, 8)},
        {},
        {transfer_hop(99, 7, "/user/b"), hop(9, 7), hop(2, 9)},
        {make_counted<Hop>("99999999999999999999:7:/user/a"), make_counted<Hop>("1"), make_counted<Hop>("")},
        {hop(1, 8)},
    };
    ReturnedMessages messages;
    for (const auto &way : ways) {
        messages.list.push_back(Envelope::make(types::first_user, {}, nullptr, {}));
        for (const Ptr<const Hop> &each : way) {
            messages.list.back()->pass(each);
        }
    }
    const std::vector<Envelope *> old = messages.list;
    restore_transfer_order(messages.list, "/user/a");
    EXPECT_EQ(messages.list, (std::vector{old[3], old[5], old[2], old[0], old[4], old[1]}));
}

}  // namespace
}  // namespace motet
