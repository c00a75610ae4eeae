// Reads the snapshot of a cluster or the view of a key, and makes lines for a terminal from it. Other nodes have
// written its values: a value of a wrong type counts as empty, and no text can control the terminal.
// Knows: the fields of a snapshot. Must never know: where it comes from.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <vector>

namespace motet::cli {

enum class Tone { plain, heading, good, warning, danger };

struct Line {
    std::string text;
    Tone tone = Tone::plain;
    bool wraps = false;  // on a screen that is too narrow; other lines are cut
};

// The screen of `motet top`. rows: the most of each table.
std::vector<Line> overview_lines(const nlohmann::json &snapshot, size_t rows);

// The end of the output of `motet members`; nothing if no member hosts a durable class.
std::vector<Line> release_lines(const nlohmann::json &snapshot);

// The output of `motet stuck`.
std::vector<Line> problem_lines(const nlohmann::json &snapshot);

// The output of `motet show`. name: of the key, which must be printable.
std::vector<Line> key_lines(const nlohmann::json &view, const std::string &name);

}  // namespace motet::cli
