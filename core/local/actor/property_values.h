// Parsers for the values of properties. Each leaves its target unchanged if it returns an error, which is BAD_VALUE.
// Knows: the form of values and errors. Must never know: the keys.
#pragma once

#include <string>

#include "core/base/clock.h"
#include "core/base/status.h"

namespace motet::property {

// Returns the error for a value that is not accepted.
Status refuse(const std::string &key, const std::string &value, const std::string &accepted);

Status set_number(int &target, int least, int most, const std::string &key, const std::string &value);
Status set_switch(bool &target, const std::string &key, const std::string &value);

// zero: the meaning of 0s, for the error.
Status set_duration(Nanos &target, const char *zero, const std::string &key, const std::string &value);

}  // namespace motet::property
