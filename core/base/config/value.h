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

// Complete host:port to the address of a node of this system. Other texts stay.
std::string full_address(std::string_view text, std::string_view system);
std::vector<std::string> full_addresses(std::string_view list, std::string_view system);

// Returns whether a text is a name of a table in any letter case, with - or _ for each dash.
bool is_spelling_of(std::string_view name, std::string_view text);

// Returns a switch, a choice or the scheme of a store as the engine and the bindings compare it. Other values stay.
std::string usual_spelling(const Setting &setting, std::string_view text);

// Returns whether two texts are the same value of a setting, as 90s and 1m30s are.
bool mean_the_same(const Setting &setting, std::string_view left, std::string_view right);

// Returns the position of a text in choices of the form "a|b|c".
std::optional<int> find_choice(std::string_view choices, std::string_view text);

// Returns "a, b or c" for "a|b|c".
std::string describe_choices(std::string_view choices);

// Returns whether a setting accepts this value.
bool accepted(const Setting &setting, std::string_view text);

// Describes the accepted values after "expected": "an integer from 0 to 65535".
std::string describe_accepted(const Setting &setting);

// Does the same for a refused value, and adds what is ambiguous about it.
std::string describe_expected(const Setting &setting, std::string_view refused);

std::string_view trim(std::string_view text);

}  // namespace motet
