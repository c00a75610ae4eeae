/* Methods: entities as classes, and calls of their methods in any language. capi/README.md is the guide.
 *
 * A class is a table of declarations, from which Motet derives its schemas. A method is a function that reads and sets
 * values (motet/value.h). Motet loads the fields before it runs, and commits their changes before the caller gets the
 * result:
 *
 *     static int32_t deposit(motet_context_t *context, motet_value_t *self, const motet_value_t *in,
 *                            motet_value_t *out) {
 *         int64_t balance = motet_value_int(self, "balance") + motet_value_int(in, "amount");
 *         motet_value_set_int(self, "balance", balance);
 *         return motet_value_set_int(out, NULL, balance);
 *     }
 *
 *     static const motet_member_t account[] = {
 *         {"balance: i64"},
 *         {"deposit(amount: i64) -> i64", deposit},
 *         {NULL},
 *     };
 *
 * A request is a call as a value. You fill it, and then wait for it, or give it to an event loop or to a step.
 *
 * Threads: use a context only in the functions that Motet calls with it, unless its call is deferred. Use a request in
 * one thread at a time.
 */
#ifndef MOTET_METHOD_H
#define MOTET_METHOD_H

#include <motet/entity.h>
#include <motet/event_loop.h>
#include <motet/value.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Classes */

/* A method. self has the fields, in has the parameters, and out takes the result. All three are valid until the call
 * has ended. That is when this function has returned and the method waits for nothing more, or at its first failure.
 *
 * Every failure sticks, so the method need not check each call. If a function of this header or of motet/value.h has
 * failed in it, or it has refused, its changes are undone whatever it returns. Any result other than MOTET_OK is a
 * failure too. The caller gets REFUSAL for a refusal, and FAILED for every other failure.
 *
 * The functions of motet/actor.h reach the actor beneath, and a refusal does not undo their timers or children. Those
 * that would answer or divert the call fail with INVALID_STATE in a method: reply, forward, stash and become. A class
 * waits with the functions at the end of this header, not with a future.
 */
typedef int32_t (*motet_method_fn)(motet_context_t *context, motet_value_t *self, const motet_value_t *in,
                                   motet_value_t *out);

/* A member of a class. Leave out what it does not need, since later versions can add fields that are then zero.
 *
 *   status: text = "new"                        a field. Its default is JSON, and capi/README.md says which need one
 *   total was sum: i64                          a field or parameter with a former name
 *   lines: row-list of Line                     rows, also as a row-map
 *   say(text: text, to: optional text) -> i64   a method. Without the arrow, it has no result
 *   statement(count: i32 = 10) -> stream of Line
 *   record Line(text: text, at: time)           the name begins with a capital letter
 *   index unique lower(email)                   an index, also of rows: index lines: at (docs/rows.md)
 *   option followed = lines,state               an option, with its value as in a setting
 *   tasks                                       it is a class of tasks, which has only methods (docs/tasks.md)
 *   receive                                     gets all other messages and signals; see motet_context_message()
 *
 * The types are bool, i8 to i64, u8 to u64, int, f32, f64, text, bytes, time, duration, date, localtime, localdatetime,
 * uuid, decimal, ref and any; list of T, set of T, map of K to V, optional T and enum(a, b); the records of the class;
 * and failure, which is described at motet_request_failed().
 *
 * The options are durable, version, retired, attempts, remember_ids, max_backlog, publish_state, followed, open_to_sql,
 * open_to_clients, partitions, role, strategy and family (docs/entities.md). A class of tasks has only retired. */
typedef struct motet_member {
    const char *declaration;
    motet_method_fn function; /* of a method, or of receive. That of a field computes its default, and sets it in out */
    void *user_data;          /* for motet_context_user_data() in this member */
    motet_release_fn release; /* gets user_data when no props or actors of the class are left; can be NULL */
} motet_member_t;

/* Declares a class, so that this system can call its methods, and compares them with those of other nodes.
 *
 *   members      ends with {NULL}, and is copied. A program that only calls lists what it uses, without functions
 *   member_size  sizeof(motet_member_t), by which a later version of Motet can read the table of an older program
 *   out          receives props that run the class, for motet_system_host() or motet_system_spawn(). They are durable
 *                unless that option is off. Free them with motet_props_free(). NULL if the program only calls
 *
 * It takes the user_data of all members. So if it fails, or out is NULL, it releases them at once.
 *
 * Errors: INVALID (with the member, and what is accepted there), ALREADY_EXISTS (a member was declared differently
 * before), BAD_VALUE (an option), INCOMPATIBLE (docs/contracts.md), CLOSED. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_system_declare_class(motet_system_t *system, const char *name, const motet_member_t *members, size_t member_size,
                           MOTET_GIVES MOTET_NULLABLE motet_props_t **out);

/* ---- In a method
 *
 * These functions return MOTET_OK or a code, unless they say otherwise. Outside of a class, they return INVALID_STATE,
 * NULL, 0 or "". */

/* Returns the user_data of the member that runs. All entities of the class share it, also on several threads, and it is
 * neither stored nor rolled back. It is valid until its release. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE void *motet_context_user_data(const motet_context_t *context);

/* Returns what the function of motet_props_state() has made for this instance, such as a socket or a model. It is
 * neither stored nor rolled back. It is valid until the instance and all its calls have ended. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE void *motet_context_state(const motet_context_t *context);

/* Returns self of the method, for a function that continues it. It is valid until the call has ended. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_context_fields(motet_context_t *context);

/* Returns in of the method, which is valid until the call has ended.
 *
 * In the handler of a plain actor, it returns the message as a value (motet/value.h), which is valid until the handler
 * returns. The result is NULL if the message does not fit its declaration. The message is then a dead letter with the
 * cause TYPE_MISMATCH, even if the handler returns MOTET_OK. A wrong name or type fails the actor. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const motet_value_t *motet_context_in(const motet_context_t *context);

/* Returns out of the method, which is valid until the call has ended. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_context_out(motet_context_t *context);

/* Returns the text of the first failure of the method; "" if there is none. It is valid until the call has ended. Since
 * 0.1. */
MOTET_API MOTET_BORROWED const char *motet_context_error(const motet_context_t *context);

/* Returns the key of the entity; "" for another actor. It is valid until the call has ended. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_context_key(const motet_context_t *context);

/* Returns the id of the task that the method runs, or whose outcome it gets; otherwise "". All attempts have the same
 * id, so it serves as an idempotency key for another service. It is valid until the call has ended. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_context_task_id(const motet_context_t *context);

/* Returns the id of the post, reminder or call with an idempotency key that the method runs; otherwise "". All attempts
 * have the same id and no other call ever has it, so it serves as an idempotency key for another service. It is valid
 * until the call has ended. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_context_call_id(const motet_context_t *context);

/* Returns the time in nanoseconds since 1970 UTC, on the clock that reminders use. It is fixed within a step, and in a
 * reminder it is never before the time that was asked for. Since 0.1. */
MOTET_API int64_t motet_context_now(const motet_context_t *context);

/* Returns the number of this attempt of a task, post or reminder, from 1; 0 for any other call. Since 0.1. */
MOTET_API int32_t motet_context_attempt(const motet_context_t *context);

/* Says no to the call, and returns REFUSAL. The step is undone, and the caller gets the name of the refusal, such as
 * "NoFunds", and the text, which is formatted as by printf(). A language without variadic calls passes REFUSAL and
 * "NoFunds: text" to motet_context_fail(). Since 0.1. */
MOTET_API int32_t motet_context_refuse(motet_context_t *context, const char *refusal, const char *format, ...)
    MOTET_PRINTF(3, 4);

/* Refuses with "RetryAfter", so that a task runs again after a time, as a provider's Retry-After asks. That costs no
 * attempt, so only the timeout of the task limits it. Since 0.1. */
MOTET_API int32_t motet_context_retry_after(motet_context_t *context, int64_t delay_ns);

/* Returns the text of a refusal with this name, which is valid as long as the error. Returns NULL for any other error,
 * and for none. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE const char *motet_error_refusal(MOTET_NULLABLE const motet_error_t *error,
                                                                        const char *refusal);

/* Makes the entity new again: its fields get their defaults, and its rows, reminders and tasks go. Nothing is stored,
 * so the next call computes its defaults again. Since 0.1. */
MOTET_API int32_t motet_context_delete_state(motet_context_t *context);

/* Returns an empty row for a collection of the class. Fill it, and then append or put it. It is valid until the call
 * has ended. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_context_new_row(motet_context_t *context,
                                                                             const char *collection);

/* Appends a copy of a new row to its list, as a part of the step. number receives that of the row. Since 0.1. */
MOTET_API int32_t motet_context_append(motet_context_t *context, const motet_value_t *row,
                                       MOTET_NULLABLE int64_t *number);

/* Adds or replaces a row with a copy of a new one. In a list, id has the digits of an appended row. Since 0.1. */
MOTET_API int32_t motet_context_put(motet_context_t *context, const char *id, const motet_value_t *row);

/* Deletes a row, if there is one. Since 0.1. */
MOTET_API int32_t motet_context_delete_row(motet_context_t *context, const char *collection, const char *id);

/* Deletes the rows of a list up to a number, which is included. Since 0.1. */
MOTET_API int32_t motet_context_trim_rows(motet_context_t *context, const char *collection, int64_t through);

/* Deletes all rows of a collection. A list still never uses a number twice. Since 0.1. */
MOTET_API int32_t motet_context_clear_rows(motet_context_t *context, const char *collection);

/* Returns the number of the row that was appended last, even if that was deleted; 0 if there was none; or a code. Since
 * 0.1. */
MOTET_API int64_t motet_context_last_row(motet_context_t *context, const char *collection);

/* ---- Requests
 *
 * A request does nothing until it is used, and can be used once. That use also reports the first error in making it, so
 * you need not check those calls. A request is NULL only without memory, which every function accepts. */
typedef struct motet_request motet_request_t;

/* Returns a call of a declared method, such as "accounts.get_balance". Free it with motet_request_free().
 * key: that of the entity; NULL for a task, and for a post or reminder to the entity itself. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_request_t *motet_request_new(motet_system_t *system, const char *method,
                                                                        MOTET_NULLABLE const char *key);

/* Returns a stream without a timeout that follows an entity (docs/follow.md). Free it with motet_request_free().
 *
 *   what              its items                         its arguments
 *   "chats.lines"     {id, value, cursor} for each row  cursor: that of the last row that you have, as a text. Or
 *                                                       after: the number of a row; -20: begin with the last 20
 *   "chats.state"     the fields, after each change
 *   "chats.progress"  {kind, value} for each event      task: its name
 *
 * Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_request_t *motet_request_follow(motet_system_t *system, const char *what,
                                                                           const char *key);

/* Returns a read of the entity's own rows, for motet_context_call(). Its result is a list of {id, value}. Free it with
 * motet_request_free().
 *
 * Its arguments are id, for one row; or the bounds after and before, which are not included, and limit. A negative
 * limit reads the last rows. Without one, it reads all, and fails with TOO_LARGE if they are more than 10,000. The
 * collection "progress" has the items that a task has yielded so far, and the argument task. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_request_t *motet_request_rows(motet_context_t *context,
                                                                         const char *collection);

/* Frees a request with its values, and cancels it unless it has ended. Since 0.1. */
MOTET_API void motet_request_free(MOTET_TAKES MOTET_NULLABLE motet_request_t *request);

/* Ties data to a request, in place of earlier data: release gets it when the request is freed. Since 0.1. */
MOTET_API void motet_request_keep(motet_request_t *request, MOTET_NULLABLE void *data,
                                  MOTET_NULLABLE motet_release_fn release);

/* Returns the arguments for you to set. They are valid as long as the request. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_request_arguments(motet_request_t *request);

/* Names the entity's own method that runs after a post or task has succeeded, such as "orders.paid". If that has a
 * parameter named outcome, it gets the result there, or the list of a stream's items. Returns its other arguments,
 * which are valid as long as the request. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_request_done(motet_request_t *request, const char *method);

/* Does the same for the method that runs after a refusal, the last attempt or the timeout. Its outcome has the type
 * failure, with the fields code and error. The arguments are valid as long as the request. Since 0.1. */
MOTET_API MOTET_BORROWED MOTET_NULLABLE motet_value_t *motet_request_failed(motet_request_t *request,
                                                                            const char *method);

/* Addresses any actor with the method, in place of a key. Returns MOTET_OK, INVALID or INVALID_STATE. Since 0.1. */
MOTET_API int32_t motet_request_target(motet_request_t *request, const motet_ref_t *actor);

/* Sets an option; NULL stands for its default. If the option does not apply to the use, that fails with BAD_VALUE.
 *
 *   to send it   timeout          such as 500ms; by default 30s, and 60s for a whole stream
 *                idempotency-key  only the first call with it takes effect, and each repetition gets its result
 *                wait             for the result, which is the default; until the call is stored; or none
 *                traceparent      a W3C header; by default, the trace of the running handler
 *   for a task   timeout          from now until it fails, also if it has not begun; by default none
 *                attempts         how often its method may fail; by default 50, which take about 21 hours
 *                delay            before its first attempt
 *                group            such as a tenant; the groups of a kind take turns. By default, its entity
 *                retry-of         the id of a task that has failed, which this one keeps
 *
 * Returns MOTET_OK, INVALID, or INVALID_STATE if it was used. Since 0.1. */
MOTET_API int32_t motet_request_set(motet_request_t *request, const char *option, MOTET_NULLABLE const char *value);

/* Sends a request unless that has happened, and waits for its result or its next item.
 *
 * out: receives that value, or NULL after the last one. It belongs to the request, and is valid until the next wait.
 *
 * Errors: the first one in making the request, REFUSAL (see motet_error_refusal()), FAILED (the method has a bug),
 * TYPE_MISMATCH, and those of motet_future_wait(). So it fails with INVALID_STATE in a method or an event loop, which
 * it would block. After TIMEOUT, the call may still take effect. In a method or task, an error also fails that,
 * unless you have called motet_request_catch() before. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *
motet_request_wait(motet_request_t *request, MOTET_BORROWED MOTET_NULLABLE const motet_value_t **out);

/* Gets what motet_request_wait() would return. The error is valid only during the call, and is not yours to free. The
 * function may free the request. */
typedef void (*motet_result_fn)(motet_request_t *request, MOTET_NULLABLE const motet_error_t *error,
                                MOTET_NULLABLE const motet_value_t *value, void *argument);

/* Does the same as motet_request_wait() without waiting: motet_event_loop_run() of that loop calls the function once.
 * Call this again for each further item. A reader that is slow to do so holds its stream back.
 *
 * If the system or the loop is closed before, that close calls the function with an error. It is not called if you free
 * the request before, on the thread of the loop; motet_request_keep() frees an argument in that case too.
 *
 * Returns MOTET_OK; or, without a later call, INVALID, CLOSED, NOT_FOUND (no loop has this name), or INVALID_STATE (the
 * function of an earlier call has not run). Since 0.1. */
MOTET_API int32_t motet_request_next(motet_request_t *request, const char *loop, motet_result_fn function,
                                     MOTET_NULLABLE void *argument);

/* ---- Requests in a method
 *
 * Posts, tasks and reminders are a part of the step, so they need a durable class. These functions return MOTET_OK, the
 * error in making the request, INVALID_STATE (the class is not durable, or the method is a stream), or TOO_LARGE if the
 * step would store more than 16 MiB. Each error drops the step. */

/* Posts a call to a durable entity or singleton, where it takes effect exactly once (docs/posts.md). Further errors:
 * NOT_FOUND (the target is not durable), UNTRUSTED (it is a class of tasks). Since 0.1. */
MOTET_API int32_t motet_context_post(motet_context_t *context, MOTET_TAKES motet_request_t *request);

/* Starts a task (docs/tasks.md). Any node runs it that has spawned the class of its method under the name of that
 * class, with the property "tasks". If an earlier task has this name and has not ended or been canceled, the step is
 * refused with a ConstraintViolation. Since 0.1. */
MOTET_API int32_t motet_context_start_task(motet_context_t *context, const char *name,
                                           MOTET_TAKES motet_request_t *request);

/* Sets a reminder that calls the entity itself, also if all nodes were down at its time. It replaces a reminder with
 * the same name, of 1 to 256 bytes. If both repeat by the same schedule, the next time stays as it was. The schedules:
 *
 *   after 90s                     once, after a duration as in settings
 *   at 1798761600s                once, at a time since 1970, with any unit of a duration, such as ns
 *   every 10m                     again and again, first after one interval
 *   cron 0 6 1 * * Europe/Berlin  minute, hour, day, month and weekday, in a time zone
 *   start                         whenever a node takes the key over, so that the entity starts without a call
 *
 * Several missed times cause one call. Further error: BAD_VALUE (the schedule). Since 0.1. */
MOTET_API int32_t motet_context_remind(motet_context_t *context, const char *name, const char *schedule,
                                       MOTET_TAKES motet_request_t *request);

/* Cancels a reminder, if there is one. It does not run after this step, even if it is due. Since 0.1. */
MOTET_API int32_t motet_context_cancel_reminder(motet_context_t *context, const char *name);

/* Cancels a task, if there is one. The entity gets no outcome of it after this step. Since 0.1. */
MOTET_API int32_t motet_context_cancel_task(motet_context_t *context, const char *name);

/* Returns the id of the task that this step has started with a name; "" if there is none. It is valid until the call
 * has ended. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_context_started_task_id(const motet_context_t *context, const char *name);

/* ---- Waiting in a method
 *
 * A method can wait for any number of requests, for the reader of its stream, and for the program itself, all at once.
 * No thread waits meanwhile. Its step stays open, so it can use its fields, rows and posts afterwards.
 *
 * Motet abandons a call at its first failure, at its time limit, and when its actor or system stops. Each function that
 * waits is then called with that error, so each is called exactly once, and can free its argument. The functions of one
 * call never run at the same time. If you free a request before, the method no longer waits for it, and its function
 * is not called. The last hook of an instance, post_stop or pre_restart, cannot wait.
 *
 * If one of these returns an error, the method has failed, and its function is not called. */

/* Continues a method. code is MOTET_OK, or says why the call was abandoned. It fails the method as any function does,
 * by a refusal or with motet_context_fail(). */
typedef void (*motet_resume_fn)(motet_context_t *context, int32_t code, void *argument);

/* Sends a request unless that has happened, and continues the method in a function when its result or its next item is
 * there. That function may use the context, and usually frees the request. Call this again for each further item.
 *
 * An error of the request fails the method after the function has returned, and a refusal is passed on to its caller.
 * The request is not a part of the step, so use a post for a change that a failure must undo. Since 0.1. */
MOTET_API int32_t motet_context_call(motet_context_t *context, motet_request_t *request, motet_result_fn function,
                                     MOTET_NULLABLE void *argument);

/* Says that the method handles an error of this request, which then does not fail it. Call it before
 * motet_context_call(), or in the function that gets the error. Since 0.1. */
MOTET_API void motet_request_catch(motet_request_t *request);

/* Sends out as the next item of a stream, and empties it. The function is called when the item has been sent, which
 * waits while the reader is behind; yield the next item only then. It is NULL after the last item. A reader that leaves
 * abandons the call. Since 0.1. */
MOTET_API int32_t motet_context_yield(motet_context_t *context, MOTET_NULLABLE motet_resume_fn function,
                                      MOTET_NULLABLE void *argument);

/* Keeps a call open until motet_context_finish(), so that it can wait for anything in the program's own loop or
 * threads.
 *
 * Until then, the program may use the context with this header and motet/value.h on any thread, but in one at a time.
 * The functions of motet_context_call() and motet_context_yield() still run on the thread of the actor. So with those,
 * give the class the dispatcher of the program's loop (motet/event_loop.h), or use a lock.
 *
 * abandoned is called once if the call is abandoned before it is finished. That also happens when its caller has left
 * or its task was canceled, but a post or a call with an idempotency key goes on without its caller. The function runs
 * on the thread of the actor, or of a close, and should stop the work. The context stays valid but has no effect, and
 * you must still finish it, there or later.
 *
 * release gets the argument once the call is finished and abandoned has returned, or at once if this function fails.
 *
 * Further error: INVALID_STATE if it is deferred already. Since 0.1. */
MOTET_API int32_t motet_context_defer(motet_context_t *context, motet_resume_fn abandoned,
                                      MOTET_NULLABLE void *argument, MOTET_NULLABLE motet_release_fn release);

/* Ends the wait of motet_context_defer(), on any thread. The call ends unless it waits for more, with the result in out
 * or with its first failure. Do not use the context afterwards, except in functions that Motet calls. Since 0.1. */
MOTET_API void motet_context_finish(motet_context_t *context);

#ifdef __cplusplus
}
#endif

#endif
