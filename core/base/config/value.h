// Values of settings as text: which texts each kind accepts, and their meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/settings.h"

namespace motet {

std::optional<bool> parse_boolean(std::string_view text);
std::optional<int64_t> parse_integer(std::string_view text);
std::optional<double> parse_real(std::string_view text);
std::optional<Nanos> parse_duration(std::string_view text);
std::optional<int64_t> parse_size(std::string_view text);
std::vector<std::string> parse_list(std::string_view text);

// Returns the position of a text in choices of the form "a|b|c".
std::optional<int> find_choice(std::string_view choices, std::string_view text);

// Returns "a, b or c" for "a|b|c".
std::string describe_choices(std::string_view choices);

// Returns whether a setting accepts this value.
bool accepted(const Setting &setting, std::string_view text);

// Describes the accepted values after "expected": "an integer from 0 to 65535".
std::string describe_accepted(const Setting &setting);

std::string_view trim(std::string_view text);

}  // namespace motet
