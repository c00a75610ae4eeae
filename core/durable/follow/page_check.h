// Checks that a follower reads the items of a page as they were written, although it may be of another release.
// Knows: schemas. Must never know: asks, cursors.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/call/follow.h"
#include "core/features/contract/schema.h"
#include "core/local/actor/extensions.h"

namespace motet::durable {

// Returns the type whose schema the items of a page have. The value of an event of progress is a result of its task.
inline std::string schema_name_of(std::string_view type) {
    return type.ends_with(".event") ? std::string(type.substr(0, type.rfind('.'))) + ".reply" : std::string(type);
}

// The schemas with which the followers of a node read. Most have the same, and so their page is checked only once.
class PageReaders final : public Extension {
  public:
    // json: the field `reader` of a Follow. type: the name that it gets. Errors: INVALID.
    Result<std::shared_ptr<const contract::Schema>> get(std::string_view json, std::string_view type);

  private:
    std::mutex mutex_;
    std::map<std::string, std::weak_ptr<const contract::Schema>> known_ MOTET_GUARDED_BY(mutex_);
};

// retired: what this node knows beside the page. Errors: TYPE_MISMATCH.
Status check_page(const FollowPage &page, const contract::Schema &reader, std::vector<std::string> retired);

}  // namespace motet::durable
