/* Test kit: tools for tests of actors. See docs/testkit.md. This header is not part of motet/motet.h.
 *
 * A test kit runs whole systems in simulated time:
 *
 *     motet_testkit_t *kit = motet_testkit_new(1); // the seed
 *     motet_error_t *error = motet_testkit_start(kit, 0, config, &system);
 *     motet_probe_t *probe = NULL;
 *     if (error == NULL) {
 *         error = motet_probe_new(system, NULL, &probe);
 *     }
 *     if (error == NULL) {
 *         motet_ref_tell(target, motet_probe_ref(probe), type, NULL, 0);
 *         error = motet_probe_expect(probe, type, MOTET_SECOND); // a reply of this type, in simulated time
 *     }
 *     motet_error_free(error);
 *     motet_probe_free(probe);
 *     motet_system_free(system);
 *     motet_testkit_free(kit);
 *
 * Its systems have no threads. Actors run on the thread of the test, one message at a time. The seed determines their
 * order, so a test with the same seed always runs in the same way.
 *
 * Time passes only when the test lets it pass:
 *
 * - motet_testkit_step() and motet_testkit_run() run actors without passing time.
 * - motet_testkit_advance() passes time.
 * - Calls that wait, such as expectations, motet_future_wait() and motet_system_close(), run actors until they have
 *   their result. Time passes from timer to timer, for at most the time that the call may take.
 *
 * Systems with remoting reach each other over a simulated network. Actors of a polled dispatcher run when the test
 * polls it; each poll returns one message.
 *
 * A probe is an actor that the test controls. A dead letter watch collects dead letters. Both also work in normal
 * systems, where they wait in real time. If an expectation is not met, it returns the error ASSERTION_FAILED and takes
 * no message. The error says what was expected, how long the call waited, and which messages have arrived.
 *
 * Threads: use a kit, its systems and all their objects in one thread at a time. The same applies to a probe and to a
 * dead letter watch.
 */
#ifndef MOTET_TESTKIT_H
#define MOTET_TESTKIT_H

#include <motet/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_testkit motet_testkit_t;
typedef struct motet_probe motet_probe_t;
typedef struct motet_dead_letter_watch motet_dead_letter_watch_t;

/* Creates a test kit. Free it with motet_testkit_free(). Returns NULL only if there is no memory. Since 0.1. */
MOTET_API MOTET_OWNED motet_testkit_t *motet_testkit_new(uint64_t seed);

/* Frees a test kit. Systems that are not closed end as with motet_testkit_crash(). Since 0.1. */
MOTET_API void motet_testkit_free(MOTET_TAKES MOTET_NULLABLE motet_testkit_t *kit);

/* Sets the date at which the kit starts, in nanoseconds since 1970 UTC. The default is 2023-11-14 22:13:20 UTC.
 * Errors: BAD_VALUE (not in the years 1971 to 2199), INVALID_STATE (a system has started). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_testkit_start_at(motet_testkit_t *kit, int64_t time_ns);

/* Keeps the store in a new SQLite file instead of in memory, so that the test can query it with any driver. The kit
 * never waits for a lock, so its commits fail while the test has an open transaction that writes. Errors:
 * ALREADY_EXISTS (the file has a store), INCOMPATIBLE (it has another database), BAD_VALUE, IO, INVALID_STATE (a system
 * has started). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_testkit_store_in(motet_testkit_t *kit, const char *file);

/* In a wait of over a minute, a kit jumps over the time in which its nodes would only exchange heartbeats. With
 * skips = 0 it simulates all of them. Since 0.1. */
MOTET_API void motet_testkit_skip_idle(motet_testkit_t *kit, int32_t skips);

/* Starts a system in a test kit, as motet_system_start() does. Free it with motet_system_free().
 *
 * node: a number from 1 to 255, or 0 for the lowest free one. With remoting, the address of the system is
 * 10.0.0.<node>, port 2551, in the network of the kit. Errors: INVALID (the number is out of range), ADDRESS_IN_USE (a
 * system with this number is not closed), and those of motet_system_start(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_testkit_start(motet_testkit_t *kit, int32_t node,
                                                                        MOTET_NULLABLE const motet_config_t *config,
                                                                        MOTET_GIVES motet_system_t **out);

/* Runs the next step that is possible without passing time: one actor handles one message, or one timer fires. Returns
 * 1, or 0 if there is none. Since 0.1. */
MOTET_API int32_t motet_testkit_step(motet_testkit_t *kit);

/* Runs steps until there are none left, but at most this number. Returns how many were run. If the result is equal to
 * the limit, there may be more. Since 0.1. */
MOTET_API int64_t motet_testkit_run(motet_testkit_t *kit, int64_t most);

/* Passes time, and runs everything that happens meanwhile: ready actors, and timers in the order of their times.
 *
 * Returns MOTET_OK; INVALID if the time is negative or beyond the end of the clock (292 years); or INVALID_STATE if
 * actors keep sending messages without passing time, for 10 million steps. Since 0.1.
 */
MOTET_API int32_t motet_testkit_advance(motet_testkit_t *kit, int64_t duration_ns);

/* Returns the time that has passed in a test kit, also skipped time, in nanoseconds. Since 0.1. */
MOTET_API int64_t motet_testkit_now(const motet_testkit_t *kit);

/* A condition of a test. Returns 0 while it does not hold. */
typedef int32_t (*motet_condition_fn)(void *state);

/* Waits until a condition holds, and checks it every 10 ms on the calling thread. within_ns: the longest time.
 *
 * With a kit, its time passes, and its systems run meanwhile. NULL: waits in real time. state is only used during the
 * call. Errors: ASSERTION_FAILED, INVALID, and INVALID_STATE as in motet_testkit_advance(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_await_until(MOTET_NULLABLE motet_testkit_t *kit,
                                                                      motet_condition_fn condition,
                                                                      MOTET_NULLABLE void *state, int64_t within_ns);

/* Ends a system as if its process was killed. Its handlers do not run again, and other nodes receive nothing more from
 * it. The handle is closed, and must still be freed. Returns MOTET_OK, or NOT_FOUND. Since 0.1. */
MOTET_API int32_t motet_testkit_crash(motet_testkit_t *kit, int32_t node);

/* Makes this share of the requests to the store go wrong, from 0 to 1. All nodes of a kit have one store in memory,
 * which outlives their crashes. The seed chooses each fault: a request is slow, fails, is stored but loses its answer,
 * or is stored after its retry. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_store_faults(motet_testkit_t *kit, double share);

/* Makes each request to the store fail, until it is called with away = 0. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_store_away(motet_testkit_t *kit, int32_t away);

/* Cuts one node off from the table of members, until it is called with blocked = 0.
 *
 * Nodes with any value of cluster.url share one table in memory. motet_testkit_store_faults() and _store_away() apply
 * to it too, but the faults of the network do not. Returns MOTET_OK or INVALID. Since 0.1.
 */
MOTET_API int32_t motet_testkit_table_block(motet_testkit_t *kit, int32_t node, int32_t blocked);

/* Replaces the table of members by a standby that lacks the changes of the last lost_ns nanoseconds, at most a minute.
 * The states of durable entities stay. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_table_failover(motet_testkit_t *kit, int64_t lost_ns);

/* Blocks the network between two nodes, in both directions. Data that they send waits until motet_testkit_heal().
 * Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_block(motet_testkit_t *kit, int32_t node, int32_t other);

/* Repairs the network between two nodes: ends the effects of motet_testkit_block(), _drop(), _delay() and _partition().
 * Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_heal(motet_testkit_t *kit, int32_t node, int32_t other);

/* Drops a share of the data between two nodes, in both directions, from now on. share: from 0 (none) to 1 (all).
 *
 * As with TCP, lost data is sent again after 200 ms, then after 400 ms, and so on. Later data waits for it. So losses
 * appear as delays, unless share is 1. Returns MOTET_OK or INVALID (no such nodes, or share is out of range). Since
 * 0.1.
 */
MOTET_API int32_t motet_testkit_drop(motet_testkit_t *kit, int32_t node, int32_t other, double share);

/* Delays all data between two nodes, in both directions, from now on. Each delay is random, from 0 to most_ns
 * nanoseconds. The order stays the same. Returns MOTET_OK or INVALID (no such nodes, or a negative time). Since 0.1. */
MOTET_API int32_t motet_testkit_delay(motet_testkit_t *kit, int32_t node, int32_t other, int64_t most_ns);

/* Creates a network partition: blocks the network between these nodes and all others, in both directions. Returns
 * MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_testkit_partition(motet_testkit_t *kit, const int32_t *nodes, size_t count);

/* Repairs the network between all nodes. Since 0.1. */
MOTET_API void motet_testkit_heal_all(motet_testkit_t *kit);

/* Creates a probe, an actor below /user. name: as for motet_system_spawn(); NULL: a generated name. The probe keeps the
 * messages that it receives, also MOTET_TYPE_TERMINATED and events, but not the signals of its own lifecycle. It can
 * hold 100,000 messages that the test has not taken; further ones become dead letters. Free it with motet_probe_free().
 * Errors: BAD_NAME, ALREADY_EXISTS, CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_probe_new(motet_system_t *system, MOTET_NULLABLE const char *name, MOTET_GIVES motet_probe_t **out);

/* Frees a probe, and stops its actor. Since 0.1. */
MOTET_API void motet_probe_free(MOTET_TAKES MOTET_NULLABLE motet_probe_t *probe);

/* Returns the actor of the probe. Use it as a target, as the sender of messages, or to watch other actors. Valid as
 * long as the probe. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_ref_t *motet_probe_ref(const motet_probe_t *probe);

/* Sets a handler that is called for each message from now on, for example to reply automatically while the test does
 * something else. The probe keeps the messages too. The result UNHANDLED is not a failure here. NULL: no handler.
 *
 * The handler runs on the thread that runs the actor of the probe. The call returns when the previous handler no longer
 * runs. Do not call it in that handler. state must stay valid until the next call, or until the probe is freed. Since
 * 0.1.
 */
MOTET_API void motet_probe_auto_reply(motet_probe_t *probe, MOTET_NULLABLE motet_receive_fn receive,
                                      MOTET_NULLABLE void *state);

/* Expects that the next message has this type. All expectations take a time in nanoseconds of the system's clock, 0 or
 * more. Their errors are ASSERTION_FAILED and INVALID. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_probe_expect(motet_probe_t *probe, motet_type_t type,
                                                                       int64_t within_ns);

/* Expects that the next message has this type and exactly this payload. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_probe_expect_data(motet_probe_t *probe, motet_type_t type,
                                                                            MOTET_NULLABLE const uint8_t *data,
                                                                            size_t size, int64_t within_ns);

/* Expects that the next message has one of these types. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_probe_expect_any_of(motet_probe_t *probe, const motet_type_t *types, size_t count, int64_t within_ns);

/* Expects that the next messages have these types in this order. The time is for all of them. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_probe_expect_in_order(motet_probe_t *probe, const motet_type_t *types, size_t count, int64_t within_ns);

/* Expects that the next messages have these types in any order. The time is for all of them. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_probe_expect_all_of(motet_probe_t *probe, const motet_type_t *types, size_t count, int64_t within_ns);

/* Expects that the next message is a MOTET_TYPE_TERMINATED of this actor. The probe must watch it. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_probe_expect_terminated(motet_probe_t *probe, const motet_ref_t *actor, int64_t within_ns);

/* Expects that no message is waiting, and that none arrives during this time. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_probe_expect_none(motet_probe_t *probe, int64_t during_ns);

/* Returns a message that the last expectation took. index: from 0; NULL if there is no such message. Valid until the
 * next expectation. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_message_t *motet_probe_message(const motet_probe_t *probe,
                                                                                   size_t index);

/* Replies to the sender of the last message that was taken. The probe is the sender of the reply. Returns the same
 * codes as motet_ref_tell(), and INVALID_STATE if no message was taken. Since 0.1. */
MOTET_API int32_t motet_probe_reply(motet_probe_t *probe, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
                                    size_t size);

/* Forwards the last message that was taken, with its sender. Returns the same codes as motet_probe_reply(). Since 0.1.
 */
MOTET_API int32_t motet_probe_forward(motet_probe_t *probe, const motet_ref_t *target);

/* Collects the dead letters of a system from now on, including unhandled messages. Free it with
 * motet_dead_letter_watch_free(). Errors: CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dead_letter_watch_new(motet_system_t *system, MOTET_GIVES motet_dead_letter_watch_t **out);

/* Ends a dead letter watch, and frees it. Since 0.1. */
MOTET_API void motet_dead_letter_watch_free(MOTET_TAKES MOTET_NULLABLE motet_dead_letter_watch_t *letters);

/* Expects a number of dead letters, and takes them. Waits until there are enough, and fails if there are more.
 *
 *   cause  the code; MOTET_OK: any cause
 *   type   the type of the message; 0: any type
 *
 * Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_dead_letter_watch_expect(motet_dead_letter_watch_t *letters,
                                                                                   int32_t cause, motet_type_t type,
                                                                                   int64_t count, int64_t within_ns);

/* Expects that all dead letters were taken, and that no further one arrives during this time. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_dead_letter_watch_expect_none(motet_dead_letter_watch_t *letters, int64_t during_ns);

/* Returns the number of dead letters with this cause and type that were not taken; or INVALID. Since 0.1. */
MOTET_API int64_t motet_dead_letter_watch_count(const motet_dead_letter_watch_t *letters, int32_t cause,
                                                motet_type_t type);

#ifdef __cplusplus
}
#endif
#endif
