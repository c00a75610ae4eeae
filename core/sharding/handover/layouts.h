// Layouts lets a node find out in which setting its singleton or partitions differ from those of an older member. The
// member data have room only for a hash of the settings, so the node asks that member. The answer serves only the text
// of the error, and decides nothing. Any thread can use it.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/local/message/message.h"

namespace motet {

class Layouts {
  public:
    using Values = std::vector<std::string>;  // see PartitionSettings::shared_values()

    // This node takes part in the path with this layout, until erase().
    void set_own(const std::string &path, uint32_t layout, Values values);
    void erase(const std::string &path);

    struct Lookup {
        Values values;             // empty: they are not known
        bool is_pending = false;   // an answer may still come
        ByteVector question = {};  // unless it is empty, send it to a member that has the layout
    };
    Lookup look_up(const std::string &path, uint32_t layout, Nanos now);

    // Both ignore other bytes. answer() returns nothing unless this node has the layout in question.
    std::optional<ByteVector> answer(Bytes question) const;
    void on_answer(Bytes answer);

  private:
    struct Layout {
        uint32_t hash = 0;
        Values values = {};
        Nanos wanted_since = 0;
        Nanos ask_at = 0;
    };

    mutable std::mutex mutex_;
    std::map<std::string, Layout, std::less<>> own_ MOTET_GUARDED_BY(mutex_);  // by path
    std::map<std::string, Layout, std::less<>> others_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
