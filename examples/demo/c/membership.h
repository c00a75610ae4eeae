/* Prints a line "cluster <event> <address>" for each event of a member. The events are joined, weakly-up, up, left,
 * exited, downed, removed, unreachable and reachable.
 */
#ifndef EXAMPLES_MEMBERSHIP_H
#define EXAMPLES_MEMBERSHIP_H

#include <motet/motet.h>

/* Returns the event of a message type, such as "removed"; NULL for other types. */
const char *membership_event(motet_type_t type);

/* Spawns the actor that prints them. */
void membership_print(motet_system_t *system);

#endif
