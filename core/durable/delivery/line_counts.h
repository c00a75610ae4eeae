// LineCounts counts the stored posts that each process has sent to the keys of one partition, so that its calls can
// wait for them. A line that is held up by a failure does not count until it moves again, because calls pass it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <unordered_map>

#include "core/store/store.h"

namespace motet::durable {

class LineCounts {
  public:
    using Lines = std::map<int64_t, int64_t>;  // the count of each

    // Gets each change of a count that calls wait for.
    using OnChange = std::function<void(const std::string &key, int64_t line, int64_t count)>;
    explicit LineCounts(OnChange on_change) : on_change_(std::move(on_change)) {}

    void add(const std::string &key, int64_t line, int64_t count);

    // A post has ended or is parked; or it has failed, and will run again.
    void ended(const store::Message &post);
    void stall(const std::string &key, int64_t line);

    Lines of(const std::string &key) const;

    // The store does not say which of several posts was a repetition, so counts can be too high. These two correct
    // them: by all due messages of a key, and for each key that has none.
    void recount(const std::string &key, const std::list<store::Message> &due);
    void drop_if(const std::function<bool(const std::string &key)> &has_none);

  private:
    int64_t moving(const std::string &key, int64_t line) const;
    void set(const std::string &key, int64_t line, int64_t count);

    const OnChange on_change_;
    std::map<std::string, Lines> moving_;
    std::unordered_map<int64_t, int64_t> stalled_;  // by line
};

}  // namespace motet::durable
