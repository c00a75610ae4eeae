// DeadLetterWatch collects the dead letters of a system while it exists, including unhandled messages. A test can
// expect them by cause and type.
// Knows: dead letters. Must never know: the test framework.
#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/system.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/signals.h"

namespace motet {

class DeadLetterWatch final : public ActorRef {
  public:
    // Selects dead letters.
    struct Filter {
        Code cause = Code::OK;  // OK: any
        std::string type = {};  // empty: any
    };

    // Begins to collect.
    static Ptr<DeadLetterWatch> start(System &system);

    // Ends this.
    void end();

    // Waits until there are enough dead letters, and takes them. Fails if there are more. Errors: ASSERTION_FAILED.
    Status expect(const Filter &filter, size_t count, Nanos within);

    // Errors: ASSERTION_FAILED.
    Status expect_none(Nanos during);

    // Returns the number of dead letters that were not taken.
    size_t count(const Filter &filter) const;

    Code deliver(Envelope *envelope) override;
    void deliver_system(SystemMessage *message) override;
    System &system() const override { return *system_; }
    std::string path() const override { return system_->address().text() + "/temp/dead-letter-watch"; }
    uint64_t incarnation() const override { return number_; }

  private:
    explicit DeadLetterWatch(System &system) : system_(&system), number_(system.secret_number()) {}
    size_t count_fitting(const Filter &filter) const MOTET_REQUIRES(mutex_);
    Status unexpected(const std::string &expected, Nanos waited) const MOTET_REQUIRES(mutex_);

    const Ptr<System> system_;
    const uint64_t number_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<DeadLetterBody> untaken_ MOTET_GUARDED_BY(mutex_);
    uint64_t taken_ MOTET_GUARDED_BY(mutex_) = 0;
    uint64_t dropped_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet
