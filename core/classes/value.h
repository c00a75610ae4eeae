// A Document is a payload that a program in C reads and changes by the names of its schema, and a Value is one part of
// it. motet/value.h describes the functions.
//
// A value stays in MessagePack until the program looks inside, and then only one level is taken apart. What it has not
// changed is written back as the same bytes. So a method pays only for the fields that it uses.
//
// Reading can therefore change a document, and only one thread may use it at a time.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"
#include "core/local/message/scanner.h"

namespace motet::classes {

inline Bytes bytes_in(std::string_view text) { return {reinterpret_cast<const uint8_t *>(text.data()), text.size()}; }
inline std::string_view text_in(Bytes bytes) { return {reinterpret_cast<const char *>(bytes.data()), bytes.size()}; }

// Keeps the first of several errors, so that a program need not check each call.
class FirstError {
  public:
    // Returns the code of the given status.
    Code note(Status status) {
        const Code code = status.code();
        if (first_.ok()) {
            first_ = std::move(status);
        }
        return code;
    }

    bool ok() const { return first_.ok(); }
    Status status() const { return {first_.code(), first_.message()}; }

  private:
    Status first_;
};

class Document;

// Functions that fail note their error in the document, and return nullptr, 0 or the code.
class Value {
  public:
    Value(Document &document, const contract::Type &type, Value *parent, std::string name, std::string packed);

    // These return a field of a record or an entry of a map.
    Value *find(std::string_view name);  // a map may lack the key
    Value *part(std::string_view name);
    Value *place_for(std::string_view name);  // adds the key to a map

    size_t count();
    Value *at(size_t index);
    Value *add(std::optional<std::string_view> key);
    Code remove(const Value *part);
    const std::string &name() const { return name_; }  // its field or key; empty in a list

    bool is_nil() const;  // or was never set
    int64_t integer();
    double real();
    const char *text();
    std::string_view bytes();
    const std::string &packed();  // empty if it was never set

    Code set_integer(int64_t number);
    Code set_real(double number);
    Code set_text(std::string_view text);
    Code set_bytes(std::string_view bytes);
    Code set_nil();
    Code set_packed(std::string_view packed);

    Code note(Status status) const;
    Code fail(Code code, const std::string &why) const;

  private:
    friend class Document;
    enum class Shape : uint8_t { closed, record, list, map };

    const contract::Type &own_type() const;
    bool is_untyped() const;
    bool open(Shape wanted);
    void open_record(Scanner &scanner, uint32_t count);
    void open_collection(Scanner &scanner, uint32_t count);
    Value &adopt(const contract::Type &type, std::string name, std::string packed);
    void write(std::string &out) const;
    Code assign(std::string packed);
    void note_change();
    Code unfit(const std::string &given) const;
    Field read(std::initializer_list<Field::Kind> accepted, const char *wanted);
    std::string place() const;

    Document &document_;
    const contract::Type &type_;
    Value *parent_;  // nullptr for the root, and after it was removed or replaced
    const std::string name_;
    const size_t depth_;
    std::string key_;     // in MessagePack, for an entry of a map
    std::string packed_;  // out of date if is_edited_
    std::vector<Value *> parts_;
    Shape shape_ = Shape::closed;
    bool is_edited_ = false;   // one of its parts has changed
    bool is_missing_ = false;  // its record lacks it, so setting it to its default is a change too
};

class Document {
  public:
    // The schema and the errors must exist as long as the document.
    // REQUIRES: the payload is empty, or check_value() accepts it.
    Document(const contract::Schema &schema, FirstError &errors, Bytes payload = {});
    Document(const Document &) = delete;
    Document &operator=(const Document &) = delete;

    const contract::Schema &schema() const { return schema_; }
    Value &root() { return values_.front(); }

    // Returns the field "value" of a reply, row or page, or the root if there is none.
    Value &content();

    bool has_changed() const { return has_changed_; }

    // Gives all fields their defaults.
    void reset(bool counts_as_change);

    // Returns the payload with all fields of the root, also those that still have their defaults. If the program has
    // set the root as a whole, these are its bytes.
    const std::string &payload();

    // Returns TYPE_MISMATCH if the payload lacks a required value or breaks another rule of the schema. It trusts a
    // root that was set as a whole, since that comes from an encoder with its own checks.
    Status check();

  private:
    friend class Value;

    const contract::Schema &schema_;
    FirstError &errors_;
    std::deque<Value> values_;  // none is freed before the document, so no pointer of the program can dangle
    bool has_changed_ = false;
    bool is_set_as_whole_ = false;
};

}  // namespace motet::classes
