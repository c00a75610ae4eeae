#include "core/cluster/membership/join.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace motet {

namespace {

constexpr Nanos kPatience = 10 * kSecond;
constexpr int kAnswerLasts = 4;       // attempts to reach a seed
constexpr size_t kMaxAskers = 1'000;  // nodes notified when a cluster is founded; others ask again
constexpr Nanos kBetweenComplaints = 60 * kSecond;
constexpr Nanos kFailureAge = 30 * kSecond;  // a failure that lasts is repeated within this time

}  // namespace

void JoinProcess::start(const Address &self, const std::vector<Address> &seeds, Now now) {
    self_ = self;
    seeds_.clear();
    for (const Address &seed : seeds) {
        if (!std::ranges::contains(seeds_, seed)) {
            seeds_.push_back(seed);
        }
    }
    contacts_ = seeds_;
    may_found_ = std::erase(contacts_, self) > 0;
    without_cluster_.clear();
    asked_by_.clear();
    refused_by_.clear();
    forgiven_.clear();
    lacks_reason_ = false;
    discovers_ = false;
    phase_ = seeds.empty() ? Phase::idle : Phase::looking;
    started_ = found_from_ = next_attempt_ = now.mono;
    next_complaint_ = now.mono + kPatience;
}

void JoinProcess::start_discovery(Now now) {
    seeds_.clear();
    contacts_.clear();
    without_cluster_.clear();
    asked_by_.clear();
    refused_by_.clear();
    forgiven_.clear();
    lacks_reason_ = false;
    may_found_ = false;
    discovers_ = true;
    phase_ = Phase::looking;
    started_ = next_attempt_ = next_look_up_ = now.mono;
    next_complaint_ = now.mono + kPatience;
}

void JoinProcess::discovered(const Address &self, std::vector<Address> found, Now now) {
    if (!discovers_ || phase_ != Phase::looking) {
        return;
    }
    std::sort(found.begin(), found.end());
    found.erase(std::unique(found.begin(), found.end()), found.end());
    self_ = self;
    seeds_ = found;
    const bool is_listed = std::erase(found, self) > 0;
    const bool may_found = is_listed && seeds_.size() >= settings_.required_contacts;
    if (may_found && !may_found_) {
        found_from_ = now.mono;
    }
    may_found_ = may_found;
    std::erase_if(without_cluster_,
                  [&](const auto &entry) { return std::find(found.begin(), found.end(), entry.first) == found.end(); });
    contacts_ = std::move(found);
}

// Silence proves nothing: the silent nodes may have a cluster that this node does not reach. But if more than half have
// none, a running cluster has less than half of them.
size_t JoinProcess::needed() const {
    return std::max(seeds_.size() / 2 + 1, discovers_ ? settings_.required_contacts : 0);
}

size_t JoinProcess::without_cluster() const {
    return static_cast<size_t>(std::count_if(seeds_.begin(), seeds_.end(), [this](const Address &seed) {
        return seed == self_ || without_cluster_.contains(seed);
    }));
}

// The machine of an earlier seed may be gone for ever, so a seed has precedence only while it answers.
bool JoinProcess::is_founder() const {
    const auto answers = [this](const Address &seed) { return without_cluster_.contains(seed); };
    return may_found_ && std::none_of(seeds_.begin(), std::find(seeds_.begin(), seeds_.end(), self_), answers);
}

JoinProcess::Effects JoinProcess::advance(Now now) {
    Effects effects;
    if (phase_ == Phase::asking && now.mono - asked_ >= settings_.join_timeout) {
        phase_ = Phase::looking;
        found_from_ = next_attempt_ = now.mono;
    }
    if (!refused_by_.empty() && now.mono >= forgives_at_) {
        forgiven_ = std::exchange(refused_by_, {});
        found_from_ = now.mono;
    }
    std::erase_if(without_cluster_, [&](const auto &entry) {  // it may have ended, or found a cluster
        return now.mono - entry.second > kAnswerLasts * settings_.retry_interval;
    });
    // Of two nodes that found a cluster at once, one ends. So any seed but the first founds one only after it has had
    // a majority without the earlier seeds for the whole timeout.
    if (may_found_ && !(seeds_.front() == self_) && (!is_founder() || without_cluster() < needed())) {
        found_from_ = now.mono;
    }
    const Nanos waited = now.mono - found_from_;
    const bool all_answered = without_cluster_.size() == contacts_.size();
    // A node that was refused by a cluster must not found another one beside it.
    if (phase_ == Phase::looking && is_founder() && refused_by_.empty() && waited >= settings_.listening &&
        without_cluster() >= needed() && (all_answered || waited >= settings_.seed_timeout)) {
        phase_ = Phase::idle;
        effects.found = true;
        effects.hello.assign(asked_by_.begin(), asked_by_.end());
        return effects;
    }
    if (active() && settings_.give_up > 0 && now.mono - started_ >= settings_.give_up) {
        effects.given_up = true;
        return effects;
    }
    std::erase_if(failures_, [now](const auto &entry) { return now.mono - entry.second.at > kFailureAge; });
    if (active() && now.mono >= next_complaint_) {
        lacks_reason_ = failures_.empty();
        next_complaint_ = now.mono + kBetweenComplaints;
        effects.takes_long = true;
    }
    if (discovers_ && phase_ == Phase::looking && now.mono >= next_look_up_) {
        next_look_up_ = now.mono + settings_.discovery_interval;
        effects.look_up = true;
    }
    if (!active() || now.mono < next_attempt_) {
        return effects;
    }
    next_attempt_ = now.mono + settings_.retry_interval;
    if (phase_ == Phase::looking) {
        std::copy_if(contacts_.begin(), contacts_.end(), std::back_inserter(effects.hello),
                     [this](const Address &contact) { return !refused_by_.contains(contact); });
    } else {
        effects.join = contact_;
    }
    return effects;
}

std::string JoinProcess::situation() const {
    std::string text;
    for (const Address &contact : contacts_) {
        const auto failure = failures_.find(contact);
        text += (text.empty() ? "" : ", ") + contact.text() +
                (awaits(contact)                        ? " has a cluster but has not admitted it"
                 : refused_by_.count(contact) != 0      ? " has refused it"
                 : failure != failures_.end()           ? " cannot be reached (" + failure->second.reason + ")"
                 : without_cluster_.count(contact) != 0 ? " has no cluster"
                 : forgiven_.contains(contact)          ? " has refused it before"
                                                        : " does not answer");
    }
    const bool is_looking = phase_ == Phase::looking && refused_by_.empty();
    if (is_looking && may_found_ && without_cluster() < needed()) {
        text += "; a new cluster starts when " + std::to_string(needed()) + " of the " + std::to_string(seeds_.size()) +
                (discovers_ ? " discovered nodes run" : " seed nodes run");
    } else if (is_looking && may_found_ && !is_founder()) {
        const auto answers = [this](const Address &seed) { return without_cluster_.contains(seed); };
        text += "; this node waits for " + std::ranges::find_if(seeds_, answers)->text() +
                " to start the cluster, because that is the first " + (discovers_ ? "discovered" : "seed") +
                " node that answers";
    } else if (is_looking && !may_found_ && !discovers_ && !without_cluster_.empty()) {
        text += "; this node is not a seed node, so it waits for these to start the cluster";
    }
    return text.empty() ? "no node is left to ask" : text;
}

std::string JoinProcess::reason_to_wait(Now now) const {
    const std::string nodes = discovers_ ? " discovered nodes" : " seed nodes";
    if (!may_found_) {
        return discovers_ ? "the discovery must find it among at least " + std::to_string(settings_.required_contacts) +
                                " nodes (cluster.discovery.required-contacts)"
                          : "only a seed node does that";
    }
    if (!is_founder()) {
        return discovers_ ? "a node with a lower address does that" : "an earlier seed node in the list does that";
    }
    if (!refused_by_.empty()) {
        return "a node that may have one has refused it";
    }
    if (without_cluster() < needed()) {
        return std::to_string(needed()) + " of the " + std::to_string(seeds_.size()) + nodes +
               " must first answer that they have none";
    }
    return now.mono - found_from_ < settings_.listening
               ? "a running cluster may still contact it"
               : "the silent" + nodes + " still have time to answer (cluster.seed-contact-timeout)";
}

bool JoinProcess::reaches_none() const {
    return std::all_of(contacts_.begin(), contacts_.end(),
                       [this](const Address &contact) { return failures_.contains(contact); });
}

// A lookup of a name can fail after the first complaint. The reason must not wait for the next one.
void JoinProcess::unreachable(const Address &to, const std::string &reason, Now now) {
    if (asks(to)) {
        failures_[to] = {reason, now.mono};
        next_complaint_ = std::exchange(lacks_reason_, false) ? now.mono : next_complaint_;
    }
}

bool JoinProcess::is_contact(const Address &address) const {
    return std::find(contacts_.begin(), contacts_.end(), address) != contacts_.end();
}

void JoinProcess::asked(const Address &by) {
    if (phase_ == Phase::looking && may_found_ && asked_by_.size() < kMaxAskers) {
        asked_by_.insert(by);
    }
}

void JoinProcess::has_none(const Address &from, Now now) {
    if (phase_ == Phase::looking && is_contact(from)) {
        without_cluster_[from] = now.mono;
        failures_.erase(from);
    }
}

void JoinProcess::offered(const Address &from, bool cut_off, Now now) {
    if (phase_ != Phase::looking || !is_contact(from) || refused_by_.contains(from)) {
        return;
    }
    without_cluster_.erase(from);
    failures_.erase(from);
    if (cut_off && now.mono - started_ < settings_.seed_timeout / 2) {
        return;
    }
    phase_ = Phase::asking;
    contact_ = from;
    asked_ = now.mono;
    next_attempt_ = now.mono;
}

void JoinProcess::invited(const Address &from, bool cut_off, Now now) {
    if (phase_ == Phase::looking && !is_contact(from)) {
        contacts_.push_back(from);
    }
    offered(from, cut_off, now);
}

void JoinProcess::remembered(const Address &by, Now now) {
    if (phase_ == Phase::looking && !is_contact(by)) {
        contacts_.push_back(by);
        next_attempt_ = now.mono;
    }
}

bool JoinProcess::asks(const Address &address) const { return active() && is_contact(address); }

void JoinProcess::refused(const Address &from, Now now) {
    if (!asks(from)) {
        return;
    }
    refused_by_.insert(from);
    without_cluster_.erase(from);
    forgives_at_ = now.mono + settings_.refusal_pause;
    if (awaits(from)) {
        phase_ = Phase::looking;
    }
}

bool JoinProcess::refused_by_all() const {
    return phase_ == Phase::looking && !refused_by_.empty() &&
           std::all_of(contacts_.begin(), contacts_.end(),
                       [this](const Address &contact) { return refused_by_.contains(contact); });
}

}  // namespace motet
