// Parameters and results in the binary format of PostgreSQL: numbers, bytes, and arrays of them or of rows.
// Knows: the format. Must never know: connections, tables.
// Source: the functions array_recv and record_recv of PostgreSQL 14.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace motet::store {

// Here a string_view whose data() is a null pointer stands for NULL.

// A field of the type text. Strings and PgBytes have the type bytea, which accepts any bytes.
struct PgText {
    std::string_view text;
};
struct PgBytes {
    std::string_view bytes;
};

inline std::string_view null_if_empty(std::string_view value) { return value.empty() ? std::string_view() : value; }

enum class PgType : uint32_t {
    boolean = 16,
    bytea = 17,
    bigint = 20,
    integer = 23,
    text = 25,
    bytea_array = 1001,
    bigint_array = 1016,
    row = 2249,
};

class PgArray {
  public:
    explicit PgArray(PgType element = PgType::row);

    void add(std::string_view element);

    // The types of the values must be those of the columns.
    template <typename... Values> void add_row(const Values &...values) {
        add("");
        const size_t start = size_;
        put(sizeof...(values));
        (put_field(values), ...);
        set(start - 4, size_ - start);
    }

    operator std::string_view() const { return {bytes_.data(), size_}; }
    std::string_view null_if_empty() const { return count_ == 0 ? std::string_view() : *this; }

  private:
    char *extend(size_t size);
    void set(size_t at, size_t word);
    void put(size_t word);
    void put_field(PgType type, std::string_view value);
    void put_field(bool value) { put_field(PgType::boolean, {value ? "\1" : "\0", 1}); }
    void put_field(int32_t value);
    void put_field(int64_t value);
    void put_field(const std::string &value) { put_field(PgType::bytea, value); }
    void put_field(PgBytes value) { put_field(PgType::bytea, value.bytes); }
    void put_field(PgText value) { put_field(PgType::text, value.text); }
    void put_field(const PgArray &value) { put_field(value.type_, value); }

    const PgType type_;  // as a field of a row, where only arrays of bytea and bigint occur
    std::string bytes_;
    size_t size_ = 0;  // of the used part of bytes_
    size_t count_ = 0;
};

std::string pg_bigint(int64_t value);

// Returns the number in big-endian bytes.
int64_t pg_number_of(std::string_view bytes);

// A parameter of a statement. Each number is a bigint. It only points to a string or an array.
class PgValue {
  public:
    PgValue(std::string_view bytes = {}) : view_(bytes) {}
    PgValue(const std::string &bytes) : view_(bytes) {}
    PgValue(const char *text) : view_(text) {}
    PgValue(const PgArray &array) : view_(array) {}
    PgValue(bool flag) : view_(flag ? "\1" : "\0", 1) {}
    template <std::integral Number> PgValue(Number number) : number_(pg_bigint(static_cast<int64_t>(number))) {}
    template <typename T> PgValue(const std::optional<T> &value) : PgValue(value ? PgValue(*value) : PgValue()) {}

    std::string_view bytes() const { return number_.empty() ? view_ : number_; }

  private:
    std::string_view view_;
    std::string number_;
};

// A row of a result, whose columns are read by their names. NULL reads as 0, false or empty. So does a column that the
// row lacks, whose name is then noted in `missing`.
class PgRow {
  public:
    using Names = std::span<const std::string_view>;

    PgRow(Names names, std::string &missing) : names_(names), missing_(&missing) {}

    std::string_view view(std::string_view name) const;
    bool is_null(std::string_view name) const { return view(name).data() == nullptr; }
    std::string bytes(std::string_view name) const { return std::string(view(name)); }
    int64_t number(std::string_view name) const { return pg_number_of(view(name)); }
    int32_t small(std::string_view name) const { return static_cast<int32_t>(number(name)); }
    bool flag(std::string_view name) const { return number(name) != 0; }

    // These return the elements of an array, which point into it. fields: of the type of its rows, from sql.h.
    std::vector<std::string_view> list(std::string_view name) const;
    std::vector<PgRow> rows(std::string_view name, Names fields) const;

    std::vector<std::string_view> values;

  private:
    Names names_;
    std::string *missing_;
};

}  // namespace motet::store
