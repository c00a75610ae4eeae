#include "core/store/postgres/postgres_values.h"

#include <endian.h>

#include <cstring>

namespace motet::store {

namespace {

// An array begins with five words: dimensions, flags, type of its elements, their number, first index.
constexpr size_t kPgCountAt = 12;
constexpr size_t kPgHeaderSize = 20;
constexpr uint32_t kPgNull = UINT32_MAX;  // as the size of a value

std::string_view pg_take(std::string_view &rest, size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
}

std::string_view pg_take_value(std::string_view &rest) {
    const int64_t size = pg_number_of(pg_take(rest, 4));
    return size == kPgNull ? std::string_view() : pg_take(rest, static_cast<size_t>(size));
}

}  // namespace

PgArray::PgArray(PgType element) : type_(element == PgType::bigint ? PgType::bigint_array : PgType::bytea_array) {
    for (const uint32_t word : {1u, 0u, static_cast<uint32_t>(element), 0u, 1u}) {
        put(word);
    }
}

char *PgArray::extend(size_t size) {
    size_ += size;
    if (size_ > bytes_.size()) {
        bytes_.resize(size_ + size_ / 2);
    }
    return bytes_.data() + size_ - size;
}

void PgArray::set(size_t at, size_t word) {
    const uint32_t big = htobe32(static_cast<uint32_t>(word));
    std::memcpy(bytes_.data() + at, &big, sizeof big);
}

void PgArray::put(size_t word) {
    extend(4);
    set(size_ - 4, word);
}

void PgArray::add(std::string_view element) {
    set(kPgCountAt, ++count_);
    put(element.data() == nullptr ? kPgNull : element.size());
    element.copy(extend(element.size()), element.size());
}

void PgArray::put_field(PgType type, std::string_view value) {
    put(static_cast<uint32_t>(type));
    put(value.data() == nullptr ? kPgNull : value.size());
    value.copy(extend(value.size()), value.size());
}

void PgArray::put_field(int32_t value) { put_field(PgType::integer, std::string_view(pg_bigint(value)).substr(4)); }

void PgArray::put_field(int64_t value) { put_field(PgType::bigint, pg_bigint(value)); }

std::string pg_bigint(int64_t value) {
    const uint64_t big = htobe64(static_cast<uint64_t>(value));
    return {reinterpret_cast<const char *>(&big), sizeof big};
}

int64_t pg_number_of(std::string_view bytes) {
    uint64_t number = 0;
    for (const char byte : bytes) {
        number = number << 8 | static_cast<uint8_t>(byte);
    }
    return static_cast<int64_t>(number);
}

std::string_view PgRow::view(std::string_view name) const {
    for (size_t at = 0; at < names_.size() && at < values.size(); ++at) {
        if (names_[at] == name) {
            return values[at];
        }
    }
    *missing_ = name;
    return {};
}

std::vector<std::string_view> PgRow::list(std::string_view name) const {
    std::vector<std::string_view> elements;
    std::string_view array = view(name);
    for (pg_take(array, kPgHeaderSize); !array.empty();) {
        elements.push_back(pg_take_value(array));
    }
    return elements;
}

std::vector<PgRow> PgRow::rows(std::string_view name, Names fields) const {
    std::vector<PgRow> found;
    for (std::string_view rest : list(name)) {
        PgRow &row = found.emplace_back(fields, *missing_);
        pg_take(rest, 4);  // the number of fields
        while (!rest.empty()) {
            pg_take(rest, 4);  // the type of this one
            row.values.push_back(pg_take_value(rest));
        }
    }
    return found;
}

}  // namespace motet::store
