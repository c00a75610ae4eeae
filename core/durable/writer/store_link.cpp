#include "core/durable/writer/store_link.h"

#include <algorithm>
#include <utility>

namespace motet::durable {

StoreLink::StoreLink(System &system, WriterQueue &queue, store::Store &connection, Pool &pool, Jobs &jobs)
    : store(connection), system_(system), queue_(queue), pool_(pool), jobs_(jobs) {
    report.name = store.name();
    queue_.set_report(report);
}

Status StoreLink::open() {
    if (is_open_) {
        return {};
    }
    Result<std::string> id = store.open(system_.name());
    is_unusable_ = report.id.empty() && id.status().code() == Code::INCOMPATIBLE;
    if (!id.ok()) {
        return std::move(id.status());
    }
    if (!report.id.empty() && id.value() != report.id) {
        return {Code::INCOMPATIBLE, "it has the id " + id.value() + ", but had " + report.id +
                                        " before; bring that store back, or restart the node to use this one"};
    }
    if (report.id.empty()) {
        system_.log().info("durable entities use the store " + report.name);
    }
    report.id = std::move(id.value());
    queue_.set_report(report);  // before any actor runs
    pool_.renew(report.id);     // its connections may lead to a server that was replaced
    is_open_ = true;
    return {};
}

void StoreLink::take_answers(bool is_between_batches) {
    const Status status = jobs_.take_answers(is_between_batches);
    if (const std::optional<Nanos> time = jobs_.take_routine_time(); time && status.ok()) {
        report.latency.add(*time, system_.clock().mono());
    }
    if (!status.ok()) {
        const Nanos now = system_.clock().mono();
        report.jobs.note(status.message(), now);
        ++report.errors;
        if (const std::optional<std::string> more = system_.log().admit("store jobs", now)) {
            system_.log().warning("a request to the store " + report.name + " has failed: " + status.message() + *more);
        }
    }
}

// An idle node asks the store only through its routine jobs, so these must tell that it does not answer.
void StoreLink::set_busy(std::optional<Nanos> since) {
    const std::optional<Nanos> of_routine = jobs_.routine_since();
    report.busy_since = since && of_routine ? std::min(since, of_routine) : since ? since : of_routine;
    queue_.set_report(report);
}

void StoreLink::end_round(const Status &status, Nanos begin) {
    const Nanos now = system_.clock().mono();
    if (status.ok() && report.failures > 0) {
        system_.log().info("the store " + report.name + " works again");
    }
    if (status.ok()) {
        report.failures = 0;
        report.patience = 0;
        report.error.clear();
        report.latency.add(now - begin, now);
    } else {
        const bool is_new = std::exchange(report.error, status.message()) != status.message();
        const bool is_logged = is_new && !is_unusable_;  // the node ends then, and says why
        if (const std::optional<std::string> more = is_logged ? system_.log().admit("store", now) : std::nullopt) {
            system_.log().error("durable entities wait for the store " + report.name + ": " + report.error + *more);
        }
        report.jobs = {};
        report.failing_since = report.failures == 0 ? begin : report.failing_since;
        retry_at_ = now + (10 * kMillisecond << report.failures);
        report.failures = std::min(report.failures + 1, 7);
        is_open_ = false;
        ++report.errors;
    }
    set_busy(std::nullopt);
}

}  // namespace motet::durable
