// Client uses the API of etcd: leases, and keys that exist as long as their lease.
//
// It sends JSON to the gateway that every etcd has next to gRPC, because gRPC does not fit into a shared library. Only
// stop() can be called from another thread.
//
// Knows: HTTP, the API of etcd v3. Must never know: the purpose of the keys.
// Source: https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway
#pragma once

#include <motet/codes.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace motet::etcd {

// The result of a request: MOTET_OK, or a code with the reason.
struct Outcome {
    int32_t code = MOTET_OK;
    std::string message;

    bool ok() const { return code == MOTET_OK; }
};

struct ClientSettings {
    std::vector<std::string> endpoints;       // "http://host:port"; if one does not answer, the next one is tried
    std::chrono::milliseconds timeout{2000};  // of each attempt
    std::string ca_file;                      // certificates of the authorities; empty: those of the system
    std::string certificate_file;             // of this node; empty: none
    std::string key_file;
    std::string user;           // for etcd; empty: no authentication
    std::string password_file;  // of the user; only its owner may be able to read it
};

// The number of a lease, as in JSON; empty: none.
using LeaseId = std::string;

struct Entry {
    std::string value;
    LeaseId lease;
};

class Client {
  public:
    explicit Client(ClientSettings settings);
    ~Client();
    Client(const Client &) = delete;
    Client &operator=(const Client &) = delete;

    Outcome grant(std::chrono::seconds time_to_live, LeaseId &lease);

    // alive: false if the lease has expired.
    Outcome keep_alive(const LeaseId &lease, bool &alive);

    Outcome revoke(const LeaseId &lease);

    // Creates a key that exists as long as the lease. If the key exists already, before returns its value.
    Outcome put_new(const std::string &key, const std::string &value, const LeaseId &lease,
                    std::optional<Entry> &before);

    Outcome get(const std::string &key, std::optional<Entry> &entry);

    // Ends the present request and all further ones soon. Can be called from any thread.
    void stop() { stopping_ = true; }

  private:
    Outcome call(const char *path, const nlohmann::json &question, nlohmann::json &answer);
    Outcome log_in();
    Outcome post(const char *path, const std::string &question, nlohmann::json &answer);
    Outcome post_to(const std::string &endpoint, const char *path, const std::string &question, nlohmann::json &answer);

    struct Handle;
    const ClientSettings settings_;
    const std::unique_ptr<Handle> handle_;
    size_t endpoint_ = 0;  // the last one that answered
    std::string token_;    // of the user, from etcd; empty: none yet
    long status_ = 0;      // the HTTP status of the last answer
    std::atomic<bool> stopping_{false};
};

}  // namespace motet::etcd
