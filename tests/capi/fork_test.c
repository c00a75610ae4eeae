/* A forked child cannot use the systems of its parent, but can start its own. It holds no sockets of the parent's
 * systems. */
#define _GNU_SOURCE
#include "check.h"

#include <glob.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static int32_t ignore(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    (void)message;
    (void)state;
    return MOTET_OK;
}

#ifdef __SANITIZE_ADDRESS__
/* Returns how many threads of this process do not sleep, including the caller. */
static int count_awake_threads(void) {
    glob_t threads;
    int awake = 0;
    CHECK(glob("/proc/self/task/*/stat", 0, NULL, &threads) == 0);
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        char state = 'S';
        FILE *stat = fopen(threads.gl_pathv[i], "r");
        if (stat != NULL) { /* otherwise the thread has ended */
            awake += fscanf(stat, "%*d (%*[^)]) %c", &state) == 1 && state != 'S';
            fclose(stat);
        }
    }
    globfree(&threads);
    return awake;
}
#endif

/* Starts a child process. It ends with code 0 if no check fails in run(argument). */
static pid_t start_child(void (*run)(void *argument), void *argument) {
#ifdef __SANITIZE_ADDRESS__
    /* A thread that is still starting can hold a lock of the sanitizer's allocator, which the child would inherit. */
    CHECK_SOON(count_awake_threads() == 1 && count_awake_threads() == 1);
#endif
    fflush(NULL);
    const pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        alarm(PATIENCE_MS / 1000);
        run(argument);
        _exit(0);
    }
    return child;
}

static void expect_success(pid_t child) {
    int status = 0;
    CHECK(waitpid(child, &status, 0) == child);
    CHECK(WIFEXITED(status));
    CHECK_CODE(0, WEXITSTATUS(status));
}

static void use_own_system(void *argument) {
    (void)argument;
    motet_system_t *system = start_system("remote.enabled", "on", "remote.host", "127.0.0.1", NULL);
    probe_t *probe = probe_new(system);
    CHECK_CODE(MOTET_OK, tell(probe->ref, motet_system_type(system, "test.Fork"), NULL));
    probe_expect(probe, 0);
    end_system(system);
    probe_free(probe);
}

typedef struct inherited {
    motet_system_t *system;
    motet_dispatcher_t *dispatcher;
    motet_ref_t *ref;
    motet_type_t type;
    motet_future_t *future;
    motet_log_t *log;
} inherited_t;

static void use_inherited_objects(void *argument) {
    const inherited_t *of = argument;
    motet_props_t *props = motet_props_new(ignore, NULL);
    motet_batch_t *batch = motet_batch_new();
    motet_log_line_t *line = NULL;
    motet_future_t *answer = NULL;
    CHECK_ERROR(MOTET_E_FORKED, "after the fork", motet_system_spawn(of->system, props, NULL, NULL, 0, NULL));
    motet_props_t *polled = motet_props_new_polled(of->dispatcher, 1);
    CHECK_ERROR(MOTET_E_FORKED, "after the fork", motet_system_spawn(of->system, polled, NULL, NULL, 0, NULL));
    motet_props_free(polled);
    CHECK_ERROR(MOTET_E_FORKED, "", motet_system_close(of->system, PATIENCE_NS));
    CHECK_ERROR(MOTET_E_FORKED, "", motet_system_wait(of->system, -1));
    CHECK_ERROR(MOTET_E_FORKED, "", motet_ref_ask(of->ref, of->type, NULL, 0, PATIENCE_NS, &answer));
    CHECK_ERROR(MOTET_E_FORKED, "", motet_future_wait(of->future));
    CHECK_ERROR(MOTET_E_FORKED, "", motet_log_take(of->log, -1, &line));
    CHECK_CODE(MOTET_E_FORKED, tell(of->ref, of->type, NULL));
    CHECK_CODE(MOTET_E_FORKED, motet_ref_stop(of->ref, NULL, 0));
    CHECK_CODE(MOTET_E_FORKED, motet_dispatcher_poll(of->dispatcher, batch, 1, -1));
    CHECK(motet_system_uid(of->system) == 0);
    CHECK(motet_ref_path(of->ref, NULL, 0) > 0); /* a system of the child can use this path to reach the actor */

    motet_system_t *own = start_system(NULL);
    probe_t *probe = probe_new(own);
    CHECK_CODE(MOTET_E_FORKED, motet_ref_tell(probe->ref, of->ref, of->type, NULL, 0));
    CHECK_CODE(MOTET_E_FORKED, tell(of->ref, of->type, NULL));
    CHECK_CODE(MOTET_OK, tell(probe->ref, of->type, NULL)); /* numbers of types are valid in both processes */
    probe_expect(probe, 0);
    end_system(own);
    probe_free(probe);

    motet_future_free(of->future);
    motet_log_free(of->log);
    motet_ref_free(of->ref);
    motet_dispatcher_free(of->dispatcher);
    motet_system_free(of->system);
    motet_batch_free(batch);
    motet_props_free(props);
}

static void inherited_objects_report_forked(void) {
    inherited_t of = {.system = start_system(NULL), .log = motet_log_new()};
    probe_t *probe = probe_new(of.system);
    of.ref = probe->ref;
    of.type = motet_system_type(of.system, "test.Fork");
    CHECK_OK(motet_dispatcher_new(of.system, &of.dispatcher));
    CHECK_OK(motet_ref_ask(of.ref, of.type, NULL, 0, PATIENCE_NS, &of.future));
    probe_expect(probe, 0);
    expect_success(start_child(use_inherited_objects, &of));
    CHECK_CODE(MOTET_OK, tell(probe->ref, of.type, NULL)); /* nothing has changed for the parent */
    probe_expect(probe, 0);
    motet_future_free(of.future);
    motet_log_free(of.log);
    motet_dispatcher_free(of.dispatcher);
    end_system(of.system);
    probe_free(probe);
}

static void start_grandchild(void *argument) {
    use_own_system(argument);
    expect_success(start_child(use_own_system, NULL));
}

static void child_and_grandchild_start_systems(void) {
    motet_system_t *system = start_system(NULL);
    expect_success(start_child(start_grandchild, NULL));
    end_system(system);
    expect_success(start_child(use_own_system, NULL));
}

static int32_t fork_and_answer(motet_context_t *context, const motet_message_t *message, void *state) {
    if (motet_message_type(message) < MOTET_TYPE_FIRST_USER) {
        return MOTET_OK; /* a signal */
    }
    expect_success(start_child(use_own_system, state));
    return motet_context_reply(context, motet_message_type(message), NULL, 0);
}

static void fork_in_a_handler_can_start_a_system(void) {
    motet_system_t *system = start_system(NULL);
    motet_props_t *props = motet_props_new(fork_and_answer, NULL);
    motet_ref_t *ref = NULL;
    motet_future_t *answer = NULL;
    CHECK_OK(motet_system_spawn(system, props, NULL, NULL, 0, &ref));
    CHECK_OK(motet_ref_ask(ref, motet_system_type(system, "test.Fork"), NULL, 0, PATIENCE_NS, &answer));
    CHECK_OK(motet_future_wait(answer));
    motet_future_free(answer);
    motet_ref_free(ref);
    motet_props_free(props);
    end_system(system);
}

static void *start_systems(void *stop) {
    while (!atomic_load((atomic_bool *)stop)) {
        use_own_system(NULL);
    }
    return NULL;
}

/* The address sanitizer has its own locks, which a fork may leave locked. */
#ifdef __SANITIZE_ADDRESS__
enum { FORKS = 0 };
#else
enum { FORKS = 20 };
#endif

static void fork_during_a_start_leaves_no_lock_held(void) {
    atomic_bool stop = false;
    pthread_t busy;
    CHECK(pthread_create(&busy, NULL, start_systems, &stop) == 0);
    for (int i = 0; i < FORKS; ++i) {
        expect_success(start_child(use_own_system, NULL));
    }
    atomic_store(&stop, true);
    pthread_join(busy, NULL);
}

/* Returns the number of connections and listening sockets of this process. */
static int count_places(void) {
    int count = 0;
    for (int descriptor = 0; descriptor < 1024; ++descriptor) {
        struct sockaddr_storage address;
        socklen_t size = sizeof address;
        int listens = 0;
        socklen_t one = sizeof listens;
        if (getsockname(descriptor, (struct sockaddr *)&address, &size) == 0 &&
            getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &listens, &one) == 0) {
            count += listens != 0 || address.ss_family == AF_INET || address.ss_family == AF_INET6;
        }
    }
    return count;
}

static void wait_for_signal(void *argument) {
    CHECK_CODE(0, count_places());
    CHECK(write(*(const int *)argument, "r", 1) == 1);
    pause();
}

/* Starts a system with these settings, forks, closes the system, and starts it again while the child runs. */
static void restart_beside_child(const char *const settings[6]) {
    int ready[2];
    char read_byte;
    CHECK(pipe(ready) == 0);
    motet_system_t *system = start_system("remote.enabled", "on", settings[0], settings[1], settings[2], settings[3],
                                          settings[4], settings[5], NULL);
    char address[256];
    CHECK(motet_system_address(system, address, sizeof address) > 0);
    motet_system_t *peer = start_system("remote.enabled", "on", settings[0], settings[1], settings[2], settings[3],
                                        "system.name", "peer", NULL);
    probe_t *probe = probe_new(system);
    char path[512];
    CHECK(motet_ref_path(probe->ref, path, sizeof path) > 0);
    motet_ref_t *far = NULL;
    CHECK_OK(motet_system_ref(peer, path, &far));
    CHECK_CODE(MOTET_OK, tell(far, motet_system_type(peer, "test.Fork"), NULL));
    probe_expect(probe, 0); /* now there are connections */

    const pid_t child = start_child(wait_for_signal, &ready[1]);
    CHECK(read(ready[0], &read_byte, 1) == 1);
    motet_ref_free(far);
    end_system(peer);
    end_system(system);
    probe_free(probe);
    const char *port = strrchr(address, ':') + 1;
    const bool tcp = strncmp(address, "motet.tcp", 9) == 0;
    end_system(start_system("remote.enabled", "on", settings[0], settings[1], settings[2], settings[3], settings[4],
                            settings[5], tcp ? "remote.port" : NULL, port, NULL));
    kill(child, SIGKILL);
    CHECK(waitpid(child, NULL, 0) == child);
    close(ready[0]);
    close(ready[1]);
}

static void child_does_not_keep_the_places_of_its_parent(void) {
    char folder[] = "/tmp/motet-fork-XXXXXX";
    CHECK(mkdtemp(folder) != NULL);
    char control[64];
    snprintf(control, sizeof control, "%s/control", folder);
    restart_beside_child(
        (const char *const[]){"remote.host", "127.0.0.1", "log.level", "error", "control.socket", control});
    restart_beside_child(
        (const char *const[]){"remote.tcp", "off", "remote.ipc.directory", folder, "system.name", "fork"});
    char command[64];
    snprintf(command, sizeof command, "rm -r %s", folder);
    CHECK(system(command) == 0);
}

int main(int argc, char **argv) {
    static const test_t tests[] = {
        TEST(inherited_objects_report_forked),
        TEST(child_and_grandchild_start_systems),
        TEST(fork_in_a_handler_can_start_a_system),
        TEST(fork_during_a_start_leaves_no_lock_held),
        TEST(child_does_not_keep_the_places_of_its_parent),
    };
    return run_tests(tests, sizeof tests / sizeof *tests, argc, argv);
}
