#include "core/cluster/driver/discovery.h"

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <thread>

#include "core/base/host.h"
#include "core/base/thread.h"
#include "core/remote/transport/name_lookup.h"

// res_nsearch() of glibc. Programs link it by the first name since glibc 2.34, and by the second name before, which
// <resolv.h> put in its place. A static library does not know the glibc of the program.
extern "C" {
[[gnu::weak]] int search_names(res_state, const char *, int, int, unsigned char *, int) __asm__("res_nsearch");
[[gnu::weak]] int search_names_2_28(res_state, const char *, int, int, unsigned char *, int) __asm__("__res_nsearch");
}

namespace motet {

namespace {

Status no_answer(const std::string &name, const std::string &why) {
    return {Code::NOT_FOUND, "discovery of \"" + name + "\": " + why};
}

Result<std::vector<ServiceTarget>> look_up_service(const std::string &name) {
    struct __res_state resolver{};
    if (res_ninit(&resolver) != 0) {
        return no_answer(name, "the resolver cannot be set up");
    }
    std::vector<uint8_t> answer(65536);
    auto *search = search_names != nullptr ? search_names : search_names_2_28;
    const int size = search(&resolver, name.c_str(), ns_c_in, ns_t_srv, answer.data(), static_cast<int>(answer.size()));
    const int error = resolver.res_h_errno;
    res_nclose(&resolver);
    if (size < 0) {
        return no_answer(name, hstrerror(error));
    }
    answer.resize(std::min(static_cast<size_t>(size), answer.size()));
    return read_srv_answer(answer);
}

}  // namespace

Result<std::vector<ServiceTarget>> read_srv_answer(const std::vector<uint8_t> &answer) {
    constexpr int kFixed = 6;  // priority, weight and port
    const Status malformed(Code::MALFORMED, "an answer of the DNS is malformed");
    ns_msg message;
    if (ns_initparse(answer.data(), static_cast<int>(answer.size()), &message) != 0) {
        return malformed;
    }
    std::vector<ServiceTarget> targets;
    for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
        ns_rr record;
        if (ns_parserr(&message, ns_s_an, i, &record) != 0) {
            return malformed;
        }
        if (ns_rr_type(record) != ns_t_srv) {
            continue;
        }
        char host[NS_MAXDNAME];
        if (ns_rr_rdlen(record) <= kFixed || ns_name_uncompress(ns_msg_base(message), ns_msg_end(message),
                                                                ns_rr_rdata(record) + kFixed, host, sizeof host) < 0) {
            return malformed;
        }
        const auto port = static_cast<uint16_t>(ns_get16(ns_rr_rdata(record) + 4));
        if (port != 0 && host[0] != '\0' && std::string(host) != "." && targets.size() < kMaxDiscovered) {
            targets.push_back({host, port});
        }
    }
    return targets;
}

Status Lookup::set(Ptr<Discovery> discovery) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    std::swap(discovery_, discovery);  // the previous one is freed without the lock
    unanswered_.clear();
    return {};
}

void Lookup::close() {
    Ptr<Discovery> discovery;
    const std::lock_guard lock(mutex_);
    closed_ = true;
    std::swap(discovery_, discovery);
}

void Lookup::ask(std::function<void(std::vector<Address> addresses)> found) {
    std::unique_lock lock(mutex_);
    const Nanos now = system_->clock().now().mono;
    const Ptr<Discovery> discovery = discovery_;
    const bool silent = !unanswered_.empty();
    if (!discovery || (silent && now - asked_ < timeout_) || unanswered_.size() >= kMaxUnanswered) {
        return;
    }
    const uint64_t question = ++last_;
    unanswered_.insert(question);
    const bool last = unanswered_.size() == kMaxUnanswered;
    asked_ = now;
    lock.unlock();
    if (silent) {
        failed("there was no answer within cluster.discovery.timeout");
    }
    if (last) {
        system_->log().error("the discovery has " + std::to_string(kMaxUnanswered) +
                             " questions to answer, and is asked no more until it answers one");
    }
    discovery->look_up([self = Ptr<Lookup>(this), question, found](Result<std::vector<Address>> answer) {
        {
            const std::lock_guard answering(self->mutex_);
            self->unanswered_.erase(question);
            self->failed_ = self->failed_ && !answer.ok();
        }
        if (answer.ok()) {
            found(std::move(answer.value()));
        } else {
            self->failed(answer.status().message());
        }
    });
}

// A node that finds nothing asks again. That is logged once until something is found.
void Lookup::failed(const std::string &why) {
    std::unique_lock lock(mutex_);
    const bool again = std::exchange(failed_, true);
    lock.unlock();
    if (!again) {
        system_->log().warning("no nodes were found: " + why);
    }
}

// The resolver of the operating system blocks and cannot be interrupted, so each lookup has its own thread.
void DnsDiscovery::look_up(Found found) {
    Result<std::thread> thread =
        start_thread("motet-discovery", [self = Ptr<DnsDiscovery>(this), found] { found(self->ask()); });
    if (thread.ok()) {
        thread.value().detach();
    } else {
        found(std::move(thread.status()));
    }
}

Result<std::vector<Address>> DnsDiscovery::ask() const {
    std::vector<ServiceTarget> targets;
    if (name_.front() == '_') {
        Result<std::vector<ServiceTarget>> service = look_up_service(name_);
        if (!service.ok()) {
            return std::move(service.status());
        }
        targets = std::move(service.value());
    } else {
        targets.push_back({name_, port_});
    }
    std::vector<Address> addresses;
    Status failure = no_answer(name_, "it has no addresses");
    for (const ServiceTarget &target : targets) {
        Result<std::vector<std::string>> hosts = look_up_host(target.host);
        if (!hosts.ok()) {
            failure = std::move(hosts.status());
            continue;
        }
        for (const std::string &host : hosts.value()) {
            if (addresses.size() < kMaxDiscovered) {
                addresses.push_back(Address::tcp(system_, plain_host(host), target.port));
            }
        }
    }
    if (addresses.empty()) {
        return failure;
    }
    return addresses;
}

}  // namespace motet
