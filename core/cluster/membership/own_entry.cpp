#include "core/cluster/membership/own_entry.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet {

Status OwnEntry::set_data(const std::string &key, std::optional<std::string> value) {
    if (!is_data_key(key)) {
        return Status(Code::INVALID, "a key of member data has " + std::to_string(key.size()) +
                                         " bytes; expected a text in UTF-8 of 1 to " + std::to_string(kMaxDataKeySize));
    }
    if (is_reserved_key(key)) {
        return Status(Code::INVALID,
                      "the key \"" + key +
                          "\" of member data is reserved for the engine; use one that does not begin with \"" +
                          std::string(kReservedPrefix) + "\"");
    }
    const Status stored = store(key, std::move(value));
    return stored.ok() ? Status() : Status(stored.code(), stored.message() + ". Use a replicated map for more");
}

Status OwnEntry::update_reserved(const std::string &key, const DataUpdate &update) {
    const auto found = data_.find(key);
    std::string value = found == data_.end() ? "" : found->second;
    if (Status status = update(value); !status.ok()) {
        return status;
    }
    urgent_ = urgent_ || value != (found == data_.end() ? "" : found->second);
    return store(key, value.empty() ? std::nullopt : std::optional(std::move(value)));
}

Status OwnEntry::store(const std::string &key, std::optional<std::string> value) {
    MemberData data = data_;
    if (value) {
        data[key] = std::move(*value);
    } else {
        data.erase(key);
    }
    if (const Status limits = check_limits(data); !limits.ok()) {
        return Status(limits.code(), "with \"" + key + "\", this node would have " + limits.message());
    }
    early_changes_ += node_.own() || data == data_ ? 0 : 1;
    data_ = std::move(data);
    return {};
}

// Several members may have admitted this node, each with the values of another request. If this node got the values
// that it has now, the number of its entry must still rise above those of the others. Else they never agree.
void OwnEntry::publish(Now now) {
    const Member *published = node_.own();
    if (!published || node_.ended()) {
        return;
    }
    const bool is_behind = published->observed < early_changes_;
    if (is_behind || published->data != data_) {
        waits_since_ = waits_since_.value_or(now.mono);
        if (!is_behind && !urgent_ && now.mono < std::min(resume_at_, *waits_since_ + kLongestWait)) {
            return;
        }
        Member own = *published;
        own.data = data_;
        own.observed = std::max(own.observed, early_changes_) + 1;
        node_.state().apply(own, now.mono);
    }
    urgent_ = false;
    waits_since_.reset();
}

// Joins, leaves and handovers wait until all members have the same state. So if the state has changed without a break
// for a while, all programs pause until it has been the same for a moment.
void OwnEntry::run(Now now) {
    MOTET_ASSERT(node_.own());
    const View view = node_.view();
    if (view.state.each_unaware([&](uint64_t uid) { return !node_.is_target(uid) || view.state.find(uid)->gone(); })) {
        agreed_at_ = now.mono;
    } else if (now.mono < resume_at_ || !agreed_at_ || now.mono - *agreed_at_ > kPause) {
        // On a slow network, some members notice the agreement much later than others.
        resume_at_ = now.mono + (agreed_at_ ? std::clamp((now.mono - *agreed_at_) / 2, kPause, kLongestPause) : kPause);
    }
    if (waits_since_) {
        publish(now);
    }
}

Member OwnEntry::newcomer() const {
    Member own;
    own.node = node_.self();
    own.roles = node_.settings().roles;
    own.version = node_.settings().version;
    own.decision_ms = static_cast<uint32_t>(node_.settings().soonest_decision() / kMillisecond);
    own.data = node_.own() ? node_.own()->data : data_;  // changes that wait have no number yet
    own.observed = early_changes_;
    return own;
}

}  // namespace motet
