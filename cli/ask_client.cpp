// `motet ask` without the login of the members: it starts a client of the cluster.
#include <motet/motet.h>

#include <condition_variable>
#include <mutex>
#include <nlohmann/json.hpp>

#include "ask_way.h"

namespace motet::cli {
namespace {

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
    set_all(options.node.settings, config);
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
    }
}

class ClientWay final : public AskWay {
  public:
    explicit ClientWay(const AskOptions &options) : AskWay(options.timeout), timeout_(options.timeout) {
        const Owned<motet_config_t> config(motet_config_new(), motet_config_free);
        throw_if(motet_config_set(config.get(), "trace.export", "off"));  // OTEL_* is meant for the service
        configure_client(options, config.get());
        name_ = motet_config_get(config.get(), "system.name");
        motet_system_t *started = nullptr;
        throw_if(motet_system_start(config.get(), &started));
        system_.reset(started);
    }

    ~ClientWay() override { motet_error_free(motet_system_close(system_.get(), MOTET_SECOND)); }

    // Waits for the addresses of the members that are up and reachable.
    std::vector<std::string> members() override {
        const Owned<motet_props_t> props(motet_props_new(on_state, this), motet_props_free);
        motet_ref_t *spawned = nullptr;
        throw_if(motet_system_spawn(system_.get(), props.get(), "members", nullptr, 0, &spawned));
        const Owned<motet_ref_t> listener(spawned, motet_ref_free);
        throw_if(motet_system_subscribe(system_.get(), spawned, "cluster"));
        std::unique_lock lock(mutex_);
        if (!changed_.wait_until(lock, deadline_, [this] { return !members_.empty(); })) {
            throw Failure(
                MOTET_E_UNREACHABLE,
                "no member of the system \"" + name_ + "\" has answered within " + std::to_string(timeout_) +
                    " s. Check system.name. A member answers a client only if it lists a method or a type in "
                    "the option open_to_clients, or has /system/receptionist in remote.trusted-selection-paths");
        }
        return members_;
    }

    std::string schemas_of(const std::string &node, int64_t timeout_ns) override {
        motet_bytes_t *file = nullptr;
        throw_if(motet_system_schemas_of(system_.get(), node.c_str(), timeout_ns, &file),
                 "cannot read the schemas of " + node + ": ");
        return take_bytes(file);
    }

    bool has_actor(const std::string &node, const std::string &path) override {
        motet_ref_t *found = nullptr;
        motet_error_free(motet_system_resolve(system_.get(), (node + path).c_str(), (left_ns() + 2) / 3, &found));
        return Owned<motet_ref_t>(found, motet_ref_free) != nullptr;
    }

    void send(const std::string &node, const std::string &path, const Request &request,
              const OnReply &on_reply) override {
        const motet_type_t type = motet_system_type(system_.get(), request.type.c_str());
        if (type <= 0) {
            throw UsageError(quote_argument(request.type) + " is not the name of a message type, such as shop.Order");
        }
        motet_ref_t *named = nullptr;
        throw_if(motet_system_ref(system_.get(), (node + path).c_str(), &named));
        const Owned<motet_ref_t> receiver(named, motet_ref_free);
        const auto *data = reinterpret_cast<const uint8_t *>(request.payload.data());
        motet_future_t *next = nullptr;
        if (!request.is_stream) {
            throw_if(motet_ref_ask(named, type, data, request.payload.size(), left_ns(), &next));
            pass_on({next, motet_future_free}, on_reply);
            return;
        }
        const Owned<motet_stream_t> stream(motet_stream_new(), motet_stream_free);
        throw_if(motet_stream_open(stream.get(), named, type, data, request.payload.size(), left_ns()));
        do {
            throw_if(motet_stream_next(stream.get(), &next));
        } while (pass_on({next, motet_future_free}, on_reply));
    }

  private:
    static int32_t on_state(motet_context_t *, const motet_message_t *message, void *way) {
        if (motet_message_type(message) != MOTET_TYPE_CLUSTER_STATE) {
            return MOTET_E_UNHANDLED;
        }
        const auto *data = reinterpret_cast<const char *>(motet_message_data(message));
        const auto state = nlohmann::json::from_msgpack(data, data + motet_message_size(message));
        ClientWay &self = *static_cast<ClientWay *>(way);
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

    // Returns false at the end of a stream.
    bool pass_on(Owned<motet_future_t> future, const OnReply &on_reply) {
        throw_if(motet_future_wait(future.get()));
        const motet_message_t *reply = motet_future_reply(future.get());
        return reply != nullptr &&
               on_reply(motet_system_type_name(system_.get(), motet_message_type(reply)),
                        {reinterpret_cast<const char *>(motet_message_data(reply)), motet_message_size(reply)});
    }

    const int timeout_;  // seconds
    std::string name_;   // of the system
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::string> members_;
    Owned<motet_system_t> system_{nullptr, motet_system_free};  // last, since its actor uses the fields above
};

}  // namespace

std::unique_ptr<AskWay> way_of_client(const AskOptions &options) { return std::make_unique<ClientWay>(options); }

}  // namespace motet::cli
