#include "core/local/actor/ask/ask_table.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"

namespace motet {

Status AskTable::add(const ActorRef &ask) {
    std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    asks_.emplace(ask.incarnation(), hold(&ask));
    return {};
}

void AskTable::remove(const ActorRef &ask, TypeId type, Nanos duration, Code result) {
    Ref removed;  // freed after the lock is released
    std::lock_guard lock(mutex_);
    auto found = asks_.find(ask.incarnation());
    if (found != asks_.end()) {
        removed = std::move(found->second);
        asks_.erase(found);
        ++ended_[type % kTypeSlots];
        if (duration >= 0) {
            counts_.add(duration, result);
        }
    }
}

void AskTable::count(Nanos duration, Code result) {
    const std::lock_guard lock(mutex_);
    counts_.add(duration, result);
}

AskCounts AskTable::counts() const {
    const std::lock_guard lock(mutex_);
    return counts_;
}

bool AskTable::is_closed() const {
    const std::lock_guard lock(mutex_);
    return closed_;
}

Ref AskTable::find(uint64_t incarnation) const {
    std::lock_guard lock(mutex_);
    auto found = asks_.find(incarnation);
    return found == asks_.end() ? Ref() : found->second;
}

Status AskTable::admit_stream(Nanos start) const {
    return start <= cutoff() ? Status()
                             : Status(Code::NOT_BEGUN, "the stream was not begun, because its node is closing; try "
                                                       "again on another node");
}

void AskTable::note_given_up(uint64_t incarnation, bool is_stream, Nanos now) {
    const std::lock_guard lock(mutex_);
    given_up_.add({incarnation, is_stream}, now);
}

bool AskTable::was_given_up(uint64_t incarnation, bool only_stream, Nanos now) {
    const std::lock_guard lock(mutex_);
    return given_up_.contains({incarnation, true}, now) ||
           (!only_stream && given_up_.contains({incarnation, false}, now));
}

std::vector<Ref> AskTable::all() const {
    std::lock_guard lock(mutex_);
    std::vector<Ref> asks;
    asks.reserve(asks_.size());
    for (const auto &[incarnation, ask] : asks_) {
        asks.push_back(ask);
    }
    return asks;
}

// The keys are random numbers, so the first buckets are a fair sample. The first entries would be the newest.
AskTable::Sample AskTable::sample(size_t most) const {
    Sample sample;
    const std::lock_guard lock(mutex_);
    sample.open = asks_.size();
    const auto add = [&sample](const auto &entry) { sample.asks.push_back(entry.second); };
    if (sample.open <= most) {
        std::for_each(asks_.begin(), asks_.end(), add);
        return sample;
    }
    for (size_t bucket = 0; sample.asks.size() < most; ++bucket) {
        std::for_each(asks_.begin(bucket), asks_.end(bucket), add);
    }
    return sample;
}

AskTable::Ended AskTable::ended() const {
    const std::lock_guard lock(mutex_);
    return ended_;
}

void AskTable::node_lost(const RefCounted &node, uint64_t time, const std::string &reason, bool has_closed) const {
    for (const Ref &ask : all()) {
        static_cast<Ask &>(*ask).node_lost(node, time, reason, has_closed);
    }
}

std::vector<Ref> AskTable::close() {
    std::lock_guard lock(mutex_);
    closed_ = true;
    std::vector<Ref> waiting;
    waiting.reserve(asks_.size());
    for (auto &[incarnation, ask] : asks_) {
        waiting.push_back(std::move(ask));
    }
    asks_.clear();
    return waiting;
}

}  // namespace motet
