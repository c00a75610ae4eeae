// Reads the options of a task from texts, for the requests of C and for the bindings. motet/method.h lists them.
#pragma once

#include <string_view>

#include "core/durable/step/step_ref.h"

namespace motet::classes {

// The start keeps a view of the value. Errors: BAD_VALUE.
Status set_task_option(durable::StepRef::TaskStart &start, std::string_view option, std::string_view value);

// Does the same for lines of the form OPTION=VALUE. The group comes last and has all the rest, because it is often a
// name from outside, which must not be able to add options.
Status set_task_options(durable::StepRef::TaskStart &start, std::string_view lines);

// Returns BAD_VALUE, with what the option accepts.
Status bad_option(std::string_view option, std::string_view value, std::string_view expected);

}  // namespace motet::classes
