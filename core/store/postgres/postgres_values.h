// Parameters and results in the binary format of PostgreSQL: numbers, bytes, and arrays of them or of rows.
// Knows: the format. Must never know: connections, tables.
// Source: the functions array_recv and record_recv of PostgreSQL 14.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace motet::store {

// A value of the type text. Other strings have the type bytea, which accepts any bytes.
struct PgText {
    std::string_view text;
};

enum class PgType : uint32_t { bytea = 17, bigint = 20, integer = 23, text = 25, bytea_array = 1001, row = 2249 };

class PgArray {
  public:
    explicit PgArray(PgType element = PgType::row);

    void add(std::string_view element);

    // The types of the values must be those of the columns.
    template <typename... Values> void add_row(const Values &...values) {
        add({});
        const size_t start = size_;
        put(sizeof...(values));
        (put_field(values), ...);
        set(start - 4, size_ - start);
    }

    operator std::string_view() const { return {bytes_.data(), size_}; }

  private:
    char *extend(size_t size);
    void set(size_t at, size_t word);
    void put(size_t word);
    void put_field(PgType type, std::string_view value);
    void put_field(int32_t value);
    void put_field(int64_t value);
    void put_field(const std::string &value) { put_field(PgType::bytea, value); }
    void put_field(PgText value) { put_field(PgType::text, value.text); }
    void put_field(const PgArray &value) { put_field(PgType::bytea_array, value); }

    std::string bytes_;
    size_t size_ = 0;  // of the used part of bytes_
    size_t count_ = 0;
};

std::string pg_bigint(int64_t value);

// NULL and missing columns read as 0 or empty.
struct PgRow {
    std::vector<std::string_view> values;

    std::string_view view(size_t column) const { return column < values.size() ? values[column] : ""; }
    std::string bytes(size_t column) const { return std::string(view(column)); }
    int64_t number(size_t column) const;
    int32_t small(size_t column) const { return static_cast<int32_t>(number(column)); }
};

// Returns the elements of an array of rows. They point into it.
std::vector<PgRow> pg_rows_of(std::string_view array);

}  // namespace motet::store
