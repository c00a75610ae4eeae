// `motet ask`: calls one method or sends one request, and prints the reply.
#include <iostream>
#include <optional>

#include "ask_way.h"
#include "core/base/percent.h"
#include "generate/text.h"
#include "json_payload.h"
#include "methods.h"

namespace motet::cli {
namespace {

// One member that is lost or hides its schemas must not use up the time of the others.
nlohmann::json find_schema(AskWay &way, const generate::Texts &nodes, const AskOptions &options) {
    const std::string &target = options.target;
    const std::string entities = address_in(target).empty() ? target.substr(0, target.find('/')) : "";
    Schemas declared;
    std::optional<Failure> failed;
    for (const std::string &node : nodes) {
        try {
            const int64_t timeout_ns = &node == &nodes.back() ? way.left_ns() : (way.left_ns() + 2) / 3;
            const nlohmann::json all = nlohmann::json::parse(way.schemas_of(node, timeout_ns));
            for (const nlohmann::json &schema : all["types"]) {
                declared.emplace(schema["name"], schema);
            }
            if (const nlohmann::json *schema = find_named(declared, entities, options.name)) {
                return *schema;
            }
        } catch (const Failure &failure) {
            failed = failure;
        }
    }
    if (failed) {
        throw *failed;
    }
    return find_in_any_class(declared, entities, options.name);
}

// The engine accepts only one spelling of a key.
std::string path_of_entity(const std::string &text) {
    const Target target = parse_target(text);
    if (!target.key) {
        throw UsageError(quote_argument(text) +
                         ": expected an entity such as orders/4711, or a path such as /user/till");
    }
    return text.substr(0, text.find('/') + 1) + percent_encoded_key(*target.key);
}

void ask_on(AskWay &way, const std::string &path, const AskOptions &options) {
    std::string node = address_in(options.target);
    const generate::Texts nodes = node.empty() ? way.members() : generate::Texts{node};
    const nlohmann::json schema = options.unchecked ? nlohmann::json() : find_schema(way, nodes, options);
    const bool is_method = schema.contains("method");
    AskWay::Request request{schema.is_null() ? options.name : schema["name"].get<std::string>(), ""};
    request.payload = payload_from_json(request.type, schema, json_from_arguments(schema, options.values));
    request.is_stream = is_method && schema.value("stream", false);
    if (!options.key.empty()) {
        if (request.is_stream) {
            throw UsageError("--key: " + request.type +
                             " is a stream, and only a call with one result can have an idempotency key");
        }
        request = {"motet.Post", post_for_reply(options.key, request.type, request.payload)};
    }
    // The error of an ask does not always tell whether its handler has run, so only one member is asked.
    if (options.target.starts_with('/')) {
        node =
            *std::find_if(nodes.begin(), nodes.end() - 1, [&](const auto &each) { return way.has_actor(each, path); });
    }
    way.send(node, path, request, [&](const std::string &type, std::string_view payload) {
        const std::optional<std::string> value =
            is_method ? json_from_result(payload) : json_from_payload(type, payload);
        if (options.node.json) {
            std::cout << R"({"type":)" << json_text(type) << R"(,"value":)" << value.value_or("null") << "}\n";
        } else if (value) {
            std::cout << *value << '\n';
        }
        return static_cast<bool>(std::cout.flush());
    });
}

}  // namespace

std::string address_in(const std::string &target) {
    const bool is_full = target.starts_with("motet.") && target.find("://") != std::string::npos;
    return is_full ? target.substr(0, target.find('/', target.find("://") + 3)) : "";
}

ExitCode ask_actor(const AskOptions &options) {
    const std::string &target = options.target;
    const std::string address = address_in(target);
    const std::string path = address.empty() && !target.starts_with('/') ? path_of_entity(target)
                             : target == address                         ? "/"
                                                                         : target.substr(address.size());
    try {
        std::unique_ptr<AskWay> way = way_through_member(options);
        way = way ? std::move(way) : way_of_client(options);
        ask_on(*way, path, options);
        return kDone;
    } catch (const Failure &failure) {
        const bool is_absent = failure.code == MOTET_E_UNREACHABLE || failure.code == MOTET_E_GATED;
        const bool may_have_run = failure.code == MOTET_E_TIMEOUT || failure.code == MOTET_E_OUTCOME_UNKNOWN;
        return report(failure, options.node.json, may_have_run ? kTooLate : is_absent ? kNoNode : kRefused);
    }
}

}  // namespace motet::cli
