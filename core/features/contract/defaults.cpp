#include "core/features/contract/defaults.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/base/text.h"

namespace motet::contract {

static Json comparable_number(double number, Kind kind) {
    if (number == std::floor(number) && std::abs(number) < 0x1p63) {
        return static_cast<int64_t>(number);
    }
    if (kind == Kind::f32 && std::abs(number) <= static_cast<double>(std::numeric_limits<float>::max())) {
        char digits[32];
        return Json::parse(digits, std::to_chars(digits, std::end(digits), static_cast<float>(number)).ptr);
    }
    return number;
}

// Prints each item once: a large one takes part in many comparisons.
static void sort_items(Json &list) {
    std::vector<std::pair<std::string, Json>> items;
    for (Json &item : list) {
        std::string text = item.dump();
        items.emplace_back(std::move(text), std::move(item));
    }
    std::sort(items.begin(), items.end(), [](const auto &a, const auto &b) { return a.first < b.first; });
    for (size_t index = 0; index < items.size(); ++index) {
        list[index] = std::move(items[index].second);
    }
}

static Json comparable_record(const Schema &schema, Json value, const Type &of) {
    const Type *record = &of;
    Json made = Json::object();
    if (of.kind == Kind::tagged_union) {
        const Json &tag = made["$type"] = value.value("$type", Json());
        const auto member = tag.is_string() ? find_member(of, tag.get<std::string>()) : std::nullopt;
        if (!member) {
            return value;
        }
        record = &of.parts[*member];
    }
    const std::vector<Field> &fields = schema.records[record->record].fields;
    for (const auto &entry : value.items()) {
        const std::string key = folded(entry.key());
        const auto found =
            std::find_if(fields.begin(), fields.end(), [&](const Field &next) { return next.key == key; });
        if (found != fields.end()) {
            made[key] = comparable_default(schema, std::move(entry.value()), found->type);
        }
    }
    return made;
}

static const Type &without_optional(const Type &type) {
    const Type *inner = &type;
    while (inner->kind == Kind::optional) {
        inner = &inner->parts[0];
    }
    return *inner;
}

// The recursion is only as deep as the value.
Json comparable_default(const Schema &schema, Json value, const Type &declared) {
    static const Type any;
    const Type &of = without_optional(declared);
    if (value.is_number_float()) {
        return comparable_number(value.get<double>(), of.kind);
    }
    if (value.is_string() && of.kind == Kind::named_enum) {
        return folded(value.get<std::string>());
    }
    if (value.is_object() && (of.kind == Kind::record || of.kind == Kind::tagged_union)) {
        return comparable_record(schema, std::move(value), of);
    }
    if (value.is_structured()) {
        size_t index = 0;
        for (Json &item : value) {
            const size_t part = of.kind == Kind::tuple ? index++ : of.kind == Kind::map ? 1 : 0;
            item = comparable_default(schema, std::move(item), part < of.parts.size() ? of.parts[part] : any);
        }
    }
    if (value.is_array() && of.kind == Kind::set) {
        sort_items(value);
    }
    return value;
}

}  // namespace motet::contract
