// SplitBrainResolver decides when to declare members down, and which member does it: the first one without open
// suspicions. It waits until the view has been stable for so long that both sides see the same split.
// See docs/internals/split-brain-resolver.md.
// Knows: time, views, settings. Must never know: how a decision is carried out.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/cluster/downing/downing.h"
#include "core/cluster/state/convergence.h"

namespace motet {

// Measures how long it takes until all members have seen the last of some changes, from this node's recent samples.
class ChangeSpread {
  public:
    void observe(Nanos now, const State &state);
    Nanos longest() const;  // of the newest samples; 0 before the first

    // Returns how long the present state has been gossiped without being known to all; 0: all know it.
    Nanos gossiped_for(Nanos now) const { return since_ ? now - *since_ : 0; }

    // For a node that was paused: it has sent nothing before that time.
    void restart(Nanos since) { since_ = since; }

  private:
    static constexpr size_t kSamples = 100;
    Id128 known_;
    std::optional<Nanos> since_;  // the last change, until all have seen it
    std::vector<Nanos> samples_;
    size_t next_ = 0;
};

// Waits until a member has been missing for long enough, and nothing has changed recently.
class StabilityWindow {
  public:
    // Returns whether a decision is due: a member has been missing for the time `window`, and nothing has changed for
    // the time `quiet`. Call it often. stranded: see is_stranded(); it counts as a missing member.
    bool due(Nanos now, Nanos window, Nanos quiet, const Members &members, const std::set<uint64_t> &unreachable,
             bool stranded = false);

    // For a node that was paused: its view is out of date. since: when the view will be valid again.
    void restart(Nanos since);

    // Since when a member has been unreachable without a decision.
    std::optional<Nanos> unrest_since() const { return unrest_since_; }
    void decided() { unrest_since_.reset(); }

    // Since when no member has come or gone.
    Nanos stable_since() const { return since_; }

  private:
    Nanos since_ = 0;
    Id128 picture_;
    std::optional<Nanos> unrest_since_;
};

class SplitBrainResolver {
  public:
    // heartbeat_interval: one round of the failure detection; silence: what it allows at least.
    SplitBrainResolver(const DowningSettings &settings, Nanos heartbeat_interval, Nanos silence)
        : settings_(settings), round_(heartbeat_interval), silence_(silence) {}

    struct Step {
        std::vector<uint64_t> down;
        std::string why;  // the reason for `down`; if that is empty, a warning for the log
    };
    // Whether no member is unreachable, and this node suspects none. Then there is nothing to decide.
    static bool is_whole(const View &view);

    // Call it often. receives_from_all: this node receives packets from all members that seem to be here; else it does
    // not decide.
    Step step(Now now, const View &view, bool receives_from_all = true);

    // Returns the members that would soon count as silent. Send them the present state directly: they may be here, and
    // only their confirmation may be late. Empty unless this node is the one to decide. Call it often.
    std::vector<uint64_t> doubted(Now now, const View &view);

    // This node is no longer a member in the view of another one. So that side has continued, and this node need not
    // wait.
    void excluded(uint64_t by) { excluded_by_ = by; }

    void restart(Nanos since);

    // The members that seem reachable, but have not confirmed the present state for long.
    const std::set<uint64_t> &silent() const { return silent_; }

    // The window that applies now, if all members of this side are known: as set, or derived.
    Nanos stable_after() const;

  private:
    static constexpr Nanos kLongest = 30 * kSecond;  // the longest wait

    void apply_strategy(Nanos now, const View &view, Nanos patience, Step &step);
    void conclude(std::vector<uint64_t> down, const char *why, Step &step);
    bool waits_for_the_others(Nanos now, bool loses, Nanos window);
    static bool decides(const View &view);
    Nanos quiet() const;  // for how long nothing may have changed when the window ends
    std::set<uint64_t> find_missing(Now now, const View &view);
    bool most_are_silent(const State &state) const;
    static bool knows_its_side(const View &view);

    DowningSettings settings_;
    Nanos round_;
    Nanos silence_;
    ChangeSpread spread_;
    StabilityWindow window_;
    std::optional<Nanos> lost_at_;             // when this side last lost; kept until all are back
    std::optional<uint64_t> excluded_by_;      // the member that excluded this node; kept until all are back
    std::map<uint64_t, Nanos> unaware_since_;  // of any state that was new, until the cluster is whole
    std::set<uint64_t> silent_;
    Nanos next_question_ = 0;
};

}  // namespace motet
