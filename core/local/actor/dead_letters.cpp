#include "core/local/actor/dead_letters.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/drain.h"
#include "core/local/actor/method_rules.h"
#include "core/local/actor/path.h"
#include "core/local/actor/run_span.h"
#include "core/local/actor/system.h"

namespace motet {

static std::string reason(Code cause, uint64_t limit, std::string_view why) {
    return (why.empty() ? code_text(cause) : std::string(why)) +
           (limit == 0 ? "" : ": " + std::to_string(limit) + " bytes are allowed");
}

Code DeadLetters::take(Envelope *envelope, Code cause, const ActorRef &target, uint64_t limit, std::string_view why,
                       Reason detail) noexcept {
    if (target.awaits_answer() && envelope->type() != types::failure) {  // the answer is lost, and no other will come
        const char *type = system_.types().name(envelope->type());
        Ask::fail(&target, envelope->trace(), code_retriable(cause) ? Code::TRANSPORT : cause,  // its handler has run
                  "the answer, a " + std::string(type ? type : "message") + " of " +
                      std::to_string(envelope->payload().size()) + " bytes, was lost: " + reason(cause, limit, why),
                  envelope->sender());
    }
    if (cause == Code::UNHANDLED || cause == Code::TYPE_MISMATCH) {
        system_.monitor().note_error(target, *envelope, cause, why);
    }
    if (cause == Code::STOPPED) {
        Drain::note_unhandled(*envelope, target);
    }
    return take(envelope, cause, target.public_path(), limit, why, nullptr, detail);
}

void DeadLetters::decline(Envelope *envelope, Code code, const ActorRef &handler, std::string_view text) noexcept {
    if (code != Code::REFUSAL) {
        take(envelope, code, handler, 0, text);
        return;
    }
    system_.monitor().note_error(handler, *envelope, code, text);
    if (envelope->sender() && envelope->sender()->is_ask()) {
        Ask::fail(*envelope, code, text.empty() ? code_text(code) : text, &handler);
        envelope->destroy();
    } else {
        take(envelope, Code::UNHANDLED, handler.public_path(), 0, "its handler has refused it: " + std::string(text));
    }
}

// An Identify or Flush for a missing or forbidden actor gets its answer without a sender. Returns false for other
// messages.
static bool answer_for_missing(const Envelope &question) {
    if ((question.type() != types::identify && question.type() != types::flush) || !question.sender()) {
        return false;
    }
    const TypeId type = question.type() == types::flush ? types::flushed : types::actor_identity;
    if (Envelope *answer = Envelope::make(type, question.payload(), nullptr, question.trace())) {
        hold(question.sender())->deliver(answer);
    }
    return true;
}

// The protocols of the engine expect that packets are lost. An ask that has ended needs no failure or end either.
static bool is_expendable(TypeId type, const char *name) {
    return type == types::check || type == types::durable_start || type == types::failure ||
           type == types::stream_end || is_protocol(type) ||
           ((type == 0 || type >= types::first_user) && name && is_engines(name));
}

// Returns the receiver of a message as its sender knows it. One for an entity can end at any proxy on its way, or at
// the path that the entity has in a frame.
static std::string public_target(const Envelope &message, const std::string &place) {
    std::string target = without_proxies(place);
    if (const std::string_view entity = addressed_entity(message);
        !entity.empty() &&
        target.substr(0, target.find('#')).ends_with(host_path(entity.substr(0, entity.find('/'))))) {
        return std::string(entity);
    }
    if (target.find(kEntitiesPrefix) != std::string::npos) {
        if (const Result<ActorPath> path = ActorPath::parse(target); path.ok() && path.value().is_entity()) {
            return path.value().elements[1] + '/' + path.value().elements[2];
        }
    }
    return target;
}

// Leaves out the proxies of entities. They are hops only of messages that have waited there.
static Hops public_hops(const Envelope &message) {
    Hops hops = message.hops();
    const auto is_proxy = [](const std::string &hop) {
        const std::string shown = without_proxies(hop);
        return shown != hop && shown.find("/user/") != std::string::npos;
    };
    hops.all -= static_cast<uint16_t>(std::erase_if(hops.first, is_proxy));
    std::ranges::transform(hops.first, hops.first.begin(), without_proxies);
    return hops;
}

Code DeadLetters::take(Envelope *envelope, Code cause, const std::string &place, uint64_t limit, std::string_view why,
                       const char *type, Reason detail) noexcept {
    if (cause == Code::STOPPED && answer_for_missing(*envelope)) {
        envelope->destroy();
        return Code::OK;
    }
    if (cause == Code::UNTRUSTED) {
        (void)answer_for_missing(*envelope);
    }
    const char *const name = type ? type : system_.types().name(envelope->type());
    if (cause != Code::UNTRUSTED && is_expendable(envelope->type(), name)) {
        envelope->destroy();
        return cause;
    }
    const std::string target = public_target(*envelope, place);
    // A timeout races with the timer of the ask, so its text begins like that of Ask::time_out().
    const std::string ask =
        call_or_ask(envelope->sender() ? system_.extensions().methods() : nullptr, envelope->type()) +
        (name && cause == Code::TIMEOUT ? " of " + std::string(name) : "");
    const bool is_reported = envelope->type() != types::dead_letter;  // a stopped subscriber must not cause a chain
    const DeadLetterBody body{cause,
                              name ? name : "unknown",
                              target,
                              envelope->sender() ? envelope->sender()->public_path() : "",
                              envelope->payload().size(),
                              envelope->trace(),
                              public_hops(*envelope),
                              limit};
    if (is_reported) {  // in this order, so that the failure implies the count, and the count implies the entry
        keep(body);
        count(cause, 1);
    }
    Ask::fail(envelope->sender(), envelope->trace(), cause, ask + " to " + target + ": " + reason(cause, limit, why),
              nullptr, detail);
    if (is_reported) {
        system_.monitor().note_lost(cause, target, body.type);
        if (!is_attempt(*envelope)) {
            log(body, why);
        }
        publish(body);
    }
    envelope->destroy();
    return cause == Code::STOPPED && system_.asks().is_closed() ? Code::CLOSED : cause;  // as for an ask
}

void DeadLetters::keep(const DeadLetterBody &body) {
    std::lock_guard lock(mutex_);
    recent_.push_back(body);
    if (recent_.size() > static_cast<size_t>(settings_.history_size)) {
        recent_.pop_front();
    }
}

void DeadLetters::publish(const DeadLetterBody &body) {
    if (system_.events().has_subscribers(types::dead_letter)) {
        system_.events().publish(types::dead_letter, encode_dead_letter(body), nullptr, body.trace);
    }
}

void DeadLetters::count(Code cause, uint64_t number) {
    std::lock_guard lock(mutex_);
    counts_[cause] += number;
}

// ", by way of /user/a, /user/b and 3 more"
static std::string describe_hops(const Hops &hops) {
    std::string text;
    for (const std::string &hop : hops.first) {
        text += (text.empty() ? ", by way of " : ", ") + hop;
    }
    const size_t more = hops.all - std::min<size_t>(hops.all, hops.first.size());
    return more == 0 ? text : text + (text.empty() ? ", by way of " : " and ") + std::to_string(more) + " more";
}

void DeadLetters::log(const DeadLetterBody &body, std::string_view why) {
    const std::string group = "dead letters with cause " + std::string(code_name(body.cause));
    const std::string subject = body.type + " to " + body.target;
    const std::optional<std::string> addition = system_.log().admit(
        LogLevel::info, {group, subject, settings_.log_count, settings_.log_pause}, system_.clock().mono());
    if (!addition) {
        return;
    }
    std::string text = "dead letter, cause " + std::string(code_name(body.cause)) + ": " + body.type + " of " +
                       std::to_string(body.size) + " bytes" +
                       (body.limit == 0 ? "" : ", of which " + std::to_string(body.limit) + " are allowed,") +
                       " from " + (body.sender.empty() ? "no sender" : body.sender) + " to " + body.target +
                       describe_hops(body.hops);
    if (!body.trace.none()) {
        text += ", trace " + trace_id_hex(body.trace);
    }
    if (!why.empty()) {
        text += ": " + std::string(why);
    }
    system_.log().info(text + *addition);
}

std::map<Code, uint64_t> DeadLetters::counts() const {
    std::lock_guard lock(mutex_);
    return counts_;
}

std::deque<DeadLetterBody> DeadLetters::recent() const {
    std::lock_guard lock(mutex_);
    return recent_;
}

}  // namespace motet
