#include "core/features/worker/worker_health.h"

#include <algorithm>

namespace motet {

static std::string in_milliseconds(Nanos time) { return std::to_string(time / kMillisecond) + " ms"; }

WorkerHealth::WorkerHealth(const WorkerSettings &settings, double chance)
    : settings_(settings),
      max_messages_(settings.max_messages +
                    static_cast<int64_t>(static_cast<double>(settings.max_messages) * chance / 10)) {}

// A longer step is a pause of this process. The worker may have been paused with it.
void WorkerHealth::advance(Nanos now) {
    silence_ += now_ < 0 ? 0 : std::min(now - now_, 2 * settings_.heartbeat_interval());
    now_ = now;
}

void WorkerHealth::on_heartbeat(const WorkerHeartbeat &heartbeat, int64_t given) {
    const bool is_missing = heartbeat.arrived < given && heartbeat.arrived == last_.arrived;
    missing_ = is_missing ? missing_ + silence_ : 0;
    silence_ = 0;
    last_ = heartbeat;
}

std::string WorkerHealth::failure() const {
    if (settings_.heartbeat_timeout > 0 && silence_ >= settings_.heartbeat_timeout) {
        return "it has sent no heartbeat within process.heartbeat-timeout, " +
               in_milliseconds(settings_.heartbeat_timeout);
    }
    if (settings_.handler_timeout > 0 && last_.handler_age >= settings_.handler_timeout &&
        !(settings_.spares_awaited && last_.is_awaited)) {
        return settings_.spares_awaited
                   ? "a task has exceeded tasks.attempt-timeout, and has not obeyed its cancel"
                   : "a handler or the producer of a stream has not returned within process.handler-timeout, " +
                         in_milliseconds(settings_.handler_timeout);
    }
    return missing_ >= kArrivalTimeout ? "a message has not reached it within " + in_milliseconds(kArrivalTimeout) : "";
}

// A process that has handled nothing is not worn, because its successor would be as large.
std::string WorkerHealth::wear() const {
    if (max_messages_ > 0 && ended_ >= max_messages_) {
        return "it has reached process.max-messages, " + std::to_string(settings_.max_messages);
    }
    if (settings_.max_memory > 0 && last_.memory > settings_.max_memory && ended_ > 0) {
        return "it has " + std::to_string(last_.memory) + " bytes of memory, and process.max-memory is " +
               std::to_string(settings_.max_memory);
    }
    return {};
}

}  // namespace motet
