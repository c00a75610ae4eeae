#include "core/features/ticket/ticket_actor.h"

#include <map>

#include "core/features/ticket/end_estimate.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"

namespace motet {

namespace {

class TicketActor final : public Behavior {
  public:
    TicketActor(Cell &self, Ptr<Tickets> tickets)
        : self_(self), tickets_(std::move(tickets)), timeout_(self.system().config().duration("trace.ticket-timeout")) {
    }

    Code receive(Context &context, const Envelope &envelope) override;

  private:
    static constexpr int64_t kTick = 1;  // a timer
    static constexpr Nanos kFirstPause = kSecond;
    static constexpr Nanos kLongestPause = 16 * kSecond;
    static constexpr size_t kMaxBytes = size_t{4} << 20;  // of the waiting finishes, which share the control lane
    static constexpr size_t kEntrySize = 512;

    // One FinishSpan that waits for the home.
    struct Finish {
        FinishRequest request;
        ByteVector body;  // of the request
        Ref home;
        Ref sender;  // gets the result; optional
        TraceContext trace;
        Now end;  // of the span: when the request arrived
        EndEstimate estimate = {};
        Nanos pause = kFirstPause;
        Nanos next_question = 0;
    };
    using Finishes = std::map<uint64_t, Finish>;  // by their secret numbers

    static size_t size_of(Bytes body) { return kEntrySize + 2 * body.size(); }
    Status begin(const Envelope &envelope, const TraceContext &trace);
    void ask_home(Finishes::value_type &entry);
    void on_question(Context &context, const Envelope &envelope);
    void on_answer(Context &context, const Envelope &envelope);
    void on_lost(const ActorRef &home);
    void on_tick();
    Finishes::iterator complete(Finishes::iterator entry, const Result<ByteVector> &result);
    void report(const ActorRef *sender, const TraceContext &trace, const Result<ByteVector> &result) const;
    void schedule();

    Cell &self_;
    const Ptr<Tickets> tickets_;
    const Nanos timeout_;
    Finishes finishes_;
    size_t bytes_ = 0;
    std::map<std::string, Ref> watched_;  // homes that have not answered in time, by their paths
    Nanos next_tick_ = INT64_MAX;
};

Code TicketActor::receive(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::finish_span:
        if (Status begun = begin(envelope, context.trace()); !begun.ok()) {
            report(envelope.sender(), context.trace(), std::move(begun));
        }
        break;
    case types::ticket_question:
        on_question(context, envelope);
        break;
    case types::ticket_answer:
        on_answer(context, envelope);
        break;
    case types::terminated:
        on_lost(*envelope.sender());
        break;
    case types::check:
    case types::post_restart:
        on_tick();
        break;
    default:
        return Code::UNHANDLED;
    }
    schedule();
    return Code::OK;
}

Status TicketActor::begin(const Envelope &envelope, const TraceContext &trace) {
    System &system = self_.system();
    const Now now = system.clock().now();
    const Bytes body = envelope.payload();
    Result<FinishRequest> request = FinishRequest::decode(body);
    if (!request.ok()) {
        return std::move(request.status());
    }
    if (bytes_ + size_of(body) > kMaxBytes) {
        return Status(Code::QUEUE_FULL, "FinishSpan: " + std::to_string(finishes_.size()) +
                                            " others wait for the nodes that started their spans; they can take " +
                                            std::to_string(kMaxBytes) + " bytes");
    }
    Result<Ref> home = system.resolve(request.value().ticket.home);
    if (!home.ok()) {
        return std::move(home.status());
    }
    Finish finish{std::move(request.value()),
                  ByteVector(body.begin(), body.end()),
                  std::move(home.value()),
                  hold(envelope.sender()),
                  trace,
                  now};
    const auto entry = finishes_.emplace(system.secret_number(), std::move(finish)).first;
    bytes_ += size_of(body);
    ask_home(*entry);
    return {};
}

void TicketActor::ask_home(Finishes::value_type &entry) {
    Finish &finish = entry.second;
    const Nanos now = self_.system().clock().mono();
    TicketQuestion question{.key = finish.request.ticket.key, .finish = entry.first, .asked = now - finish.end.mono};
    if (finish.estimate.is_settled()) {
        question.duration = finish.estimate.duration();
        question.uncertainty = finish.estimate.uncertainty();
        question.request = finish.body;
    }
    finish.next_question = now + finish.pause;
    (void)finish.home->tell(types::ticket_question, question.encode(), &self_, {});
}

void TicketActor::on_question(Context &context, const Envelope &envelope) {
    const std::optional<TicketQuestion> question = TicketQuestion::decode(envelope.payload());
    const std::optional<Address> node = envelope.sender() ? node_in(envelope.sender()->path()) : std::nullopt;
    if (const auto answer = question && node ? tickets_->answer(*question, node->text()) : std::nullopt) {
        (void)context.reply(types::ticket_answer, answer->encode());
    } else {
        context.drop(Code::MALFORMED);
    }
}

void TicketActor::on_answer(Context &context, const Envelope &envelope) {
    std::optional<TicketAnswer> answer = TicketAnswer::decode(envelope.payload());
    if (!answer) {
        context.drop(Code::MALFORMED);
        return;
    }
    const auto entry = finishes_.find(answer->finish);
    if (entry == finishes_.end()) {
        return;  // the answer to a repeated question
    }
    Finish &finish = entry->second;
    EndEstimate &estimate = finish.estimate;
    if (answer->open) {
        const Nanos answered = self_.system().clock().mono() - finish.end.mono;
        if (!estimate.is_settled() && estimate.add(answer->elapsed, answer->asked, answered)) {
            finish.pause = kFirstPause;
            ask_home(*entry);
        }
    } else if (!answer->outcome.ok()) {
        complete(entry, std::move(answer->outcome));
    } else if (estimate.is_settled()) {
        complete(entry, encode_span_finished(estimate.duration(), estimate.uncertainty(), false));
    }
}

void TicketActor::on_lost(const ActorRef &home) {
    std::erase_if(watched_, [&home](const auto &one) { return home.means(*one.second); });
    for (auto entry = finishes_.begin(); entry != finishes_.end();) {
        const Finish &finish = entry->second;
        if (!home.means(*finish.home)) {
            ++entry;
        } else if (Result<Nanos> duration = tickets_->finish_orphan(finish.request, entry->first, finish.end.wall);
                   duration.ok()) {
            entry = complete(entry, encode_span_finished(duration.value(), 0, true));
        } else {
            entry = complete(entry, std::move(duration.status()));
        }
    }
}

void TicketActor::on_tick() {
    next_tick_ = INT64_MAX;
    tickets_->expire();
    const Nanos now = self_.system().clock().mono();
    std::map<std::string, Ref> silent;
    for (auto entry = finishes_.begin(); entry != finishes_.end();) {
        Finish &finish = entry->second;
        if (now - finish.end.mono >= timeout_) {
            entry = complete(entry, Status(Code::TIMEOUT, "FinishSpan: " + finish.home->path() +
                                                              " has not answered within trace.ticket-timeout"));
            continue;
        }
        if (now - finish.end.mono >= kFirstPause) {
            silent.emplace(finish.request.ticket.home, finish.home);
        }
        if (now >= finish.next_question) {
            finish.pause = std::min(2 * finish.pause, kLongestPause);
            ask_home(*entry);
        }
        ++entry;
    }
    for (const auto &[path, home] : watched_) {
        if (!silent.contains(path)) {
            self_.unwatch(*home);
        }
    }
    watched_ = std::move(silent);
    for (const auto &[path, home] : watched_) {
        self_.watch(*home);
    }
}

TicketActor::Finishes::iterator TicketActor::complete(Finishes::iterator entry, const Result<ByteVector> &result) {
    report(entry->second.sender.get(), entry->second.trace, result);
    bytes_ -= size_of(entry->second.body);
    return finishes_.erase(entry);
}

// Sends the body of a SpanFinished, or a failure. A failure that has no receiver is logged.
void TicketActor::report(const ActorRef *sender, const TraceContext &trace, const Result<ByteVector> &result) const {
    const Status &status = result.status();
    System &system = self_.system();
    if (sender && result.ok()) {
        (void)Context::answer(self_, sender, types::span_finished, result.value(), trace);
    } else if (sender) {
        (void)Context::answer(self_, sender, types::failure, encode_failure(status.code(), status.message()), trace);
    } else if (!result.ok()) {
        if (const std::optional<std::string> more = system.log().admit("tickets", system.clock().mono())) {
            system.log().warning("a FinishSpan without a sender has failed: " + status.message() + *more);
        }
    }
}

void TicketActor::schedule() {
    const Nanos now = self_.system().clock().mono();
    const bool is_waiting = !finishes_.empty() || !watched_.empty();
    const Nanos next = std::min(tickets_->deadline(), is_waiting ? now + kFirstPause : INT64_MAX);
    if (next < next_tick_ &&
        self_.timers().start(kTick, {.delay = std::max<Nanos>(next - now, 1)}, types::check, {}, {}).ok()) {
        next_tick_ = next;
    }
}

}  // namespace

Ptr<const Props> ticket_actor_props(Ptr<Tickets> tickets) {
    return Props::internal([tickets = std::move(tickets)](Context &context) {
        return std::make_unique<TicketActor>(context.self(), tickets);
    });
}

}  // namespace motet
