#include "core/node/manage/operator_asks.h"

#include <map>

#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/local/actor/path.h"
#include "core/local/actor/selection.h"
#include "core/local/actor/system.h"
#include "core/node/manage/state_command.h"

namespace motet {

static Result<std::map<std::string, std::string>> arguments_of_ask(std::string_view words, std::string_view accepted) {
    std::map<std::string, std::string> values;
    while (!words.empty()) {
        const std::string_view word = take_command_word(words), name = word.substr(0, word.find('='));
        std::optional<std::string> value =
            name == word ? std::nullopt : unescape_argument(word.substr(name.size() + 1));
        if (!value || !find_choice(accepted, name)) {
            return Status(Code::INVALID,
                          "argument " + excerpt(word) + ": expected NAME=VALUE for " + describe_choices(accepted));
        }
        values[std::string(name)] = std::move(*value);
    }
    return values;
}

std::optional<Result<std::string>> OperatorAsks::answer(std::string_view line) {
    const std::string_view command = take_command_word(line);
    if (command == "ask") {
        return ask(line);
    }
    if (command == "find") {
        return find(line);
    }
    return command == "next" ? std::optional(next()) : std::nullopt;
}

Result<std::string> OperatorAsks::find(std::string_view words) {
    auto values = arguments_of_ask(words, "path");
    Result<ActorPath> path = values.ok() ? ActorPath::parse(values.value()["path"]) : std::move(values.status());
    if (!path.ok()) {
        return std::move(path.status());
    }
    if (Selection::lookup(system_, path.value().elements).empty()) {
        return Status(Code::NOT_FOUND, "no actor is at the path " + excerpt(path.value().local_text()));
    }
    return std::string();
}

Result<std::string> OperatorAsks::ask(std::string_view words) {
    constexpr int64_t kLongestAskMs = 24 * 3600 * 1000;
    constexpr int64_t kWindowOfOperator = 256;
    end_stream();
    auto arguments = arguments_of_ask(words, "target|type|payload|timeout|stream");
    if (!arguments.ok()) {
        return std::move(arguments.status());
    }
    std::map<std::string, std::string> &values = arguments.value();
    const int64_t timeout_ms = parse_integer(values["timeout"]).value_or(0);
    if (timeout_ms <= 0 || timeout_ms > kLongestAskMs || values["payload"].size() > kMaxPayloadSize) {
        return Status(Code::INVALID,
                      "ask: expected a timeout in milliseconds of at most a day, and a payload that fits");
    }
    Result<TypeId> type = system_.types().intern(values["type"]);
    Result<Ref> target = type.ok() ? system_.resolve(values["target"]) : std::move(type.status());
    if (!target.ok()) {
        return std::move(target.status());
    }
    const Bytes payload(reinterpret_cast<const uint8_t *>(values["payload"].data()), values["payload"].size());
    AskOptions options(timeout_ms * kMillisecond);
    if (values["stream"] != "on") {
        return await(Future::ask(*target.value(), type.value(), payload, options, {}));
    }
    options.window = kWindowOfOperator;
    Result<Ptr<Stream>> opened = Stream::open(*target.value(), type.value(), payload, std::move(options), {});
    if (!opened.ok()) {
        return std::move(opened.status());
    }
    stream_ = std::move(opened.value());
    return next();
}

Result<std::string> OperatorAsks::next() {
    return stream_ ? await(stream_->next()) : Status(Code::INVALID_STATE, "next: no stream is open");
}

Result<std::string> OperatorAsks::await(Result<Ptr<Future>> begun) {
    if (!begun.ok()) {
        return std::move(begun.status());
    }
    Future &future = *begun.value();
    while (!future.done()) {
        if (const Status waited = future.wait_for(100 * kMillisecond);
            !waited.ok() && !future.done() && !is_wanted_()) {
            future.cancel();
            return Status(Code::CLOSED, "the member shuts down; the call may or may not have run");
        }
    }
    if (!future.status().ok()) {
        return Status(future.status().code(), future.status().message());
    }
    const Envelope *reply = future.reply();
    if (reply == nullptr) {
        return std::string();
    }
    const char *name = system_.types().name(reply->type());
    return escape_argument(name ? name : "") + " " +
           escape_argument({reinterpret_cast<const char *>(reply->payload().data()), reply->payload().size()});
}

void OperatorAsks::end_stream() {
    if (const Ptr<Stream> stream = std::exchange(stream_, {})) {
        stream->cancel();
    }
}

}  // namespace motet
