#include "core/local/message/hop.h"

#include <algorithm>
#include <charconv>

namespace motet {

std::string Hops::to_text(size_t most) const {
    std::string text = std::to_string(all);
    text.reserve(
        first.empty() ? 0 : text.size() + first.size() * (1 + first.back().size()));  // the last is mostly the longest
    for (const std::string &who : first) {
        if (text.size() + 1 + who.size() > most) {
            break;
        }
        text += ' ';
        text += who;
    }
    return text;
}

Hops Hops::from_text(std::string_view text) {
    Hops hops;
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), hops.all);
    if (error != std::errc()) {
        return {};
    }
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    hops.first.reserve(std::min(hops.all, kKept));
    while (text.starts_with(' ') && hops.first.size() < std::min(hops.all, kKept)) {
        text.remove_prefix(1);
        const size_t size = std::min(text.find(' '), text.size());
        hops.first.emplace_back(text.substr(0, size));
        text.remove_prefix(size);
    }
    return hops;
}

}  // namespace motet
