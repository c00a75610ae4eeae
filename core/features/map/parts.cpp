#include "core/features/map/parts.h"

#include "core/base/json.h"

namespace motet {

static std::string part_name(std::string_view key, char letter) { return Part::at_and_below(key) + kPartMark + letter; }

// Reads what follows the letter in the name of a part of a counter.
static std::optional<Part> parse_counter_part(std::string_view key, std::string_view rest) {
    if (rest.size() < Part::kNumberSize) {
        return std::nullopt;
    }
    Part part{.kind = Part::Kind::generation, .key = key, .generation = Part::number_at(rest, 0)};
    rest.remove_prefix(Part::kNumberSize);
    if (rest.size() == Part::kNumberSize) {
        part.kind = Part::Kind::share;
        part.writer = Part::number_at(rest, 0);
    } else if (rest == "=") {
        part.kind = Part::Kind::summary;
    } else if (!rest.empty()) {
        return std::nullopt;
    }
    return part;
}

std::optional<Part> Part::parse(std::string_view name) {
    const size_t end = name.find(kPartMark, 1);
    if (!is_part(name) || end == name.npos || end + 1 == name.size() || name[end - 1] != '/') {
        return std::nullopt;
    }
    const std::string_view key = name.substr(1, end - 2);
    const char letter = name[end + 1];
    const std::string_view rest = name.substr(end + 2);
    if (letter == 'c') {
        return parse_counter_part(key, rest);
    }
    if (letter == 'f' && rest.size() == kNumberSize) {
        return Part{.kind = Kind::flag, .key = key};
    }
    if (letter == 'r' && rest.empty()) {
        return Part{.kind = Kind::text, .key = key};
    }
    if (letter == 's' && rest.size() > kNumberSize && rest.find(kPartMark) == rest.size() - kNumberSize - 1) {
        return Part{.kind = Kind::element, .key = key, .element = rest.substr(0, rest.find(kPartMark))};
    }
    return std::nullopt;
}

bool Part::is_valid(std::string_view name, const Entry &entry) {
    const std::optional<Part> part = parse(name);
    if (!part || !is_key(part->key) || part->element.size() > kMaxKey || !is_utf8(part->element) || entry.ephemeral) {
        return false;
    }
    const size_t size = entry.payload.size();
    if (entry.type != kType) {
        return entry.removed() && size == 0;
    }
    switch (part->kind) {
    case Kind::summary:
        return size % (2 * kNumberSize) == kNumberSize;
    case Kind::share:
        return size == kNumberSize;
    case Kind::text:
        return is_utf8({reinterpret_cast<const char *>(entry.payload.data()), size});
    default:
        return size == 0;
    }
}

Entry Part::entry(ByteVector payload, const TraceContext &trace) {
    return {.type = std::string(kType), .payload = std::move(payload), .version = {}, .trace = trace};
}

std::string Part::at_and_below(std::string_view key) {
    std::string prefix(1, kPartMark);
    if (!key.empty()) {
        prefix.append(key).push_back('/');
    }
    return prefix;
}

std::string Part::of_counter(std::string_view key) { return part_name(key, 'c'); }

std::string Part::of_generation(std::string_view key, uint64_t generation) {
    return with_number(of_counter(key), generation);
}

std::string Part::of_flag(std::string_view key) { return part_name(key, 'f'); }

std::string Part::of_register(std::string_view key) { return part_name(key, 'r'); }

std::string Part::of_element(std::string_view key, std::string_view element) {
    return part_name(key, 's').append(element) + kPartMark;
}

bool Part::is_key(std::string_view key) {
    return !key.empty() && key.size() <= kMaxKey && !key.ends_with('/') && is_utf8(key);
}

}  // namespace motet
