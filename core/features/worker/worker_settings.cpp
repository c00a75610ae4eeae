#include "core/features/worker/worker_settings.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "core/base/config/keys.h"
#include "core/base/host.h"

namespace motet {

Nanos WorkerSettings::heartbeat_interval() const {
    Nanos interval = kSecond;
    for (const Nanos limit : {heartbeat_timeout, handler_timeout, idle_timeout}) {
        interval = limit > 0 ? std::min(interval, limit / 4) : interval;
    }
    return std::max(interval, 10 * kMillisecond);
}

bool is_behind_nat(const Config &config) {
    return config.boolean("remote.tcp") &&
           (!config.text("remote.bind-host").empty() || config.integer("remote.bind-port") >= 0);
}

Address inner_address(const Config &config, Address own) {
    if (const std::string host = config.text("remote.bind-host"); !host.empty()) {
        own.host = !is_wildcard_host(host) ? host : is_ipv6(host) ? "::1" : "127.0.0.1";
    }
    if (const int64_t port = config.integer("remote.bind-port"); port > 0) {
        own.port = static_cast<uint16_t>(port);
    }
    return Address::tcp(own.system, own.host, own.port);
}

std::vector<std::string> configuration_for_worker(const Config &parent) {
    std::map<std::string, std::string> values = {{"system.name", parent.text("system.name")},
                                                 {"remote.port", "0"},
                                                 {"remote.bind-port", "-1"},
                                                 {"remote.ipc.name", ""},
                                                 {"remote.curve.enabled", uses_keys(parent) ? "on" : "off"},
                                                 {"remote.creation.deny", "*"},
                                                 {"cluster.enabled", "off"},
                                                 {"control.socket", ""},
                                                 {"control.operators-file", ""},
                                                 {"http.enabled", "off"},
                                                 {"shutdown.on-sigterm", "off"}};
    if (std::error_code ignored; parent.text("trace.export") == "file") {  // the worker can have another directory
        values.emplace("trace.file", std::filesystem::absolute(parent.text("trace.file"), ignored));
    }
    if (is_behind_nat(parent)) {  // no port is mapped to the worker, so only its parent can reach it
        values.insert({{"remote.host", "127.0.0.1"}, {"remote.bind-host", ""}});
    }
    for (const Setting &setting : kSettings) {
        if (setting.key.starts_with("remote.")) {
            values.emplace(setting.key, parent.get(setting.key).value());
        } else if ((setting.key.starts_with("trace.") || setting.key.starts_with("otlp.")) &&
                   parent.is_set(setting.key)) {
            values.emplace(setting.key, parent.get(setting.key).value());
        } else if (setting.key.starts_with("cluster.") && setting.key.find('<') == std::string_view::npos) {
            values.emplace(setting.key, setting.standard);
        }
    }
    if (parent.duration("actor.slow-handler-after") != Config().duration("actor.slow-handler-after")) {
        values.emplace("actor.slow-handler-after", parent.get("actor.slow-handler-after").value());
    }
    if (parent.size("actor.mailbox-size") > Config().size("actor.mailbox-size")) {  // for batches of large messages
        values.emplace("actor.mailbox-size", parent.get("actor.mailbox-size").value());
    }
    for (const char *key : {"remote.curve.key-file", "remote.curve.authorized-keys-file", "remote.curve.authority-file",
                            "remote.ipc.directory"}) {
        if (std::string &path = values[key]; !path.empty()) {
            std::error_code ignored;
            path = std::filesystem::absolute(path, ignored).string();  // the worker can have another directory
        }
    }
    std::vector<std::string> words;
    for (const auto &[key, value] : values) {
        words.push_back(key);
        words.push_back(value);
    }
    return words;
}

}  // namespace motet
