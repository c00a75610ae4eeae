// A Schema describes the payload of one message type, in the same way for all languages. docs/contracts.md has its
// form as JSON.
// Knows: types, fields, their limits. Must never know: classes of a language, nodes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace motet::contract {

constexpr size_t kMaxSchemaSize = 64 * 1024;  // of its JSON, in bytes
constexpr size_t kMaxTypeDepth = 64;
constexpr uint64_t kMaxRank = 32;

// The kinds up to opaque are a single word in JSON.
// clang-format off
enum class Kind : uint8_t {
    boolean, i8, i16, i32, i64, u8, u16, u32, u64, integer, f32, f64, text, bytes, time, duration,
    date, localtime, localdatetime, uuid, decimal, ref, any, opaque,
    list, set, tuple, map, optional, named_enum, numbered_enum, tagged_union, either, array, record,
};
// clang-format on

// The forms of values in MessagePack. The alternatives of an either must differ in it.
enum class Encoding : uint8_t { boolean, integer, real, text, bytes, time, ref, list, map, array, other };

struct Type {
    Kind kind = Kind::any;
    std::vector<Type> parts = {};         // of a list, set, tuple, map, optional or either; the records of a union
    std::vector<std::string> names = {};  // the members of an enum, numbers as digits; the sorted tags of a union
    std::optional<size_t> fallback = {};  // an index in names
    std::string dtype = {};               // of an array; empty: any
    std::optional<uint64_t> rank = {};    // of an array
    size_t record = 0;                    // an index in Schema::records
};

struct Field {
    std::string name;
    std::string key;               // the folded name
    std::vector<std::string> was;  // folded and sorted
    Type type;
    bool required = true;
    bool is_outcome = false;  // the parameter of a method that the engine fills, so no writer sends it
    std::string preset;       // the default in a form that can be compared; empty: none, or the program computes it
};

struct Record {
    std::string name;
    std::vector<Field> fields;
};

struct Schema {
    std::string name;
    std::vector<std::string> was;  // sorted
    std::string reply;             // empty: not known
    std::string language;          // empty: not known
    bool receive_only = false;
    bool replaces = false;   // an earlier schema with its name, as when a notebook defines a class again
    bool is_method = false;  // it is a call, and its fields are parameters
    bool is_stream = false;  // of replies
    Type type;
    std::vector<Record> records;
    std::string json;       // all of this, on one line
    std::string canonical;  // equal for schemas that differ only in spelling, order, class names and language

    // Errors: INVALID, with the place and what is accepted there.
    static Result<Schema> parse(std::string_view text);

    // Returns the JSON of each schema in a file, as Catalog::json() writes it. Errors: INVALID.
    static Result<std::vector<std::string>> split_file(std::string_view text);

    // Returns the parameter `outcome` of a method; nullptr if it has none.
    const Field *outcome() const;

    // Returns a hash of the canonical form, as 16 hexadecimal digits.
    std::string fingerprint() const;
};

struct Range {
    int64_t least;
    uint64_t most;
};

// Returns the values of a kind of integer; nothing for other kinds, also for a duration.
std::optional<Range> range_of(Kind kind);

Encoding encoding_of(Kind kind);

// Returns the word for a kind in JSON.
std::string_view word_of(Kind kind);

// The element types of arrays.
struct Dtype {
    std::string_view name;
    size_t size;  // in bytes
};
inline constexpr Dtype kDtypes[] = {{"bool", 1}, {"i8", 1},  {"i16", 2}, {"i32", 4},  {"i64", 8}, {"u8", 1}, {"u16", 2},
                                    {"u32", 4},  {"u64", 8}, {"f16", 2}, {"bf16", 2}, {"f32", 4}, {"f64", 8}};
const Dtype *find_dtype(std::string_view name);  // nullptr: there is none
std::string all_dtypes();                        // with commas

// Returns the dtype of the arrays of rank 1 that a list of numbers also reads; empty for other types.
std::string_view dtype_of_list(const Type &type);

// Returns the index of a member of an enum, by its folded name or its digits, or that of a union, by its tag.
std::optional<size_t> find_member(const Type &type, std::string_view name);

// Returns the alternative of an either that reads values with an encoding; nullptr if there is none.
const Type *alternative_for(const Type &either, Encoding encoding);

// Returns names with commas between them. A long list is cut off.
std::string listed(const std::vector<std::string> &names);

// Returns a type in a few words: "list of optional text".
std::string describe(const Schema &schema, const Type &type);

// Returns the canonical form of a schema whose other fields are set.
std::string canonical_form(const Schema &schema);

}  // namespace motet::contract
