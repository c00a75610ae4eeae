// Writes log lines to standard error without waiting for its reader. Lines for a pipe, a socket or a terminal pass
// through the queue and the thread of spdlog. Lines for a file are written at once, so that a crash loses none.
#pragma once

#include <string>

#include "core/base/log.h"

namespace motet {

// Selects the form of the lines on standard error, which all systems of the process share.
enum class LogFormat { text, json };
void set_log_format(LogFormat format);

// Returns a line in that form, with its line break.
std::string format_log_line(const LogLine &line);

// If the queue is full, the line is dropped and counted, and a later line gives the number.
void print_log_line(const LogLine &line);

// Waits until the waiting lines are written, but not for a reader that has taken nothing for a second. The thread then
// ends until the next line. The end of the process does this too.
void flush_standard_error();

}  // namespace motet
