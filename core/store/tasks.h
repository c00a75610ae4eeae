// The requests of a Store about tasks. A step stores a task, and any node that serves its kind takes it from there. So
// a task needs no claim, and does not notice that its actor moves. All times are in milliseconds since 1970.
// Knows: which node has a task. Must never know: the meaning of its call.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace motet::store {

constexpr int32_t kCrashesOfSuspect = 2;

struct Task {
    std::string path;  // this and the next two: of its actor, as in Message
    std::string key;
    int32_t count = 1;
    std::string name;  // unique for its actor. Its timeout and its outcome have it too
    std::string kind = {};
    int64_t serial = 0;  // unique for ever
    int64_t started = 0;
    int64_t due = 0;
    std::string type = {};
    std::string data = {};
    std::string trace = {};
    std::string terms = {};  // any bytes

    int32_t runs = 0;      // how often a node has taken it
    int32_t attempts = 0;  // that have failed
    int32_t crashes = 0;   // runs during which its process has ended
    std::string error = {};

    bool is_suspect() const { return crashes >= kCrashesOfSuspect; }
};

// Ends the task with the name of this one; without a name, all tasks of its actor. Then it adds this one, if it has a
// kind. A node that runs an ended task learns of that in its next exchange.
using TaskChange = std::shared_ptr<const Task>;

struct TaskEnd {
    enum class Then : uint8_t {
        succeeds,  // it counts whichever node has the task by now. The others count only for their run
        fails,
        waits,  // for its next run
    };
    Then then = Then::waits;
    int64_t serial = 0;
    int64_t run = 0;  // the nonce of the exchange that has taken it

    // For one that waits.
    int64_t due = 0;       // 0: as before
    int32_t attempts = 0;  // this and the next are added
    int32_t crashes = 0;
    std::string error = {};  // empty: as before

    // For the others. This post replaces the message with the name of the task. Without a type, it only deletes that.
    std::string type = {};
    std::string data = {};
    std::string origin = {};
};

// One transaction, in the order of these fields. It can be repeated with a new nonce.
struct TaskExchange {
    struct Offer {
        std::string kind;
        int32_t room = 0;          // it takes at most this many tasks, those that have been due longest
        bool takes_failed = true;  // also those with attempts
        bool is_failing = false;   // for its TaskHost
    };
    enum class Suspects : uint8_t {
        none,
        one,  // which then runs alone
        all,  // and none of this node is alone any longer
    };

    std::string node;
    int64_t now = 0;
    int64_t nonce = 0;  // random
    int64_t lasts = 0;  // for a TaskHost. As for a Heartbeat, PostgreSQL uses the clock of its server
    std::vector<TaskEnd> ends = {};
    bool leaves = false;  // all other tasks of the node wait again
    bool renews = false;  // the offers replace all TaskHosts of the node

    // The tasks of these nodes wait again and get a crash, if they have TaskHosts and none of them lasts. A task that
    // was alone also gets an attempt. The store then forgets these nodes. A node that renews is not among them.
    std::vector<std::string> lost = {};

    std::vector<Offer> offers = {};  // each one that takes a task has a TaskHost afterwards
    Suspects suspects = Suspects::one;
    int64_t most_bytes = 4 << 20;  // it takes no further task when the data of all has reached this size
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
    std::vector<Task> taken;
    int64_t next_due = 0;  // the first later time of a task whose offer has room left; 0: none
    std::vector<Own> own;  // all tasks that the node has afterwards
    std::vector<TaskHost> hosts;
};

// The tasks of one kind in the whole store.
struct TasksOfKind {
    struct Example {
        std::string path;  // this and the next: of its actor
        std::string key;
        int32_t attempts = 0;
    };

    std::string kind;
    int64_t waiting = 0;  // that are due
    int64_t running = 0;
    int64_t since = 0;  // when the oldest that waits was due
    int64_t failing = 0;
    int64_t failing_since = 0;  // the start of the oldest with an error
    std::string error = {};     // of `failed`
    bool has_host = false;
    Example oldest = {};  // that waits
    Example failed = {};  // the oldest that has failed more than once, or else the oldest with an error
};

constexpr const char *kTaskLostItsNode = "its node was lost while the handler ran";

}  // namespace motet::store
