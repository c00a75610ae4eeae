#include "capi/plugins/etcd/plugin.h"

#include <curl/curl.h>
#include <motet/lease.h>
#include <unistd.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "capi/plugins/etcd/keeper.h"
#include "core/base/text.h"

namespace motet::etcd {
namespace {

constexpr size_t kMaxWaiting = 64;
constexpr std::chrono::seconds kRetryWithoutMemory(1);

// A keeper with a thread, which answers the requests of the cluster.
class Service {
  public:
    explicit Service(const KeeperSettings &settings) : keeper_(settings), thread_([this] { serve(); }) {}

    ~Service() {
        {
            const std::lock_guard lock(mutex_);
            stopping_ = true;
        }
        keeper_.stop();
        changed_.notify_one();
        thread_.join();
    }

    bool on_own_thread() const { return std::this_thread::get_id() == thread_.get_id(); }

    void request(motet_lease_request_t *request) {
        if (const int32_t refusal = add(request); refusal != MOTET_OK) {
            motet_lease_request_complete(request, refusal, nullptr);
        }
    }

  private:
    int32_t add(motet_lease_request_t *request) {
        const std::lock_guard lock(mutex_);
        if (stopping_ || waiting_.size() >= kMaxWaiting) {
            return stopping_ ? MOTET_E_CLOSED : MOTET_E_QUEUE_FULL;
        }
        waiting_.push_back(request);
        changed_.notify_one();
        return MOTET_OK;
    }

    void serve() {
        Keeper::Clock::time_point renew_at = Keeper::Clock::time_point::max();
        std::unique_lock lock(mutex_);
        while (!stopping_) {
            const auto something = [this] { return stopping_ || !waiting_.empty(); };
            if (renew_at == Keeper::Clock::time_point::max()) {
                changed_.wait(lock, something);
            } else {
                changed_.wait_until(lock, renew_at, something);
            }
            motet_lease_request_t *request = nullptr;
            if (!waiting_.empty() && !stopping_) {
                request = waiting_.front();
                waiting_.pop_front();
            }
            lock.unlock();
            if (request != nullptr) {
                answer(request);
            }
            renew_at = renew();
            lock.lock();
        }
        while (!waiting_.empty()) {
            motet_lease_request_complete(waiting_.front(), MOTET_E_CLOSED, nullptr);
            waiting_.pop_front();
        }
    }

    Keeper::Clock::time_point renew() {
        try {
            return keeper_.renew();
        } catch (const std::exception &) {  // no memory at present
            return Keeper::Clock::now() + kRetryWithoutMemory;
        }
    }

    void answer(motet_lease_request_t *request) {
        const std::string name = motet_lease_request_name(request);
        const std::string owner = motet_lease_request_owner(request);
        const int32_t operation = motet_lease_request_operation(request);
        Outcome outcome;
        try {
            outcome = operation == MOTET_LEASE_ACQUIRE ? keeper_.acquire(name, owner)
                      : operation == MOTET_LEASE_CHECK ? keeper_.check(name, owner)
                                                       : keeper_.release(name, owner);
        } catch (const std::exception &exception) {
            outcome = {MOTET_E_IO, std::string("etcd has sent an invalid answer: ") + exception.what()};
        }
        motet_lease_request_complete(request, outcome.code, outcome.ok() ? nullptr : outcome.message.c_str());
    }

    Keeper keeper_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<motet_lease_request_t *> waiting_;  // under mutex_
    bool stopping_ = false;                        // under mutex_
    std::thread thread_;
};

void begin(motet_lease_request_t *request, void *service) { static_cast<Service *>(service)->request(request); }

// The last reference can be that of a request which the service has just answered.
void end(void *argument) {
    auto *service = static_cast<Service *>(argument);
    if (service->on_own_thread()) {
        std::thread([service] { delete service; }).detach();
    } else {
        delete service;
    }
}

// Reads the settings. Returns the problem with an invalid one.
std::string read_settings(const Config &config, KeeperSettings &settings) {
    using std::chrono::duration_cast;
    using std::chrono::nanoseconds;
    settings.client.endpoints = config.list("cluster.etcd.endpoints");
    settings.client.timeout =
        duration_cast<std::chrono::milliseconds>(nanoseconds(config.duration("cluster.etcd.request-timeout")));
    settings.client.ca_file = config.text("cluster.etcd.ca-file");
    settings.client.certificate_file = config.text("cluster.etcd.certificate-file");
    settings.client.key_file = config.text("cluster.etcd.key-file");
    settings.client.user = config.text("cluster.etcd.user");
    settings.client.password_file = config.text("cluster.etcd.password-file");
    settings.prefix = config.text("cluster.etcd.prefix");
    settings.time_to_live =
        duration_cast<std::chrono::seconds>(nanoseconds(config.duration("cluster.etcd.time-to-live")));
    if (settings.client.endpoints.empty()) {
        return "cluster.etcd.endpoints is empty: it lists where etcd is, such as http://10.0.0.9:2379";
    }
    for (const std::string &endpoint : settings.client.endpoints) {
        if (endpoint.rfind("http://", 0) != 0 && endpoint.rfind("https://", 0) != 0) {
            const bool secret = endpoint.find('@') != std::string::npos;  // it can contain a password
            return "cluster.etcd.endpoints: " + (secret ? "a value" : "\"" + endpoint + "\"") +
                   " does not begin with http:// or https://, as http://10.0.0.9:2379 does";
        }
    }
    if (settings.client.certificate_file.empty() != settings.client.key_file.empty()) {
        return "cluster.etcd.certificate-file and cluster.etcd.key-file go together: set both or none";
    }
    if (settings.client.user.empty() != settings.client.password_file.empty()) {
        return "cluster.etcd.user and cluster.etcd.password-file go together: set both or none";
    }
    for (const auto &[key, file] : {std::pair{"ca-file", settings.client.ca_file},
                                    {"certificate-file", settings.client.certificate_file},
                                    {"key-file", settings.client.key_file},
                                    {"password-file", settings.client.password_file}}) {
        if (!file.empty() && access(file.c_str(), R_OK) != 0) {
            return std::string("cluster.etcd.") + key + ": the file " + file + " cannot be read";
        }
    }
    if (config.duration("cluster.etcd.time-to-live") <= config.duration("cluster.downing.lease-release-after")) {
        return "cluster.etcd.time-to-live (" + config.get("cluster.etcd.time-to-live").value() +
               ") must be longer than cluster.downing.lease-release-after (" +
               config.get("cluster.downing.lease-release-after").value() +
               "): else the lease of a node that ends may be granted " +
               "to the other side while this side still counts on it";
    }
    return "";
}

}  // namespace

Status keep_leases(motet_system_t *system, const Config &config) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) {
        return {Code::NO_MEMORY, "libcurl cannot be used"};
    }
    KeeperSettings settings;
    if (const std::string problem = read_settings(config, settings); !problem.empty()) {
        return {Code::BAD_VALUE, without_secrets(problem)};
    }
    const std::unique_ptr<motet_error_t, decltype(&motet_error_free)> error(
        motet_lease_set(system, begin, new Service(settings), end), motet_error_free);
    return error ? Status(static_cast<Code>(motet_error_code(error.get())), motet_error_message(error.get()))
                 : Status();
}

}  // namespace motet::etcd
