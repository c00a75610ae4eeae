// SingletonSupervision adds two rules to the supervision of a singleton, because no other actor takes its place. A
// failed start or restart is repeated after a pause, also if the props have no backoff. And while a failure keeps the
// singleton down, its node reports a problem. The proxy still carries out each decision, as the parent of the actor.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/lock_check.h"
#include "core/local/actor/props.h"

namespace motet {

class System;

class SingletonSupervision {
  public:
    // Takes over the failures of the actors with these props. path: of the singleton.
    static std::shared_ptr<const SingletonSupervision> add_to(Props &props, System &system, std::string path);

    SingletonSupervision(System &system, std::string path, const Supervision &settings);

    // As InputGate::describe_wait(), from any thread.
    std::string describe_wait(bool in_detail) const;

  private:
    // The failures since the actor last ran.
    struct Outage {
        uint64_t actor = 0;  // its incarnation
        Nanos since = 0;
        int failed_starts = 0;
        Nanos next_start = 0;
        Nanos until = 0;  // without a further failure by then, the start counts as successful
        std::string failure = {};
    };

    void on_failure(Cell &actor, const SystemMessage &failure);
    Nanos note_restart(const Cell &actor, const SystemMessage &failure);

    System &system_;
    const std::string path_;
    const Ptr<const Props> at_work_;  // only their supervision is used
    const Ptr<const Props> at_start_;
    mutable std::mutex mutex_;
    Outage outage_ MOTET_GUARDED_BY(mutex_);
};

// Replaces the problem of a singleton that does not run on this node now. failure: the one that has stopped it for
// good; empty: there is no problem.
void note_absent_singleton(System &system, const std::string &path, std::string_view failure);

}  // namespace motet
