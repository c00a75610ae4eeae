/* Process kit: runs the nodes of a cluster as real processes, for a test. See docs/testkit.md. This header is not part
 * of motet/motet.h.
 *
 * The programs can be of any language. In variables MOTET_*, the kit gives each one an address, the seed nodes and a
 * control socket, and its number in MOTET_TEST_NODE. Node 1 starts the cluster as soon as more than half of the nodes
 * run.
 *
 * The connections between the nodes pass through the process of the test. So it can block them without special rights.
 * Systems of the test itself are never blocked.
 *
 * Threads: use a kit in one thread at a time.
 */
#ifndef MOTET_PROCESS_KIT_H
#define MOTET_PROCESS_KIT_H

#include <motet/error.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct motet_process_kit motet_process_kit_t;

/* Creates a kit for the nodes with the numbers from 1 to size, which is at most 32. No node runs yet. Free it with
 * motet_process_kit_free(). Errors: INVALID, IO, NO_THREAD. Since 0.1. */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_process_kit_new(int32_t size,
                                                                          MOTET_GIVES motet_process_kit_t **out);

/* Kills all nodes, and frees the kit. The nodes also end if the process of the test crashes. Since 0.1. */
MOTET_API void motet_process_kit_free(MOTET_TAKES MOTET_NULLABLE motet_process_kit_t *kit);

/* Starts the process of a node, and does not wait for its system. A node that has ended can start again, at the same
 * address. Its output goes to standard error, with its number before each line.
 *
 * command: the program and its arguments, quoted as in a shell. Nothing is expanded. For further settings, begin it
 * with "env MOTET_CLUSTER__ROLES=backend".
 *
 * Errors: INVALID, ALREADY_EXISTS (the node runs), NOT_FOUND (the program), IO, NO_THREAD. Since 0.1.
 */
MOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_process_kit_start(motet_process_kit_t *kit, int32_t node,
                                                                            const char *command);

/* Ends the process of a node and its process group with SIGKILL, and waits for its end. Has no effect if it does not
 * run. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_process_kit_kill(motet_process_kit_t *kit, int32_t node);

/* Sends SIGTERM to the process of a node, and does not wait for its end. A paused process handles it when it resumes.
 * Has no effect if it does not run. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_process_kit_terminate(motet_process_kit_t *kit, int32_t node);

/* Stops the process of a node and its process group with SIGSTOP, as a long garbage collection or a frozen virtual
 * machine would. Waits until it stands still. Has no effect if it does not run. Returns MOTET_OK or INVALID. Since 0.1.
 */
MOTET_API int32_t motet_process_kit_pause(motet_process_kit_t *kit, int32_t node);

/* Lets a paused process continue. Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_process_kit_resume(motet_process_kit_t *kit, int32_t node);

/* Returns the exit code of the last process of a node, and does not wait. If a signal has ended it, that is 128 plus
 * the number of the signal, as in a shell. Errors: INVALID_STATE (it still runs, or was never started), INVALID. Since
 * 0.1. */
MOTET_API int32_t motet_process_kit_exit_code(motet_process_kit_t *kit, int32_t node);

/* Returns the address of a node, also before its start; "" if there is no such node. Valid until the next call with
 * this kit. Since 0.1. */
MOTET_API MOTET_BORROWED const char *motet_process_kit_address(motet_process_kit_t *kit, int32_t node);

/* Asks one node, the observer, about another or about itself. Returns one of these strings, which is valid until the
 * next call with this kit:
 *
 *   "up", "leaving", ...  the status of the member
 *   "unreachable"         the member cannot be reached, and is not down yet
 *   "none"                the node is not a member yet, or was removed
 *   "no answer"           the system of the observer does not run, or is paused
 *   ""                    there are no such nodes
 *
 * Since 0.1.
 */
MOTET_API MOTET_BORROWED const char *motet_process_kit_status(motet_process_kit_t *kit, int32_t observer, int32_t node);

/* Blocks the network between two nodes, in both directions. Data that they send waits until
 * motet_process_kit_heal_all(). Returns MOTET_OK or INVALID. Since 0.1. */
MOTET_API int32_t motet_process_kit_block(motet_process_kit_t *kit, int32_t node, int32_t other);

/* Creates a network partition: blocks the network between these nodes and all others. Returns MOTET_OK or INVALID.
 * Since 0.1. */
MOTET_API int32_t motet_process_kit_partition(motet_process_kit_t *kit, const int32_t *nodes, size_t count);

/* Repairs the network between all nodes. Since 0.1. */
MOTET_API void motet_process_kit_heal_all(motet_process_kit_t *kit);

#ifdef __cplusplus
}
#endif
#endif
