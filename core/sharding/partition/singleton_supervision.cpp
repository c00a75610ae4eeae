#include "core/sharding/partition/singleton_supervision.h"

#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr Backoff kStartBackoff{.least = 100 * kMillisecond, .most = 10 * kSecond};

std::string first_line_of_failure(std::string_view text) {
    constexpr size_t kLongest = 200;
    return std::string(text.substr(0, std::min(text.find('\n'), kLongest)));
}

Ptr<const Props> props_with_supervision(Supervision settings) {
    Ptr<Props> props = make_counted<Props>();
    props->supervision = std::move(settings);
    return props;
}

// Supervisor repeats a failed start only with a backoff and the directive restart. Resume means that the program wants
// the actor to go on, too.
Supervision repeating_starts(Supervision settings) {
    const auto adapt = [](Directive &directive) {
        directive = directive == Directive::resume ? Directive::restart : directive;
    };
    adapt(settings.directive);
    for (auto &[code, directive] : settings.by_code) {
        adapt(directive);
    }
    settings.backoff = settings.backoff.least > 0 ? settings.backoff : kStartBackoff;
    return settings;
}

bool is_failed_start(const SystemMessage &failure) {
    return failure.at == FailedAt::start || failure.at == FailedAt::restart;
}

void note_singleton_problem(System &system, const std::string &path, const std::string &state, Nanos age,
                            Nanos listed_for) {
    system.monitor().note_problem(
        "singletons", path, {ProblemKind::failing, "the singleton " + path + " " + state, {path, path, {}}, age, path},
        listed_for);
}

}  // namespace

std::shared_ptr<const SingletonSupervision> SingletonSupervision::add_to(Props &props, System &system,
                                                                         std::string path) {
    auto own = std::make_shared<SingletonSupervision>(system, std::move(path), props.supervision);
    props.supervision.elsewhere = [own](Cell &actor, const SystemMessage &failure) { own->on_failure(actor, failure); };
    return own;
}

SingletonSupervision::SingletonSupervision(System &system, std::string path, const Supervision &settings)
    : system_(system), path_(std::move(path)), at_work_(props_with_supervision(settings)),
      at_start_(props_with_supervision(repeating_starts(settings))) {}

// Runs in a turn of the proxy, which gets the failure again, with the settings that apply to it.
void SingletonSupervision::on_failure(Cell &actor, const SystemMessage &failure) {
    const Ptr<const Props> &rules = is_failed_start(failure) ? at_start_ : at_work_;
    const bool restarts =
        Supervisor(rules->supervision).decide(failure.code, failure.at).directive == Directive::restart;
    actor.parent()->deliver_system(SystemMessage::certain({.kind = SystemKind::failed,
                                                           .subject = failure.subject,
                                                           .code = failure.code,
                                                           .text = failure.text,
                                                           .is_logged = failure.is_logged,
                                                           .at = failure.at,
                                                           .delay = restarts ? note_restart(actor, failure) : 0,
                                                           .order = failure.order,
                                                           .props = rules,
                                                           .origin = failure.origin,
                                                           .type = failure.type,
                                                           .trace = failure.trace}));
}

// Returns the pause. An actor does not report that it has started, so the problem lasts until the next start has had
// twice the time after which the last one failed.
Nanos SingletonSupervision::note_restart(const Cell &actor, const SystemMessage &failure) {
    constexpr Nanos kUsualOutage = 5 * kSecond;
    constexpr Nanos kUsualStart = 2 * kSecond;
    const Nanos now = system_.clock().mono();
    std::unique_lock lock(mutex_);
    if (!is_failed_start(failure) || outage_.actor != actor.incarnation()) {
        outage_ = {.actor = actor.incarnation(), .since = now, .next_start = now};
    }
    const bool lacks_pause = is_failed_start(failure) && failure.delay == 0;
    const Nanos pause = lacks_pause ? kStartBackoff.delay(outage_.failed_starts++, 0) : failure.delay;
    if (pause == 0) {
        return 0;
    }
    outage_.until = now + pause + kUsualStart + 2 * std::max<Nanos>(now - outage_.next_start, 0);
    outage_.next_start = now + pause;
    outage_.failure = first_line_of_failure(failure.text);
    const Outage outage = outage_;
    lock.unlock();
    if (outage.next_start - outage.since >= kUsualOutage) {
        note_singleton_problem(system_, path_, "is down until its next start, because it has failed: " + outage.failure,
                               now - outage.since, outage.until - now);
    }
    return pause;
}

std::string SingletonSupervision::describe_wait(bool in_detail) const {
    const Nanos now = system_.clock().mono();
    const std::lock_guard lock(mutex_);
    return now < outage_.until ? "has failed and starts again" + (in_detail ? ": " + outage_.failure : "") : "";
}

void note_absent_singleton(System &system, const std::string &path, std::string_view failure) {
    constexpr Nanos kForEver = 3600 * kSecond * 24 * 365 * 50;
    note_singleton_problem(system, path,
                           "is down until its node spawns it again or leaves: " + first_line_of_failure(failure), 0,
                           failure.empty() ? 0 : kForEver);
}

}  // namespace motet
