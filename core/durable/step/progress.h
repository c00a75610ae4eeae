// How the node that runs a task tells its entity of the progress. It asks the entity with a Progress whenever it has
// new items, one ask at a time, and at least every kProgressPause. The answer says how many items the partition has. So
// a partition that has moved gets all of them again, and the store needs none.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/local/message/message.h"

namespace motet::durable {

constexpr Nanos kProgressPause = 500 * kMillisecond;
constexpr size_t kMaxProgressBytes = size_t{15} << 20;  // of one task

struct Progress {
    std::string_view task;  // its name
    std::string_view type;  // of its call
    uint64_t serial = 0;    // random, and new for each start
    int64_t started = 0;    // the time of that start, in milliseconds
    int64_t run = 0;        // rises each time that its handler begins again
    uint64_t first = 0;     // how many items come before these
    std::vector<Bytes> items;
    bool is_withdrawn = false;  // the task was canceled, or will run again

    static constexpr std::string_view names[] = {"task", "type",  "serial", "started",
                                                 "run",  "first", "items",  "withdrawn"};
    auto fields(auto use) { return use(task, type, serial, started, run, first, items, is_withdrawn); }
};

// It has the same type as its question.
struct ProgressAnswer {
    uint64_t count = 0;
    bool has_ended = false;  // the entity has canceled or replaced the task, or has handled its outcome

    static constexpr std::string_view names[] = {"count", "ended"};
    auto fields(auto use) { return use(count, has_ended); }
};

}  // namespace motet::durable
