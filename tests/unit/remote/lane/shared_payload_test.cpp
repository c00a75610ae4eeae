// Payloads in segments: their offers, and what a sender does without a reply.
#include "core/remote/lane/shared_payload.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "core/base/segment.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/large_arrays.h"
#include "core/local/message/message.h"
#include "core/remote/lane/large_sender.h"

namespace motet {
namespace {

constexpr uint32_t kElements = 0x50000;
const std::string kArrayHead("\x82\xa5$type\xabmotet.Array\xa4"
                             "data\xc6\x00\x05\x00\x00",
                             29);

Bytes view_of_text(const std::string &text) { return {reinterpret_cast<const uint8_t *>(text.data()), text.size()}; }

Ptr<Message> array_message(char element) {
    return Ptr<Message>::adopt(
        Message::make(types::first_user, view_of_text(kArrayHead + std::string(kElements, element))));
}

Ptr<Message> take_own(const wire::Offer &offer) {
    return Ptr<Message>::adopt(take_payload(getpid(), offer, types::first_user, kArrayHead.size() + kElements));
}

TEST(SharedPayload, ArraysAreFoundOnlyInWholeValues) {
    const std::string array = kArrayHead + std::string(kElements, 'a');
    const std::string list = "\x94\xcb" + std::string(8, 'f') + array + "\xd5\x01xy" + array;
    const std::vector<Extent> expected{{39, kElements}, {39 + kElements + 4 + 29, kElements}};
    EXPECT_EQ(find_large_arrays(view_of_text(list), 72), expected);
    EXPECT_TRUE(find_large_arrays(view_of_text(list), 71).empty());
    EXPECT_TRUE(find_large_arrays(view_of_text(array + "x"), SIZE_MAX).empty());
    EXPECT_TRUE(find_large_arrays(view_of_text(std::string(100'000, '\x91') + array), SIZE_MAX).empty());
    for (size_t size = 0; size < 50; ++size) {
        EXPECT_TRUE(find_large_arrays(view_of_text(list).first(size), SIZE_MAX).empty());
    }
}

TEST(SharedPayload, SenderCannotChangeWhatIsParsed) {
    const Ptr<Message> sent = array_message('a');
    const Ptr<Message> taken = take_own(offer_payload(*sent).value());
    ASSERT_TRUE(taken);
    EXPECT_TRUE(std::ranges::equal(taken->payload(), sent->payload()));
    std::fill_n(const_cast<uint8_t *>(sent->payload().data()), sent->size(), 'b');
    EXPECT_TRUE(std::ranges::equal(taken->payload().first(kArrayHead.size()), view_of_text(kArrayHead)));
    EXPECT_EQ(taken->payload()[kElements / 2], 'b');
}

TEST(SharedPayload, SegmentIsReusedAfterItsReaderWithANewName) {
    Ptr<Message> sent = array_message('a');
    const uint8_t *segment = sent->payload().data();
    const wire::Offer offer = offer_payload(*sent).value();
    Ptr<Message> taken = take_own(offer);
    sent = nullptr;
    const Ptr<Message> second = array_message('b');
    EXPECT_NE(second->payload().data(), segment);
    taken = nullptr;
    const Ptr<Message> third = array_message('c');
    EXPECT_EQ(third->payload().data(), segment);
    EXPECT_FALSE(take_own(offer));
}

TEST(SharedPayload, FreeSegmentIsReleasedAfterItsTime) {
    release_free_segments(0);
    const Ptr<Message> used = array_message('a');
    const wire::Offer of_free = offer_payload(*array_message('b')).value();
    release_free_segments(3600 * kSecond);
    EXPECT_TRUE(take_own(of_free));
    release_free_segments(0);
    EXPECT_FALSE(take_own(of_free));
    EXPECT_TRUE(take_own(offer_payload(*used).value()));
}

class OfferTarget final : public ActorRef {
    Code deliver(Envelope *) override { std::abort(); }
    void deliver_system(SystemMessage *) override { std::abort(); }
    System &system() const override { std::abort(); }
    std::string path() const override { return "/user/a"; }
    uint64_t incarnation() const override { return 0; }
};

class Offers : public testing::Test {
  protected:
    static constexpr Nanos kReplyBy = 10;

    void SetUp() override {
        Envelope *envelope = Envelope::share(*array_message('a'), nullptr, {});
        OutboundMessage message;
        message.target = "/user/a";
        message.type = types::first_user;
        message.type_name = "t";
        message.payload = envelope->payload();
        ASSERT_EQ(out.append(make_counted<OfferTarget>(), message.target, message, envelope), Code::OK);
        ASSERT_LT(send_all(), 200u);
        ASSERT_GT(out.queued(), 0u);
    }

    // Returns the bytes of the frames.
    size_t send_all() {
        size_t size = 0;
        for (OutboundLane::Frame frame; out.take(0, frame, kReplyBy); out.sent()) {
            size += frame.bytes.size();
        }
        return size;
    }

    LargeSender out{{1'000, 1'000'000, 1'000'000, 100'000}, "motet.tcp://S@h:1"};
};

TEST_F(Offers, TakenOfferNeedsNoPieces) {
    out.on_reply({2, true});
    EXPECT_EQ(send_all(), 0u);
    EXPECT_GT(out.queued(), 0u);
    out.on_reply({1, true});
    EXPECT_EQ(send_all(), 0u);
    EXPECT_EQ(out.queued(), 0u);
}

TEST_F(Offers, UnansweredOfferMayHaveArrived) {
    int offered = 0;
    out.drop([](Envelope *, const ActorRef &) { FAIL() << "it counts as unread"; },
             [&](Envelope *envelope, const ActorRef &) {
                 envelope->destroy();
                 ++offered;
             });
    EXPECT_EQ(offered, 1);
}

TEST_F(Offers, PiecesFollowARefusal) {
    out.on_reply({1, false});
    EXPECT_GT(send_all(), kElements);
    EXPECT_EQ(out.queued(), 0u);
}

TEST_F(Offers, PiecesFollowIfTheReplyIsLost) {
    EXPECT_EQ(out.release(kReplyBy - 1), kReplyBy);
    EXPECT_EQ(send_all(), 0u);
    EXPECT_EQ(out.release(kReplyBy), INT64_MAX);
    EXPECT_GT(send_all(), kElements);
    EXPECT_EQ(out.queued(), 0u);
}

}  // namespace
}  // namespace motet
