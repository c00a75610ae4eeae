#include "core/local/message/fields.h"

#include <cstdint>

#include "core/base/text.h"

namespace motet {

namespace {

constexpr int kMaxFieldDepth = 256;  // deeper values are rejected

// Skips the values inside the one that was scanned last. Returns false if they are malformed.
bool skip_inner(Scanner &scanner, const Field &outer, int depth) {
    bool valid = !outer.is_container() || depth < kMaxFieldDepth;
    for (uint64_t left = outer.inner(); valid && left > 0; --left) {
        valid = skip_inner(scanner, scanner.next(), depth + 1);
    }
    return valid && !scanner.failed();
}

}  // namespace

Field find_folded_field(Bytes map, std::string_view name) {
    for (const bool folds : {false, true}) {
        Scanner scanner(map);
        const Field header = scanner.next();
        for (uint32_t left = header.is(Field::Kind::map) ? header.count : 0; left > 0; --left) {
            const Field key = scanner.next();
            if (!skip_inner(scanner, key, 2)) {
                return {};
            }
            const Field value = scanner.next();
            if (key.is(Field::Kind::text) && (folds ? equal_folded(name, key.bytes) : name == key.bytes) &&
                !value.is(Field::Kind::absent) && !scanner.failed()) {
                return value;
            }
            if (!skip_inner(scanner, value, 2)) {
                return {};
            }
        }
    }
    return {};
}

std::optional<std::vector<MapEntry>> entries_of_map(Bytes map) {
    Scanner scanner(map);
    const Field head = scanner.next();
    std::vector<MapEntry> entries;
    for (uint32_t left = head.is(Field::Kind::map) ? head.count : 0; left > 0 && !scanner.failed(); --left) {
        const char *start = scanner.position();
        const Field name = scanner.next();
        if (!name.is(Field::Kind::text)) {
            return std::nullopt;
        }
        const Field value = scanner.next();
        for (uint64_t inner = value.inner(); inner > 0 && !scanner.failed();) {
            inner += scanner.next().inner() - 1;
        }
        entries.push_back(
            {name.bytes,
             Bytes(reinterpret_cast<const uint8_t *>(start), static_cast<size_t>(scanner.position() - start)),
             value.is(Field::Kind::absent)});
    }
    return head.is(Field::Kind::map) && !scanner.failed() ? std::optional(std::move(entries)) : std::nullopt;
}

bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test) {
    for (Scanner scanner(value); !scanner.at_end() && !scanner.failed();) {
        if (const Field item = scanner.next(); item.is(Field::Kind::ref) && !scanner.failed() && !test(item.bytes)) {
            return false;
        }
    }
    return true;
}

}  // namespace motet
