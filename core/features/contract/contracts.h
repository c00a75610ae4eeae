// Contracts holds the message types that a node has declared.
// Knows: schemas. Must never know: messages of programs.
#pragma once

#include <mutex>
#include <string>
#include <string_view>

#include "core/features/contract/catalog.h"
#include "core/local/actor/extensions.h"

namespace motet {

class Contracts final : public Extension {
  public:
    // Adds the extension to a system, with the schemas of its configuration. Errors: those of declare().
    static Status open(System &system);

    // Errors: INVALID, and those of Catalog::add().
    Status declare(std::string_view schema);

    // See Catalog::json().
    std::string json() const;

  private:
    mutable std::mutex mutex_;
    contract::Catalog own_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
