// SicknessCheck decides whether the process of one Worker is sick, and when it is replaced for that. A process is sick
// while its program reports a problem, and for good once it is an outlier of its pool.
//
// The next process gets the same device, which may be what is broken. Each attempt costs some requests and the load of
// a model, so the pause before a replacement grows while they follow each other.
//
// Knows: what a process reports. Must never know: how it is replaced.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/features/worker/outlier_detector.h"
#include "core/features/worker/worker_process.h"

namespace motet {

// What the workers of one pool share.
struct PoolHealth {
    std::mutex mutex;
    OutlierDetector detector MOTET_GUARDED_BY(mutex){random_number()};
    std::map<OutlierDetector::Id, Ptr<WorkerProcess>> processes MOTET_GUARDED_BY(mutex);
};

// Its owner protects it with a lock, except for pool() and preference().
class SicknessCheck {
  public:
    // pool: nullptr for a worker without peers.
    explicit SicknessCheck(std::shared_ptr<PoolHealth> pool) : pool_(std::move(pool)) {}
    ~SicknessCheck() { follow(nullptr); }
    SicknessCheck(const SicknessCheck &) = delete;
    SicknessCheck &operator=(const SicknessCheck &) = delete;

    const std::shared_ptr<PoolHealth> &pool() const { return pool_; }
    Preference preference() const { return preference_.load(); }

    // Returns whether the process is in a pool, and no job has ended well in it yet.
    bool is_unproven() const { return pool_ && !is_proven_; }

    // Returns whether a suspect must not even take the messages that wait for it, because no peer could take them over.
    bool is_paused() const { return is_paused_; }

    // Returns why a process with this state is sick; empty: it is not.
    std::string sickness(const WorkerProcess *process, const WorkerProcess::State &state) const;

    struct Finding {
        std::string sickness = {};  // empty: none
        Nanos age = 0;              // of that
        int pid = 0;
        bool is_due = false;  // it must be replaced now
    };

    // process: the one that gets the jobs; nullptr: none. is_needed: messages wait that no other worker can take.
    Finding update(const Ptr<WorkerProcess> &process, bool has_room, bool is_needed, Nanos now);

    // A process has failed. Returns whether another one has done so shortly before.
    bool note_crash(Nanos now);

  private:
    static constexpr Nanos kTimeToRecover = 5 * kSecond;  // for a program to take its report back

    void follow(const Ptr<WorkerProcess> &process);
    OutlierDetector::Standing compare(const OutlierDetector::Sample &sample, Nanos now);
    Nanos pause() const;
    OutlierDetector::Id id() const { return reinterpret_cast<OutlierDetector::Id>(this); }

    const std::shared_ptr<PoolHealth> pool_;
    std::atomic<Preference> preference_{Preference::normal};
    Ptr<WorkerProcess> process_;
    std::string evidence_;  // against it
    Nanos sick_since_ = 0;  // 0: it is not sick
    Nanos crash_counts_until_ = 0;
    bool is_due_ = false;
    bool is_proven_ = false;
    bool is_paused_ = false;
    int ejections_ = 0;  // since a process has last proved healthy
};

}  // namespace motet
