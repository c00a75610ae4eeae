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

constexpr uint8_t kExisted = wire::kExistenceConfirmed;

using Lines = std::vector<std::string>;

std::string name(const Ref &actor) { return actor->path().substr(actor->path().rfind('/') + 1); }

std::string line(const RemoteDeathWatch::Deliver &deliver) {
    const SystemMessage &message = deliver.message;
    const std::string kind = message.kind == SystemKind::watch     ? "watch"
                             : message.kind == SystemKind::unwatch ? "unwatch"
                             : message.address_terminated  ? (message.existence_confirmed ? "lost" : "never reached")
                             : message.existence_confirmed ? "terminated"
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
    EXPECT_EQ(lines(death_watch.watch({there("worker"), watcher, 1}, {})), Lines{"send: watcher watches worker"});
    death_watch.receive({there("worker"), watcher, kExisted, {}, 5, 2});
    EXPECT_EQ(lines(death_watch.deliver_notices(4, 2)), Lines{});
    EXPECT_EQ(lines(death_watch.deliver_notices(5, 1)), Lines{});
    EXPECT_TRUE(death_watch.is_watching());
    EXPECT_EQ(lines(death_watch.deliver_notices(5, 2)), Lines{"watcher gets: worker terminated"});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, NoticeEndsOnlyTheWatchOfItsIncarnation) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    const Ref any = here("any");
    (void)death_watch.watch({there("worker", 7), watcher, 1}, {});
    (void)death_watch.watch({there("worker", 0), any, 2}, {});
    death_watch.receive({there("worker", 6), watcher, kExisted, {}, 0, 0});
    death_watch.receive({there("worker", 6), any, kExisted, {}, 0, 0});
    EXPECT_EQ(lines(death_watch.deliver_notices(0, 0)), Lines{"any gets: worker terminated"});
    EXPECT_TRUE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, UnwatchEndsTheWatchAndIsSentOnce) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    (void)death_watch.watch({there("worker"), watcher, 1}, {});
    EXPECT_EQ(lines(death_watch.unwatch(there("worker"), watcher, {})), Lines{"send: watcher unwatches worker"});
    EXPECT_EQ(lines(death_watch.unwatch(there("worker"), watcher, {})), Lines{});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, LostContactConfirmsOnlyAcknowledgedWatches) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.watch({there("old"), here("watcher"), 1}, {});
    (void)death_watch.watch({there("new"), here("watcher"), 2}, {});
    EXPECT_FALSE(death_watch.has_watches(0));
    EXPECT_TRUE(death_watch.has_watches(1));
    EXPECT_EQ(lines(death_watch.lose(1)), (Lines{"watcher gets: old lost", "watcher gets: new never reached"}));
    EXPECT_EQ(lines(death_watch.lose(1)), Lines{});
}

TEST(RemoteDeathWatch, UnacknowledgedWatchesCanGoToTheNextSession) {
    RemoteDeathWatch death_watch(10);
    for (const uint64_t sequence : {1, 2, 3}) {
        (void)death_watch.watch({there(std::to_string(sequence)), here("watcher"), sequence}, {});
    }
    const std::vector<RemoteDeathWatch::Watch> again = death_watch.take_unacknowledged(1);
    ASSERT_EQ(again.size(), 2u);
    EXPECT_EQ(name(again[0].watchee) + name(again[1].watchee), "23");
    EXPECT_EQ(lines(death_watch.lose(1)), Lines{"watcher gets: 1 lost"});
}

TEST(RemoteDeathWatch, KeepsNoNoticeWithoutAWatch) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.watch({there("worker"), here("watcher"), 1}, {});
    for (int copy = 0; copy < 3; ++copy) {
        death_watch.receive({there("worker"), here("watcher"), kExisted, {}, 1, 0});
        death_watch.receive({there("other"), here("watcher"), kExisted, {}, 500, 0});
    }
    EXPECT_EQ(lines(death_watch.deliver_notices(1, 0)), Lines{"watcher gets: worker terminated"});
    EXPECT_FALSE(death_watch.is_watching());
}

TEST(RemoteDeathWatch, LimitsTheWatchersOfOneNode) {
    RemoteDeathWatch death_watch(1);
    const Ref worker = here("worker");
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("first"), {})), Lines{"worker gets: first watch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("first"), {})), Lines{"worker gets: first watch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("second"), {})),
              (Lines{"refuse: second watches worker", "send: second is notified of worker"}));
    EXPECT_EQ(lines(death_watch.remove_watcher(worker, there("first"), {})), Lines{"worker gets: first unwatch"});
    EXPECT_EQ(lines(death_watch.add_watcher(worker, there("second"), {})), Lines{"worker gets: second watch"});
}

TEST(RemoteDeathWatch, ForgottenWatchersNoLongerWatch) {
    RemoteDeathWatch death_watch(10);
    (void)death_watch.add_watcher(here("worker"), there("watcher"), {});
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{"worker gets: watcher unwatch"});
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{});
}

// The numbers of its frames mean nothing in the next session, whose notices would wait behind it.
TEST(RemoteDeathWatch, NoticeWhoseMessagesAreMissingReportsALostContact) {
    RemoteDeathWatch death_watch(10);
    const Ref watcher = here("watcher");
    (void)death_watch.watch({there("worker"), watcher, 1}, {});
    death_watch.receive({there("worker"), watcher, kExisted, {}, 500, 0});
    EXPECT_EQ(lines(death_watch.forget_received()), Lines{"watcher gets: worker lost"});
    (void)death_watch.watch({there("other"), watcher, 1}, {});
    death_watch.receive({there("other"), watcher, kExisted, {}, 1, 0});
    EXPECT_EQ(lines(death_watch.deliver_notices(1, 0)), Lines{"watcher gets: other terminated"});
}

TEST(RemoteDeathWatch, SendsANoticeAfterItsLargeMessagesAndFrames) {
    RemoteDeathWatch death_watch(1);
    const Ref worker = here("worker");
    const Ref other = here("other");
    (void)death_watch.add_watcher(worker, there("watcher"), {});
    const uint64_t slow = death_watch.terminated(there("watcher"), {SystemKind::terminated, worker});
    const uint64_t fast = death_watch.terminated(there("watcher"), {SystemKind::terminated, other});
    const auto sent = [](uint64_t last) { return [last](uint64_t frame) { return frame <= last; }; };
    death_watch.release(fast, 3);
    EXPECT_EQ(lines(death_watch.send_notices(sent(2))), Lines{});
    EXPECT_EQ(lines(death_watch.send_notices(sent(3))), Lines{"send: watcher is notified of other"});
    EXPECT_TRUE(death_watch.has_unsent());
    death_watch.release(slow, 3);
    EXPECT_EQ(lines(death_watch.send_notices(sent(3))), Lines{"send: watcher is notified of worker"});
    EXPECT_FALSE(death_watch.has_unsent());
    EXPECT_EQ(lines(death_watch.add_watcher(other, there("watcher"), {})), Lines{"other gets: watcher watch"});
}

}  // namespace
}  // namespace motet
