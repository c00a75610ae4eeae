// Writes lines to standard error without waiting for its reader. Lines for a pipe, a socket or a terminal pass through
// a bounded queue and a thread, which runs only while lines wait. Lines for a file are written at once. Knows: bytes.
// Must never know: the format of a line.
#pragma once

#include <string>

namespace motet {

// line: with its line break. If the queue is full, the line is dropped and counted, and a later line gives the number.
void write_to_standard_error(std::string line);

// Waits until the waiting lines are written, but not for a reader that has taken nothing for a second. The end of the
// process does this too.
void flush_standard_error();

}  // namespace motet
