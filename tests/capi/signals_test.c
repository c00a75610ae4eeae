/* Signals: the program's crash handlers are called for faults in its actors, and processes that it starts can be
 * ended. */
#define _POSIX_C_SOURCE 200809L
#include "check.h"

#include <dirent.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT};
#define FAULTS (sizeof faults / sizeof *faults)

static void report(int number) { _exit(100 + number); }

static int32_t fail(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    if (motet_message_type(message) >= MOTET_TYPE_FIRST_USER) {
        raise(*(const int *)state); /* raised in this thread, like a real fault */
        _exit(1);
    }
    return MOTET_OK;
}

/* Runs an actor with a fault in a process that has a handler for it. Returns the exit code. */
static int crash(int fault) {
    fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        signal(fault, report);
        motet_system_t *system = start_system(NULL);
        const motet_ref_t *actor = spawn(system, "faulty", fail, &fault);
        tell(actor, motet_system_type(system, "test.Fail"), NULL);
        pause_ms(PATIENCE_MS);
        _exit(2);
    }
    int status = 0;
    CHECK(waitpid(child, &status, 0) == child);
    CHECK(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_fault_in_a_handler_calls_the_crash_handler(void) {
    for (size_t i = 0; i < FAULTS; i++) {
        CHECK_CODE(100 + faults[i], crash(faults[i]));
    }
}

/* Starts a program that only SIGTERM ends. */
static void start_process(atomic_int *started) {
    char *const arguments[] = {"sleep", "1000", NULL};
    pid_t process = 0;
    CHECK(posix_spawnp(&process, "sleep", NULL, NULL, arguments, environ) == 0);
    atomic_store(started, process);
}

static void check_ends_by_sigterm(atomic_int *started) {
    CHECK_SOON(atomic_load(started) != 0);
    CHECK(kill(atomic_load(started), SIGTERM) == 0);
    int status = 0;
    CHECK(waitpid(atomic_exchange(started, 0), &status, 0) > 0);
    CHECK(WIFSIGNALED(status));
}

static int32_t start_in_handler(motet_context_t *context, const motet_message_t *message, void *state) {
    if (motet_message_type(message) >= MOTET_TYPE_FIRST_USER) {
        start_process(state);
        motet_context_reply(context, motet_message_type(message), NULL, 0);
    }
    return MOTET_OK;
}

static void start_in_task(motet_system_t *system, uint64_t task, void *started) {
    start_process(started);
    motet_shutdown_complete(system, task, MOTET_OK, NULL);
}

static void start_when_up(void *started) { start_process(started); }

static void a_process_that_the_program_starts_ends_by_sigterm(void) {
    atomic_int started = 0;
    motet_system_t *system = start_system("remote.enabled", "on", "remote.host", "127.0.0.1", NULL);
    for (size_t i = 0; i < 2; i++) {
        static const char *const dispatchers[] = {"default", "pinned"};
        motet_props_t *props = motet_props_new(start_in_handler, &started);
        CHECK_OK(motet_props_set(props, "dispatcher", dispatchers[i]));
        motet_ref_t *actor = NULL;
        CHECK_OK(motet_system_spawn(system, props, NULL, NULL, 0, &actor));
        motet_props_free(props);
        CHECK_CODE(MOTET_OK, tell(actor, motet_system_type(system, "test.Start"), NULL));
        check_ends_by_sigterm(&started);
        motet_ref_free(actor);
    }
    char address[256];
    CHECK(motet_system_address(system, address, sizeof address) > 0);
    CHECK_OK(motet_cluster_on_up(system, start_when_up, &started, NULL));
    CHECK_OK(motet_cluster_join(system, address));
    check_ends_by_sigterm(&started);
    CHECK_OK(motet_shutdown_add(system, "service-stop/start", start_in_task, &started, NULL, NULL));
    end_system(system);
    check_ends_by_sigterm(&started);
}

/* Returns the signals that a thread of this process blocks. */
static uint64_t blocked_by(const char *thread) {
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%.16s/status", thread);
    FILE *status = fopen(path, "r");
    char line[256];
    unsigned long long blocked = 0;
    while (status != NULL && fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, "SigBlk:", 7) == 0) {
            blocked = strtoull(line + 7, NULL, 16);
        }
    }
    if (status != NULL) {
        fclose(status);
    }
    return blocked;
}

static bool is_of_engine(const char *thread) {
    char path[64];
    char name[32] = "";
    snprintf(path, sizeof path, "/proc/self/task/%.16s/comm", thread);
    FILE *comm = fopen(path, "r");
    if (comm != NULL) {
        (void)!fgets(name, sizeof name, comm);
        fclose(comm);
    }
    return strncmp(name, "motet-", 6) == 0;
}

/* Whether all threads of the engine block SIGTERM and accept the signals of their own faults. */
static bool take_only_faults(void) {
    DIR *threads = opendir("/proc/self/task");
    CHECK(threads != NULL);
    int good = 0;
    int bad = 0;
    for (const struct dirent *thread = readdir(threads); thread != NULL; thread = readdir(threads)) {
        if (!is_of_engine(thread->d_name)) {
            continue;
        }
        const uint64_t blocked = blocked_by(thread->d_name);
        bool as_wanted = (blocked >> (SIGTERM - 1) & 1) == 1;
        for (size_t i = 0; i < FAULTS; i++) {
            as_wanted = as_wanted && (blocked >> (faults[i] - 1) & 1) == 0;
        }
        *(as_wanted ? &good : &bad) += 1;
    }
    closedir(threads);
    return good > 0 && bad == 0;
}

/* ZeroMQ blocks all signals in its own threads and has no setting for that. Its threads start with the name of the
 * thread that creates them, so one may be counted briefly. */
static void idle_threads_take_faults_and_leave_sigterm(void) {
    motet_system_t *system = start_system("remote.enabled", "on", "remote.host", "127.0.0.1", NULL);
    CHECK_SOON(take_only_faults());
    end_system(system);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(a_fault_in_a_handler_calls_the_crash_handler),
        TEST(a_process_that_the_program_starts_ends_by_sigterm),
        TEST(idle_threads_take_faults_and_leave_sigterm),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
