// The times from SIGKILL to a process of this machine until the other node has reacted. All settings are the defaults.
#include <signal.h>
#include <sys/prctl.h>

#include <array>
#include <cstring>
#include <future>

#include "bench/system.h"

namespace motet::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int64_t kPatience = 2 * MOTET_MINUTE;

int32_t reply_with_process(motet_context_t *context, const motet_message_t *message, void *) {
    const pid_t process = getpid();
    const motet_type_t type = motet_message_type(message);
    return type < MOTET_TYPE_FIRST_USER
               ? MOTET_OK
               : motet_context_reply(context, type, reinterpret_cast<const uint8_t *>(&process), sizeof process);
}

// A node with an actor "/user/echo". In a cluster, that is a singleton.
class EchoNode {
  public:
    // seed: the node to join; empty: this one starts the cluster.
    EchoNode(bool in_cluster, const std::string &seed)
        : system({{"log.level", "error"}, {"cluster.enabled", in_cluster ? "on" : "off"}}) {
        question_ = system.type("bench.Question");
        motet_props_t *props = motet_props_new(reply_with_process, nullptr);
        motet_system_address(system.get(), address.data(), address.size());
        if (in_cluster) {
            check(motet_props_set(props, "singleton", "on"));
            check(motet_cluster_join(system.get(), seed.empty() ? address.data() : seed.c_str()));
            check(motet_cluster_wait_up(system.get(), kPatience));
        }
        check(motet_system_spawn(system.get(), props, "echo", nullptr, 0, &echo));
        motet_props_free(props);
    }
    ~EchoNode() { motet_ref_free(echo); }

    // Asks until an actor in that process replies.
    void wait_for_reply(const motet_ref_t *actor, pid_t from) const {
        constexpr int64_t kRetry = 20 * MOTET_MILLISECOND;
        const Clock::time_point start = Clock::now();
        for (pid_t replier = 0; replier != from;) {
            check(int64_t{seconds_since(start) * MOTET_SECOND < kPatience ? MOTET_OK : MOTET_E_TIMEOUT});
            motet_future_t *future = nullptr;
            motet_error_t *error = motet_ref_ask(actor, question_, nullptr, 0, kRetry, &future);
            error = error != nullptr ? error : motet_future_wait(future);
            if (error == nullptr) {
                std::memcpy(&replier, motet_message_data(motet_future_reply(future)), sizeof replier);
            } else {
                usleep(1000);  // an ask can fail at once
            }
            motet_error_free(error);
            motet_future_free(future);
        }
    }

    System system;
    std::array<char, 512> address{};
    motet_ref_t *echo = nullptr;

  private:
    motet_type_t question_ = 0;
};

// The process that is killed. It starts first, so it is the oldest member.
class Victim {
  public:
    explicit Victim(bool in_cluster) {
        int ends[2] = {};
        check(int64_t{pipe(ends) == 0 && (process = fork()) >= 0 ? MOTET_OK : MOTET_E_NO_THREAD});
        if (process == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            const EchoNode node(in_cluster, "");
            if (write(ends[1], node.address.data(), node.address.size()) > 0) {
                pause();
            }
            _exit(1);
        }
        close(ends[1]);
        std::array<char, 512> text{};
        check(int64_t{read(ends[0], text.data(), text.size()) > 0 ? MOTET_OK : MOTET_E_CLOSED});
        close(ends[0]);
        address = text.data();
    }
    ~Victim() { waitpid(process, nullptr, 0); }

    // Returns the time of the signal. Before it, the nodes get a moment to finish what their start has caused.
    Clock::time_point kill() const {
        sleep(1);
        const Clock::time_point now = Clock::now();
        ::kill(process, SIGKILL);
        return now;
    }

    pid_t process = -1;
    std::string address;
};

int32_t note_termination(motet_context_t *, const motet_message_t *message, void *state) {
    if (motet_message_type(message) == MOTET_TYPE_TERMINATED) {
        static_cast<std::promise<Clock::time_point> *>(state)->set_value(Clock::now());
    }
    return MOTET_OK;
}

double until_terminated() {
    const Victim victim(false);
    std::promise<Clock::time_point> terminated;
    std::future<Clock::time_point> time = terminated.get_future();
    EchoNode node(false, "");
    motet_ref_t *watched = nullptr;
    check(motet_system_resolve(node.system.get(), (victim.address + "/user/echo").c_str(), kPatience, &watched));
    motet_ref_t *watcher = node.system.spawn(note_termination, &terminated);
    check(int64_t{motet_ref_watch(watcher, watched)});
    node.wait_for_reply(watched, victim.process);
    const Clock::time_point killed = victim.kill();
    const Seconds taken = time.get() - killed;
    motet_ref_free(watcher);
    motet_ref_free(watched);
    return taken.count() / kMillisecond;
}

double until_singleton_replies() {
    const Victim victim(true);
    const EchoNode node(true, victim.address);
    node.wait_for_reply(node.echo, victim.process);
    const Clock::time_point killed = victim.kill();
    node.wait_for_reply(node.echo, getpid());
    return seconds_since(killed) / kMillisecond;
}

void print_watch(const char *name) { print_median(name, "ms", until_terminated); }
void print_singleton(const char *name) { print_median(name, "ms", until_singleton_replies); }

}  // namespace
}  // namespace motet::bench

int main(int count, char **arguments) {
    using namespace motet::bench;
    return run({{"crash.watch", print_watch}, {"crash.singleton", print_singleton}}, count, arguments);
}
