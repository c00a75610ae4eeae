#include "core/store/postgres/postgres_values.h"

#include <endian.h>

#include <cstring>

namespace motet::store {

namespace {

// An array begins with five words: dimensions, flags, type of its elements, their number, first index.
constexpr size_t kPgCountAt = 12;
constexpr size_t kPgHeaderSize = 20;

uint64_t pg_number_of(std::string_view bytes) {
    uint64_t number = 0;
    for (const char byte : bytes) {
        number = number << 8 | static_cast<uint8_t>(byte);
    }
    return number;
}

std::string_view pg_take(std::string_view &rest, size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
}

std::string_view pg_take_value(std::string_view &rest) {
    const uint64_t size = pg_number_of(pg_take(rest, 4));
    return pg_take(rest, size == UINT32_MAX ? 0 : size);
}

}  // namespace

PgArray::PgArray(PgType element) {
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
    put(element.size());
    element.copy(extend(element.size()), element.size());
}

void PgArray::put_field(PgType type, std::string_view value) {
    put(static_cast<uint32_t>(type));
    put(value.size());
    value.copy(extend(value.size()), value.size());
}

void PgArray::put_field(int32_t value) { put_field(PgType::integer, std::string_view(pg_bigint(value)).substr(4)); }

void PgArray::put_field(int64_t value) { put_field(PgType::bigint, pg_bigint(value)); }

std::string pg_bigint(int64_t value) {
    const uint64_t big = htobe64(static_cast<uint64_t>(value));
    return {reinterpret_cast<const char *>(&big), sizeof big};
}

int64_t PgRow::number(size_t column) const { return static_cast<int64_t>(pg_number_of(view(column))); }

std::vector<PgRow> pg_rows_of(std::string_view array) {
    std::vector<PgRow> rows;
    pg_take(array, kPgHeaderSize);
    while (!array.empty()) {
        std::string_view fields = pg_take_value(array);
        PgRow &row = rows.emplace_back();
        pg_take(fields, 4);  // their number
        while (!fields.empty()) {
            pg_take(fields, 4);  // its type
            row.values.push_back(pg_take_value(fields));
        }
    }
    return rows;
}

}  // namespace motet::store
