/* Functions that all programs of this folder use: settings from the environment and the arguments, the line "ready"
 * when the node is up, and a close after SIGTERM.
 */
#ifndef EXAMPLES_PROGRAM_H
#define EXAMPLES_PROGRAM_H

#include <motet/motet.h>

/* If there is an error, prints its message and ends the program. */
void program_check(motet_error_t *error);

/* Returns the settings from MOTET_* and from arguments --key=value. Free them with motet_config_free(). */
motet_config_t *program_config(int argc, char **argv);

/* Starts a system. Blocks SIGTERM and SIGINT, for which program_wait() waits. */
motet_system_t *program_start(const motet_config_t *config);

/* Waits until this node is up, and prints "ready <address>". */
void program_ready(motet_system_t *system);

/* Waits for SIGTERM or SIGINT. Then leaves the cluster, and closes and frees the system. */
void program_wait(motet_system_t *system);

#endif
