#include "core/cluster/state/observers.h"

#include <algorithm>

namespace motet {

static auto place_in(std::vector<Observers::Entry> &entries, uint64_t observer) {
    return std::lower_bound(entries.begin(), entries.end(), observer,
                            [](const Observers::Entry &entry, uint64_t uid) { return entry.observer < uid; });
}

void Observers::add(const Member &observer) {
    for (const SuspicionRecord &suspicion : observer.suspicions) {
        std::vector<Entry> &entries = by_subject_[suspicion.subject];
        entries.insert(place_in(entries, observer.uid()), {observer.uid(), suspicion.incarnation});
    }
}

void Observers::remove(const Member &observer) {
    for (const SuspicionRecord &suspicion : observer.suspicions) {
        std::vector<Entry> &entries = by_subject_[suspicion.subject];
        entries.erase(place_in(entries, observer.uid()));
        if (entries.empty()) {
            by_subject_.erase(suspicion.subject);
        }
    }
}

}  // namespace motet
