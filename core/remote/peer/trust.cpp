#include "core/remote/peer/trust.h"

#include <algorithm>
#include <optional>

#include "core/call/call_keys.h"
#include "core/call/follow.h"
#include "core/local/actor/path.h"
#include "core/local/message/codec.h"
#include "core/local/message/fields.h"
#include "core/local/message/wrapper.h"

namespace motet {

Trust::Trust(const Config &config, TypeTable &types, IsKnown is_known, FindEntities find_entities)
    : types_(types), untrusted_(config.boolean("remote.untrusted-mode")), is_known_(std::move(is_known)),
      find_entities_(std::move(find_entities)) {
    for (const std::string &name : config.list("remote.possibly-harmful-types")) {
        if (const Result<TypeId> type = types.intern_any(name); type.ok()) {
            harmful_.insert(type.value());
        }
    }
    for (std::string &path : config.list("remote.trusted-selection-paths")) {
        trusted_paths_.insert(std::move(path));
    }
}

// A peer knows an incarnation only if it has received a reference to the actor.
bool Trust::is_open(std::string_view path) const {
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (parsed.ok() && parsed.value().is_entity()) {
        return entities() && entities()->is_open_to_clients(parsed.value().elements[1]);
    }
    return trusted_paths_.contains(std::string(path)) ||
           (parsed.ok() && parsed.value().exact() && parsed.value().incarnation != 0);
}

// A method takes the id of its task as the idempotency key for a provider, so a client must not choose it.
// Nor must it choose a derived key, with which it would get the result of a member's call.
constexpr std::string_view kPosesAsWork =
    "a client sent it with the field $task or $once, which only the work of members has";
static bool has_id_of_work(Bytes payload) {
    return !find_folded_field(payload, "$task").is(Field::Kind::absent) || DerivedKey::in(payload);
}

// A message that cannot be read has no name, and so is closed.
std::string_view Trust::why_closed(TypeId type, Bytes payload, std::string_view path) const {
    constexpr std::string_view kClosedMethod = "a client sent it, and its method or type is not open to clients; the "
                                               "host must list it in the option open_to_clients";
    constexpr std::string_view kClosedFollow =
        "a client may follow only what its class lists in the option open_to_clients, such as follow.lines";
    const bool is_follow = type == types::follow;
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (!parsed.ok() || !parsed.value().is_entity()) {
        return is_follow ? kClosedFollow : "";
    }
    const std::string &name = parsed.value().elements[1];
    std::string called;
    if (is_follow) {
        const std::optional<FollowFields> follow = decode<FollowFields>(payload);
        called = follow ? follow->as_call_of(name) : "";
    } else if (contains_message(type)) {
        const std::optional<WrappedMessage> content = content_of_wrapper(payload);
        called = content ? content->type : "";
    } else if (type >= types::first_user) {
        called = types_.name(type);
    } else {
        return {};
    }
    const Opening opening = entities() && !called.empty() ? entities()->opening_of(name, called) : Opening::closed;
    return opening == Opening::open               ? ""
           : opening == Opening::in_other_release ? kOpenInOtherRelease
           : is_follow                            ? kClosedFollow
                                                  : kClosedMethod;
}

std::string_view Trust::why_refused(const Address &client, TypeId type, Bytes payload, std::string_view path,
                                    bool has_open_sender) const {
    if (!admits(type, path)) {
        return "a client sent it, and its type or its target is not open to clients";
    }
    if (has_id_of_work(payload)) {
        return kPosesAsWork;
    }
    if (!has_open_sender) {
        return "a client sent it in the name of an actor that is not open to clients";
    }
    if (!may_name_all(client, types_.name(type), payload)) {
        return "a client sent it with a reference to an actor that is not open to clients";
    }
    const std::string_view why = contains_message(type) ? why_content_refused(client, payload) : "";
    return why.empty() ? why_closed(type, payload, path) : why;
}

// The content has the target and the sender of its wrapper, so only its type and its references remain to be checked.
// It must be a message of the program. That excludes further wrappers, and so no nesting can hide anything.
std::string_view Trust::why_content_refused(const Address &client, Bytes wrapper) const {
    const std::optional<WrappedMessage> content = content_of_wrapper(wrapper);
    if (!content) {
        return "a client sent it, and the message inside cannot be read";
    }
    const std::optional<TypeId> type = types_.find(content->type);
    if (is_engines(content->type) || (type && harmful_.contains(*type))) {
        return "a client sent it, and the type of the message inside is not open to clients";
    }
    if (!may_name_all(client, content->type, content->payload)) {
        return "a client sent it, and the message inside has a reference to an actor that is not open to clients";
    }
    return has_id_of_work(content->payload) ? kPosesAsWork : std::string_view();
}

// The three actors below /system decide themselves what they tell a client.
bool Trust::admits(TypeId type, std::string_view path) const {
    const bool compares_types = type >= types::contract_summary && type <= types::contract_page;
    return rights_needed(type) == Rights::client && !harmful_.contains(type) &&
           (is_open(path) || (compares_types && path == "/system/contracts") ||
            (type == types::client_question && path == "/system/receptionist") ||
            (type == types::entities_question && path == "/system/entities"));
}

bool Trust::may_name(const Address &client, std::string_view path) const {
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (!parsed.ok() || (parsed.value().address == client && !parsed.value().is_entity())) {
        return true;
    }
    const std::optional<Address> &node = parsed.value().address;
    return is_open(parsed.value().local_text()) && (!node || is_known_(*node));
}

bool Trust::may_name_all(const Address &client, std::string_view type_name, Bytes payload) const {
    const auto may = [&](std::string_view path) { return may_name(client, path); };
    const std::string_view codec = codec_of(type_name);
    if (codec == "json") {
        const std::string_view json(reinterpret_cast<const char *>(payload.data()), payload.size());
        // This is the network thread, so it converts only what can have the key "$ref", in any spelling.
        constexpr std::string_view kSigns[] = {"$ref", "\\u0024", "\\u0072", "\\u0065", "\\u0066"};
        if (std::ranges::none_of(kSigns, [json](std::string_view sign) { return json.contains(sign); })) {
            return true;
        }
        const Result<std::string> value = json_to_msgpack(json);
        return !value.ok() ||  // then this node cannot read it either
               all_refs({reinterpret_cast<const uint8_t *>(value.value().data()), value.value().size()}, may);
    }
    return codec != "msgpack" || all_refs(payload, may);
}

}  // namespace motet
