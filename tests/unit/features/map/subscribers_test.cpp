#include "core/features/map/subscribers.h"

#include "core/local/message/decode.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

using SubscribersTest = ActorTest;

// An actor of another node. Each message from it may come with another ref to it.
class FarRef final : public ActorRef {
  public:
    FarRef(System &system, int &told, int port = 1) : system_(system), told_(told), port_(port) {}
    Code deliver(Envelope *envelope) override {
        ++told_;
        envelope->destroy();
        return Code::OK;
    }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return system_; }
    std::string path() const override { return "motet.tcp://S@h:" + std::to_string(port_) + "/user/far"; }
    uint64_t incarnation() const override { return 7; }

  private:
    System &system_;
    int &told_;
    const int port_;
};

TEST_F(SubscribersTest, AnotherReferenceToASubscriberIsTheSame) {
    const Ptr<Cell> self = spawn([](Context &, const Envelope &) { return Code::OK; });
    int told = 0;
    const auto far = [&] { return Ref(make_counted<FarRef>(self->system(), told)); };
    const Entries entries;
    Subscribers subscribers(*self);
    ASSERT_TRUE(subscribers.add(far(), "a/", entries).ok());
    ASSERT_TRUE(subscribers.add(far(), "a/", entries).ok());
    subscribers.changed({"a/1"}, entries);
    subscribers.send_changes(entries);
    EXPECT_EQ(told, 1);
    subscribers.remove(*far());
    subscribers.changed({"a/1"}, entries);
    subscribers.send_changes(entries);
    EXPECT_EQ(told, 1);
    stop(self);
    wait_stopped(self);
}

TEST_F(SubscribersTest, SubscriptionsHaveALimit) {
    const Ptr<Cell> self = spawn([](Context &, const Envelope &) { return Code::OK; });
    const Ref subscriber = self;
    const Entries entries;
    Subscribers subscribers(*self);
    EXPECT_EQ(subscribers.add(subscriber, std::string(kMaxKey + 1, 'k'), entries).code(), Code::INVALID);
    for (size_t i = 0; i < Subscribers::kMaxSubscriptions; ++i) {
        ASSERT_TRUE(subscribers.add_to_data(subscriber, std::to_string(i)).ok());
    }
    EXPECT_EQ(subscribers.add_to_data(subscriber, "more").code(), Code::QUEUE_FULL);
    EXPECT_EQ(subscribers.add(subscriber, "more", entries).code(), Code::QUEUE_FULL);
    EXPECT_TRUE(subscribers.add_to_data(subscriber, "0").ok());
    subscribers.remove(*subscriber);
    EXPECT_TRUE(subscribers.add_to_data(subscriber, "more").ok());
    stop(self);
    wait_stopped(self);
}

TEST_F(SubscribersTest, NoNodeTakesTheSubscriptionsOfOthers) {
    const Ptr<Cell> self = spawn([](Context &, const Envelope &) { return Code::OK; });
    int told = 0;
    Subscribers subscribers(*self);
    size_t all = 0;
    for (int port = 1; port <= 20; ++port) {
        const Ref far = make_counted<FarRef>(self->system(), told, port);
        size_t accepted = 0;
        while (subscribers.add_to_data(far, std::to_string(accepted)).ok()) {
            ++accepted;
        }
        EXPECT_GE(accepted, Subscribers::kFewSubscriptions);
        all += accepted;
    }
    EXPECT_LE(all, Subscribers::kMaxSubscriptions + 20 * Subscribers::kFewSubscriptions);
    EXPECT_TRUE(subscribers.add_to_data(self, "own").ok());
    stop(self);
    wait_stopped(self);
}

TEST_F(SubscribersTest, ASlowSubscriberGetsTheLastOfEachKey) {
    const Ptr<Cell> self = spawn([](Context &, const Envelope &) { return Code::OK; });
    std::atomic<bool> open = false;
    std::atomic<int> first = 0;
    std::atomic<int> last = 0;
    const Ptr<Props> slow = props([&](Context &, const Envelope &envelope) {
        if (envelope.type() == types::entry) {
            EXPECT_TRUE(soon([&] { return open.load(); }));
            ++(decode_field<Field>(envelope.payload(), "payload", Field())->bytes == "last" ? last : first);
        }
        return Code::OK;
    });
    slow->mailbox_capacity = 10;
    const Ptr<Cell> subscriber = spawn(slow);

    Entries entries;
    const auto set = [&](int number, std::string_view value) {
        Entry entry{.type = "test.Word", .payload = {value.begin(), value.end()}, .version = {1, 1}};
        entries.set("a/" + std::to_string(number), std::move(entry));
    };
    for (int i = 0; i < 100; ++i) {
        set(i, "first");
    }
    Subscribers subscribers(*self);
    ASSERT_TRUE(subscribers.add(subscriber, "a/", entries).ok());
    subscribers.send_changes(entries);
    for (int i = 0; i < 100; ++i) {
        set(i, "last");
        subscribers.changed({"a/" + std::to_string(i), "b/" + std::to_string(i)}, entries);
    }
    open = true;
    EXPECT_TRUE(soon([&] {
        subscribers.try_again();
        subscribers.send_changes(entries);
        return last == 100;
    }));
    EXPECT_GE(first, 10);
    EXPECT_LE(first, 20) << "about as many as there was room for";

    subscribers.remove(*subscriber);
    subscribers.changed({"a/1"}, entries);
    subscribers.send_changes(entries);
    stop(subscriber);
    wait_stopped(subscriber);
    EXPECT_EQ(last, 100);
}

}  // namespace
}  // namespace motet
