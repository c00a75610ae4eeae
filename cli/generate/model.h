// The classes that `motet types --generate` writes, independent of a language: which there are, their names and their
// order. A schema describes one message with all records inside it, so the model merges the records and enums that
// several schemas share, and invents the names that schemas lack. The calls and replies of methods become signatures.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace motet::cli::generate {

using Json = nlohmann::json;
using Texts = std::vector<std::string>;

struct Type {
    std::string kind;              // the word of the schema, such as "i32", "list" or "record"
    std::vector<Type> parts = {};  // of a collection, an optional or an either; the records of a union
    size_t index = 0;              // in Model::records for a record; in Model::choices for an enum or a union
    std::string dtype = {};        // of an array; empty: any
    int rank = -1;                 // of an array; -1: any
};

struct Field {
    std::string name;
    Texts was;
    Type type;
    std::optional<Json> preset;  // the default
};

struct Record {
    std::string name;
    std::vector<Field> fields;
    std::string tag;  // as a member of unions; empty: it is in none
    bool is_fallback = false;
    Texts notes;  // sentences on how the class differs from its schema

    std::string message;  // the name of its message type; empty: it is only a part of messages
    Texts was;
    bool is_plain = false;  // the value of its only field is the payload
};

struct Method {
    std::string name;            // in any style
    Record parameters;           // its notes are those of the whole method
    std::optional<Type> result;  // of a stream: its item
    bool is_stream = false;
};

// The signatures of an entity class or an actor class, as a caller declares them.
struct Class {
    std::string name;
    std::string hosted_as;  // its declared name, with which the names of its message types begin
    std::vector<Method> methods;
    bool serves_tasks = false;            // otherwise it is an entity; the schemas do not say which
    std::vector<Field> collections = {};  // each with the type of its rows
};

// An enum or a union.
struct Choice {
    std::string name;
    Json members;                 // the names or numbers of an enum, or the tags of a union
    std::vector<size_t> records;  // of a union
    std::optional<size_t> fallback;
};

struct Model {
    std::deque<Record> records;  // a deque, because the fields of a record add further ones
    std::vector<Choice> choices;
    std::vector<Class> classes;
    // The records, each after those that it contains by value or has in a default, unless they form a cycle.
    std::vector<size_t> order;
    Texts left_out;              // sentences on the message types without a class
    std::set<std::string> used;  // all names above
};

struct Language {
    // Returns the most similar type that the language can declare. The parts of the type have been replaced already.
    Json (*nearest)(const Json &type);
    std::string_view reserved;  // the names that no class can have, with spaces between them
    // Returns the source file. name: that of its package, namespace or class.
    std::string (*write)(const Model &model, const std::string &name);
};
extern const Language kC, kCpp, kGo, kJava, kPython;

// REQUIRES: the engine accepts each schema, and their names differ.
Model make_model(const std::vector<Json> &schemas, const Language &language);

// Returns NAME if this is the schema NAME.COLLECTION.row of the rows of a class; otherwise it is empty.
std::string class_with_rows(const Json &schema);

// For Language::nearest, about a type of a schema.
std::string kind_of(const Json &type);
bool is_scalar(const Json &type);  // whether its values can be keys and be ordered in all languages

// Returns the type of the values in nested collections and optionals, or else the type itself.
const Type &innermost(const Type &type);

// Thrown for a default that a language cannot write as a constant. The field is then required.
struct NoLiteral {};
std::string note_on_default(const std::string &field);

// For the literals of defaults. Each throws NoLiteral if the value does not fit.
size_t member_for(const Choice &choice, const Json &value);
const Type &alternative_for(const Type &either, const Json &value);
std::vector<Json> values_for(const Record &record, const Json &value);  // one for each field

}  // namespace motet::cli::generate
