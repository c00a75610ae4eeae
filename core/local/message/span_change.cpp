#include "core/local/message/span_change.h"

#include <algorithm>
#include <cmath>

#include "core/base/trace/otlp.h"
#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet {
namespace {

// Returns the next value as an AnyValue of OTLP. REQUIRES: check_value() has accepted it, which limits its depth.
std::string read_any_value(Scanner &scanner, int depth = 0) {
    // Libraries of Protocol Buffers refuse a request with 100 levels of messages, and each map needs three.
    constexpr int kMaxNesting = 20;
    using otlp::AnyValueField;
    const Field field = scanner.next();
    const std::string_view bytes = field.bytes.substr(0, SpanNotes::kMaxText);
    std::string value, items;
    otlp::Writer out(value), list(items);
    switch (field.kind) {
    case Field::Kind::text:
        otlp::put_text(out, AnyValueField::text, bytes);
        break;
    case Field::Kind::binary:
        out.add_bytes(AnyValueField::bytes, bytes.data(), bytes.size());
        break;
    case Field::Kind::boolean:
        out.add_bool(AnyValueField::boolean, field.integer != 0);
        break;
    case Field::Kind::real:  // Jaeger cannot show a trace with a number that is not finite
        std::isfinite(field.real) ? out.add_double(AnyValueField::real, field.real)
                                  : out.add_string(AnyValueField::text, std::to_string(field.real));
        break;
    case Field::Kind::integer:  // OTLP has no unsigned ones
        field.negative || field.integer <= INT64_MAX
            ? out.add_int64(AnyValueField::integer, static_cast<int64_t>(field.integer))
            : out.add_string(AnyValueField::text, std::to_string(field.integer));
        break;
    case Field::Kind::array:
        for (uint32_t i = 0; i < field.count; ++i) {
            list.add_message(otlp::ListField::values, read_any_value(scanner, depth + 1));
        }
        out.add_message(AnyValueField::array, items);
        break;
    case Field::Kind::map:
        for (uint32_t i = 0; i < field.count; ++i) {
            const std::string_view key = Scanner(scanner).next().bytes;
            (void)read_any_value(scanner, depth + 1);  // skips the key, whatever it is
            otlp::put_encoded_attribute(list, otlp::ListField::values, key, read_any_value(scanner, depth + 1));
        }
        out.add_message(AnyValueField::map, items);
        break;
    default:
        break;
    }
    return depth > kMaxNesting ? std::string() : std::move(value);
}

}  // namespace

std::optional<SpanChange> read_span_change(Bytes bytes, Nanos now) {
    constexpr std::string_view kKinds[] = {"attributes", "event", "link", "name", "error", "ok"};  // as in the enum
    Scanner scanner(bytes);
    const Field all = scanner.next(), kind = scanner.next(), text = scanner.next(), time = scanner.next();
    const Field attributes = scanner.next();
    const auto found = std::ranges::find(kKinds, kind.bytes);
    if (!check_value(bytes).ok() || !all.is(Field::Kind::array) || all.count != 4 || found == std::end(kKinds) ||
        !text.is(Field::Kind::text) || !time.is(Field::Kind::integer) || !attributes.is(Field::Kind::map)) {
        return std::nullopt;
    }
    const auto given = static_cast<Nanos>(time.integer);
    SpanChange change{static_cast<SpanChange::Kind>(found - kKinds),
                      std::string(text.bytes.substr(0, SpanNotes::kMaxText)),
                      {},
                      given > 0 ? given : now};
    for (uint32_t i = 0; i < attributes.count; ++i) {
        const Field key = scanner.next();
        if (!key.is(Field::Kind::text)) {
            return std::nullopt;
        }
        change.attributes[std::string(key.bytes)] = read_any_value(scanner);
    }
    return change;
}

}  // namespace motet
