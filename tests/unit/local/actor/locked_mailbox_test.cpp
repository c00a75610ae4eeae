#include "core/local/actor/mailbox/locked_mailbox.h"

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
std::string drained(LockedMailbox &locked) {
    std::string marks;
    while (Envelope *envelope = locked.pop()) {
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

TEST(LockedMailboxTest, OrdersByPriorityThenByArrival) {
    LockedMailbox locked(prioritised());
    for (auto [type, mark] : {std::pair(kBulk, 'd'), {kPlain, 'b'}, {kUrgent, 'a'}, {kBulk, 'e'}, {kPlain, 'c'}}) {
        EXPECT_EQ(locked.push(message(type, mark)).code, Code::OK);
    }
    EXPECT_EQ(drained(locked), "abcde");
}

TEST(LockedMailboxTest, RefusesTheNewestWhenFull) {
    MailboxSettings settings = prioritised();
    settings.capacity = 2;
    LockedMailbox locked(settings);
    locked.push(message(kPlain, 'a'));
    locked.push(message(kPlain, 'b'));
    Envelope *refused = message(kUrgent, 'c');
    EXPECT_EQ(locked.push(refused).code, Code::MAILBOX_FULL);
    refused->destroy();
    EXPECT_EQ(drained(locked), "ab");
}

TEST(LockedMailboxTest, DropsTheOldestOfTheLeastUrgent) {
    MailboxSettings settings = prioritised();
    settings.capacity = 3;
    settings.overflow = Overflow::drop_oldest;
    LockedMailbox locked(settings);
    locked.push(message(kUrgent, 'a'));
    locked.push(message(kBulk, 'x'));
    locked.push(message(kBulk, 'c'));
    LockedMailbox::Pushed pushed = locked.push(message(kPlain, 'b'));
    EXPECT_EQ(marks(pushed.dropped), "x");
    EXPECT_EQ(drained(locked), "abc");
}

Envelope *heavy(char mark, size_t size) {
    const std::vector<uint8_t> payload(size, static_cast<uint8_t>(mark));
    return Envelope::make(kPlain, payload, nullptr, {});
}

TEST(LockedMailboxTest, RefusesHeavyMessagesByTheirBytes) {
    MailboxSettings settings;
    settings.size = 10'000;
    LockedMailbox locked(settings);
    EXPECT_EQ(locked.push(heavy('a', 9'000)).code, Code::OK);
    EXPECT_EQ(locked.push(heavy('b', 9'000)).code, Code::OK) << "fewer bytes than the bound waited";
    Envelope *refused = heavy('c', 1'024);
    EXPECT_EQ(locked.push(refused).code, Code::MAILBOX_FULL);
    refused->destroy();
    EXPECT_EQ(locked.push(message(kPlain, 'd')).code, Code::OK) << "a small one";
    EXPECT_EQ(locked.bytes(), 18'001);
    EXPECT_EQ(drained(locked), "abd");
    EXPECT_EQ(locked.bytes(), 0);
}

TEST(LockedMailboxTest, DropsAsManyOldMessagesAsANewOneNeeds) {
    MailboxSettings settings;
    settings.size = 10'000;
    settings.overflow = Overflow::drop_oldest;
    LockedMailbox locked(settings);
    for (const char mark : {'a', 'b', 'c', 'd'}) {
        EXPECT_EQ(locked.push(heavy(mark, 3'000)).code, Code::OK);
    }
    LockedMailbox::Pushed pushed = locked.push(heavy('e', 8'000));
    EXPECT_EQ(marks(pushed.dropped), "a");
    pushed = locked.push(heavy('f', 1'024));
    EXPECT_EQ(marks(pushed.dropped), "bcd");
    EXPECT_EQ(drained(locked), "ef");
}

TEST(LockedMailboxTest, NeverDropsATick) {
    MailboxSettings settings;
    settings.capacity = 2;
    settings.overflow = Overflow::drop_oldest;
    LockedMailbox locked(settings);
    locked.append(message(types::timer_tick, 't'));
    locked.push(message(kPlain, 'x'));
    EXPECT_TRUE(locked.push(message(kPlain, 'a')).dropped.empty());
    LockedMailbox::Pushed pushed = locked.push(message(kPlain, 'b'));
    EXPECT_EQ(marks(pushed.dropped), "x");
    EXPECT_EQ(drained(locked), "tab");
}

TEST(LockedMailboxTest, ReportsHighWatermarkOncePerRise) {
    MailboxSettings settings;
    settings.high_watermark = 4;
    LockedMailbox locked(settings);
    int told = 0;
    for (int i = 0; i < 6; ++i) {
        told += locked.push(message(kPlain, 'm')).high_watermark ? 1 : 0;
    }
    EXPECT_EQ(told, 1);
    for (int i = 0; i < 4; ++i) {
        locked.pop()->destroy();
    }
    EXPECT_FALSE(locked.push(message(kPlain, 'm')).high_watermark) << "not below half";
    drained(locked);
    for (int i = 0; i < 4; ++i) {
        told += locked.push(message(kPlain, 'm')).high_watermark ? 1 : 0;
    }
    EXPECT_EQ(told, 2);
}

TEST(LockedMailboxTest, CloseRefusesNewAndReturnsQueuedMessages) {
    LockedMailbox locked(prioritised());
    locked.push(message(kPlain, 'a'));
    EnvelopeList left;
    locked.close(left);
    Envelope *only = left.pop_front();
    ASSERT_NE(only, nullptr);
    EXPECT_TRUE(left.empty());
    EXPECT_EQ(locked.push(only).code, Code::STOPPED);
    only->destroy();
    locked.append(message(kPlain, 'b'));
    EXPECT_EQ(locked.pop(), nullptr);
}

}  // namespace
}  // namespace motet
