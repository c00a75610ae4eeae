#include "core/base/log_entry.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "core/base/text.h"

namespace motet {

std::string log_entry(std::string_view text) {
    constexpr std::string_view kMargin = "  | ";
    constexpr size_t kSpacesOfTab = 4;  // Java and Go indent their frames with tabs
    const std::vector<std::string_view> lines = split_at(text.substr(0, text.find_last_not_of('\n') + 1), '\n');
    const bool has_margin = std::ranges::all_of(lines | std::views::drop(1),
                                                [&](std::string_view line) { return line.starts_with(kMargin); });
    std::string entry;
    for (bool is_first = true; const std::string_view line : lines) {
        if (!is_first) {
            entry.append("\n").append(has_margin ? "" : kMargin);
        }
        const size_t tabs = std::min(line.find_first_not_of('\t'), line.size());
        entry.append(tabs * kSpacesOfTab, ' ').append(printable(line.substr(tabs)));
        is_first = false;
    }
    return entry;
}

}  // namespace motet
