#include "core/remote/peer/trust.h"

#include "core/local/actor/path.h"
#include "core/local/message/codec.h"
#include "core/local/message/fields.h"

namespace motet {

Trust::Trust(const Config &config, TypeTable &types, IsKnown is_known)
    : untrusted_(config.boolean("remote.untrusted-mode")), is_known_(std::move(is_known)) {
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
    return trusted_paths_.contains(std::string(path)) ||
           (parsed.ok() && parsed.value().exact() && parsed.value().incarnation != 0);
}

bool Trust::admits(TypeId type, std::string_view path) const {
    const bool compares_types = type >= types::contract_summary && type <= types::contract_page;
    return rights_needed(type) == Rights::client && !harmful_.contains(type) &&
           (is_open(path) || (compares_types && path == "/system/contracts"));
}

bool Trust::may_name(const Address &client, std::string_view path) const {
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (!parsed.ok() || parsed.value().address == client) {
        return true;
    }
    const std::optional<Address> &node = parsed.value().address;
    return is_open(parsed.value().local_text()) && (!node || is_known_(*node));
}

bool Trust::may_name_all(const Address &client, std::string_view type_name, Bytes payload) const {
    const auto may = [&](std::string_view path) { return may_name(client, path); };
    const std::string_view codec = codec_of(type_name);
    if (codec == "json") {
        const Result<std::string> value =
            json_to_msgpack({reinterpret_cast<const char *>(payload.data()), payload.size()});
        return !value.ok() ||  // then this node cannot read it either
               all_refs({reinterpret_cast<const uint8_t *>(value.value().data()), value.value().size()}, may);
    }
    return codec != "msgpack" || all_refs(payload, may);
}

}  // namespace motet
