#include "core/local/actor/properties.h"

#include <charconv>
#include <limits>
#include <string_view>

#include "core/local/actor/property_values.h"

namespace motet {

namespace {

constexpr int kMaxStash = 1'000'000'000;
constexpr std::string_view kOnCode = "supervision.on.";
constexpr std::string_view kBackoff = "supervision.backoff.";

constexpr std::string_view kKeys[] = {
#define MOTET_PROPERTY(group, key, ...) key,
#include "core/local/actor/properties.def"
#undef MOTET_PROPERTY
};

Status set_directive(Directive &target, const std::string &key, const std::string &value) {
    static constexpr std::pair<const char *, Directive> kDirectives[] = {{"restart", Directive::restart},
                                                                         {"stop", Directive::stop},
                                                                         {"resume", Directive::resume},
                                                                         {"escalate", Directive::escalate}};
    for (const auto &[name, directive] : kDirectives) {
        if (value == name) {
            target = directive;
            return Status();
        }
    }
    return property::refuse(key, value, "restart, stop, resume or escalate");
}

// supervision.on.<CODE>
Status set_directive_for(Supervision &supervision, const std::string &key, const std::string &value) {
    std::string name = key.substr(kOnCode.size());
    std::optional<Code> code = code_named(name);
    if (!code || *code == Code::OK) {
        return {Code::UNKNOWN_KEY, "props: " + key + ": \"" + name + "\" is not a code, such as FAILED or TIMEOUT"};
    }
    return set_directive(supervision.by_code[*code], key, value);
}

std::optional<Status> set_backoff(Backoff &backoff, const std::string &key, const std::string &value) {
    std::string part = key.substr(kBackoff.size());
    if (part == "min") {
        return property::set_duration(backoff.least, "at once", key, value);
    }
    if (part == "max") {
        return property::set_duration(backoff.most, "no longer than the shortest", key, value);
    }
    if (part == "reset-after") {
        return property::set_duration(backoff.reset_after, "(min + max) / 2", key, value);
    }
    if (part != "random") {
        return std::nullopt;
    }
    double share = 0;
    auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), share);
    if (error != std::errc() || end != value.data() + value.size() || !(share >= 0 && share <= 1)) {
        return property::refuse(key, value, "a number from 0 to 1");
    }
    backoff.random = share;
    return Status();
}

std::optional<Status> set_actor_property(Props &props, const std::string &key, const std::string &value) {
    if (key == "dispatcher") {
        if (value == "internal") {  // an actor of a user could block those of the engine there
            return property::refuse(key, value,
                                    "default, blocking, pinned or one that is configured: internal is the engine's");
        }
        props.dispatcher = value;
    } else if (key == "mailbox") {
        props.mailbox = value;
    } else if (key == "supervision.strategy") {
        if (value != "one-for-one" && value != "all-for-one") {
            return property::refuse(key, value, "one-for-one or all-for-one");
        }
        props.supervision.all_for_one = value == "all-for-one";
    } else if (key == "supervision.directive") {
        return set_directive(props.supervision.directive, key, value);
    } else if (key.starts_with(kOnCode)) {
        return set_directive_for(props.supervision, key, value);
    } else if (key.starts_with(kBackoff)) {
        return set_backoff(props.supervision.backoff, key, value);
    } else if (key == "stash-capacity") {
        int capacity = 0;
        Status set = property::set_number(capacity, 1, kMaxStash, key, value);
        props.stash_capacity = set.ok() ? capacity : props.stash_capacity;
        return set;
    } else if (key == "supervision.max-retries") {
        return property::set_number(props.supervision.max_retries, -1, std::numeric_limits<int>::max(), key, value);
    } else if (key == "supervision.within") {
        return property::set_duration(props.supervision.within, "forever", key, value);
    } else {
        return std::nullopt;
    }
    return Status();
}

}  // namespace

constinit const Module kActorModule{.keys = kKeys, .set = set_actor_property};

}  // namespace motet
