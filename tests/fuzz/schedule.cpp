// The schedule of a reminder, after the present (4 bytes, in seconds) and the due time of its row (8 bytes).
#include "core/durable/schedule/schedule.h"

#include "core/local/message/wire_bytes.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(schedule, data, size) {
    using namespace motet;
    using fuzz::require;
    wire::ByteReader reader({data, size});
    const store::Millis now = (store::Millis{reader.number<uint32_t>()} + 1) * 1000;
    const auto due = static_cast<store::Millis>(reader.number<uint64_t>());
    if (reader.failed()) {
        return;
    }
    const std::string_view schedule = fuzz::as_text(data, size).substr(12);
    const Result<durable::FirstTime> first = durable::first_time(schedule, now);
    require(!first.ok() || (first.value().due >= now && first.value().due != store::kParked),
            "a new reminder is neither late nor parked");
    const Result<store::Millis> next = durable::next_time(schedule, due, now);
    require(next.ok() == (first.ok() && first.value().repeats), "a schedule that was accepted repeats for ever");
    require(!next.ok() || next.value() > now, "the next time is in the future");
}
