#include "core/local/message/span_change.h"

#include <algorithm>
#include <cmath>

#include <nlohmann/json.hpp>

#include "core/base/base64.h"
#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet {
namespace {

using Json = nlohmann::ordered_json;

// Returns the next value as an AnyValue of OTLP. REQUIRES: check_value() has accepted it, which limits its depth.
Json read_any_value(Scanner &scanner) {
    const Field field = scanner.next();
    const std::string_view bytes = field.bytes.substr(0, SpanNotes::kMaxText);
    Json values = Json::array();
    switch (field.kind) {
    case Field::Kind::text:
        return {{"stringValue", bytes}};
    case Field::Kind::binary:
        return {{"bytesValue", base64_of(bytes)}};
    case Field::Kind::boolean:
        return {{"boolValue", field.integer != 0}};
    case Field::Kind::real:  // Jaeger cannot show a trace with a doubleValue that is not finite
        return std::isfinite(field.real) ? Json{{"doubleValue", field.real}}
                                         : Json{{"stringValue", std::to_string(field.real)}};
    case Field::Kind::integer:  // a collector would refuse the whole request for an intValue that is too large
        return field.negative || field.integer <= INT64_MAX
                   ? Json{{"intValue", std::to_string(static_cast<int64_t>(field.integer))}}
                   : Json{{"stringValue", std::to_string(field.integer)}};
    case Field::Kind::array:
        for (uint32_t i = 0; i < field.count; ++i) {
            values.push_back(read_any_value(scanner));
        }
        return {{"arrayValue", {{"values", std::move(values)}}}};
    case Field::Kind::map:
        for (uint32_t i = 0; i < field.count; ++i) {
            const std::string_view key = Scanner(scanner).next().bytes;
            (void)read_any_value(scanner);  // skips the key, whatever it is
            values.push_back({{"key", key}, {"value", read_any_value(scanner)}});
        }
        return {{"kvlistValue", {{"values", std::move(values)}}}};
    default:
        return Json::object();
    }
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
        // A text can be cut inside a character.
        change.attributes[std::string(key.bytes)] =
            read_any_value(scanner).dump(-1, ' ', false, Json::error_handler_t::replace);
    }
    return change;
}

}  // namespace motet
