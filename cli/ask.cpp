// `motet ask`: starts a client of a cluster, and calls one method or sends one request.
#include <motet/motet.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <iostream>
#include <memory>
#include <mutex>
#include <optional>

#include "commands.h"
#include "generate/text.h"
#include "json_payload.h"
#include "methods.h"

namespace motet::cli {
namespace {

template <class Handle> using Owned = std::unique_ptr<Handle, void (*)(Handle *)>;

// The address in a full path such as motet.tcp://shop@host:2551/user/till; empty for other targets.
std::string address_in(const std::string &target) {
    const bool is_full = target.starts_with("motet.") && target.find("://") != std::string::npos;
    return is_full ? target.substr(0, target.find('/', target.find("://") + 3)) : "";
}

// The file and the variables are often those of a member on the same machine. They say how to find the cluster, but its
// ports, files and place in the cluster are not for this process.
void configure_client(const AskOptions &options, motet_config_t *config) {
    const auto get = [&](const char *key) { return std::string(motet_config_get(config, key)); };
    const auto set = [&](const char *key, const std::string &value) {
        throw_if(motet_config_set(config, key, value.c_str()));
    };
    throw_if(options.node.config.empty() ? nullptr : motet_config_load_file(config, options.node.config.c_str()));
    throw_if(motet_config_load_environment(config));
    static constexpr const char *kOwn[][2] = {
        {"remote.port", "0"},    {"remote.bind-port", "-1"},     {"remote.ipc.name", ""},
        {"control.socket", ""},  {"control.operators-file", ""}, {"cluster.discovery.method", "none"},
        {"http.enabled", "off"}, {"metrics.export", "off"},      {"log.level", "error"}};
    for (const auto &[key, value] : kOwn) {
        set(key, value);
    }
    throw_if(set_all(options.node.settings, config));
    if (!options.cluster.empty()) {
        const bool is_address = !address_in(options.cluster).empty();
        set(is_address ? "cluster.client.initial-contacts" : "cluster.url", options.cluster);
    }
    if (get("cluster.client.initial-contacts").empty() && get("cluster.url").empty()) {
        set("cluster.client.initial-contacts", get("cluster.seed-nodes"));
    }
    set("cluster.seed-nodes", "");
    set("cluster.client.enabled", get("cluster.url").empty() ? "off" : "on");
    const std::string contacts = get("cluster.client.initial-contacts");
    if (const std::string known = contacts.empty() ? address_in(options.target) : contacts; !known.empty()) {
        const size_t name = known.find("://") + 3;
        set("system.name", known.substr(name, known.find('@') - name));
    } else if (get("cluster.url").empty()) {
        throw UsageError("the cluster is missing: --cluster with its cluster.url or the address of a member, or "
                         "MOTET_CLUSTER__URL");
    }
}

class Asker {
  public:
    explicit Asker(const AskOptions &options) : options_(options) {
        const Owned<motet_config_t> config(motet_config_new(), motet_config_free);
        configure_client(options, config.get());
        name_ = motet_config_get(config.get(), "system.name");
        motet_system_t *started = nullptr;
        throw_if(motet_system_start(config.get(), &started));
        system_.reset(started);
    }

    ~Asker() { motet_error_free(motet_system_close(system_.get(), 1000)); }

    void run() {
        const std::string address = address_in(options_.target);
        const generate::Texts nodes = address.empty() ? members() : generate::Texts{address};
        const nlohmann::json schema = options_.unchecked ? nlohmann::json() : find_schema(nodes);
        const std::string type = schema.is_null() ? options_.name : schema["name"].get<std::string>();
        const std::string payload = payload_from_json(type, schema, json_from_arguments(schema, options_.values));
        if (type_id(type) <= 0) {
            throw UsageError(quote_argument(type) + " is not the name of a message type, such as shop.Order");
        }
        is_method_ = schema.contains("method");
        const bool is_stream = is_method_ && schema.value("stream", false);
        if (is_stream && !options_.key.empty()) {
            throw UsageError("--key: " + type + " is a stream, and only a call with one reply can have a key");
        }
        const Owned<motet_ref_t> receiver = find_receiver(nodes);
        if (is_stream) {
            read_stream(receiver.get(), type_id(type), payload);
        } else if (options_.key.empty()) {
            ask(receiver.get(), type_id(type), payload);
        } else {
            ask(receiver.get(), MOTET_TYPE_POST, post_for_reply(options_.key, type, payload));
        }
    }

  private:
    using Clock = std::chrono::steady_clock;

    int64_t left_ms() const {
        return std::max<int64_t>(1, std::chrono::ceil<std::chrono::milliseconds>(deadline_ - Clock::now()).count());
    }

    motet_type_t type_id(const std::string &name) { return motet_system_type(system_.get(), name.c_str()); }

    // The error of an ask does not always tell whether its handler has run, so only one member is asked.
    Owned<motet_ref_t> find_receiver(const generate::Texts &nodes) {
        std::string target = options_.target;
        if (target.starts_with('/')) {
            const auto has_target = [this](const std::string &node) { return exists(node + options_.target); };
            target = *std::find_if(nodes.begin(), nodes.end() - 1, has_target) + target;
        }
        motet_ref_t *named = nullptr;
        throw_if(motet_system_ref(system_.get(), target.c_str(), &named));
        return {named, motet_ref_free};
    }

    bool exists(const std::string &path) {
        motet_ref_t *found = nullptr;
        motet_error_free(motet_system_resolve(system_.get(), path.c_str(), (left_ms() + 2) / 3, &found));
        return Owned<motet_ref_t>(found, motet_ref_free) != nullptr;
    }

    static int32_t on_state(motet_context_t *, const motet_message_t *message, void *asker) {
        if (motet_message_type(message) != MOTET_TYPE_CLUSTER_STATE) {
            return MOTET_E_UNHANDLED;
        }
        const auto *data = reinterpret_cast<const char *>(motet_message_data(message));
        const auto state = nlohmann::json::from_msgpack(data, data + motet_message_size(message));
        Asker &self = *static_cast<Asker *>(asker);
        const std::lock_guard lock(self.mutex_);
        self.members_.clear();
        for (const nlohmann::json &member : state["members"]) {
            const nlohmann::json &lost = state["unreachable"];
            if (member["status"] == "up" && std::find(lost.begin(), lost.end(), member["address"]) == lost.end()) {
                self.members_.push_back(member["address"]);
            }
        }
        self.changed_.notify_all();
        return MOTET_OK;
    }

    // Waits for the addresses of the members that are up and reachable.
    generate::Texts members() {
        const Owned<motet_props_t> props(motet_props_new(on_state, this), motet_props_free);
        motet_ref_t *spawned = nullptr;
        throw_if(motet_system_spawn(system_.get(), props.get(), "members", nullptr, 0, &spawned));
        const Owned<motet_ref_t> listener(spawned, motet_ref_free);
        throw_if(motet_system_subscribe(system_.get(), spawned, "cluster"));
        std::unique_lock lock(mutex_);
        if (!changed_.wait_until(lock, deadline_, [this] { return !members_.empty(); })) {
            throw Failure(
                MOTET_E_UNREACHABLE,
                "no member of the system \"" + name_ + "\" has answered within " + std::to_string(options_.timeout) +
                    " s. Check system.name. A member answers a client only if it lists a method or a type in "
                    "entities.open-to-clients, or has /system/receptionist in remote.trusted-selection-paths");
        }
        return members_;
    }

    // One member that is lost or hides its schemas must not use up the time of the others.
    nlohmann::json find_schema(const generate::Texts &nodes) {
        const std::string &target = options_.target;
        const std::string entities = address_in(target).empty() ? target.substr(0, target.find('/')) : "";
        Schemas declared;
        std::optional<Failure> failed;
        for (const std::string &node : nodes) {
            try {
                motet_bytes_t *file = nullptr;
                const int64_t timeout_ms = &node == &nodes.back() ? left_ms() : (left_ms() + 2) / 3;
                throw_if(motet_system_schemas_of(system_.get(), node.c_str(), timeout_ms, &file),
                         "cannot read the schemas of " + node + ": ");
                const nlohmann::json all = nlohmann::json::parse(take_bytes(file));
                for (const nlohmann::json &schema : all["types"]) {
                    declared.emplace(schema["name"], schema);
                }
                if (const nlohmann::json *schema = find_named(declared, entities, options_.name)) {
                    return *schema;
                }
            } catch (const Failure &failure) {
                failed = failure;
            }
        }
        if (failed) {
            throw *failed;
        }
        return find_in_any_class(declared, entities, options_.name);
    }

    void ask(const motet_ref_t *receiver, motet_type_t type, const std::string &payload) {
        motet_future_t *asked = nullptr;
        throw_if(motet_ref_ask(receiver, type, reinterpret_cast<const uint8_t *>(payload.data()), payload.size(),
                               left_ms(), nullptr, 0, &asked));
        print_when_complete({asked, motet_future_free});
    }

    void read_stream(const motet_ref_t *receiver, motet_type_t type, const std::string &payload) {
        motet_stream_t *opened = nullptr;
        throw_if(motet_ref_stream(receiver, type, reinterpret_cast<const uint8_t *>(payload.data()), payload.size(),
                                  left_ms(), MOTET_STREAM_WINDOW, 0, nullptr, 0, &opened));
        const Owned<motet_stream_t> stream(opened, motet_stream_free);
        motet_future_t *next = nullptr;
        do {
            throw_if(motet_stream_next(opened, &next));
        } while (print_when_complete({next, motet_future_free}) && std::cout.flush());
    }

    // Returns false at the end of a stream.
    bool print_when_complete(Owned<motet_future_t> future) {
        throw_if(motet_future_wait(future.get()));
        const motet_message_t *reply = motet_future_reply(future.get());
        if (reply == nullptr) {
            return false;
        }
        const std::string name = motet_system_type_name(system_.get(), motet_message_type(reply));
        const std::string_view payload(reinterpret_cast<const char *>(motet_message_data(reply)),
                                       motet_message_size(reply));
        const std::optional<std::string> value =
            is_method_ ? json_from_result(payload) : json_from_payload(name, payload);
        if (options_.node.json) {
            std::cout << R"({"type":)" << json_string(name) << R"(,"value":)" << value.value_or("null") << "}\n";
        } else if (value) {
            std::cout << *value << '\n';
        }
        return true;
    }

    const AskOptions &options_;
    const Clock::time_point deadline_ = Clock::now() + std::chrono::seconds(options_.timeout);
    std::string name_;  // of the system
    bool is_method_ = false;
    std::mutex mutex_;
    std::condition_variable changed_;
    generate::Texts members_;
    Owned<motet_system_t> system_{nullptr, motet_system_free};  // last, since its actor uses the fields above
};

}  // namespace

ExitCode ask_actor(const AskOptions &options) {
    try {
        Asker(options).run();
        return kDone;
    } catch (const UsageError &) {
        throw;
    } catch (const Failure &failure) {
        const bool is_absent = failure.code == MOTET_E_UNREACHABLE || failure.code == MOTET_E_GATED;
        return report(failure, options.node.json,
                      failure.code == MOTET_E_TIMEOUT ? kTooLate
                      : is_absent                     ? kNoNode
                                                      : kRefused);
    }
}

}  // namespace motet::cli
