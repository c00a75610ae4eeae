#include "core/features/contract/text_forms.h"

#include <algorithm>

#include "core/local/message/timestamp.h"

namespace motet::contract {

static bool is_uuid(std::string_view text) {
    constexpr std::string_view kPattern = "00000000-0000-0000-0000-000000000000";
    return std::equal(text.begin(), text.end(), kPattern.begin(), kPattern.end(), [](char found, char wanted) {
        return wanted == '-' ? found == '-'
                             : std::string_view("0123456789abcdefABCDEF").find(found) != std::string_view::npos;
    });
}

static bool is_decimal(std::string_view text) {
    const auto take = [&](std::string_view characters, size_t most) {
        const size_t count = std::min({text.find_first_not_of(characters), text.size(), most});
        text.remove_prefix(count);
        return count;
    };
    const auto digits = [&] { return take("0123456789", text.size()); };
    take("+-", 1);
    size_t count = digits();
    count += take(".", 1) ? digits() : 0;
    if (take("eE", 1)) {
        take("+-", 1);
        count = digits() ? count : 0;
    }
    return count > 0 && text.empty();
}

// The seconds are optional.
static bool is_local_date_time(const std::string &text) {
    return parse_timestamp(text + "Z") || parse_timestamp(text + ":00Z");
}

bool has_form_of(Kind kind, std::string_view text) {
    switch (kind) {
    case Kind::date:
        return parse_timestamp(std::string(text) + "T00:00:00Z").has_value();
    case Kind::localtime:
        return is_local_date_time("2000-01-01T" + std::string(text));
    case Kind::localdatetime:
        return is_local_date_time(std::string(text));
    case Kind::uuid:
        return is_uuid(text);
    case Kind::decimal:
        return is_decimal(text);
    default:
        return true;
    }
}

}  // namespace motet::contract
