// Discovery: finds the first nodes of a cluster when there are no fixed seed nodes. See motet/discovery.h.
//
//     class Registry : public motet::Discovery {
//         void lookup(motet::DiscoveryRequest request) override {
//             request.found({"motet.tcp://shop@10.0.0.1:2551"}); // or later, on another thread
//         }
//     };
//
//     system.cluster().set_discovery(std::make_shared<Registry>());
#pragma once

#include <motet/discovery.h>
#include <motet/request.hpp>

#include <string>
#include <vector>

namespace motet {

// A request for addresses. Answer it once, on any thread; only the first answer counts. If the last copy is destroyed
// without an answer, the request fails.
class DiscoveryRequest {
  public:
    template <class = void> explicit DiscoveryRequest(motet_discovery_request_t *raw) : request_(raw) {}

    // Answers with the addresses of nodes. The address of this node may be one of them.
    template <class = void> void found(const std::vector<std::string> &addresses) const {
        std::string joined;
        for (const std::string &address : addresses) {
            joined += (joined.empty() ? "" : ",") + address;
        }
        request_.answer(Code::ok, joined);
    }

    // Answers that the lookup has failed. message: for the log.
    template <class = void> void fail(Code code, const std::string &message) const { request_.answer(code, message); }

  private:
    friend class Cluster;
    using Request = detail::Request<motet_discovery_request_t, motet_discovery_request_complete>;
    friend Request;

    Request request_;
};

// A lookup of nodes, for Cluster::set_discovery(). The engine calls lookup() on its own threads, so it must begin the
// lookup and return without blocking. If it throws an exception, the request fails.
class Discovery {
  public:
    Discovery() = default;
    Discovery(const Discovery &) = delete;
    Discovery &operator=(const Discovery &) = delete;
    virtual ~Discovery() = default;

    virtual void lookup(DiscoveryRequest request) = 0;
};

}  // namespace motet
