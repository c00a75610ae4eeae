/* Actor: an object with its own state that handles messages, one at a time.
 *
 * An actor has a handler, which is a function, and a state, which only the handler uses. Props describe both. The
 * handler of this actor counts messages of the type "demo.Count", and replies with their number:
 *
 *     static int32_t count(motet_context_t *context, const motet_message_t *message, void *state) {
 *         motet_type_t type = motet_system_type(motet_context_system(context), "demo.Count");
 *         if (motet_message_type(message) != type) {
 *             return MOTET_E_UNHANDLED; // also for signals of the engine, such as MOTET_TYPE_PRE_START
 *         }
 *         uint8_t *counted = state;
 *         ++*counted;
 *         return motet_context_reply(context, type, counted, sizeof *counted);
 *     }
 *
 *     static int32_t new_counter(motet_context_t *context, void *argument, void **state) {
 *         *state = calloc(1, sizeof(uint8_t)); // a new state after each restart
 *         return *state != NULL ? MOTET_OK : MOTET_E_NO_MEMORY;
 *     }
 *
 * To start it:
 *
 *     motet_props_t *props = motet_props_new(count, NULL);
 *     motet_props_state(props, new_counter, free, NULL, NULL);
 *     motet_error_t *error = motet_props_set(props, "supervision.max-retries", "3");
 *     if (error == NULL) {
 *         error = motet_system_spawn(system, props, "counter", NULL, 0, &actor);
 *     }
 *     motet_props_free(props);
 *     motet_error_free(error);
 *
 * Threads: a handler runs on a thread of its dispatcher, and never on two threads at the same time. If it blocks for a
 * long time, use the dispatcher "blocking" or "pinned". Use a context only inside the handler that received it. Change
 * props in one thread at a time; several threads may spawn with them. All other functions may be called from any
 * thread.
 *
 * Functions that take a context also accept NULL, for example in a destructor that runs after the end of an actor. Then
 * they return NULL, INVALID_STATE or INVALID.
 */
#ifndef MOTET_ACTOR_H
#define MOTET_ACTOR_H

#include <motet/message.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_props motet_props_t;
typedef struct motet_context motet_context_t;

/* Handles a message. Returns
 *
 *   MOTET_OK                if the message was handled
 *   MOTET_E_UNHANDLED       if the actor does not handle messages of this type. The message becomes a dead letter with
 *                           this cause
 *   MOTET_E_TYPE_MISMATCH   if the payload does not fit its type. The message becomes a dead letter with this cause
 *   MOTET_E_REFUSAL         if the application says no. The actor goes on, and the step of a durable one is undone. An
 *                           asker gets this code and the text of motet_context_fail(), such as "NoFunds: only 70 left"
 *   another MOTET_E_* code  if the actor failed. Its supervisor decides what happens: see motet_props_set().
 *                           motet_context_fail() adds a message to the failure
 */
typedef int32_t (*motet_receive_fn)(motet_context_t *context, const motet_message_t *message, void *state);

/* Creates the state of an instance. Called at the start, before MOTET_TYPE_PRE_START, and at each restart. argument:
 * that of motet_props_state(). *state may be set to NULL. If it returns a negative code, the actor cannot start. */
typedef int32_t (*motet_create_fn)(motet_context_t *context, void *argument, void **state);

/* Frees the state of an instance: after MOTET_TYPE_POST_STOP, or at a restart after MOTET_TYPE_PRE_RESTART and
 * before the backoff. An actor that is stopped in its backoff has no instance, so it gets no MOTET_TYPE_POST_STOP. */
typedef void (*motet_destroy_fn)(void *state);

/* Frees an argument that the program gave to the engine. For props, it is called once: when they are freed and the last
 * actor that was created with them has ended. */
typedef void (*motet_release_fn)(void *argument);

/* Creates props with a handler. state is passed to the handler, unless motet_props_state() is used. All instances then
 * share it, also after a restart. receive may be NULL only for groups of routers (motet/router.h), replicated maps
 * (motet/map.h), and a singleton or partitions to which this node only sends. Free the props with motet_props_free().
 * Since 0.1. */
MOTET_API MOTET_OWNED motet_props_t *motet_props_new(motet_receive_fn receive, MOTET_NULLABLE void *state);

/* Gives each instance of the actor its own state. create makes it, and destroy frees it. argument is passed to create,
 * and must stay valid until release is called. Since 0.1. */
MOTET_API void motet_props_state(motet_props_t *props, motet_create_fn create, MOTET_NULLABLE motet_destroy_fn destroy,
                                 MOTET_NULLABLE void *argument, MOTET_NULLABLE motet_release_fn release);

/* Creates props for a type of actors that is registered by name. The type must be registered on the node where the
 * actor is created. This is another node if the property "remote" or the configuration says so.
 *
 * data, size: arguments for the actor, by convention MessagePack. The actor reads them with motet_context_arguments().
 * They can have up to 32 KiB if the actor is created on another node.
 *
 * Returns NULL if type is NULL. Free the props with motet_props_free(). Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_props_t *
motet_props_of_type(const char *type, MOTET_NULLABLE const uint8_t *data, size_t size);

/* Registers a type of actors by name. Then motet_props_of_type() can create such actors, on this node and from other
 * nodes. The settings remote.creation.allow and remote.creation.deny restrict which types other nodes can create. The
 * props are copied. Their dispatcher, mailbox, stash and supervision are defaults for the props that name the type.
 * Errors: BAD_NAME, ALREADY_EXISTS, INVALID (props without a handler), BAD_VALUE (a property that has no effect on a
 * type, such as remote), CLOSED, FORKED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_register_actor(motet_system_t *system, const char *type, const motet_props_t *props);

/* Sets a property. Values are written as those of settings: durations have a unit, such as "500ms". A spawn fails with
 * BAD_VALUE if a property lacks another one that it needs. Errors: UNKNOWN_SETTING, BAD_VALUE, INVALID.
 *
 * The properties, with their defaults in parentheses:
 *
 * Execution:
 *
 *   dispatcher (default)  the threads that run the handler. blocking: for handlers that wait. pinned: a thread of its
 *                         own. Accepted: default, blocking, pinned or a dispatcher from the configuration (internal is
 *                         the engine's)
 *   class                 the class whose methods the actor runs. The engine then gives it only the calls that are
 *                         declared for this class (docs/methods.md). Each language sets it for its classes. Accepted:
 *                         the name of a class with methods, such as accounts
 *   mailbox               the name of a mailbox from the configuration (actor.mailbox.<name>), which has its limits and
 *                         priorities. Accepted: any text
 *   mailbox.capacity      how many messages can wait, instead of the configured number. Accepted: 1 to 1000000000
 *   mailbox.overflow      the effect of a full mailbox, instead of the configured one. drop-newest, drop-oldest: that
 *                         message becomes a dead letter. fail-sender: as drop-newest, and the sender fails if it is an
 *                         actor of this node. stop: as drop-newest, and the actor stops. Accepted: drop-newest,
 *                         drop-oldest, fail-sender or stop
 *   stash-capacity        how many messages the actor can stash, instead of actor.stash-capacity. Accepted: 1 to
 *                         1000000000
 *
 * Supervision determines what happens when the actor fails:
 *
 *   supervision.directive (restart)       what happens when the actor fails. If it fails during a restart, resume
 *                                         restarts it again. Accepted: restart, stop, resume or escalate
 *   supervision.on.<CODE>                 the directive for failures with this code, such as TIMEOUT or FAILED. An
 *                                         actor that does not handle Terminated fails with UNHANDLED, and is stopped by
 *                                         default. Accepted: restart, stop, resume or escalate
 *   supervision.strategy (one-for-one)    all-for-one: a restart or stop also applies to the siblings. If one of them
 *                                         has no restart left, all are stopped. Accepted: one-for-one or all-for-one
 *   supervision.max-retries (-1)          how many restarts are allowed within the time of supervision.within. After
 *                                         that, the actor is stopped. -1: no limit. Accepted: -1 to 2147483647
 *   supervision.within (0s)               the time in which restarts are counted. If only this is set, one restart is
 *                                         allowed. 0s: no end. Accepted: a duration
 *   supervision.backoff.min (0s)          the pause before a restart, which doubles with each further failure. Messages
 *                                         wait meanwhile. Without a pause, an actor that fails at its first start is
 *                                         stopped. One that fails during a restart is tried again only if its restarts
 *                                         are limited, so that it cannot loop for ever. Accepted: a duration
 *   supervision.backoff.max (0s)          the longest pause. If it is shorter than the first one, all pauses are equal.
 *                                         Needs supervision.backoff.min. Accepted: a duration
 *   supervision.backoff.random (0)        up to this share of the pause is added at random. Needs
 *                                         supervision.backoff.min. Accepted: 0 to 1
 *   supervision.backoff.reset-after (0s)  after this time without a failure, the pauses begin with the shortest again.
 *                                         0s: (min + max) / 2. Needs supervision.backoff.min. Accepted: a duration
 *
 * Placement:
 *
 *   remote (local)                  the node on which the actor is created. Needs props of a registered type. The local
 *                                   actor is then a proxy: it forwards messages, and its parent supervises the actor
 *                                   through it (docs/remoting.md). Accepted: the address of a node, such as
 *                                   motet.tcp://System@host:2552, or local
 *   singleton (off)                 on: the cluster has one such actor, on the oldest member. The local actor forwards
 *                                   messages to it (docs/singleton.md). Accepted: on or off
 *   singleton.role                  only members with this role run the singleton. Needs singleton. Accepted: a role
 *   singleton.path                  the path under which a durable singleton keeps its state, such as
 *                                   /user/billing/invoices. Its spawn fails under any other. Empty: /user and its name.
 *                                   Needs singleton. Accepted: any text
 *   partitions                      the cluster has this number of such actors, distributed over its members. The local
 *                                   actor forwards each message to the one that is responsible for its key
 *                                   (docs/partitions.md). Accepted: 1 to 10000
 *   partitions.key                  the field of a message that contains its key. Without it, each message needs an
 *                                   envelope with a key. Needs partitions. Accepted: the name of a field
 *   partitions.role                 only members with this role have partitions. Needs partitions. Accepted: a role
 *   partitions.strategy (balanced)  balanced: the numbers of partitions follow the weights exactly. stable: as few
 *                                   partitions as possible move. Needs partitions. Accepted: balanced or stable
 *   partitions.family               partitions of these paths run on the same member if they have the same number. One
 *                                   of the paths is its own. Needs partitions. Accepted: paths of actors with commas
 *   partitions.weight (100)         this node gets partitions in proportion to its weight. Needs partitions. Accepted:
 *                                   0 to 10000
 *   partitions.preferred            this node gets these partitions, in addition to those by its weight. Needs
 *                                   partitions. Accepted: at most 250 numbers or ranges with commas, such as 0-9, 17
 *
 * State:
 *
 *   durable (off)                 on: the fields, rows, posts and reminders of its class are in the store, and outlive
 *                                 the process. It needs class. Each language sets it for its classes (docs/methods.md).
 *                                 Accepted: on or off
 *   durable.version (0)           the version of its data. A key that a higher version has changed never runs on a
 *                                 lower one, not even after a rollback. Raise it for a change that old code must not
 *                                 ignore (docs/changes.md). Needs durable. Accepted: 0 to 1000000
 *   durable.retired               what this release has removed, and may drop: fields such as bonus or address.fax,
 *                                 collections of rows, parameters such as pay(note), and methods such as nudge().
 *                                 Otherwise work that would lose such a value waits for another release
 *                                 (docs/changes.md). Needs durable. Accepted: the name of a field
 *   durable.attempts (20)         how often the method of a post or reminder may fail, before Motet gives that call up.
 *                                 Needs durable. Accepted: 1 to 1000000
 *   durable.remember-ids (168h)   for how long after the end of a call its idempotency key is remembered, with its
 *                                 result. Needs durable. Accepted: a duration
 *   durable.max-backlog (256MiB)  posts from outside are refused when the stored calls that wait for one key have this
 *                                 size, such as 1GiB. Each counts with its arguments and 256 bytes. Needs durable.
 *                                 Accepted: a size, such as 2GiB
 *   durable.row-lists             its collections of rows that are appended, and get numbers. Each language sets this
 *                                 from the fields of a class (docs/rows.md). Needs durable. Accepted: the name of a
 *                                 field
 *   durable.row-maps              its collections of rows with ids of text. Each language sets this from the fields of
 *                                 a class. Needs durable. Accepted: the name of a field
 *   durable.publish-state (off)   on: each state is also a row of a table that you can query with SQL. The states that
 *                                 exist are added in the background. Needs durable. Accepted: on or off
 *   durable.indexes               the indexes of hosted entities, with semicolons between them. Each language sets this
 *                                 from the declarations of a class (docs/rows.md). Needs durable. Accepted: any text
 *   durable.followed              what callers may follow: names of its lists of rows, state, and progress for that of
 *                                 its tasks (docs/follow.md). Needs durable. Accepted: the name of a field
 *   durable.open-to-sql           the methods that an application may post to, with any key, by inserting a row into
 *                                 the table inbox (docs/inbox.md). Needs durable. Accepted: the name of a method
 *   tasks                         this node serves the tasks of the class, and runs at most this many at once
 *                                 (docs/tasks.md). It needs class. Accepted: 1 to 1000000
 *   tasks.attempt-timeout         the time after which an attempt without a result or an item has failed. By default
 *                                 that is an hour, unless the task has a timeout. Needs tasks. Accepted: a duration
 *   tasks.cluster-limit           how many of these tasks run at once on all nodes together. Without it, only the limit
 *                                 of each node applies. Needs tasks. Accepted: 1 to 1000000
 *   tasks.group-limit             how many tasks of one group run at once on all nodes together. Without it, a group
 *                                 can take all places while no other waits. Needs tasks. Accepted: 1 to 1000000
 *   tasks.rate                    how many attempts begin in a second on all nodes together, at even gaps, such as 0.5.
 *                                 Repetitions count too. Needs tasks. Accepted: 0.00001 to 1000000
 *   tasks.retired                 parameters and methods that were removed, such as send(note) and fax(). A stored task
 *                                 runs without such a parameter, and one of such a method waits for a release that has
 *                                 it (docs/changes.md). Needs tasks. Accepted: the name of a field
 *
 * Kinds:
 *
 *   router                the actor is a router (motet/router.h)
 *   router.<KEY>          a property of the router
 *   replicated-map (off)  on: the actor is a replicated map, and needs no handler (motet/map.h). Accepted: on or off
 *
 * Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_props_set(motet_props_t *props, const char *key,
                                                                    const char *value);

/* Copies props, so that further properties can be set on one of the two. Both share the argument of
 * motet_props_state(). Returns NULL for NULL, or if there is no memory. Free the copy with motet_props_free(). Since
 * 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_props_t *motet_props_copy(const motet_props_t *props);

/* Frees props. Actors that were created with them are not affected. Since 0.1. */
MOTET_API void motet_props_free(MOTET_TAKES MOTET_NULLABLE motet_props_t *props);

/* Creates an actor below /user.
 *
 *   name   unique among its siblings; NULL: a generated name
 *   trace  the trace to which the start of the actor belongs, a context of MOTET_TRACE_SIZE bytes. With size 0, it is
 *          the trace of this thread (motet_trace_enter())
 *   out    receives a reference. Free it with motet_ref_free(), which does not stop the actor. May be NULL
 *
 * Errors: INVALID (props without a handler), BAD_NAME, ALREADY_EXISTS, BAD_VALUE (no such dispatcher), INVALID_STATE (a
 * singleton or partitions on a node that cannot be a member of a cluster), CLOSED, NO_MEMORY. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_spawn(motet_system_t *system, const motet_props_t *props, MOTET_NULLABLE const char *name,
                   MOTET_NULLABLE const uint8_t *trace, size_t trace_size,
                   MOTET_GIVES MOTET_NULLABLE motet_ref_t **out);

/* Creates an actor as a child of another actor of this node, which supervises it. Arguments and errors are those of
 * motet_system_spawn(), and STOPPED if the parent stops. Free the reference with motet_ref_free(). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_ref_spawn(const motet_ref_t *parent, const motet_props_t *props, MOTET_NULLABLE const char *name,
                MOTET_NULLABLE const uint8_t *trace, size_t trace_size, MOTET_GIVES MOTET_NULLABLE motet_ref_t **out);

/* Finds a child of an actor of this node by its name. Free the reference with motet_ref_free(). Errors: INVALID,
 * NOT_FOUND. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_ref_child(const motet_ref_t *parent, const char *name,
                                                                    MOTET_GIVES motet_ref_t **out);

/* Returns the parent of an actor of this node. Free the reference with motet_ref_free(). Errors: INVALID (it is not an
 * actor of this node, or it is the root). Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_ref_parent(const motet_ref_t *actor,
                                                                     MOTET_GIVES motet_ref_t **out);

/* Lists the present children of an actor of this node, including those that are stopping, in no particular order.
 * Writes up to `capacity` references to out; free each with motet_ref_free(). out may be NULL if capacity is 0. Returns
 * the number of children, which can be larger than capacity, or INVALID. Since 0.1. */
MOTET_API int64_t motet_ref_children(const motet_ref_t *parent, MOTET_GIVES MOTET_NULLABLE motet_ref_t **out,
                                     size_t capacity);

/* Makes an actor of this node watch another actor on any node. The watcher receives MOTET_TYPE_TERMINATED once, when
 * the target stops or its node is lost. A second watch of the same actor has no effect. Returns MOTET_OK, INVALID (also
 * for an entity, which outlives all its instances), STOPPED (the watcher has stopped) or NO_MEMORY. Since 0.1. */
MOTET_API int32_t motet_ref_watch(const motet_ref_t *watcher, const motet_ref_t *target);

/* Ends a watch. A restart ends the watches of the actor's own descendants, and keeps all others. If the handler of the
 * watcher calls it, the actor receives no MOTET_TYPE_TERMINATED afterwards, even if one was already in its mailbox.
 * Returns MOTET_OK, INVALID or NO_MEMORY. Since 0.1. */
MOTET_API int32_t motet_ref_unwatch(const motet_ref_t *watcher, const motet_ref_t *target);

/* Returns the arguments with which the actor was created (motet_props_of_type()); NULL and size 0 if there are none.
 * Valid as long as the actor. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const uint8_t *motet_context_arguments(const motet_context_t *context,
                                                                               size_t *size);

/* Returns the actor itself. Valid as long as the context. Since 0.1. */
MOTET_API MOTET_BORROWED const motet_ref_t *motet_context_self(const motet_context_t *context);

/* Returns the parent of the actor. Valid as long as the context. Since 0.1. */
MOTET_API MOTET_BORROWED const motet_ref_t *motet_context_parent(const motet_context_t *context);

/* Returns the system of the actor. Do not free it. Valid as long as the context. Since 0.1. */
MOTET_API MOTET_BORROWED motet_system_t *motet_context_system(const motet_context_t *context);

/* Returns the message that is being handled. In a function of motet_context_then(), this is the message whose handler
 * it continues. NULL while the state of an instance is created. Valid as long as the context. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_message_t *motet_context_message(const motet_context_t *context);

/* Returns the trace context of the present handler, MOTET_TRACE_SIZE bytes, for functions that do not take a context.
 * Valid as long as the context. Since 0.1. */
MOTET_API MOTET_BORROWED const uint8_t *motet_context_trace(const motet_context_t *context);

/* Sends a message with this actor as the sender, in the present trace. Returns the same codes as motet_ref_tell(),
 * and INVALID_STATE if a method sends to its own caller, which only its result may answer. Since 0.1. */
MOTET_API int32_t motet_context_tell(motet_context_t *context, const motet_ref_t *target, motet_type_t type,
                                     MOTET_NULLABLE const uint8_t *data, size_t size);

/* Sends a message to the sender of the current message.
 *
 * If the reply cannot be delivered, it becomes a dead letter, and the call still returns MOTET_OK. So a handler can
 * return the result of this call without a failure. This happens if the message had no sender, or if the sender no
 * longer waits or cannot be reached. To know the cause, use motet_context_tell() with motet_message_sender().
 *
 * Errors: INVALID, MALFORMED, TOO_LARGE, NO_MEMORY, FORKED. Since 0.1.
 */
MOTET_API int32_t motet_context_reply(motet_context_t *context, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
                                      size_t size);

/* Passes the current message to another actor, without a copy of the payload. The sender stays the same, so replies go
 * to the first sender. Returns the same codes as motet_ref_tell(), and INVALID for a signal. Since 0.1. */
MOTET_API int32_t motet_context_forward(motet_context_t *context, const motet_ref_t *target);

/* Publishes an event as motet_system_publish() does, with this actor as the sender, in the present trace. Since 0.1. */
MOTET_API int64_t motet_context_publish(motet_context_t *context, motet_type_t type, MOTET_NULLABLE const uint8_t *data,
                                        size_t size);

/* Keeps the current message for later. The property stash-capacity limits the number of stashed messages. They survive
 * a restart, and become dead letters when the actor stops. MOTET_TYPE_TERMINATED always fits, and its watch lasts until
 * the actor takes it again.
 *
 * Returns MOTET_OK, INVALID_STATE (the message is one of the four hooks, such as MOTET_TYPE_PRE_START), NO_MEMORY, or
 * MAILBOX_FULL if the stash is full. In this case the message is not stashed. The handler can still handle it, or
 * return that code. The message is then a dead letter, and the actor continues without a failure. Since 0.1.
 */
MOTET_API int32_t motet_context_stash(motet_context_t *context);

/* Puts all stashed messages back into the mailbox: in front of the waiting messages, in the order in which they were
 * stashed. Returns their number. Since 0.1. */
MOTET_API int64_t motet_context_unstash_all(motet_context_t *context);

/* Replaces the handler of the actor for the next messages. The previous handlers are kept: motet_context_unbecome()
 * returns to the last one, and a restart to the first one. destroy frees state when the new handler is no longer used.
 * If the new handler does not handle MOTET_TYPE_PRE_RESTART or MOTET_TYPE_POST_STOP, the first one gets them.
 *
 * If the result is not MOTET_OK, the caller still owns state. Errors: INVALID, INVALID_STATE (1,000 handlers are
 * stacked already: call motet_context_unbecome() first). Since 0.1.
 */
MOTET_API int32_t motet_context_become(motet_context_t *context, motet_receive_fn receive, MOTET_NULLABLE void *state,
                                       MOTET_NULLABLE motet_destroy_fn destroy);

/* Returns to the handler before the last motet_context_become(). Returns MOTET_OK, or INVALID_STATE if there is none.
 * Since 0.1. */
MOTET_API int32_t motet_context_unbecome(motet_context_t *context);

/* Adds a message to the failure that the handler is about to return. Returns code, so a handler can end with
 *
 *     return motet_context_fail(context, MOTET_E_FAILED, "the disk is full");
 *
 * With MOTET_E_UNHANDLED, MOTET_E_TYPE_MISMATCH or MOTET_E_REFUSAL, the message says why the actor declines this
 * message, and the actor does not fail. If the sender asked, it receives the message. Since 0.1.
 */
MOTET_API int32_t motet_context_fail(motet_context_t *context, int32_t code, const char *message);

/* Timers send messages to the actor itself. A timer has a key, a number of the program. A new timer with the same key
 * replaces the old one. The message has the same effect as one that is sent, so MOTET_TYPE_POISON_PILL stops the actor.
 *
 *     motet_context_timer(context, 1, 5 * MOTET_SECOND, type, NULL, 0); // after 5 s
 *     motet_context_timer_repeat(context, 1, MOTET_MINUTE);             // and then every minute
 *
 * Times are nanoseconds from 0 to 2^62 - 1 (146 years). INVALID reports a time outside this range, and the failure of
 * the handler then names it, as with motet_context_fail(). Timers never fire early. The operating system can make them
 * slightly late.
 *
 * All timers and the receive timeout end with the instance of the actor. A canceled or replaced timer sends no message,
 * even if one was already due. Its memory is freed at once. At most one message of a timer waits in the mailbox.
 */

/* Starts a timer, which sends a message to the actor itself once, after delay_ns. Returns MOTET_OK, INVALID, TOO_LARGE
 * or NO_MEMORY. Since 0.1. */
MOTET_API int32_t motet_context_timer(motet_context_t *context, int64_t key, int64_t delay_ns, motet_type_t type,
                                      MOTET_NULLABLE const uint8_t *data, size_t size);

/* Makes an active timer repeat its message. Each interval (above 0) begins when the actor takes the previous message
 * from its mailbox. Returns MOTET_OK, INVALID, or NOT_FOUND if the timer is not active. Since 0.1. */
MOTET_API int32_t motet_context_timer_repeat(motet_context_t *context, int64_t key, int64_t interval_ns);

/* Does the same at a fixed rate, no matter how long the actor needs. If the actor was busy or the process was paused,
 * it receives the missed messages afterwards. They come one by one, each behind the messages that wait at that time.
 * Since 0.1. */
MOTET_API int32_t motet_context_timer_fixed_rate(motet_context_t *context, int64_t key, int64_t interval_ns);

/* Cancels the timer with this key, if there is one. Since 0.1. */
MOTET_API int32_t motet_context_timer_cancel(motet_context_t *context, int64_t key);

/* Returns 1 if a timer with this key will still send a message, else 0. Since 0.1. */
MOTET_API int32_t motet_context_timer_active(const motet_context_t *context, int64_t key);

/* Sends the actor a MOTET_TYPE_RECEIVE_TIMEOUT whenever it has handled no message for timeout_ns; 0: ends this. The
 * time begins now, and again after each handled message.
 *
 * Messages of the actor's own timers and reminders do not count. Messages that the engine answers itself, such as
 * MOTET_TYPE_IDENTIFY, do not count either. To begin the time again after a timer message, call this function in its
 * handler. Returns MOTET_OK or INVALID. Since 0.1.
 */
MOTET_API int32_t motet_context_receive_timeout(motet_context_t *context, int64_t timeout_ns);

#ifdef __cplusplus
}
#endif
#endif
