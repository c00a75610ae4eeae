/* One node of the tests in network namespaces. It runs the commands on its standard input and answers each with a line.
 *
 *   node <host> <port> [<key> <value>]...
 *
 *   send <path> <count> <pause in microseconds> [<bytes>]   sends numbered messages on another thread
 *   watch <path>             watches the current actor at this path
 *   stats                    prints a JSON object: sent, received and lost messages, and the state of the other node
 *   heap                     prints the bytes that are allocated
 *   slow <microseconds>      sets how long the receiver needs for each message
 *   quit
 */
#define _DEFAULT_SOURCE
#include <inttypes.h>
#include <malloc.h>
#include <msgpack.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <motet/motet.h>
#include <motet/remoting.h>

static motet_system_t *system_;
static motet_type_t number_;
static atomic_long accepted, refused, received, disorder, terminated, quarantined, pause_us, sending;
static long last = -1;

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
size_t __sanitizer_get_current_allocated_bytes(void); /* not every compiler has the header */
static size_t heap_in_use(void) { return __sanitizer_get_current_allocated_bytes(); }
#else
static size_t heap_in_use(void) { return mallinfo2().uordblks + mallinfo2().hblkhd; }
#endif

static void must(motet_error_t *error) {
    if (error != NULL) {
        fprintf(stderr, "%s\n", motet_error_message(error));
        exit(1);
    }
}

/* Each process of the sender numbers its messages from 0. So a number lower than the last one belongs to a new
 * process. */
static int32_t receive(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    (void)state;
    if (motet_message_type(message) != number_) {
        return MOTET_OK;
    }
    long number;
    memcpy(&number, motet_message_data(message), sizeof number);
    if (number <= last && number != 0) {
        disorder++;
    }
    last = number;
    received++;
    if (pause_us > 0) {
        usleep((useconds_t)pause_us);
    }
    return MOTET_OK;
}

static int32_t watch(motet_context_t *context, const motet_message_t *message, void *state) {
    (void)context;
    (void)state;
    terminated += motet_message_type(message) == MOTET_TYPE_TERMINATED;
    quarantined += motet_message_type(message) == MOTET_TYPE_THIS_SYSTEM_QUARANTINED;
    return MOTET_OK;
}

struct job {
    motet_ref_t *target;
    long count, pause, size;
};

/* Runs one job after the other, so that all messages are numbered in order. */
static void *send_all(void *argument) {
    struct job *job = argument;
    static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
    static long next;
    uint8_t *payload = calloc(1, (size_t)job->size);
    pthread_mutex_lock(&turn);
    for (long i = 0; i < job->count; i++, next++) {
        memcpy(payload, &next, sizeof next);
        int32_t code = motet_ref_tell(job->target, NULL, number_, payload, (size_t)job->size);
        if (code == MOTET_OK) {
            accepted++;
        } else {
            refused++;
        }
        if (job->pause > 0) {
            usleep((useconds_t)job->pause);
        }
    }
    pthread_mutex_unlock(&turn);
    free(payload);
    motet_ref_free(job->target);
    free(job);
    sending--;
    return NULL;
}

/* Returns a field of the first peer in the list; an empty text if there is no peer. */
static msgpack_object of_peer(const msgpack_object_array *peers, const char *field) {
    for (uint32_t i = 0; peers->size > 0 && i < peers->ptr[0].via.map.size; i++) {
        const msgpack_object_kv *entry = &peers->ptr[0].via.map.ptr[i];
        if (entry->key.via.str.size == strlen(field) && memcmp(entry->key.via.str.ptr, field, strlen(field)) == 0) {
            return entry->val;
        }
    }
    return (msgpack_object){.type = MSGPACK_OBJECT_STR, .via.str = {0, ""}};
}

/* A whole number is packed as an integer, even if its field can have fractions. */
static double number_of(msgpack_object value) {
    return value.type == MSGPACK_OBJECT_POSITIVE_INTEGER ? (double)value.via.u64
           : value.type == MSGPACK_OBJECT_FLOAT64        ? value.via.f64
                                                         : 0;
}

static void print_stats(void) {
    motet_dead_letters_t *letters = NULL;
    motet_bytes_t *report = NULL;
    must(motet_system_dead_letters(system_, &letters));
    must(motet_system_peers(system_, &report));
    msgpack_unpacked kept;
    msgpack_unpacked_init(&kept);
    msgpack_unpack_next(&kept, (const char *)motet_bytes_data(report), motet_bytes_size(report), NULL);
    const msgpack_object_array *peers = &kept.data.via.array;
    const msgpack_object_str state = of_peer(peers, "state").via.str;
    const double phi = number_of(of_peer(peers, "phi"));
    printf("{\"sending\": %ld, \"accepted\": %ld, \"refused\": %ld, \"received\": %ld, \"disorder\": %ld, "
           "\"terminated\": %ld, \"quarantined\": %ld, \"dead\": %" PRIu64 ", \"unsure\": %" PRIu64
           ", \"state\": \"%.*s\", \"phi\": %f, \"queued\": %" PRIu64 "}\n",
           (long)sending, (long)accepted, (long)refused, (long)received, (long)disorder, (long)terminated,
           (long)quarantined, motet_dead_letters_total(letters, 0),
           motet_dead_letters_total(letters, MOTET_E_UNREACHABLE), (int)state.size, state.ptr,
           phi < 1e6 ? phi : 1e6, /* JSON has no infinity */
           (uint64_t)number_of(of_peer(peers, "queued")));
    motet_dead_letters_free(letters);
    msgpack_unpacked_destroy(&kept);
    motet_bytes_free(report);
}

static void start(int argc, char **argv) {
    motet_config_t *config = motet_config_new();
    must(motet_config_set(config, "system.name", "net"));
    must(motet_config_set(config, "cluster.enabled", "off"));
    must(motet_config_set(config, "remote.host", argv[1]));
    must(motet_config_set(config, "remote.port", argv[2]));
    must(motet_config_set(config, "remote.curve.enabled", "off"));
    must(motet_config_set(config, "log.level", "error"));
    for (int i = 3; i + 1 < argc; i += 2) {
        must(motet_config_set(config, argv[i], argv[i + 1]));
    }
    must(motet_system_start(config, &system_));
    motet_config_free(config);
    number_ = motet_system_type(system_, "net.Number");
    motet_props_t *sink = motet_props_new(receive, NULL);
    must(motet_system_spawn(system_, sink, "sink", NULL, 0, NULL));
    motet_props_free(sink);
}

int main(int argc, char **argv) {
    if (argc < 3) {
        return 2;
    }
    start(argc, argv);
    motet_props_t *watching = motet_props_new(watch, NULL);
    motet_ref_t *watcher = NULL;
    must(motet_system_spawn(system_, watching, "watcher", NULL, 0, &watcher));
    motet_props_free(watching);
    must(motet_system_subscribe(system_, watcher, "motet.remote.ThisSystemQuarantined"));
    setvbuf(stdout, NULL, _IOLBF, 0);
    puts("ready");
    char line[512], path[256];
    long count, pause, size;
    while (fgets(line, sizeof line, stdin) != NULL && strncmp(line, "quit", 4) != 0) {
        motet_ref_t *ref = NULL;
        size = sizeof(long);
        if (sscanf(line, "send %255s %ld %ld %ld", path, &count, &pause, &size) >= 3 && size >= (long)sizeof(long)) {
            struct job *job = malloc(sizeof *job);
            must(motet_system_ref(system_, path, &ref));
            *job = (struct job){ref, count, pause, size};
            pthread_t thread;
            sending++;
            pthread_create(&thread, NULL, send_all, job);
            pthread_detach(thread);
            puts("sending");
        } else if (sscanf(line, "watch %255s", path) == 1) {
            must(motet_system_resolve(system_, path, 10 * MOTET_SECOND, &ref)); /* this instance, not a later one */
            motet_ref_watch(watcher, ref);
            motet_ref_free(ref);
            puts("watching");
        } else if (sscanf(line, "slow %ld", &pause) == 1) {
            pause_us = pause;
            puts("slow");
        } else if (strncmp(line, "heap", 4) == 0) {
            printf("%zu\n", heap_in_use());
        } else if (strncmp(line, "stats", 5) == 0) {
            print_stats();
        } else {
            puts("what?");
        }
    }
    motet_ref_free(watcher);
    must(motet_system_close(system_, 5 * MOTET_SECOND));
    motet_system_free(system_);
    return 0;
}
