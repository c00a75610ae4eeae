#include "core/node/manage/operator_asks.h"

#include "core/base/config/value.h"
#include "core/base/percent.h"
#include "core/base/text.h"
#include "core/call/post.h"
#include "core/features/contract/schemas_of.h"
#include "core/local/actor/path.h"
#include "core/local/actor/selection.h"
#include "core/local/actor/system.h"
#include "core/local/message/decode.h"
#include "core/node/manage/change_recorder.h"
#include "core/node/manage/state_command.h"

namespace motet {

static Result<Nanos> timeout_of_ask(const std::string &text) {
    const Nanos timeout = parse_duration(text).value_or(0);
    if (timeout <= 0 || timeout > 24 * 3600 * kSecond) {
        return Status(Code::INVALID, "timeout " + excerpt(text) + ": expected a duration such as 5s, at most a day");
    }
    return timeout;
}

// Returns the name that the store has for the receiver of an ask.
static store::ActorId actor_at(const std::string &target) {
    const Result<ActorPath> path = ActorPath::parse(target);
    const std::vector<std::string> names = path.ok() ? path.value().elements : std::vector<std::string>();
    if (path.ok() && path.value().is_entity()) {
        return {"/user/" + names[1], unescape_name(names[2])};
    }
    return {"/" + joined(names, "/"), ""};
}

OperatorAsks::OperatorAsks(System &system, ChangeRecorder &recorder, std::function<bool()> is_wanted)
    : system_(system), recorder_(recorder), is_wanted_(std::move(is_wanted)),
      longest_command_(longest_command(system.config())) {}

// A byte of a payload can take three in a command.
size_t OperatorAsks::longest_command(const Config &config) {
    return 3 * static_cast<size_t>(config.size("remote.max-message-size")) + kMaxControlCommand;
}

std::optional<ControlReply> OperatorAsks::answer(std::string_view line, const std::string &who) {
    std::optional<Result<std::string>> done =
        line.size() > longest_command_
            ? Status(Code::TOO_LARGE, "the command does not fit remote.max-message-size of the member")
            : carry_out(line, who);
    if (!done) {
        return std::nullopt;
    }
    return done->ok() ? ControlReply{Code::OK, std::move(done->value())}
                      : ControlService::refusal(line, done->status());
}

std::optional<Result<std::string>> OperatorAsks::carry_out(std::string_view line, const std::string &who) {
    const std::string_view command = take_command_word(line);
    if (command == "ask") {
        return ask(line, who);
    }
    if (command == "find") {
        return find(line);
    }
    if (command == "schemas") {
        return schemas(line);
    }
    return command == "next" ? std::optional(next()) : std::nullopt;
}

Result<std::string> OperatorAsks::schemas(std::string_view words) {
    auto values = parse_arguments("schemas", words, "node|timeout");
    Result<Nanos> timeout = values.ok() ? timeout_of_ask(values.value()["timeout"]) : std::move(values.status());
    return timeout.ok() ? contract::schemas_of(system_, values.value()["node"], timeout.value())
                        : std::move(timeout.status());
}

Result<std::string> OperatorAsks::find(std::string_view words) {
    auto values = parse_arguments("find", words, "path|timeout");
    Result<ActorPath> path = values.ok() ? ActorPath::parse(values.value()["path"]) : std::move(values.status());
    if (!path.ok()) {
        return std::move(path.status());
    }
    Status absent(Code::NOT_FOUND, "no actor is at the path " + excerpt(values.value()["path"]));
    if (values.value()["path"].starts_with('/')) {
        return Selection::lookup(system_, path.value().elements).empty() ? std::move(absent)
                                                                         : Result<std::string>(std::string());
    }
    Result<Nanos> timeout = timeout_of_ask(values.value()["timeout"]);
    Result<Ref> named = timeout.ok() ? system_.resolve(path.value()) : std::move(timeout.status());
    Result<Ptr<Future>> asked =
        named.ok() ? Future::ask(*named.value(), types::identify, {}, timeout.value(), {}) : std::move(named.status());
    if (!asked.ok()) {
        return std::move(asked.status());
    }
    if (Result<std::string> identity = await(asked.value()); !identity.ok()) {
        return identity;
    }
    if (asked.value()->reply()->sender() == nullptr) {
        return absent;
    }
    return std::string();
}

Result<std::string> OperatorAsks::ask(std::string_view words, const std::string &who) {
    constexpr int64_t kWindowOfOperator = 256;
    end_stream();
    auto arguments = parse_arguments("ask", words, "target|type|payload|timeout|stream");
    if (!arguments.ok()) {
        return std::move(arguments.status());
    }
    CommandArguments &values = arguments.value();
    if (values["payload"].size() > kMaxPayloadSize) {
        return Status(Code::INVALID, "ask: the payload is too large for a message");
    }
    Result<Nanos> timeout = timeout_of_ask(values["timeout"]);
    Result<TypeId> type = timeout.ok() ? system_.types().intern(values["type"]) : std::move(timeout.status());
    Result<Ref> target = type.ok() ? system_.resolve(values["target"]) : std::move(type.status());
    if (!target.ok()) {
        return std::move(target.status());
    }
    const Bytes payload(reinterpret_cast<const uint8_t *>(values["payload"].data()), values["payload"].size());
    // Nothing tells whether a method changes its entity, and a call can run although it fails. So each is recorded
    // first.
    const auto post = type.value() == types::post ? decode<PostFields>(payload) : std::nullopt;
    recorder_.add(who, "ask " + percent_encoded(post ? post->type.substr(0, kMaxNameSize) : values["type"]),
                  actor_at(values["target"]));
    AskOptions options(timeout.value());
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
        return future.status();
    }
    const Envelope *reply = future.reply();
    if (reply == nullptr) {
        return std::string();
    }
    const char *name = system_.types().name(reply->type());
    return percent_encoded(name ? name : "") + " " +
           percent_encoded({reinterpret_cast<const char *>(reply->payload().data()), reply->payload().size()});
}

void OperatorAsks::end_stream() {
    if (const Ptr<Stream> stream = std::exchange(stream_, {})) {
        stream->cancel();
    }
}

}  // namespace motet
