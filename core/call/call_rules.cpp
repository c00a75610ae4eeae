#include "core/call/call_rules.h"

#include <algorithm>

#include "core/call/call_keys.h"
#include "core/call/deferral.h"
#include "core/call/post_repeater.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/lifecycle/guardians.h"

namespace motet {

namespace {

// A deferred call is last sent so early that its failure arrives in time. A timeout could not say that it has not run.
bool repeats_after(const Envelope &failure, Ask &ask, PostRepeater *repeater) {
    constexpr Nanos kForAnswer = 250 * kMillisecond, kShortest = 50 * kMillisecond;
    if (!repeater && !ask.has_caller) {
        return false;
    }
    const Status error = decode_failure(failure.payload());
    const std::optional<int64_t> copy = repeater ? repetition_in(failure.payload()) : std::nullopt;
    const auto awaits_later_copy = [&] { return copy && repeater->awaits_later_copy(error, *copy); };
    if (!is_deferral(error) && !returns_call(failure)) {
        return is_stored_failure(failure.payload()) ? awaits_later_copy() : repeater && repeater->overcomes(error);
    }
    const Nanos pause = std::min(std::clamp((ask.system().clock().mono() - ask.start()) / 4, kShortest, kSecond),
                                 ask.time_left() - kForAnswer);
    if (pause < kShortest || ask.system().guardians().closing()) {
        return awaits_later_copy();
    }
    if (repeater) {
        return repeater->postpone(error, pause);
    }
    ask.came_back();
    return repeat_deferred(failure, ask, ask.target(), ask.type(), pause);
}

// Wraps a call of repeated work, a call with an idempotency key, or one that is both.
class KeyedCall final : public AskWrapper {
  public:
    KeyedCall(Ask &ask, std::unique_ptr<CallKeys::Lease> lease, Ptr<PostRepeater> repeater)
        : ask_(ask), lease_(std::move(lease)), repeater_(std::move(repeater)) {}

    void start(Ref ask) override {
        if (repeater_) {
            repeater_->start(std::move(ask), [this] { return !ask_.holders().empty(); });
        }
    }

    Envelope *take_reply(Envelope *reply) override {
        reply = lease_ ? lease_->take_reply(reply) : reply;
        if (reply->type() != types::failure || !repeats_after(*reply, ask_, repeater_.get())) {
            return reply;
        }
        reply->destroy();
        return nullptr;
    }

    bool overcomes(const Status &error) override { return repeater_ && repeater_->overcomes(error); }

    void end(Code result) override {
        if (repeater_) {
            repeater_->stop();
        }
        if (lease_) {
            lease_->end(result == Code::OK || result == Code::REFUSAL);
        }
    }

    std::string type() const override { return repeater_ ? repeater_->type() : ""; }
    std::string explain() const override { return repeater_ ? repeater_->explain() : ""; }

  private:
    Ask &ask_;  // it owns this
    const std::unique_ptr<CallKeys::Lease> lease_;
    const Ptr<PostRepeater> repeater_;
};

// Gives a post with an idempotency key its CallHashes, unless it has them.
void add_hashes(const CallRules &rules, Envelope *&question) {
    std::optional<PostFields> post = decode<PostFields>(question->payload());
    if (!post || post->id.empty() || post->arguments != 0) {
        return;
    }
    const CallHashes hashes = rules.hashes_of(post->type, post->payload);
    post->signature = hashes.signature;
    post->arguments = hashes.arguments;
    if (Envelope *complete = question->copy_with(encode_post(*post))) {
        std::exchange(question, complete)->destroy();
    }
}

}  // namespace

Status CallRules::admit(TypeId of_class, const Envelope &message) const {
    auto [refusal, wait] = check(of_class, message, false);
    return std::move(refusal).with(wait == CallCheck::Wait::no ? Reason::none : Reason::given_back);
}

bool CallRules::give_back(const Envelope &message, const Status &why, const ActorRef &by) const {
    return defer_call(message, deferral(why.code(), why.message()), by);
}

// Each scope is a CallKeys.
Ptr<AskWrapper> CallRules::wrap(Ask &ask, Envelope *&question, AskScope *scope) const {
    auto lease = scope ? static_cast<CallKeys *>(scope)->lease(*this, ask.target(), *question) : nullptr;
    if (lease) {
        question = lease->sign(question);
    }
    Ptr<PostRepeater> repeater;
    if (question->type() == types::post) {
        add_hashes(*this, question);
        repeater = PostRepeater::of(ask.target(), *question, ask.timeout());
    }
    return lease || repeater ? Ptr<AskWrapper>::adopt(new KeyedCall(ask, std::move(lease), std::move(repeater)))
                             : nullptr;
}

bool CallRules::repeats(Ask &ask, const Envelope &failure) const { return repeats_after(failure, ask, nullptr); }

// A post whose caller waits for the reply is a call with an idempotency key.
bool CallRules::awaits_handler(const Envelope &question) const {
    const auto post = question.type() == types::post ? decode<PostFields>(question.payload()) : std::nullopt;
    return !post || post->wants_reply;
}

}  // namespace motet
