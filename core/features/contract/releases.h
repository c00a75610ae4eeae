// Releases has the schemas of the other releases of this node's classes, from its peers and from the store. They tell
// what the node's own schemas cannot: the default of a field that it lacks, and whether work that it does not
// understand has a host to wait for. docs/internals/method.md explains the rules. Any thread can use it.
// Knows: which schemas have had a host. Must never know: nodes, how work waits.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <set>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/features/contract/catalog.h"
#include "core/features/contract/payload_check.h"

namespace motet::contract {

// A schema that another release must know: one of a class that a program hosts, or a method that it may call.
struct ClassSchema {
    std::shared_ptr<const Schema> schema;
    bool is_hosted = false;
};
std::vector<ClassSchema> class_schemas_of(const Catalog &catalog);

// Returns a word that is the same for all programs that have the same schemas and options for a class.
std::string fingerprint_of_class(const Catalog &catalog, std::string_view of_class);

// Returns what tells the releases of a class apart: a hash of its names and its version, which is above 0. Hosts in two
// languages have the same one, although their types can differ.
int64_t hash_of_release(const Catalog &catalog, std::string_view of_class, int32_t version);

// Returns the options with which a program hosts a class; nullptr if it does not.
const Hosting *hosting_in(const Catalog &catalog, std::string_view of_class);

// Tells which names, such as accounts.deposit or accounts.follow.lines, some host opens to clients. The value is true
// if each host that has the method, or lets callers follow that, opens it too.
using Openings = std::map<std::string, bool, std::less<>>;

// earlier: what was known before, if a catalog is missing now. Its host may still keep a name closed.
Openings openings_in(const std::set<const Catalog *> &catalogs, const Openings &earlier = {});

// place: see Skipped.
bool has_field_at(const Schema &schema, std::string_view place);

// A record that has an unknown field and lacks a declared one looks renamed, and its reader would take a default in
// place of the written value. Returns a clause that says so, or an empty text. A retired field counts as neither, and
// an unwanted one does not count as unknown.
std::string describe_renaming(const Schema &reader, Bytes payload, const std::vector<std::string> &retired,
                              const std::vector<std::string> &unwanted = {});

// Returns why a program would not read a result or row as it was written: that clause, or a value that does not fit.
std::string describe_misreading(const Schema &reader, Bytes payload, const std::vector<std::string> &retired);

class Releases {
  public:
    // It has no effect if the schema is known, or if those of its kind have reached their limit. So callers, which can
    // be clients, never crowd out hosts.
    void add(ClassSchema found);

    std::vector<ClassSchema> named(std::string_view name) const;

    // Returns whether nothing is lost if a reader skips this, because the writer has left the field at its default.
    bool is_default(std::string_view type, const Skipped &field) const;

    // Returns a hosted schema with this name that has all fields of the payload, and accepts them; nullptr if there is
    // none. It stays valid as long as this object.
    const Schema *find_host(std::string_view type, Bytes payload) const;

    // Returns the fields that other hosts have had in a type, and that this node's schema of it lacks. They are named
    // as in the option retired. REQUIRES: that schema lasts as long as this object.
    std::vector<std::string> further_fields(const Schema &own) const;

    // Returns whether a host of a class has had other schemas or options than these.
    bool has_other_host(std::string_view of_class, const Catalog &own) const;

    // Returns all that the known hosts of a class have had in one of their options.
    std::vector<std::string> listed_in(std::string_view of_class, std::vector<std::string> Hosting::*option) const;

    // The first work of a new release can arrive before its schemas. So this returns true for a moment after the node
    // has first met a name that no release has, and has the store read meanwhile.
    bool may_yet_learn(const std::string &name, Nanos now);

    // Returns whether the store is to be read, once for each wish.
    bool take_wish() { return is_wished_.load(std::memory_order_relaxed) && is_wished_.exchange(false); }

  private:
    mutable std::mutex mutex_;
    std::multimap<std::string_view, ClassSchema> known_ MOTET_GUARDED_BY(mutex_);  // by name
    size_t bytes_[2] MOTET_GUARDED_BY(mutex_) = {};                                // by is_hosted
    std::map<uint64_t, std::pair<Nanos, Nanos>> met_ MOTET_GUARDED_BY(mutex_);     // first and last, by a hash
    mutable std::map<const Schema *, std::vector<std::string>> further_ MOTET_GUARDED_BY(mutex_);  // a cache
    std::atomic<bool> is_wished_{false};
};

}  // namespace motet::contract
