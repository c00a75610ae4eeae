#include "core/features/durable/store_report.h"

#include <algorithm>

namespace motet::durable {

Nanos StoreReport::wait(Nanos now) const {
    return std::max<Nanos>(now - (error.empty() ? busy_since.value_or(now) : failing_since), 0);
}

std::string StoreReport::trouble(Nanos now) const {
    constexpr Nanos kSlowAfter = 5 * kSecond;
    if (!error.empty()) {
        return "the store " + name + " fails: " + error;
    }
    if (!rival.empty()) {
        return rival;
    }
    return wait(now) < kSlowAfter
               ? ""
               : "the store " + name + " has not answered for " + std::to_string(wait(now) / kSecond) + " s";
}

void StoreReport::add_problems(Nanos now, std::vector<Problem> &problems) const {
    if (const std::string text = trouble(now); !text.empty()) {
        problems.push_back({"store", "durable actors wait, because " + text, {}, wait(now)});
    }
    if (!unhosted.empty()) {
        problems.push_back({"unhosted", unhosted});
    }
    problems.insert(problems.end(), waiting.problems.begin(), waiting.problems.end());
    if (parked > 0) {
        problems.push_back({"parked", "the store " + name + " has " + std::to_string(parked) +
                                          (parked == 1 ? " parked message" : " parked messages") +
                                          "; `motet state parked` shows the errors"});
    }
}

}  // namespace motet::durable
