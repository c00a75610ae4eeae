#include "core/node/simulate/kit_control.h"

#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/node/manage/command_output.h"
#include "core/node/manage/control_service.h"
#include "core/node/manage/state_command.h"

namespace motet {

namespace {

constexpr std::pair<std::string_view, int32_t store::Thresholds::*> kKitLimits[] = {
    {"cleared-rows", &store::Thresholds::cleared_rows}, {"backlog-read", &store::Thresholds::backlog_read},
    {"queued-keys", &store::Thresholds::queued_keys},   {"unconfirmed-steps", &store::Thresholds::unconfirmed_steps},
    {"batch-steps", &store::Thresholds::batch_steps},   {"page-items", &store::Thresholds::page_items},
    {"cached-kib", &store::Thresholds::cached_kib},     {"inbox-rows", &store::Thresholds::inbox_rows}};

Result<std::string> without_text(Status status) {
    return status.ok() ? Result<std::string>(std::string()) : std::move(status);
}

}  // namespace

Result<std::string> KitControl::answer(std::string_view line, bool has_started) {
    std::string_view rest = line;
    const std::string_view command = take_command_word(rest);
    if (command == "state" || command == "show" || command == "json") {
        return database_.visit([&](store::Store &store) { return run_state(line, store); });
    }
    if (line == "snapshot") {
        snapshot_ = database_.snapshot();
        return std::string();
    }
    if (line == "restore") {
        return without_text(restore());
    }
    if (line == "requests") {
        return std::to_string(database_.requests());
    }
    if (command == "commit-delay") {
        return without_text(delay_commits(rest));
    }
    if (command == "limit") {
        return has_started ? Status(Code::INVALID_STATE, "set the limits of a test kit before its first system starts")
                           : without_text(set_limit(rest));
    }
    if (line == "limits") {
        return list_limits();
    }
    return Status(Code::INVALID,
                  "expected state, snapshot, restore, requests, commit-delay, limit or limits, and not " +
                      excerpt(line));
}

Result<std::string> KitControl::run_state(std::string_view line, store::Store &store) {
    ControlReply reply = ControlService::answer_at_store(line, [&](StateCommand &command) -> Result<CommandOutput> {
        using Verb = StateCommand::Verb;
        if (command.verb == Verb::migrate || command.verb == Verb::copy) {
            return Status(Code::INVALID, "state migrate and copy need a URL, which a test kit does not have");
        }
        command.who = "test kit";
        command.clock = &simulation_.scheduler;
        command.nonce = static_cast<int64_t>(nonces_.next());
        return command.run_on(store);
    });
    return reply.code == Code::OK ? Result<std::string>(std::move(reply.text)) : Status(reply.code, reply.text);
}

Status KitControl::restore() {
    if (!snapshot_) {
        return {Code::INVALID_STATE, "restore: there is no snapshot yet"};
    }
    return database_.restore(snapshot_) ? Status() : Status(Code::IO, "restore: another driver has locked the file");
}

Status KitControl::delay_commits(std::string_view milliseconds) {
    constexpr int64_t kHour = 3'600'000;
    const int64_t delay = parse_integer(milliseconds).value_or(-1);
    if (delay < 0 || delay > kHour) {
        return {Code::INVALID, "commit-delay: expected 0 to " + std::to_string(kHour) + " milliseconds, and not " +
                                   excerpt(milliseconds)};
    }
    database_.set_commit_delay(delay * kMillisecond);
    return {};
}

Status KitControl::set_limit(std::string_view words) {
    const std::string_view wanted = take_command_word(words);
    for (const auto &[name, field] : kKitLimits) {
        if (name != wanted) {
            continue;
        }
        const int64_t value = parse_integer(words).value_or(0), usual = store::Thresholds().*field;
        if (value < 1 || value > usual) {
            return {Code::INVALID, "limit " + std::string(name) + ": expected 1 to " + std::to_string(usual) +
                                       ", and not " + excerpt(words)};
        }
        store::Thresholds thresholds = database_.thresholds();
        thresholds.*field = static_cast<int32_t>(value);
        database_.set_thresholds(thresholds);
        return {};
    }
    return {Code::INVALID, "limit: expected a name that `limits` lists, and not " + excerpt(wanted)};
}

std::string KitControl::list_limits() {
    std::string text;
    for (const auto &[name, field] : kKitLimits) {
        text += std::string(name) + " " + std::to_string(store::Thresholds().*field) + "\n";
    }
    return text;
}

}  // namespace motet
