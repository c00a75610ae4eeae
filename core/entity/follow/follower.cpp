#include "core/entity/follow/follower.h"

#include <msgpack.hpp>

#include "core/base/assertion.h"
#include "core/entity/follow/followers.h"
#include "core/entity/step/stored_message.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet::durable {

namespace {

// It waits for one thing at a time: a page, room in the stream, or the end of a pause. So it needs no lock.
class Follower final : public RefCounted {
  public:
    Follower(Ref entity, OwnedEnvelope request, FollowFields cursor)
        : entity_(std::move(entity)), request_(std::move(request)), cursor_(std::move(cursor)) {}

    void ask() {
        const AskOptions options =
            AskOptions(Followers::kLongestWait + 10 * kSecond, request_->sender()).without_caller();
        const auto done = [self = Ptr<Follower>(this)](const Status &status, Envelope *page) {
            page ? self->take(OwnedEnvelope(page)) : self->recover(status);
        };
        if (stream().status() != Code::OK) {
            return;
        }
        const auto sent = Ask::send(system(), *entity_, types::follow, encode_fields(cursor_), options, {}, done);
        if (!sent.ok()) {
            fail(sent.status());
        }
    }

  private:
    System &system() const { return entity_->system(); }
    Call &stream() const { return *request_->sender()->call(); }

    void fail(const Status &status) const {
        if (stream().status() == Code::OK) {
            Ask::fail(*request_, status.code(), status.message(), nullptr);
        }
    }

    // Until the first page, a timeout can mean that the name is wrong, and its text says so.
    void recover(const Status &error) {
        const bool can_pass = PostRepeater::can_pass(error.code(), !cursor_.continues) ||
                              (error.code() == Code::TIMEOUT && cursor_.continues);
        if (!can_pass || system().guardians().closing()) {
            return fail(can_pass ? Status(Code::CLOSED, "the system was closed")
                                 : Status(error.code(), error.message()));
        }
        const auto due = [](RefCounted &object, int64_t, uint64_t) { static_cast<Follower &>(object).ask(); };
        const Nanos pause = std::min(20 * kMillisecond << std::min(failures_++, 6), kSecond);
        system().timers().schedule(timer_, pause, {due, Ptr<RefCounted>(this)});
    }

    void take(OwnedEnvelope reply) {
        MOTET_ASSERT(!page_ && items_.empty());  // the stream has got all of the page before
        std::optional<FollowPage> page =
            reply->type() == types::follow_page ? decode<FollowPage>(reply->payload()) : std::nullopt;
        type_ = page && !page->items.empty() ? learn_type(page->type) : 0;
        if (!page || (!page->items.empty() && type_ < types::first_user)) {
            return fail({Code::MALFORMED, "the host of " + entity_->path() + " has sent a page that cannot be read"});
        }
        cursor_.after = page->after;
        cursor_.mark = page->mark;
        cursor_.continues = true;
        failures_ = 0;
        page_ = std::move(reply);
        items_.assign(page->items.rbegin(), page->items.rend());
        pass_on();
    }

    void pass_on() {
        for (; !items_.empty(); items_.pop_back()) {
            const Code code = stream().send(type_, items_.back(), nullptr, request_->trace());
            if (code == Code::QUEUE_FULL) {
                return stream().wait(0, Call::Until::writable, [self = Ptr<Follower>(this)](Code) { self->pass_on(); });
            }
            if (code != Code::OK) {
                return;
            }
        }
        page_ = nullptr;
        ask();
    }

    const Ref entity_;
    const OwnedEnvelope request_;
    FollowFields cursor_;
    OwnedEnvelope page_;
    std::vector<Bytes> items_;  // of that page, the next one last
    TypeId type_ = 0;
    int failures_ = 0;
    Timer timer_;
};

}  // namespace

void follow(Ref entity, Envelope *request) {
    OwnedEnvelope own(request);
    std::optional<FollowFields> fields = decode<FollowFields>(own->payload());
    if (!fields) {
        Ask::fail(*own, Code::INVALID, "a Follow has the text `what`, and can have `after` and `task`", nullptr);
        return;
    }
    hold_ask(*own);
    make_counted<Follower>(std::move(entity), std::move(own), std::move(*fields))->ask();
}

}  // namespace motet::durable
