// A Download collects the schemas of one digest from a peer, page by page, and verifies them.
#pragma once

#include "core/base/rights.h"
#include "core/features/contract/catalog.h"
#include "core/features/contract/protocol.h"

namespace motet::contract {

// A page is small, so that parsing it does not delay the other actors of the engine.
constexpr size_t kPageSize = 32 * 1024;  // bytes

// Returns the JSON of a schema for a node with these rights. A default can be a secret, so a client only learns that a
// field has one.
std::string json_for(const Schema &schema, Rights reader);

// Returns the lines of the page that answers a request; empty if the catalog has no such schemas. Only a single schema
// can be larger than page_size.
std::string lines_for(const Catalog &catalog, const Request &request, size_t page_size, Rights reader = Rights::member);

class Download {
  public:
    explicit Download(Summary summary) : summary_(std::move(summary)) {}

    bool complete() const { return received_ == summary_.count; }
    Request request() const { return {received_, summary_.count}; }

    // Adds the lines of the page that answers request(). Errors: TOO_LARGE, MALFORMED (the schemas do not have the
    // digest). The download is useless after an error.
    Status add(std::string_view lines);

    // A schema that cannot be read is left out, because a later version of Motet may have written it.
    const Catalog &catalog() const { return catalog_; }
    const std::string &left_out() const { return left_out_; }  // the reason for the first one; empty: there is none

    size_t memory() const { return memory_; }  // of the catalog, in bytes

  private:
    Summary summary_;
    uint64_t received_ = 0;
    size_t size_ = 0;  // of the lines
    size_t memory_ = 0;
    Digest digest_;
    Catalog catalog_;
    std::string left_out_;
};

}  // namespace motet::contract
