#include "core/durable/schedule/schedule.h"

#include <algorithm>
#include <bitset>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

#include "core/base/config/value.h"
#include "core/base/text.h"

namespace motet::durable {
namespace {

constexpr store::Millis kEndOfYear9999 = 253'402'300'799'999;
constexpr int kLongestCronPauseDays = 41 * 366;  // February 29 has the same weekday again within 40 years

struct CronField {
    std::string_view name;
    int least;
    int most;
    std::string_view names;  // of the values from the least one
};
constexpr CronField kCronFields[] = {{"minute", 0, 59, ""},
                                     {"hour", 0, 23, ""},
                                     {"day", 1, 31, ""},
                                     {"month", 1, 12, "jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec"},
                                     {"weekday", 0, 7, "sun|mon|tue|wed|thu|fri|sat"}};

struct Cron {
    enum Field { minute, hour, day, month, weekday };
    std::bitset<60> values[5];
    bool needs_both_days = false;  // as in crontab(5): the day or the weekday starts with *
    bool has_fixed_time = false;   // as in cron(8): neither the minute nor the hour has *
    cctz::time_zone zone;
};

Status bad_schedule(std::string_view schedule, const std::string &reason) {
    return {Code::BAD_VALUE, "the schedule " + excerpt(schedule) + " is not valid: " + reason};
}

// Returns what is before and behind the first separator.
std::pair<std::string_view, std::optional<std::string_view>> cut_schedule(std::string_view text,
                                                                          std::string_view separators) {
    const size_t at = text.find_first_of(separators);
    if (at == std::string_view::npos) {
        return {text, std::nullopt};
    }
    return {text.substr(0, at), text.substr(at + 1)};
}

std::string_view take_schedule_word(std::string_view &text) {
    const auto [word, rest] = cut_schedule(trim(text), " \t");
    text = trim(rest.value_or(""));
    return word;
}

std::optional<int64_t> cron_value(const CronField &field, std::string_view text) {
    if (const std::optional<int64_t> number = parse_integer(text)) {
        return *number >= field.least && *number <= field.most ? number : std::nullopt;
    }
    if (text.size() != 3 || field.names.empty()) {
        return std::nullopt;
    }
    const std::optional<int> position = find_choice(field.names, folded(text));
    return position ? std::optional<int64_t>(field.least + *position) : std::nullopt;
}

bool add_cron_range(const CronField &field, std::string_view text, std::bitset<60> &values) {
    const auto [range, step_text] = cut_schedule(text, "/");
    const auto [from, to] = cut_schedule(range, "-");
    const int64_t step = step_text ? parse_integer(*step_text).value_or(0) : 1;
    const int64_t first = range == "*" ? field.least : cron_value(field, from).value_or(-1);
    int64_t last = range == "*" || step_text ? field.most : first;
    if (to) {
        last = cron_value(field, *to).value_or(-1);
    }
    if (field.name == "weekday" && first > 0 && last == 0) {
        last = 7;  // sat-sun
    }
    if (first < 0 || last < first || step < 1 || step > field.most + 1) {
        return false;
    }
    for (int64_t value = first; value <= last; value += step) {
        values.set(static_cast<size_t>(value));
    }
    return true;
}

// cctz opens a name as a file. This excludes each path outside its folder, and "localtime", which differs by machine.
bool is_zone_name(std::string_view name) {
    constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/";
    return !name.empty() && name.size() <= 64 && name[0] >= 'A' && name[0] <= 'Z' &&
           name.find_first_not_of(kAllowed) == std::string_view::npos;
}

// cctz remembers each name that it has failed to load. It knows a zone that was installed since then by its path.
bool load_zone(const std::string &name, cctz::time_zone &zone) {
    if (cctz::load_time_zone(name, &zone)) {
        return true;
    }
    const char *folder = std::getenv("TZDIR");
    std::error_code error;
    const std::filesystem::path file =
        std::filesystem::absolute(folder != nullptr && *folder != '\0' ? folder : "/usr/share/zoneinfo", error) / name;
    return std::filesystem::is_regular_file(file, error) && cctz::load_time_zone(file.string(), &zone);
}

Result<Cron> parse_cron(std::string_view schedule, std::string_view text) {
    std::string_view words[6];
    for (std::string_view &word : words) {
        word = take_schedule_word(text);
    }
    if (words[5].empty() || !text.empty()) {
        return bad_schedule(schedule, "cron needs minute, hour, day, month, weekday and a time zone, such as "
                                      "\"0 6 1 * *\" and \"Europe/Berlin\"");
    }
    Cron cron;
    for (size_t i = 0; i < 5; ++i) {
        const CronField &field = kCronFields[i];
        for (std::optional<std::string_view> list = words[i]; list;) {
            const auto [item, rest] = cut_schedule(*list, ",");
            if (!add_cron_range(field, item, cron.values[i])) {
                return bad_schedule(schedule, "its " + std::string(field.name) + " is " + excerpt(words[i]) +
                                                  "; use *, " + std::to_string(field.least) + " to " +
                                                  std::to_string(field.most) +
                                                  (field.names.empty() ? "" : ", a name of three letters") +
                                                  ", a list (1,3), a rising range (1-5) or steps (*/2)");
            }
            list = rest;
        }
    }
    if (cron.values[Cron::weekday][0]) {
        cron.values[Cron::weekday].set(7);
    }
    cron.needs_both_days = words[Cron::day].starts_with('*') || words[Cron::weekday].starts_with('*');
    cron.has_fixed_time = !words[Cron::minute].contains('*') && !words[Cron::hour].contains('*');
    if (!is_zone_name(words[5]) || !load_zone(std::string(words[5]), cron.zone)) {
        return bad_schedule(schedule, "this machine has no time zone " + excerpt(words[5]) +
                                          "; use UTC, or a name such as Europe/Berlin, which needs the package tzdata");
    }
    return cron;
}

bool cron_has(const Cron &cron, Cron::Field field, int value) { return cron.values[field][static_cast<size_t>(value)]; }

bool cron_has_day(const Cron &cron, cctz::civil_day day) {
    const bool by_date = cron_has(cron, Cron::day, day.day());
    const bool by_weekday = cron_has(cron, Cron::weekday, static_cast<int>(cctz::get_weekday(day)) + 1);
    return cron_has(cron, Cron::month, day.month()) &&
           (cron.needs_both_days ? by_date && by_weekday : by_date || by_weekday);
}

using CronInstant = cctz::time_point<cctz::seconds>;

// Returns when a matching local time runs after start, if it does. This is the rule of cron(8) in Debian: if the clocks
// change by less than three hours, a fixed time runs once, at the end of the gap or in the first pass. All other
// schedules follow the clock, so they run in both passes, and not in a gap.
std::optional<CronInstant> cron_run_of(const Cron &cron, cctz::civil_minute time, CronInstant start) {
    const cctz::time_zone::civil_lookup found = cron.zone.lookup(time);
    const bool runs_once = cron.has_fixed_time && std::chrono::abs(found.post - found.pre) < std::chrono::hours(3);
    if (found.kind == cctz::time_zone::civil_lookup::SKIPPED) {
        return runs_once ? std::optional(found.trans) : std::nullopt;
    }
    if (found.pre > start) {
        return found.pre;
    }
    return !runs_once && found.post > start ? std::optional(found.post) : std::nullopt;
}

// Returns the run of the first local time from this one that has a run after start.
std::optional<CronInstant> find_cron_run(const Cron &cron, cctz::civil_minute time, CronInstant start) {
    for (const cctz::civil_day end = cctz::civil_day(time) + kLongestCronPauseDays; time < end;) {
        if (!cron_has_day(cron, cctz::civil_day(time))) {
            time = cctz::civil_day(time) + 1;
        } else if (!cron_has(cron, Cron::hour, time.hour())) {
            time = cctz::civil_hour(time) + 1;
        } else if (const auto run =
                       cron_has(cron, Cron::minute, time.minute()) ? cron_run_of(cron, time, start) : std::nullopt) {
            return run;
        } else {
            ++time;
        }
    }
    return std::nullopt;
}

Result<store::Millis> next_cron_time(std::string_view schedule, std::string_view text, store::Millis after) {
    Result<Cron> parsed = parse_cron(schedule, text);
    if (!parsed.ok()) {
        return std::move(parsed.status());
    }
    const Cron &cron = parsed.value();
    const CronInstant start{cctz::seconds(after / 1000)};
    const cctz::civil_second local = cctz::convert(start, cron.zone);
    std::optional<CronInstant> run = find_cron_run(cron, cctz::civil_minute(local) + 1, start);
    if (!run) {
        return bad_schedule(schedule, "none of its months has such a day");
    }
    // If the clocks are about to go back, earlier local times are still to come.
    if (const CronInstant change = cron.zone.lookup(local).trans; change > start) {
        const cctz::civil_minute again(cctz::convert(change, cron.zone));
        run = std::min(*run, find_cron_run(cron, again, start).value_or(*run));
    }
    return store::Millis{run->time_since_epoch().count() * 1000};
}

// Rounds up, so that no reminder is early. Returns -1 for a text that is not a duration.
store::Millis schedule_duration(std::string_view text) {
    const Nanos nanos = parse_duration(text).value_or(-1);
    return nanos < 0 ? -1 : nanos / kMillisecond + (nanos % kMillisecond != 0 ? 1 : 0);
}

// Reads a whole number with a unit, and rounds up. parse_duration() is not exact for such numbers, and ends in 2255.
std::optional<store::Millis> schedule_time(std::string_view text) {
    const size_t digits = std::min(text.find_first_not_of("-0123456789"), text.size());
    const std::optional<int64_t> number = parse_integer(text.substr(0, digits));
    const std::string_view unit = text.substr(digits);
    const Nanos factor =
        unit.find_first_of("+-.0123456789") == unit.npos ? parse_duration("1" + std::string(unit)).value_or(0) : 0;
    if (!number || factor == 0) {
        return std::nullopt;
    }
    if (factor < kMillisecond) {
        const int64_t divisor = kMillisecond / factor;
        return *number / divisor + (*number % divisor > 0 ? 1 : 0);
    }
    return std::clamp<int64_t>(*number, 0, kEndOfYear9999 / (factor / kMillisecond) + 1) * (factor / kMillisecond);
}

}  // namespace

Result<FirstTime> first_time(std::string_view schedule, store::Millis now) {
    std::string_view rest = schedule;
    const std::string_view kind = take_schedule_word(rest);
    FirstTime first;
    if (kind == "after") {
        const bool has_passed = rest.starts_with('-');  // which means now, as it does for "at"
        const store::Millis delay = schedule_duration(rest.substr(has_passed ? 1 : 0));
        if (delay < 0) {
            return bad_schedule(schedule, "use a duration, such as 90s");
        }
        first.due = has_passed ? now : now + delay;
    } else if (kind == "at") {
        first.due = schedule_time(rest).value_or(INT64_MAX);
        if (first.due > kEndOfYear9999) {
            return bad_schedule(schedule, "use a whole number since 1970 with its unit, such as 1798761600s or "
                                          "1798761600000ms, up to the year 9999");
        }
        first.due = std::max(first.due, now);  // a time in the past must not count as lag
    } else if (kind == "every" || kind == "cron" || schedule == "start") {
        Result<store::Millis> next = next_time(schedule, now, now);
        if (!next.ok()) {
            return std::move(next.status());
        }
        first = {next.value(), true};
    } else {
        return bad_schedule(schedule, "use \"after 90s\", \"at 1798761600s\", \"every 10m\", "
                                      "\"cron 0 6 1 * * Europe/Berlin\" or \"start\"");
    }
    first.due = std::max(first.due, store::kOverdue + 1);
    return first;
}

Result<store::Millis> next_time(std::string_view schedule, store::Millis due, store::Millis now) {
    if (schedule == "start") {
        return store::kAtClaim;
    }
    if (due <= store::kOverdue || due > kEndOfYear9999) {
        due = now;  // it is not a time, as after a retry of a parked reminder
    }
    const store::Millis after = std::max(due, now);
    std::string_view rest = schedule;
    const std::string_view kind = take_schedule_word(rest);
    if (kind == "cron") {
        return next_cron_time(schedule, rest, after);
    }
    if (kind != "every") {
        return bad_schedule(schedule, "only every, cron and start repeat");
    }
    const store::Millis interval = schedule_duration(rest);
    if (interval < 1) {
        return bad_schedule(schedule, "use an interval of 1ms or more, such as 10m");
    }
    return after + interval - (after - due) % interval;
}

}  // namespace motet::durable
