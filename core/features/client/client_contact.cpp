#include "core/features/client/client_contact.h"

#include <algorithm>

#include "core/base/text.h"

namespace motet {

// The client stays up while it replaces a silent member by another one.
ClientContact::ClientContact(System &system)
    : system_(system),
      longest_silence_(std::max(10 * kSecond, system.config().duration("cluster.client.acceptable-pause") +
                                                  2 * system.config().duration("cluster.client.heartbeat-interval"))) {}

bool ClientContact::is_up() const {
    return has_members_ && answered_at_ && system_.clock().mono() - *answered_at_ <= longest_silence_;
}

std::string ClientContact::explain() const {
    if (refused_by_) {
        return refused_by_->text() + " does not list the members for a client; it must open entities to clients (the "
                                     "option open_to_clients), or have /system/receptionist in "
                                     "remote.trusted-selection-paths";
    }
    const Nanos silence = answered_at_ ? system_.clock().mono() - *answered_at_ : 0;
    if (answered_at_ && silence <= longest_silence_) {
        return "this client knows no member of its cluster that is up and reachable";
    }
    const std::vector<std::string> contacts = system_.config().list("cluster.client.initial-contacts");
    return "no member of the cluster has answered this client" +
           (answered_at_ ? " for " + std::to_string(silence / kSecond) + " s" : "") + "; it looks for them " +
           (contacts.empty() ? "in the database of cluster.url"
                             : "at cluster.client.initial-contacts: " + joined(contacts));
}

std::string ClientContact::why_not_up() const {
    const std::lock_guard lock(mutex_);
    return is_up() ? "" : explain();
}

Status ClientContact::wait_up(Nanos timeout) {
    std::unique_lock lock(mutex_);
    if (!system_.await(lock, changed_, timeout, [this]() MOTET_REQUIRES(mutex_) { return is_closed_ || is_up(); })) {
        return {Code::TIMEOUT, explain()};
    }
    return is_closed_ ? Status(Code::CLOSED, "the system is closed") : Status();
}

void ClientContact::note_answer() {
    const std::lock_guard lock(mutex_);
    answered_at_ = system_.clock().mono();
    refused_by_.reset();
    changed_.notify_all();
}

void ClientContact::note_members(bool any) {
    const std::lock_guard lock(mutex_);
    has_members_ = any;
    changed_.notify_all();
}

void ClientContact::note_refusal(const Address &member) {
    const std::lock_guard lock(mutex_);
    refused_by_ = member;
}

void ClientContact::close(Nanos) {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    changed_.notify_all();
}

}  // namespace motet
