// SetAside keeps the steps that a table of rows has held up or failed, so that all others commit. It rehearses them in
// the pool: first one, and then twice as many for as long as they pass quickly. Those that pass return to the
// Committer. A step that fails alone is tried again apart, until it passes or is judged. docs/internals/store.md has
// the rule.
//
// Each step that hangs would cost the ones behind it the whole patience of a rehearsal. So after one has, first tries
// are short, and a step that needs longer gets its full time apart.
//
// A step always takes the later steps of its actor with it. Steps that write to the same tables form one line.
// Knows: which steps wait, and why. Must never know: how a batch is committed, claims.
#pragma once

#include <array>
#include <unordered_map>

#include "core/durable/writer/hosted/round.h"

namespace motet::durable {

// For how long a commit with rows, or a first rehearsal, waits for an answer.
constexpr Nanos kPatienceWithRows = 2 * kSecond;

// Returns the tables that a step changes. The deletion of an entity can concern further ones, of earlier releases.
std::set<const store::Table *> tables_written_by(const Request &step);

// Returns whether the actor of a step has lost it.
bool is_void(const Request &step);

class SetAside {
  public:
    // It gets the oldest unconfirmed step of an actor. why: FAILED if the step is to blame, and otherwise NOT_STORED.
    using OnGivenUp = std::function<void(Request step, const Status &why)>;

    // steps: those for the next batches, to which it adds the ones that return.
    SetAside(System &system, WriterQueue &queue, std::deque<Request> &steps, OnGivenUp on_given_up)
        : system_(system), queue_(queue), steps_(steps), on_given_up_(std::move(on_given_up)) {}

    // Takes a new step, if it must wait.
    bool take(Request &step);

    // Follows a batch of the first steps that is known not to be stored. It takes those with rows, or only those with
    // rows of the table that the error names. Returns false if there are none.
    bool take_failed(size_t count, const Status &why);

    // Notes a step that is stored.
    void confirmed(const Request &step, Nanos now);

    // Adds the rehearsals that are due.
    void rehearse(Round &round);
    Nanos next_time() const { return waiters_.empty() ? INT64_MAX : review_at_; }

    void add_waits(std::vector<StoreReport::TableWait> &waits) const;

  private:
    struct Line;
    struct Waiter;
    struct Stage {
        std::list<Waiter *> waiters;
        UnderWay rehearsal;
    };
    struct Waiter {
        std::deque<Request> steps;
        Line *line = nullptr;  // that of the first step
        Stage *stage = nullptr;
        std::list<Waiter *>::iterator place;
        int32_t errors = 0;  // without those that blame no step. This and all below: about that step alone
        Nanos first_error = 0;
        Nanos retry_at = 0;
        std::string why = {};
    };
    struct Line {
        std::string tables;  // for people
        Stage untried;
        Stage slow;  // they have outlasted a short first try
        Stage failed;
        bool is_closed = false;  // new steps are rehearsed too, because none has passed since a failure
        bool has_hung = false;   // it stays closed until no step is slow or has failed
        bool takes_newest = false;
        std::array<size_t, 2> windows = {1, 1};  // for the oldest untried steps, and for the newest
        Nanos fastest = INT64_MAX;               // of the rehearsals that have passed
        Nanos latest = 0;                        // the time that the last of them has taken
        Nanos stored_at = 0;                     // of its last step
        Nanos since = 0;
        std::string why;
        bool is_lock = false;

        std::array<Stage *, 3> stages() { return {&untried, &slow, &failed}; }
        bool is_empty() const { return untried.waiters.empty() && slow.waiters.empty() && failed.waiters.empty(); }
    };
    struct Trial;
    struct Outcome;

    Line *find_line(const Request &step);
    bool must_wait(const Request &step);
    void leave_line(Waiter &waiter);
    void enter_line(Waiter &waiter);
    void move(Waiter &waiter, Stage &stage);
    void give_up(Waiter &waiter, const Status &why);
    void review(Nanos now);
    void send(Round &round, Line &line, Stage &stage);
    void take_answer(Line &line, const Trial &trial, const Outcome &outcome);
    void pass(Line &line, const Trial &trial, std::span<Waiter *const> group, Nanos time);
    void fail(Waiter &waiter, const Trial &trial, const Status &why);

    System &system_;
    WriterQueue &queue_;
    std::deque<Request> &steps_;
    const OnGivenUp on_given_up_;
    std::unordered_map<const Cell *, Waiter> waiters_;
    std::map<std::string, Line> lines_;  // by their tables. One stays for as long as it is closed
    Nanos review_at_ = 0;
};

}  // namespace motet::durable
