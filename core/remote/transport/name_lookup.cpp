#include "core/remote/transport/name_lookup.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <fstream>
#include <net/if.h>
#include <netdb.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <thread>

#include "core/base/descriptor.h"
#include "core/base/host.h"
#include "core/base/thread.h"

namespace motet {

namespace {

// Adds an IPv4 or IPv6 address as text. Skips an address that needs a scope.
void add(std::vector<std::string> &hosts, const sockaddr *address) {
    std::array<char, INET6_ADDRSTRLEN> text = {};
    const void *bytes = nullptr;
    if (address->sa_family == AF_INET) {
        bytes = &reinterpret_cast<const sockaddr_in *>(address)->sin_addr;
    } else if (address->sa_family == AF_INET6 && reinterpret_cast<const sockaddr_in6 *>(address)->sin6_scope_id == 0) {
        bytes = &reinterpret_cast<const sockaddr_in6 *>(address)->sin6_addr;
    }
    if (bytes != nullptr && inet_ntop(address->sa_family, bytes, text.data(), text.size()) != nullptr &&
        std::find(hosts.begin(), hosts.end(), text.data()) == hosts.end()) {
        hosts.emplace_back(text.data());
    }
}

}  // namespace

Result<std::vector<std::string>> look_up_host(const std::string &host) {
    addrinfo hints = {};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo *found = nullptr;
    const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
    std::vector<std::string> hosts;
    for (const addrinfo *each = error == 0 ? found : nullptr; each != nullptr; each = each->ai_next) {
        add(hosts, each->ai_addr);
    }
    if (error == 0) {
        freeaddrinfo(found);
    }
    if (hosts.empty()) {
        const char *reason = error != 0 ? gai_strerror(error) : "it has no address that every process can use";
        return Status(Code::BAD_ADDRESS, "host \"" + host + "\" does not resolve: " + reason);
    }
    return hosts;
}

bool hides_machine(const std::string &name, const std::string &address) {
    const auto label_of = [](const std::string &host) { return plain_host(host.substr(0, host.find('.'))); };
    std::array<char, 256> own = {};
    gethostname(own.data(), own.size() - 1);
    return is_loopback_host(address) && !is_numeric_host(name) && label_of(name) != "localhost" &&
           (address == "127.0.1.1" || label_of(name) == label_of(own.data()));
}

// getifaddrs() would need netlink, which hardened services may not use. Source: netdevice(7).
std::vector<std::string> interface_hosts() {
    std::vector<std::string> hosts;
    const Descriptor probe(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ifconf list = {};
    ioctl(probe.get(), SIOCGIFCONF, &list);  // without a buffer, it gives the size
    std::vector<ifreq> fours(static_cast<size_t>(list.ifc_len) / sizeof(ifreq));
    list.ifc_req = fours.data();
    ioctl(probe.get(), SIOCGIFCONF, &list);
    for (const ifreq &each : fours) {
        add(hosts, &each.ifr_addr);
    }
    std::ifstream sixes("/proc/self/net/if_inet6");
    for (std::string digits, rest; sixes >> digits && getline(sixes, rest) && digits.size() == 32;) {
        for (size_t at = 28; at > 0; at -= 4) {
            digits.insert(at, ":");
        }
        if (!digits.starts_with("fe80:")) {  // such an address needs a scope
            hosts.push_back(plain_host(digits));
        }
    }
    return hosts;
}

std::optional<std::string> source_host_for(const std::string &host) {
    addrinfo hints = {};
    hints.ai_flags = AI_NUMERICHOST;
    hints.ai_socktype = SOCK_DGRAM;
    addrinfo *target = nullptr;
    if (getaddrinfo(host.c_str(), "9", &hints, &target) != 0) {
        return std::nullopt;
    }
    const Descriptor probe(socket(target->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const bool has_route = connect(probe.get(), target->ai_addr, target->ai_addrlen) == 0;
    freeaddrinfo(target);
    sockaddr_storage source = {};
    socklen_t size = sizeof(source);
    std::vector<std::string> hosts;
    if (has_route && getsockname(probe.get(), reinterpret_cast<sockaddr *>(&source), &size) == 0) {
        add(hosts, reinterpret_cast<const sockaddr *>(&source));
    }
    return hosts.empty() ? std::nullopt : std::optional(hosts.front());
}

NameLookup::NameLookup(const std::string &host, Resolver resolver) : query_(std::make_shared<Query>()) {
    Result<std::thread> thread = start_thread("motet-resolver", [query = query_, host, resolver] {
        query->answer = resolver(host);
        query->done.store(true, std::memory_order_release);
    });
    if (thread.ok()) {
        thread.value().detach();
    } else {
        query_->answer = std::move(thread.status());
        query_->done = true;
    }
}

std::optional<Result<std::vector<std::string>>> NameLookup::answer() {
    if (!query_->done.load(std::memory_order_acquire)) {
        return std::nullopt;
    }
    return std::move(query_->answer);
}

}  // namespace motet
