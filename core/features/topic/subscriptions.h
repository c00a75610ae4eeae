// Subscriptions are those of the actors of one node, by topic. Only that node changes them; other nodes hold copies.
// Knows: paths and groups. Must never know: refs, other nodes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace motet {

constexpr size_t kMaxGroupSize = 255;
constexpr size_t kMaxSubscriptionBytes = size_t{8} << 20;  // of one node

struct SubscriptionChange {
    std::string topic;                 // "/topics/news"
    std::string actor;                 // "/user/reader#17"
    std::optional<std::string> group;  // empty: it is in no group; none: the subscription ends

    // Returns the largest number of bytes that it takes in an update.
    size_t size() const;

    auto fields(auto use) { return use(topic, actor, group); }
};

class Subscriptions {
  public:
    using Groups = std::map<std::string, std::string>;  // by actor

    // Returns false if the subscriptions would grow beyond max_size bytes. Nothing changes then.
    bool apply(const SubscriptionChange &change, size_t max_size);

    // Returns the subscribers of a topic.
    const Groups &of(const std::string &topic) const;

    const std::map<std::string, Groups> &by_topic() const { return topics_; }

    // Returns the changes that create these subscriptions from none.
    std::vector<SubscriptionChange> as_changes() const;

  private:
    std::map<std::string, Groups> topics_;  // none is empty
    size_t size_ = 0;
};

}  // namespace motet
