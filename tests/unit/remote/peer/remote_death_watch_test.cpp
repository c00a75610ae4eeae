#include "core/remote/peer/remote_death_watch.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

// A ref that has only a name.
class Actor final : public ActorRef {
  public:
    Actor(std::string path, uint64_t incarnation) : path_(std::move(path)), incarnation_(incarnation) {}
    Code deliver(Envelope *) override { std::abort(); }
    void deliver_system(SystemMessage *) override { std::abort(); }
    System &system() const override { std::abort(); }
    std::string path() const override { return path_; }
    uint64_t incarnation() const override { return incarnation_; }

  private:
    const std::string path_;
    const uint64_t incarnation_;
};

Ref here(const std::string &name) { return make_counted<Actor>("motet.tcp://S@here:1/user/" + name, 1); }
Ref there(const std::string &name, uint64_t incarnation = 1) {
    return make_counted<Actor>("motet.tcp://S@there:1/user/" + name, incarnation);
}

Now time_at(Nanos time) { return {time, 0}; }

constexpr uint8_t kExisted = wire::kExistenceConfirmed;

using Lines = std::vector<std::string>;

std::string name(const Ref &actor) { return actor->path().substr(actor->path().rfind('/') + 1); }

std::string line(const RemoteDeathWatch::Deliver &deliver) {
    const SystemMessage &message = deliver.message;
    const std::string kind = message.kind == SystemKind::watch     ? "watch"
                             : message.kind == SystemKind::unwatch ? "unwatch"
                             : message.address_terminated          ? "lost"
                             : message.existence_confirmed         ? "terminated"
                                                                   : "never existed";
    return name(deliver.receiver) + " gets: " + name(message.subject) + " " + kind;
}
std::string line(const RemoteDeathWatch::Send &send) {
    const std::string kind = send.kind == wire::SystemKind::watch     ? " watches "
                             : send.kind == wire::SystemKind::unwatch ? " unwatches "
                                                                      : " is notified of ";
    return "send: " + name(send.watcher) + kind + name(send.watchee);
}
std::string line(const RemoteDeathWatch::Refuse &refuse) {
    return "refuse: " + name(refuse.watcher) + " watches " + name(refuse.watchee);
}

Lines lines(const RemoteDeathWatch::Effects &effects) {
    Lines lines;
    for (const RemoteDeathWatch::Effect &effect : effects) {
        lines.push_back(std::visit([](const auto &one) { return line(one); }, effect));
    }
    return lines;
}

TEST(RemoteDeathWatch, DeliversANoticeAfterTheLastMessages) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    EXPECT_EQ(lines(death_watch.watch(there("worker"), watcher, {}, false)), Lines{"send: watcher watches worker"});
    EXPECT_TRUE(death_watch.receive(time_at(0), {there("worker"), watcher, kExisted, {}, 5, 2}));
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(1), 4, 2)), Lines{});
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(1), 5, 1)), Lines{});
    EXPECT_TRUE(death_watch.is_watching());
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(1), 5, 2)), Lines{"watcher gets: worker terminated"});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, DeliversANoticeAtItsDeadlineWithoutTheMessages) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    (void)death_watch.watch(there("worker"), watcher, {}, false);
    EXPECT_EQ(death_watch.deadline(), INT64_MAX);
    EXPECT_TRUE(death_watch.receive(time_at(kSecond), {there("worker"), watcher, kExisted, {}, 5, 0}));
    const Nanos deadline = death_watch.deadline();
    EXPECT_GT(deadline, kSecond);
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(deadline - 1), 0, 0)), Lines{});
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(deadline), 0, 0)), Lines{"watcher gets: worker terminated"});
    EXPECT_EQ(death_watch.deadline(), INT64_MAX);
}

TEST(RemoteDeathWatch, NoticeEndsOnlyTheWatchOfItsIncarnation) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    const Ref any = here("any");
    (void)death_watch.watch(there("worker", 7), watcher, {}, false);
    (void)death_watch.watch(there("worker", 0), any, {}, false);
    EXPECT_TRUE(death_watch.receive(time_at(0), {there("worker", 6), watcher, kExisted, {}, 0, 0}));
    EXPECT_TRUE(death_watch.receive(time_at(0), {there("worker", 6), any, kExisted, {}, 0, 0}));
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(0), 0, 0)), Lines{"any gets: worker terminated"});
    EXPECT_TRUE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, UnwatchEndsTheWatchAndIsSentOnce) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    (void)death_watch.watch(there("worker"), watcher, {}, false);
    EXPECT_EQ(lines(death_watch.unwatch(there("worker"), watcher, {})), Lines{"send: watcher unwatches worker"});
    EXPECT_EQ(lines(death_watch.unwatch(there("worker"), watcher, {})), Lines{});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, WatchAtAQuarantinedNodeIsAnsweredAtOnce) {
    RemoteDeathWatch death_watch(10);
    EXPECT_EQ(lines(death_watch.watch(there("worker"), here("watcher"), {}, true)), Lines{"watcher gets: worker lost"});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, LostNodeNotifiesEveryWatcherOnce) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.watch(there("worker"), here("watcher"), {}, false);
    EXPECT_EQ(lines(death_watch.lose()), Lines{"watcher gets: worker lost"});
    EXPECT_EQ(lines(death_watch.lose()), Lines{});
}

TEST(RemoteDeathWatch, RestartedNodeGetsOnlyUnreceivedWatches) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    const Ref next = there("next");
    (void)death_watch.watch(there("worker"), watcher, {}, false);
    (void)death_watch.watch(next, watcher, {}, false);
    Lines effects = lines(death_watch.restart({RemoteDeathWatch::name(next->full_path(), watcher->full_path())}, true));
    std::sort(effects.begin(), effects.end());
    EXPECT_EQ(effects, (Lines{"send: watcher watches next", "watcher gets: worker lost"}));
    EXPECT_EQ(lines(death_watch.lose()), Lines{"watcher gets: next lost"});
}

TEST(RemoteDeathWatch, NodeThatHasForgottenThisOneGetsAllWatches) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.watch(there("worker"), here("watcher"), {}, false);
    EXPECT_EQ(lines(death_watch.restart({}, false)), Lines{"send: watcher watches worker"});
    EXPECT_TRUE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, LimitsNoticesWithoutAWatch) {
    RemoteDeathWatch death_watch(10);
    int received = 0;
    while (received < 100'000 &&
           death_watch.receive(time_at(0), {there("worker"), here("watcher"), kExisted, {}, 1, 0})) {
        ++received;
    }
    EXPECT_EQ(received, 1'024);
}

TEST(RemoteDeathWatch, LimitsTheWatchersOfOneNode) {
    RemoteDeathWatch death_watch(1);
    const Ref worker = here("worker");
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("first"), {})), Lines{"worker gets: first watch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("first"), {})), Lines{"worker gets: first watch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("second"), {})),
              (Lines{"refuse: second watches worker", "second gets: worker never existed"}));
    EXPECT_EQ(lines(death_watch.remove_watcher(worker, there("first"), {})), Lines{"worker gets: first unwatch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("second"), {})), Lines{"worker gets: second watch"});
}

TEST(RemoteDeathWatch, ForgottenWatchersNoLongerWatch) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.add_watcher(here("worker"), there("watcher"), {});
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{"worker gets: watcher unwatch"});
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{});
}

// The numbers of its frames mean nothing to the next instance, whose notices would wait behind it.
TEST(RemoteDeathWatch, NoticeOfAnEarlierInstanceIsDropped) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    EXPECT_TRUE(death_watch.receive(time_at(0), {there("worker", 1), watcher, kExisted, {}, 500, 0}));
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{});
    EXPECT_EQ(death_watch.deadline(), INT64_MAX);
    (void)death_watch.watch(there("other", 2), watcher, {}, false);
    EXPECT_TRUE(death_watch.receive(time_at(1), {there("other", 2), watcher, kExisted, {}, 1, 0}));
    EXPECT_EQ(lines(death_watch.deliver_notices(time_at(1), 1, 0)), Lines{"watcher gets: other terminated"});
}

TEST(RemoteDeathWatch, SendsNoticesAfterLargeMessagesInOrder) {
    RemoteDeathWatch death_watch(1);
    const Ref worker = here("worker");
    const Ref other = here("other");
    (void)death_watch.add_watcher(worker, there("watcher"), {});
    death_watch.terminated(there("watcher"), {.kind = SystemKind::terminated, .subject = worker}, 3);
    death_watch.terminated(there("watcher"), {.kind = SystemKind::terminated, .subject = other}, 2);
    const auto sent = [](uint64_t count) { return [count](uint64_t after) { return after <= count; }; };
    EXPECT_EQ(lines(death_watch.send_notices(sent(2))), Lines{});
    EXPECT_TRUE(death_watch.has_unsent());
    EXPECT_EQ(lines(death_watch.send_notices(sent(3))),
              (Lines{"send: watcher is notified of worker", "send: watcher is notified of other"}));
    EXPECT_FALSE(death_watch.has_unsent());
    EXPECT_EQ(lines(death_watch.add_watcher(other, there("watcher"), {})), Lines{"other gets: watcher watch"});
}

}  // namespace
}  // namespace motet
