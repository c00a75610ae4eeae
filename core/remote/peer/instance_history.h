// InstanceHistory remembers instances of the node at one address: those that are quarantined, and those that another
// instance has replaced. It forgets the oldest if there are too many.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace motet {

class InstanceHistory {
  public:
    void quarantine(uint64_t uid, const std::string &reason) { append(quarantined_, {uid, reason}); }
    bool has_quarantined() const { return !quarantined_.empty(); }

    // Returns why an instance is quarantined; nullptr: it is not.
    const std::string *quarantine_reason(uint64_t uid) const {
        const auto found = std::find_if(quarantined_.begin(), quarantined_.end(),
                                        [uid](const Quarantined &instance) { return instance.uid == uid; });
        return found == quarantined_.end() ? nullptr : &found->reason;
    }

    // Returns whether the instance was quarantined.
    bool end_quarantine(uint64_t uid) {
        return std::erase_if(quarantined_, [uid](const Quarantined &instance) { return instance.uid == uid; }) > 0;
    }

    // The successor replaces an instance; 0: none. Returns whether the successor was itself replaced before.
    bool replace(uint64_t uid, uint64_t successor) {
        const bool returns = std::erase(replaced_, successor) > 0;
        if (uid != 0) {
            append(replaced_, uid);
        }
        return returns;
    }

    bool was_replaced(uint64_t uid) const {
        return std::find(replaced_.begin(), replaced_.end(), uid) != replaced_.end();
    }

  private:
    static constexpr size_t kMaxInstances = 64;  // in each list

    struct Quarantined {
        uint64_t uid;
        std::string reason;
    };

    template <typename Entry> static void append(std::vector<Entry> &list, Entry entry) {
        if (list.size() >= kMaxInstances) {
            list.erase(list.begin());
        }
        list.push_back(std::move(entry));
    }

    // The oldest first.
    std::vector<Quarantined> quarantined_;
    std::vector<uint64_t> replaced_;
};

}  // namespace motet
