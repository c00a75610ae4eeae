// Schedule: when a reminder is due. See docs/reminders.md.
//
//     context().remind("statement", context().self<Account>().call<&Account::send_statement>(),
//                      motet::cron("0 6 1 * *", "Europe/Berlin"));
#pragma once

#include <motet/duration.hpp>

#include <chrono>
#include <string>

namespace motet {

// The following functions make one, and EntityContext::remind() checks it. Times are rounded up to milliseconds.
// Several missed times cause one call.
struct Schedule {
    std::string text;  // as for motet_step_remind()
};

// Once, after a delay.
inline Schedule after(Duration delay) { return {"after " + std::to_string(delay.milliseconds()) + "ms"}; }

// Once, at a time. One in the past is due at once.
template <class Unit> Schedule at(std::chrono::time_point<std::chrono::system_clock, Unit> time) {
    return {"at " + std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time.time_since_epoch()).count()) +
            "ms"};
}

// Again and again, first after one interval.
inline Schedule every(Duration interval) { return {"every " + std::to_string(interval.milliseconds()) + "ms"}; }

// At the times of a cron expression: minute, hour, day, month and weekday. zone: a name of the IANA database.
inline Schedule cron(const std::string &expression, const std::string &zone) {
    return {"cron " + expression + " " + zone};
}

// Whenever a node takes the actor over. So an entity starts without another call.
inline Schedule on_start() { return {"start"}; }

}  // namespace motet
