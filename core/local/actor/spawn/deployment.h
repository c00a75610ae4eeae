// Deployments are properties that the configuration sets for actors with certain paths. They replace those of the code.
//
// A path is relative to the guardian: "/service/worker" is /user/service/worker. "*" matches any one name, and "ab*"
// matches names that begin with ab. "**" at the end matches one or more further names.
//
// If several paths match, those without "**" come first. Then the names decide, from the left, in this order: the exact
// name, "*", a longer prefix, a shorter prefix, "**".
//
// Knows: paths, keys. Must never know: what a property means.
// Source: the semantics of deployment in Akka, except that the choice among matches compares whole paths.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/config/config.h"
#include "core/base/status.h"
#include "core/local/actor/spawn/modules.h"

namespace motet {

struct Deployment {
    std::string path;  // as configured
    Properties properties;
};

class Deployments {
  public:
    // Errors: BAD_VALUE, for an invalid path.
    static Result<Deployments> read(const Config &config);

    bool empty() const { return entries_.empty(); }
    std::vector<Deployment> all() const;

    // Returns the deployment of the actor with these names below its guardian; nullptr if there is none.
    const Deployment *find(const std::vector<std::string> &names) const;

  private:
    struct Entry {
        std::vector<std::string> pattern;
        Deployment deployment;
    };

    std::vector<Entry> entries_;  // the first match applies
};

}  // namespace motet
