#include "capi/src/plugins.h"

#include <dlfcn.h>

#include <memory>
#include <string>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "core/base/text.h"
#include "core/base/thread.h"

// The functions of the optional parts, see plugin.h in capi/plugins/etcd, capi/plugins/http and capi/plugins/otlp.
// Their addresses are null unless the parts are built into this library.
#define OPTIONAL_PART [[gnu::weak, gnu::visibility("hidden")]]
extern "C" {
OPTIONAL_PART int32_t motet_etcd_keep_leases(motet_system_t *system, motet_config_t *config, char *problem,
                                             size_t capacity);
OPTIONAL_PART int32_t motet_http_begin(motet_system_t *system, motet_config_t *config, void **server, char *text,
                                       size_t capacity);
OPTIONAL_PART void motet_http_end(void *server);
OPTIONAL_PART int32_t motet_otlp_open(motet_config_t *config, void **sender, char *problem, size_t capacity);
OPTIONAL_PART int32_t motet_otlp_send(void *sender, const char *request, size_t size, size_t *lost, char *problem,
                                      size_t capacity);
OPTIONAL_PART void motet_otlp_hurry(void *sender, int64_t within);
OPTIONAL_PART void motet_otlp_close(void *sender);
}

namespace motet::capi {

namespace {

constexpr size_t kMaxText = 1024;

// An optional part that a setting needs. It is built in, or in a separate library.
class Part {
  public:
    Part(const char *setting, const char *library) : setting_(setting), library_(library) {}

    template <typename Function> Function *find(const char *name, Function *built_in) {
        if (built_in != nullptr) {
            return built_in;
        }
        if (handle_ == nullptr && problem_.empty()) {
            handle_ = open(library_);
        }
        auto *function = handle_ == nullptr ? nullptr : reinterpret_cast<Function *>(dlsym(handle_, name));
        if (function == nullptr && problem_.empty()) {
            problem_ = dlerror();
        }
        return function;
    }

    // Returns IO if the library or a function was not found.
    Status status() const {
        return problem_.empty() ? Status()
                                : Status(Code::IO, std::string(setting_) + " needs the library " + library_ +
                                                       ", beside that of the engine or where the system looks for "
                                                       "libraries: " +
                                                       problem_);
    }

  private:
    // Searches next to the library of the engine, then where the system looks for libraries. Never closes the library,
    // because it has threads.
    static void *open(const std::string &name) {
        Dl_info engine{};
        if (dladdr(reinterpret_cast<void *>(&load_plugins), &engine) != 0 && engine.dli_fname != nullptr) {
            const std::string path = engine.dli_fname;
            if (void *library = dlopen((path.substr(0, path.rfind('/') + 1) + name).c_str(), RTLD_NOW | RTLD_LOCAL)) {
                return library;
            }
        }
        return dlopen(name.c_str(), RTLD_NOW | RTLD_LOCAL);
    }

    const char *const setting_;
    const char *const library_;
    void *handle_ = nullptr;
    std::string problem_;
};

Status status_of(int32_t code, const char *text) {
    return code == MOTET_OK ? Status() : Status(static_cast<Code>(code), without_secrets(text));
}

Status keep_leases(motet_system_t *system, motet_config_t *config) {
    Part part("cluster.downing.lease = \"etcd\"", "libmotet-etcd.so.0");
    auto *keep = part.find("motet_etcd_keep_leases", motet_etcd_keep_leases);
    if (Status found = part.status(); !found.ok()) {
        return found;
    }
    char problem[kMaxText] = "";
    return status_of(keep(system, config, problem, sizeof problem), problem);
}

Status serve_http(motet_system_t *system, motet_config_t *config, Node &node) {
    Part part("http.enabled = on", "libmotet-http.so.0");
    auto *begin = part.find("motet_http_begin", motet_http_begin);
    auto *end = part.find("motet_http_end", motet_http_end);
    if (Status found = part.status(); !found.ok()) {
        return found;
    }
    void *server = nullptr;
    char text[kMaxText] = "";
    if (const int32_t code = begin(system, config, &server, text, sizeof text); code != MOTET_OK) {
        return status_of(code, text);
    }
    node.before_end([end, server] { end(server); });
    node.system().log().info(std::string("HTTP server: listening at ") + text);
    return {};
}

class Collector final : public SpanSink {
  public:
    ~Collector() override {
        if (sender_ != nullptr) {
            close_(sender_);
        }
    }

    Status open(motet_config_t *config) {
        Part part("trace.export = \"otlp\"", "libmotet-otlp.so.0");
        auto *make = part.find("motet_otlp_open", motet_otlp_open);
        send_ = part.find("motet_otlp_send", motet_otlp_send);
        hurry_ = part.find("motet_otlp_hurry", motet_otlp_hurry);
        close_ = part.find("motet_otlp_close", motet_otlp_close);
        if (Status found = part.status(); !found.ok()) {
            return found;
        }
        char problem[kMaxText] = "";
        return status_of(make(config, &sender_, problem, sizeof problem), problem);
    }

    Status send(const std::string &request, size_t &lost) override {
        char problem[kMaxText] = "";
        return status_of(send_(sender_, request.data(), request.size(), &lost, problem, sizeof problem), problem);
    }

    void hurry(Nanos within) override { hurry_(sender_, within); }

  private:
    void *sender_ = nullptr;
    decltype(motet_otlp_send) *send_ = nullptr;
    decltype(motet_otlp_hurry) *hurry_ = nullptr;
    decltype(motet_otlp_close) *close_ = nullptr;
};

Status send_spans(motet_config_t *config, Node &node) {
    auto collector = std::make_unique<Collector>();
    Status opened = collector->open(config);
    return opened.ok() ? node.export_spans(std::move(collector)) : std::move(opened);
}

}  // namespace

Status load_plugins(motet_system_t *system, const motet_config_t *config) {
    const Result<Ptr<Node>> node = find_node(system);
    if (config == nullptr || !node.ok()) {
        return config == nullptr ? Status() : Status(node.status().code(), node.status().message());
    }
    const EngineSignals signals;  // their threads inherit it
    motet_config own{node.value()->system().config(), ""};
    Status loaded;
    if (own.config.text("trace.export") == "otlp") {
        loaded = send_spans(&own, *node.value());
    }
    if (loaded.ok() && own.config.text("cluster.downing.lease") == "etcd") {
        loaded = keep_leases(system, &own);
    }
    if (loaded.ok() && own.config.boolean("http.enabled")) {
        loaded = serve_http(system, &own, *node.value());
    }
    return loaded;
}

}  // namespace motet::capi
