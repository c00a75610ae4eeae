// A Document is a payload that a program in C reads and changes by the names of its schema, and a Value is one part of
// it. motet/value.h describes the functions.
//
// A value stays in MessagePack until the program looks inside, and then only one level is taken apart. What it has not
// changed is written back as the same bytes. So a method pays only for the fields that it uses.
//
// Reading can therefore change a document, and only one thread may use it at a time.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"
#include "core/local/message/scanner.h"

namespace motet::classes {

inline Bytes bytes_in(std::string_view text) { return {reinterpret_cast<const uint8_t *>(text.data()), text.size()}; }
inline std::string_view text_in(Bytes bytes) { return {reinterpret_cast<const char *>(bytes.data()), bytes.size()}; }

// Keeps the first of several errors, so that a program need not check each call. Any thread can use it.
class FirstError {
  public:
    // Returns the code of the given status.
    Code note(Status status) {
        const Code code = status.code();
        if (code != Code::OK) {
            if (std::unique_lock lock(mutex_); ok()) {
                first_ = std::move(status);
                is_ok_ = false;
                const std::function<void()> tell = std::exchange(on_error_, nullptr);
                lock.unlock();
                tell ? tell() : void();
            }
        }
        return code;
    }

    void on_error(std::function<void()> tell) {
        const std::lock_guard lock(mutex_);
        on_error_ = std::move(tell);
    }

    bool ok() const { return is_ok_; }
    Status status() const { return ok() ? Status() : first_; }
    const char *text() const {
        return ok() ? "" : first_.message().empty() ? code_text(first_.code()) : first_.message().c_str();
    }

  private:
    std::mutex mutex_;
    std::atomic<bool> is_ok_{true};
    Status first_;  // constant once it is set
    std::function<void()> on_error_;
};

class Document;

// Functions that fail note their error in the document, and return nullptr, 0 or the code.
class Value {
  public:
    Value(Document &document, const contract::Type &type, Value *parent, std::string name, std::string packed);

    // These return a field of a record, an entry of a map, or an element of a set.
    Value *find(std::string_view name);  // a map or set may lack it
    Value *part(std::string_view name);
    Value *place_for(std::string_view name);  // adds the key to a map

    size_t count();
    Value *at(size_t index);
    Value *add(std::optional<std::string_view> key);
    Code remove(const Value *part);
    Document &document() const { return document_; }
    const std::string &name() const { return name_; }  // its field, key or element; empty in a list

    bool is_nil() const;  // or was never set
    bool is_missing() const { return is_missing_; }
    const char *type_name();
    int64_t integer();
    uint64_t natural();
    double real();
    const char *text();
    std::string_view bytes();
    const std::string &packed();  // empty if it was never set
    const std::string &whole();   // the same, but with the fields of its own type, and all of them

    Code set_integer(int64_t number);
    Code set_natural(uint64_t number);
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
    bool is_set() const { return own_type().kind == contract::Kind::set; }
    bool open(Shape wanted, bool is_strict = false);
    void open_records(bool is_strict);
    void open_record(Scanner &scanner, uint32_t count, bool is_strict);
    Value *look_up(std::string_view name, bool in_any_spelling);
    std::string index_key(std::string_view name) const;
    bool is_named() const;
    std::span<Value *const> parts();
    void set_indexed(bool is_indexed);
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
    std::string name_;
    const size_t depth_;
    const size_t serial_;         // rises along the parts of its parent
    std::string key_;             // in MessagePack, for an entry of a map
    std::string packed_;          // out of date if is_edited_
    std::vector<Value *> parts_;  // also some that were removed, so that a removal moves no others
    size_t first_ = 0;            // those before it are all removed
    size_t gaps_ = 0;             // how many later ones are
    std::unique_ptr<std::unordered_multimap<std::string, Value *>> index_;  // of many parts, once one is looked up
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
    virtual ~Document() = default;

    const contract::Schema &schema() const { return schema_; }
    Value &root() { return values_.front(); }

    // Returns the field "value" of a reply, row or page, or the root if there is none.
    Value &content();

    bool has_changed() const { return has_changed_; }

    // Gives all fields their defaults.
    void reset();
    void set_changed(bool has_changed) { has_changed_ = has_changed; }

    // Makes the content new, and frees its parts. REQUIRES: it is not the root.
    void renew_content();

    // Returns the payload with all fields of the root, also those that still have their defaults.
    const std::string &payload();

    // Returns TYPE_MISMATCH if the payload lacks a required value or breaks another rule of the schema.
    Status check();

  private:
    friend class Value;

    const contract::Schema &schema_;
    FirstError &errors_;
    std::deque<Value> values_;  // only renew_content() frees any, so that no pointer of the program dangles
    bool has_changed_ = false;
};

}  // namespace motet::classes
