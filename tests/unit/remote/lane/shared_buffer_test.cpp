#include "core/remote/lane/shared_buffer.h"

#include <gtest/gtest.h>

#include <vector>

namespace motet {
namespace {

constexpr size_t kCapacity = size_t{1} << 20;

// Fills a queue until the buffer refuses. Returns its size.
size_t fill(SharedBuffer::Part &queue) {
    constexpr size_t kMessage = 1024;
    size_t size = 0;
    while (queue.admits(size + kMessage)) {
        queue.resize(size += kMessage);
    }
    return size;
}

TEST(SharedBuffer, LeavesSpaceForTheNextQueueHoweverManyAreFull) {
    const auto buffer = std::make_shared<SharedBuffer>(kCapacity);
    std::vector<SharedBuffer::Part> queues;
    size_t sum = 0;
    for (size_t count = 1; count <= 20; ++count) {
        const size_t size = fill(queues.emplace_back(buffer));
        EXPECT_GE(size, 65'536u) << count;
        sum += size;
    }
    EXPECT_LE(sum, kCapacity + 20 * 65'536);
    queues.clear();
    EXPECT_EQ(buffer->free(), kCapacity) << "what the queues took is free again";
}

TEST(SharedBuffer, AnyNumberOfClientsLeavesHalfToMembers) {
    const auto buffer = std::make_shared<SharedBuffer>(kCapacity);
    std::vector<SharedBuffer::Part> clients;
    for (int count = 0; count < 100; ++count) {
        clients.emplace_back(buffer).set_client(true);
        EXPECT_LE(fill(clients.back()), kCapacity / 4 + 4096);
    }
    EXPECT_EQ(buffer->free(true), 0u);
    EXPECT_EQ(buffer->free(), kCapacity / 2);
    clients[0].set_client(false);
    EXPECT_LT(buffer->free(), kCapacity / 2);
    clients.clear();
    EXPECT_EQ(buffer->free(), kCapacity);
}

TEST(SharedBuffer, AdmitsAShortQueueAlways) {
    const auto buffer = std::make_shared<SharedBuffer>(kCapacity);
    SharedBuffer::Part full(buffer);
    full.resize(2 * kCapacity);
    EXPECT_EQ(buffer->free(), 0u);
    EXPECT_TRUE(SharedBuffer::Part(buffer).admits(65'536));
    EXPECT_FALSE(SharedBuffer::Part(buffer).admits(65'537));
}

}  // namespace
}  // namespace motet
