// A Catalog is the message types that one program has declared.
// Knows: schemas by name, the limits for one node. Must never know: nodes, verdicts.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/contract/schema.h"

namespace motet::contract {

constexpr size_t kMaxCatalogTypes = 4096;
constexpr size_t kMaxCatalogSize = 8 * 1024 * 1024;  // of the JSON of all schemas, in bytes

class Catalog {
  public:
    // Reads the result of json(). Errors: INVALID, and those of add().
    static Result<Catalog> parse(std::string_view file);

    // Returns false if an equal schema is there already. Errors: ALREADY_EXISTS (the name has another schema, which
    // this one does not replace), TOO_LARGE. An error changes nothing.
    Result<bool> add(Schema schema);

    // Returns the schema with this name; nullptr if there is none.
    const Schema *find(std::string_view name) const;

    bool is_replaced(const Schema &schema) const { return find(schema.name) != &schema; }

    // In the order in which they were added, with those that were replaced.
    const std::vector<std::shared_ptr<const Schema>> &schemas() const { return schemas_; }

    // Returns {"types": [...]}, with one line for each schema, sorted by name.
    std::string json() const;

    // Returns a line for each schema, sorted by name, with tabs between name, fingerprint, reply and the fields.
    std::string table() const;

  private:
    std::vector<std::shared_ptr<const Schema>> schemas_;
    std::map<std::string_view, const Schema *> by_name_;
    size_t size_ = 0;
};

}  // namespace motet::contract
