#include "core/base/trace/baggage.h"

#include <algorithm>
#include <vector>

#include "core/base/percent.h"
#include "core/base/text.h"

namespace motet {

namespace {

bool is_baggage_value_char(char c) { return c > ' ' && c < 0x7f && c != '"' && c != ',' && c != ';' && c != '\\'; }

bool is_baggage_key(std::string_view key) {
    return !key.empty() && std::all_of(key.begin(), key.end(), [](char c) {
        return is_baggage_value_char(c) && std::string_view("()/:<=>?@[]{}").find(c) == std::string_view::npos;
    });
}

std::string_view without_blanks(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    return text.substr(0, text.find_last_not_of(" \t") + 1);
}

// Returns the parts between separators. An empty text has none.
std::vector<std::string_view> baggage_parts(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    for (size_t begin = 0; !text.empty() && begin <= text.size();) {
        const size_t end = std::min(text.find(separator, begin), text.size());
        parts.push_back(text.substr(begin, end - begin));
        begin = end + 1;
    }
    return parts;
}

std::string_view key_of_member(std::string_view member) { return member.substr(0, member.find('=')); }

// Returns "key=value;property;property=value" without blanks; empty if the member is malformed.
std::string checked_member(std::string_view member) {
    std::string result;
    for (const std::string_view part : baggage_parts(member, ';')) {
        const size_t sign = part.find('=');
        const bool has_value = sign != std::string_view::npos;
        const std::string_view key = without_blanks(part.substr(0, sign));
        const std::string_view value = has_value ? without_blanks(part.substr(sign + 1)) : "";
        if (!is_baggage_key(key) || (result.empty() && !has_value) ||
            !std::all_of(value.begin(), value.end(), is_baggage_value_char)) {
            return {};
        }
        result.append(result.empty() ? "" : ";").append(key).append(has_value ? "=" : "").append(value);
    }
    return result;
}

constexpr std::string_view kTracestateKey = "$tracestate";

bool is_tracestate(std::string_view member) { return key_of_member(member) == kTracestateKey; }

// REQUIRES: the entry has no comma, and no blank at its ends.
bool is_tracestate_entry(std::string_view entry) {
    constexpr size_t kMaxPart = 256;
    const std::string_view key = key_of_member(entry);
    const std::string_view value = entry.substr(std::min(key.size() + 1, entry.size()));
    const auto begins_key = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
    const auto is_in_key = [&](char c) { return begins_key(c) || std::string_view("_-*/@").contains(c); };
    const auto is_in_value = [](char c) { return c >= ' ' && c <= '~' && c != '='; };
    return !key.empty() && key.size() <= kMaxPart && begins_key(key[0]) && std::ranges::all_of(key, is_in_key) &&
           !value.empty() && value.size() <= kMaxPart && std::ranges::all_of(value, is_in_value);
}

// W3C asks that 512 bytes are passed on. A longer header loses whole entries from its end, but the long ones first.
std::string fitting_tracestate(std::string_view header) {
    constexpr size_t kMaxEntries = 32, kMaxSize = 512, kLongEntry = 128;
    std::vector<std::string_view> entries;
    size_t count = 0, size = 0;  // the size includes a comma behind each entry
    for (const std::string_view part : baggage_parts(header, ',')) {
        const std::string_view entry = without_blanks(part);
        if (entry.empty()) {
            continue;
        }
        if (++count > kMaxEntries || !is_tracestate_entry(entry)) {
            return {};
        }
        if (std::ranges::find(entries, key_of_member(entry), key_of_member) == entries.end()) {
            entries.push_back(entry);
            size += entry.size() + 1;
        }
    }
    for (const size_t above : {kLongEntry, size_t{0}}) {
        for (auto each = entries.end(); each != entries.begin() && size > kMaxSize + 1;) {
            if ((--each)->size() > above) {
                size -= each->size() + 1;
                each = entries.erase(each);
            }
        }
    }
    return joined(entries, ",");
}

Status too_much_baggage(const std::string &found) {
    return {Code::TOO_LARGE, "baggage: " + found + "; at most " + std::to_string(kMaxBaggageMembers) + " members and " +
                                 std::to_string(kMaxBaggageSize) + " bytes are accepted"};
}

}  // namespace

Result<std::string> merge_baggage(std::string_view baggage, std::string_view header) {
    if (header.size() > kMaxBaggageSize) {
        return too_much_baggage("it would have " + std::to_string(header.size()) + " bytes");
    }
    const std::vector<std::string_view> present = baggage_parts(baggage, ',');
    std::vector<std::string> members(present.begin(), present.end());
    for (const std::string_view text : baggage_parts(without_blanks(header), ',')) {
        std::string member = checked_member(text);
        if (member.empty()) {
            continue;
        }
        std::erase_if(members, [&](const std::string &old) { return key_of_member(old) == key_of_member(member); });
        members.push_back(std::move(member));
        if (members.size() > kMaxBaggageMembers + (std::ranges::any_of(members, is_tracestate) ? 1 : 0)) {
            return too_much_baggage("it would have " + std::to_string(members.size()) + " members or more");
        }
    }
    std::string merged = joined(members, ",");
    if (merged.size() > kMaxBaggageSize) {
        return too_much_baggage("it would have " + std::to_string(merged.size()) + " bytes");
    }
    return merged;
}

std::string fitting_baggage(std::string_view header) {
    if (Result<std::string> all = merge_baggage("", header); all.ok()) {
        return std::move(all.value());
    }
    std::string baggage;
    std::vector<std::string_view> members = baggage_parts(header, ',');
    members.resize(std::min(members.size(), 4 * kMaxBaggageMembers));  // each try reads all baggage so far
    for (const std::string_view member : members) {
        if (Result<std::string> more = merge_baggage(baggage, member); more.ok()) {
            baggage = std::move(more.value());
        }
    }
    return baggage;
}

Result<std::string> baggage_member(std::string_view key, std::string_view value) {
    if (!is_baggage_key(key)) {
        return Status(Code::MALFORMED,
                      "baggage: " + excerpt(key) + " is not a key; use letters, digits and !#$%&'*+-.^_`|~");
    }
    return std::string(key) + "=" + percent_encoded(value, is_baggage_value_char);
}

std::string baggage_value(std::string_view baggage, std::string_view key) {
    for (const std::string_view member : baggage_parts(baggage, ',')) {
        if (key_of_member(member) == key) {
            return percent_decoded(member.substr(0, member.find(';')).substr(key.size() + 1));
        }
    }
    return {};
}

std::string tracestate_member(std::string_view tracestate) {
    const std::string fitting = fitting_tracestate(tracestate);
    return fitting.empty() ? fitting : std::move(baggage_member(kTracestateKey, fitting).value());
}

// A peer can have written the member, so it is checked again.
std::string tracestate_in(std::string_view baggage) {
    return fitting_tracestate(baggage_value(baggage, kTracestateKey));
}

std::string without_tracestate(std::string_view baggage) {
    std::vector<std::string_view> members = baggage_parts(baggage, ',');
    std::erase_if(members, is_tracestate);
    return joined(members, ",");
}

std::vector<std::pair<std::string, std::string>> keys_and_values(std::string_view list) {
    std::vector<std::pair<std::string, std::string>> pairs;
    for (const std::string_view member : baggage_parts(list, ',')) {
        const std::string_view key = key_of_member(member);
        if (key.size() < member.size() && !without_blanks(key).empty()) {
            pairs.emplace_back(without_blanks(key), percent_decoded(without_blanks(member.substr(key.size() + 1))));
        }
    }
    return pairs;
}

}  // namespace motet
