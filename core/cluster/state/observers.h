// Observers are the members that suspect another one, for each subject.
#pragma once

#include <map>
#include <vector>

#include "core/cluster/state/member.h"

namespace motet {

class Observers {
  public:
    struct Entry {
        uint64_t observer;
        uint32_t incarnation;  // of the subject, when it was suspected
    };

    void add(const Member &observer);
    void remove(const Member &observer);

    const std::map<uint64_t, std::vector<Entry>> &by_subject() const { return by_subject_; }  // each ascending

  private:
    std::map<uint64_t, std::vector<Entry>> by_subject_;
};

}  // namespace motet
