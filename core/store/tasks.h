// The requests of a Store about tasks. A step stores a task, and any node that serves its kind takes it from there. So
// a task needs no claim, and does not notice that its actor moves. All times are in milliseconds since 1970,
// by the clock of the node that asks. PostgreSQL converts them to the clock of its server and back.
// Knows: which node has a task. Must never know: the meaning of its call.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace motet::store {

// One exchange makes this many due tasks of a kind ready, beyond those for which it has room. It also stops when it has
// met this many groups whose ready tasks are gone.
constexpr int32_t kMostSorted = 256;

// A node that comes this many microseconds too late for a start that the rate has allowed can still make up for it.
constexpr int64_t kRateSlack = 50'000;

// Returns how far an exchange looks ahead for ExchangedTasks::next_due.
constexpr int64_t foresight(bool is_offered) { return is_offered ? 1000 : 60'000; }

struct Task {
    std::string path;  // this and the next two: of its actor, as in Message
    std::string key;
    int32_t count = 1;
    std::string name;  // unique for its actor. Its outcome has it too
    std::string kind = {};
    int64_t serial = 0;  // unique for ever
    int64_t started = 0;
    int64_t due = 0;
    std::string type = {};
    std::string data = {};
    std::string trace = {};
    std::string terms = {};       // any bytes
    std::string group = {};       // empty: its actor
    int64_t deadline = 0;         // 0: none
    std::string on_failure = {};  // the origin of the post for a failure; empty: its actor wants none
    std::string late = {};        // the data of that post if the deadline comes while no node has the task

    std::string node = {};  // that has it
    int64_t run = 0;        // the nonce of the exchange that has taken it
    int32_t runs = 0;       // how often a node has taken it
    int32_t attempts = 0;   // that it has used up
    int32_t crashes = 0;    // runs during which its process has ended
    int32_t failures = 0;   // runs in a row that have ended with an error
    std::string error = {};
    int64_t group_id = 0;  // from the store; see group_of()
};

// Ends the task with the name of this one; without a name, all tasks of its actor. Then it adds this one, if it has a
// kind. A node that runs an ended task learns of that in its next exchange.
using TaskChange = std::shared_ptr<const Task>;

struct TaskEnd {
    enum class Then : uint8_t {
        succeeds,  // it counts whichever node has the task by now. The others count only for their run
        fails,
        waits,    // for its next run
        parks,    // until an operator retries it
        returns,  // it is due again, but no offer of this release gets it. Its error counts as no failure
    };
    Then then = Then::waits;
    int64_t serial = 0;
    int64_t run = 0;

    // For one that stays in the store.
    int64_t due = 0;       // 0: it was interrupted, and is due at once
    int32_t attempts = 0;  // this and the next are added
    int32_t crashes = 0;
    std::string error = {};  // without one, only an interrupted task keeps its last

    // For the others: a post with the name of the task. Without a type, there is none.
    std::string type = {};
    std::string data = {};
    std::string origin = {};

    std::string release = {};  // for one that returns
};

// One transaction, in the order of these fields. It can be repeated with a new nonce.
struct TaskExchange {
    // The strictest limits and spacing of all TaskHosts hold, so a node that lacks them cannot defeat them.
    //
    // Each place goes to the group with the fewest running tasks among those that have ready ones. Equal groups take
    // turns, and the tasks of a group begin in the order in which they have become ready.
    struct Offer {
        std::string kind;
        int32_t room = 0;           // it takes at most this many tasks
        int32_t places = 0;         // that are busy on this node, also with attempts that it has given up
        int32_t cluster_limit = 0;  // of the places of all nodes; 0: none
        int64_t spacing = 0;        // the microseconds from one start to the next, in the whole cluster
        bool is_failing = false;
        int32_t group_limit = 0;    // of the running tasks of each group, on all nodes; 0: none
        std::string release = "-";  // a word that differs between servers that understand different tasks
        int32_t unused_starts = 0;  // it has given this many tasks back without a run, so the rate has them again
        std::vector<int64_t> groups = {};  // of each task that runs on this node. The store adds those that it takes
        bool only_returned = false;        // the room is only for tasks that other releases have given back
    };

    std::string node;
    int64_t now = 0;
    int64_t nonce = 0;  // random
    int64_t lasts = 0;  // for a TaskHost that is new, is renewed, or takes a task
    std::vector<TaskEnd> ends = {};
    bool leaves = false;  // all other tasks of the node wait again
    bool renews = false;  // the offers replace all TaskHosts of the node

    // Other nodes. If one has TaskHosts and none of them lasts, its tasks are orphans. Without tasks, it is forgotten.
    std::vector<std::string> lost = {};

    // For each of these kinds, it ends the late tasks, makes those that are due ready, and takes some.
    std::vector<Offer> offers = {};  // each kind once, which has a TaskHost afterwards
    bool tends = false;              // it does the first two also for all kinds without a TaskHost that lasts
    std::string failure_type = {};   // of the post for a late task
    int64_t most_bytes = 4 << 20;    // it takes no further task when the data of all has reached this size
    bool lists_own = false;
    bool lists_hosts = false;
};

// Says that a node serves a kind.
struct TaskHost {
    std::string node;
    std::string kind;
    bool lasts = false;
    bool is_failing = false;
};

struct ExchangedTasks {
    struct Own {
        int64_t serial = 0;
        int64_t run = 0;
    };
    std::vector<int64_t> canceled;  // the serials of tasks that this node had. Each is returned only once
    std::vector<Task> orphans;      // by node, and without their data. They stay until they get their TaskEnds
    std::vector<Task> late;         // that it has ended, also without their data
    std::vector<Task> taken;
    std::vector<std::string> backlogged;  // the kinds that are not paused, and have further groups for this offer
    int64_t next_due = 0;  // when a task of these kinds is due or late, or the rate allows another; 0: not soon
    std::vector<Own> own;  // all tasks that the node has afterwards
    std::vector<TaskHost> hosts;
};

// Selects one page of a list for operators. An empty text selects all.
struct TaskQuery {
    std::string kind = {};
    std::string status = {};  // as in ListedTask, or "failing" for those that TasksOfKind counts so
    std::string group = {};
    std::string path = {};
    std::string key = {};
    std::string name = {};
    int64_t after = 0;  // the last serial of the previous page
    int32_t most = 1000;
    int64_t most_bytes = 0;  // the page ends when the data of its tasks has reached this size. 0: they have none
    std::string type_ending = {};
};

struct ListedTask {
    Task task;           // of its payloads, it has at most the data
    std::string status;  // waiting, delayed, running or parked
};

// The tasks of one kind in the whole store. A survey leaves out a kind without tasks, a host and a pause.
struct TasksOfKind {
    struct Example {
        std::string path;  // this and the next: of its actor
        std::string key;
        int32_t attempts = 0;
        std::string name = {};
    };

    std::string kind;
    int64_t waiting = 0;  // that are due
    int64_t running = 0;
    int64_t since = 0;          // when `oldest` was due
    int64_t failing = 0;        // those with an error that wait, run or are delayed
    int64_t failing_since = 0;  // the start of the oldest with an error
    std::string error = {};     // of `failed`
    bool has_host = false;
    Example oldest = {};  // of those whose turn is next
    Example failed = {};  // the oldest that has failed more than once, or else the oldest with an error
    int64_t delayed = 0;
    int64_t parked = 0;
    bool is_paused = false;
    std::string return_reason = {};  // the error of `oldest`, if a release has given it back

    const char *status() const { return is_paused ? "paused" : has_host ? "served" : "unserved"; }
    int64_t wait(int64_t now) const {
        return waiting > 0 && since > 0 && since < now ? now - since : 0;
    }  // of `oldest`
};

}  // namespace motet::store
