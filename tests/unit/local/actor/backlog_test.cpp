#include "core/local/actor/mailbox/backlog.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/local/message/type_table.h"

namespace motet {
namespace {

constexpr TypeId kUrgent = 100;
constexpr TypeId kPlain = 101;
constexpr TypeId kBulk = 102;

Envelope *message(TypeId type, char mark) {
    auto byte = static_cast<uint8_t>(mark);
    return Envelope::make(type, {&byte, 1}, nullptr, {});
}

std::string marks(EnvelopeList &envelopes) {
    std::string marks;
    while (Envelope *envelope = envelopes.pop_front()) {
        marks += static_cast<char>(envelope->payload()[0]);
        envelope->destroy();
    }
    return marks;
}

// Returns the marks of the queued messages, in order.
std::string drained(Backlog &backlog) {
    std::string marks;
    while (Envelope *envelope = backlog.pop()) {
        marks += static_cast<char>(envelope->payload()[0]);
        envelope->destroy();
    }
    return marks;
}

MailboxSettings prioritised() {
    MailboxSettings settings;
    settings.priorities = {{kUrgent, -1}, {kBulk, 5}};
    return settings;
}

TEST(BacklogTest, OrdersByPriorityThenByArrival) {
    Backlog backlog(prioritised());
    for (auto [type, mark] : {std::pair(kBulk, 'd'), {kPlain, 'b'}, {kUrgent, 'a'}, {kBulk, 'e'}, {kPlain, 'c'}}) {
        EXPECT_EQ(backlog.push(message(type, mark)).code, Code::OK);
    }
    EXPECT_EQ(drained(backlog), "abcde");
}

TEST(BacklogTest, RefusesTheNewestWhenFull) {
    MailboxSettings settings = prioritised();
    settings.capacity = 2;
    Backlog backlog(settings);
    backlog.push(message(kPlain, 'a'));
    backlog.push(message(kPlain, 'b'));
    Envelope *refused = message(kUrgent, 'c');
    EXPECT_EQ(backlog.push(refused).code, Code::MAILBOX_FULL);
    refused->destroy();
    EXPECT_EQ(drained(backlog), "ab");
}

TEST(BacklogTest, DropsTheOldestOfTheLeastUrgent) {
    MailboxSettings settings = prioritised();
    settings.capacity = 3;
    settings.overflow = Overflow::drop_oldest;
    Backlog backlog(settings);
    backlog.push(message(kUrgent, 'a'));
    backlog.push(message(kBulk, 'x'));
    backlog.push(message(kBulk, 'c'));
    Backlog::Pushed pushed = backlog.push(message(kPlain, 'b'));
    EXPECT_EQ(marks(pushed.dropped), "x");
    EXPECT_EQ(drained(backlog), "abc");
}

Envelope *heavy(char mark, size_t size) {
    const std::vector<uint8_t> payload(size, static_cast<uint8_t>(mark));
    return Envelope::make(kPlain, payload, nullptr, {});
}

TEST(BacklogTest, RefusesHeavyMessagesByTheirBytes) {
    MailboxSettings settings;
    settings.size = 10'000;
    Backlog backlog(settings);
    EXPECT_EQ(backlog.push(heavy('a', 9'000)).code, Code::OK);
    EXPECT_EQ(backlog.push(heavy('b', 9'000)).code, Code::OK) << "fewer bytes than the bound waited";
    Envelope *refused = heavy('c', 1'024);
    EXPECT_EQ(backlog.push(refused).code, Code::MAILBOX_FULL);
    refused->destroy();
    EXPECT_EQ(backlog.push(message(kPlain, 'd')).code, Code::OK) << "a small one";
    EXPECT_EQ(backlog.bytes(), 18'001);
    EXPECT_EQ(drained(backlog), "abd");
    EXPECT_EQ(backlog.bytes(), 0);
}

TEST(BacklogTest, DropsAsManyOldMessagesAsANewOneNeeds) {
    MailboxSettings settings;
    settings.size = 10'000;
    settings.overflow = Overflow::drop_oldest;
    Backlog backlog(settings);
    for (const char mark : {'a', 'b', 'c', 'd'}) {
        EXPECT_EQ(backlog.push(heavy(mark, 3'000)).code, Code::OK);
    }
    Backlog::Pushed pushed = backlog.push(heavy('e', 8'000));
    EXPECT_EQ(marks(pushed.dropped), "a");
    pushed = backlog.push(heavy('f', 1'024));
    EXPECT_EQ(marks(pushed.dropped), "bcd");
    EXPECT_EQ(drained(backlog), "ef");
}

TEST(BacklogTest, NeverDropsATick) {
    MailboxSettings settings;
    settings.capacity = 2;
    settings.overflow = Overflow::drop_oldest;
    Backlog backlog(settings);
    backlog.append(message(types::timer_tick, 't'));
    backlog.push(message(kPlain, 'x'));
    EXPECT_TRUE(backlog.push(message(kPlain, 'a')).dropped.empty());
    Backlog::Pushed pushed = backlog.push(message(kPlain, 'b'));
    EXPECT_EQ(marks(pushed.dropped), "x");
    EXPECT_EQ(drained(backlog), "tab");
}

TEST(BacklogTest, ReportsHighWatermarkOncePerRise) {
    MailboxSettings settings;
    settings.high_watermark = 4;
    Backlog backlog(settings);
    int told = 0;
    for (int i = 0; i < 6; ++i) {
        told += backlog.push(message(kPlain, 'm')).high_watermark ? 1 : 0;
    }
    EXPECT_EQ(told, 1);
    for (int i = 0; i < 4; ++i) {
        backlog.pop()->destroy();
    }
    EXPECT_FALSE(backlog.push(message(kPlain, 'm')).high_watermark) << "not below half";
    drained(backlog);
    for (int i = 0; i < 4; ++i) {
        told += backlog.push(message(kPlain, 'm')).high_watermark ? 1 : 0;
    }
    EXPECT_EQ(told, 2);
}

TEST(BacklogTest, CloseRefusesNewAndReturnsQueuedMessages) {
    Backlog backlog(prioritised());
    backlog.push(message(kPlain, 'a'));
    EnvelopeList left;
    backlog.close(left);
    Envelope *only = left.pop_front();
    ASSERT_NE(only, nullptr);
    EXPECT_TRUE(left.empty());
    EXPECT_EQ(backlog.push(only).code, Code::STOPPED);
    only->destroy();
    backlog.append(message(kPlain, 'b'));
    EXPECT_EQ(backlog.pop(), nullptr);
}

}  // namespace
}  // namespace motet
