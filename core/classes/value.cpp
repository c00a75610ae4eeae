#include "core/classes/value.h"

#include <algorithm>
#include <charconv>

#include <msgpack.hpp>

#include "core/base/clock.h"
#include "core/base/config/value.h"
#include "core/base/json.h"
#include "core/base/text.h"
#include "core/features/contract/payload_check.h"
#include "core/local/message/codec.h"
#include "core/local/message/timestamp.h"
#include "core/local/message/value_check.h"

namespace motet::classes {

namespace {

using contract::Encoding;
using contract::Type;
using TypeKind = contract::Kind;
using Form = Field::Kind;

constexpr std::string_view kPackedNil = "\xc0";

const Type &any_type() {
    static const Type &any = *new Type();
    return any;
}

struct TextSink {
    std::string &out;
    void write(const char *data, size_t size) { out.append(data, size); }
};
using TextPacker = msgpack::packer<TextSink>;

template <typename Pack> void pack_into(std::string &out, const Pack &pack) {
    TextSink sink{out};
    TextPacker packer(sink);
    pack(packer);
}

template <typename Single> std::string packed_value(const Single &value) {
    std::string out;
    pack_into(out, [&](TextPacker &packer) { packer.pack(value); });
    return out;
}

std::string packed_extension(int8_t type, std::string_view body) {
    std::string out;
    pack_into(out, [&](TextPacker &packer) { packer.pack_ext(body.size(), type); });
    return out.append(body);
}

// Takes the next value with all that is inside it.
std::string_view take_whole(Scanner &scanner) {
    const char *start = scanner.position();
    for (uint64_t left = 1; left > 0 && !scanner.failed(); --left) {
        left += scanner.next().inner();
    }
    return {start, scanner.position()};
}

Field head_of(std::string_view packed) { return packed.empty() ? Field() : Scanner(bytes_in(packed)).next(); }

std::string default_of(const contract::Schema &schema, const contract::Field &field, size_t depth = 0);

// A collection begins empty, and a record with its defaults. Any other value must be set, unless it can be nil. The
// defaults are written out, so that they keep their values if a later release declares other ones.
std::string blank_of(const contract::Schema &schema, const Type &type, size_t depth = 0) {
    constexpr size_t kMaxDepth = 4;  // a record can require itself
    if (type.kind == TypeKind::record && depth < kMaxDepth) {
        std::string entries, head;
        uint32_t count = 0;
        for (const contract::Field &field : schema.records[type.record].fields) {
            if (const std::string value = default_of(schema, field, depth + 1); !value.empty()) {
                entries += packed_value(field.name) + value;
                ++count;
            }
        }
        pack_into(head, [count](TextPacker &packer) { packer.pack_map(count); });
        return head + entries;
    }
    const Encoding encoding = encoding_of(type.kind);
    return std::string(type.kind == TypeKind::optional || type.kind == TypeKind::any ? kPackedNil
                       : encoding == Encoding::list                                  ? "\x90"
                       : encoding == Encoding::map                                   ? "\x80"
                                                                                     : "");
}

// Only the engine sends an outcome.
std::string default_of(const contract::Schema &schema, const contract::Field &field, size_t depth) {
    if (field.is_outcome) {
        return "";
    }
    Result<std::string> preset = field.preset.empty() ? Status(Code::NOT_FOUND) : json_to_msgpack(field.preset);
    return preset.ok() ? std::move(preset.value()) : blank_of(schema, field.type, depth);
}

std::string key_as_text(const Field &key) {
    return !key.is(Form::integer) ? std::string(key.bytes)
           : key.negative         ? std::to_string(static_cast<int64_t>(key.integer))
                                  : std::to_string(key.integer);
}

// Returns an integer of 64 bits, with or without a sign, in MessagePack; an empty text if these are not its digits.
std::string packed_digits(std::string_view digits) {
    uint64_t natural = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), natural);
    const std::optional<int64_t> number = parse_integer(digits);
    return number                                                         ? packed_value(*number)
           : error == std::errc() && end == digits.data() + digits.size() ? packed_value(natural)
                                                                          : "";
}

bool has_records(const Type &type) {
    return type.kind == TypeKind::record || std::ranges::any_of(type.parts, has_records);
}

const char *noun_for(const Field &found) {
    static constexpr const char *kNouns[] = {"nil",     "text",        "bytes",  "an integer", "a boolean",
                                             "a float", "a reference", "a time", "a list",     "a record or map"};
    return kNouns[static_cast<size_t>(found.kind)];
}

}  // namespace

Value::Value(Document &document, const Type &type, Value *parent, std::string name, std::string packed)
    : document_(document), type_(type), parent_(parent), name_(std::move(name)),
      depth_(parent ? parent->depth_ + 1 : 0), serial_(document.values_.size()), packed_(std::move(packed)) {}

const Type &Value::own_type() const {
    const Type *type = &type_;
    while (type->kind == TypeKind::optional) {
        type = &type->parts[0];
    }
    return *type;
}

// Only other languages declare the last four. C treats them as they are encoded, and the check of the whole payload
// finds what does not fit.
bool Value::is_untyped() const {
    const TypeKind kind = own_type().kind;
    return kind == TypeKind::any || kind == TypeKind::either || kind == TypeKind::tagged_union ||
           kind == TypeKind::tuple || kind == TypeKind::array;
}

std::string Value::place() const {
    return !parent_                                             ? document_.schema_.name
           : parent_->shape_ == Shape::record                   ? parent_->place() + '.' + name_
           : parent_->shape_ == Shape::map || parent_->is_set() ? parent_->place() + "[...]"
                                                                : parent_->place() + '[' + name_ + ']';
}

Code Value::note(Status status) const { return document_.errors_.note(std::move(status)); }

Code Value::fail(Code code, const std::string &why) const { return note({code, place() + ": " + why}); }

Code Value::unfit(const std::string &given) const {
    return fail(Code::TYPE_MISMATCH,
                "its type is " + describe(document_.schema_, type_) + ", which cannot be " + given);
}

// ---- Parts

Value &Value::adopt(const Type &type, std::string name, std::string packed) {
    parts_.push_back(&document_.values_.emplace_back(document_, type, this, std::move(name), std::move(packed)));
    parts_.back()->set_indexed(true);
    return *parts_.back();
}

// Nil opens as an empty value, and stays nil until one of its parts is set. wanted: the shape of nil without a type.
bool Value::open(Shape wanted, bool is_strict) {
    if (shape_ != Shape::closed && (is_edited_ || !is_untyped() || !is_nil())) {
        return true;
    }
    Scanner scanner(bytes_in(packed_));
    const Field head = packed_.empty() ? Field() : scanner.next();
    const TypeKind kind = own_type().kind;
    const Shape shape = kind == TypeKind::record                          ? Shape::record
                        : kind == TypeKind::map                           ? Shape::map
                        : kind == TypeKind::list || kind == TypeKind::set ? Shape::list
                        : !is_untyped()                                   ? Shape::closed
                        : head.is(Form::absent)                           ? wanted
                        : head.is(Form::array)                            ? Shape::list
                                                                          : Shape::map;
    if (shape == Shape::closed) {
        fail(Code::TYPE_MISMATCH, "its type is " + describe(document_.schema_, type_) +
                                      ", which has no parts; the name NULL stands for the value itself");
    } else if (!head.is(Form::absent) && !head.is(shape == Shape::list ? Form::array : Form::map)) {
        fail(Code::TYPE_MISMATCH, std::string("it is ") + noun_for(head) + ", so it cannot be used as " +
                                      (shape == Shape::list ? "a list" : "a record or map"));
    } else if (depth_ >= kMaxValueDepth) {
        fail(Code::TOO_LARGE, "a value has at most " + std::to_string(kMaxValueDepth) + " levels");
    } else {
        shape_ = shape;
        shape == Shape::record ? open_record(scanner, head.count, is_strict) : open_collection(scanner, head.count);
    }
    return shape_ != Shape::closed;
}

// Opens all records within it, so that they are written with the fields of their types.
void Value::open_records(bool is_strict) {
    if (has_records(type_) && !is_untyped() && !is_nil() && open(Shape::list, is_strict)) {
        is_edited_ = true;
        for (Value *part : parts()) {
            part->open_records(is_strict);
        }
    }
}

// is_strict: the program has set it, so an unknown field is a mistake, and not that of another release.
void Value::open_record(Scanner &scanner, uint32_t count, bool is_strict) {
    const std::vector<contract::Field> &fields = document_.schema_.records[own_type().record].fields;
    std::vector<std::string_view> found(fields.size());
    for (uint32_t entry = 0; entry < count && !scanner.failed(); ++entry) {
        const std::string_view name = head_of(take_whole(scanner)).bytes, value = take_whole(scanner);
        const std::string key = folded(name);
        bool is_known = name.starts_with('$');
        for (size_t index = 0; index < fields.size(); ++index) {
            const bool is_former = std::ranges::binary_search(fields[index].was, key);
            is_known = is_known || is_former || fields[index].key == key;
            if (fields[index].key == key || (found[index].empty() && is_former)) {
                found[index] = value;
            }
        }
        if (is_strict && !is_known) {
            fail(Code::NOT_FOUND, "it has no field " + excerpt(name) + ", so it cannot take a copy that has one");
        }
    }
    for (size_t index = 0; index < fields.size(); ++index) {
        const contract::Field &field = fields[index];
        const bool is_missing = found[index].empty();
        adopt(field.type, field.name, is_missing ? default_of(document_.schema_, field) : std::string(found[index]))
            .is_missing_ = is_missing;
    }
}

void Value::open_collection(Scanner &scanner, uint32_t count) {
    const Type &of_parts = is_untyped() ? any_type() : own_type().parts.back();
    for (uint32_t entry = 0; entry < count && !scanner.failed(); ++entry) {
        const std::string_view key = shape_ == Shape::map ? take_whole(scanner) : "";
        const std::string_view packed = take_whole(scanner);
        adopt(of_parts, key_as_text(head_of(is_set() ? packed : key)), std::string(packed)).key_ = key;
    }
}

// The texts and integers in a set are their own names.
bool Value::is_named() const {
    return parent_->shape_ != Shape::list || head_of(packed_).is(Form::text) || head_of(packed_).is(Form::integer);
}

std::string Value::index_key(std::string_view name) const { return is_untyped() ? folded(name) : std::string(name); }

void Value::set_indexed(bool is_indexed) {
    if (!parent_ || !parent_->index_ || !is_named()) {
        return;
    }
    auto &index = *parent_->index_;
    if (std::string key = parent_->index_key(name_); is_indexed) {
        index.emplace(std::move(key), this);
    } else {
        const auto [first, last] = index.equal_range(key);
        index.erase(std::find_if(first, last, [this](const auto &entry) { return entry.second == this; }));
    }
}

Value *Value::look_up(std::string_view name, bool in_any_spelling) {
    constexpr size_t kFewParts = 16;
    if (!index_ && shape_ != Shape::record && parts_.size() > kFewParts) {
        index_ = std::make_unique<std::unordered_multimap<std::string, Value *>>();
        std::ranges::for_each(parts(), [](Value *part) { part->set_indexed(true); });
    }
    std::vector<Value *> indexed;
    if (index_) {
        for (auto [each, end] = index_->equal_range(index_key(name)); each != end; ++each) {
            indexed.push_back(each->second);
        }
    }
    const std::span<Value *const> candidates = index_ ? indexed : parts();
    auto found = std::ranges::find_if(candidates, [&](Value *each) { return each->name_ == name && each->is_named(); });
    if (found == candidates.end() && in_any_spelling) {
        found = std::ranges::find_if(candidates, [&](const Value *each) { return equal_folded(each->name_, name); });
    }
    return found == candidates.end() ? nullptr : *found;
}

// A map without a type may be a record of another language, which spells its fields in its own way.
Value *Value::find(std::string_view name) {
    if (!open(Shape::map)) {
        return nullptr;
    }
    if (shape_ == Shape::list && !is_set()) {
        fail(Code::TYPE_MISMATCH, "it is a list, so its parts have positions, and none has the name " + excerpt(name));
        return nullptr;
    }
    Value *found = look_up(name, shape_ == Shape::record || is_untyped());
    if (!found && shape_ == Shape::record) {
        const std::string names = joined(parts_, ", ", [](const Value *each) { return each->name_; });
        fail(Code::NOT_FOUND,
             "it has no field " + excerpt(name) + (names.empty() ? ", nor any other" : ", only " + names));
    }
    return found;
}

Value *Value::part(std::string_view name) {
    Value *found = find(name);
    if (!found && (shape_ == Shape::map || is_set())) {
        fail(Code::NOT_FOUND, "it has no such key; test for it first, or add it");
    }
    return found;
}

Value *Value::place_for(std::string_view name) {
    return !open(Shape::map) ? nullptr : shape_ == Shape::map || is_set() ? add(name) : find(name);
}

std::span<Value *const> Value::parts() {
    if (gaps_ > 0) {
        std::erase_if(parts_, [](const Value *part) { return !part->parent_; });
        first_ = gaps_ = 0;
    }
    return std::span(parts_).subspan(first_);
}

size_t Value::count() { return open(Shape::list) ? parts_.size() - first_ - gaps_ : 0; }

Value *Value::at(size_t index) {
    if (index >= count()) {
        fail(Code::NOT_FOUND,
             "it has " + std::to_string(count()) + " parts, so none has the index " + std::to_string(index));
        return nullptr;
    }
    return parts()[index];
}

Value *Value::add(std::optional<std::string_view> key) {
    const Shape wanted = key && !is_set() ? Shape::map : Shape::list;
    if (!open(wanted)) {
        return nullptr;
    }
    if (shape_ != wanted) {
        unfit(key ? "given a key; only a map or set has keys"
                  : "given a part without a key; only a list or set takes one");
        return nullptr;
    }
    const bool is_integer = key && !is_untyped() && encoding_of(own_type().parts[0].kind) == Encoding::integer;
    std::string packed_key = !key ? "" : is_integer ? packed_digits(*key) : packed_value(*key);
    if (key && packed_key.empty()) {
        unfit("given this key; write an integer in decimal digits");
        return nullptr;
    }
    std::string name = key_as_text(head_of(packed_key));
    if (Value *found = key ? look_up(name, false) : nullptr) {
        return found;
    }
    const Type &of_parts = is_untyped() ? any_type() : own_type().parts.back();
    Value &added = adopt(of_parts, std::move(name),
                         key && is_set() ? std::exchange(packed_key, {}) : blank_of(document_.schema_, of_parts));
    added.key_ = std::move(packed_key);
    added.note_change();
    return &added;
}

Code Value::remove(const Value *part) {
    if (!part || part->parent_ != this || shape_ == Shape::record) {
        return fail(Code::INVALID, "only a list, set or map can remove a part, and only one of its own");
    }
    const auto found = std::ranges::lower_bound(parts_, part->serial_, {}, &Value::serial_);
    (*found)->note_change();
    (*found)->set_indexed(false);
    (*found)->parent_ = nullptr;
    for (++gaps_; first_ < parts_.size() && !parts_[first_]->parent_; --gaps_) {
        ++first_;
    }
    for (; gaps_ > 0 && !parts_.back()->parent_; --gaps_) {
        parts_.pop_back();
    }
    return Code::OK;
}

// ---- Reading

bool Value::is_nil() const { return !is_edited_ && head_of(packed_).is(Form::absent); }

Field Value::read(std::initializer_list<Form> accepted, const char *wanted) {
    const Field found = head_of(packed());
    if (found.is(Form::absent) || std::ranges::find(accepted, found.kind) != accepted.end()) {
        return found;
    }
    fail(Code::TYPE_MISMATCH, std::string("it is ") + noun_for(found) + ", so it cannot be read as " + wanted);
    return {};
}

// A value without a type gets that of its content.
const char *Value::type_name() {
    static constexpr const char *kOfForm[] = {"any", "text", "bytes", "int",  "bool",
                                              "f64", "ref",  "time",  "list", "map"};
    const TypeKind kind = own_type().kind;
    return is_untyped()                      ? kOfForm[static_cast<size_t>(head_of(packed()).kind)]
           : kind == TypeKind::numbered_enum ? "int"
                                             : word_of(kind).data();
}

int64_t Value::integer() {
    const Field found = read({Form::integer, Form::boolean, Form::extension}, "an integer");
    if (found.is(Form::extension)) {
        const auto time = found.extension == kTimestampExtension ? read_timestamp(found.bytes) : std::nullopt;
        const __int128_t nanoseconds = time ? __int128_t{time->seconds} * kSecond + time->nanoseconds : 0;
        if (!time || nanoseconds < INT64_MIN || nanoseconds > INT64_MAX) {
            fail(Code::TYPE_MISMATCH, "only a time from 1678 to 2261 can be read as nanoseconds");
            return 0;
        }
        return static_cast<int64_t>(nanoseconds);
    }
    if (!found.negative && found.integer > INT64_MAX) {
        fail(Code::TYPE_MISMATCH, "it does not fit an int64_t; use motet_value_uint()");
        return 0;
    }
    return static_cast<int64_t>(found.integer);
}

uint64_t Value::natural() {
    const Field found = read({Form::integer}, "an unsigned integer");
    if (found.negative) {
        fail(Code::TYPE_MISMATCH, "it does not fit a uint64_t; use motet_value_int()");
    }
    return found.negative ? 0 : found.integer;
}

double Value::real() {
    const Field found = read({Form::real, Form::integer}, "a float");
    return found.is(Form::real) ? found.real
           : found.negative     ? static_cast<double>(static_cast<int64_t>(found.integer))
                                : static_cast<double>(found.integer);
}

// A text is the end of packed_, so a NUL follows it. A member of an enum gets the spelling of this program.
const char *Value::text() {
    const Field found = read({Form::text, Form::ref}, "text");
    if (const Type &type = own_type(); type.kind == TypeKind::named_enum) {
        if (const std::optional<size_t> member = find_member(type, found.bytes)) {
            return type.names[*member].c_str();
        }
    }
    return found.is(Form::absent) ? "" : found.bytes.data();
}

std::string_view Value::bytes() { return read({Form::binary, Form::text}, "bytes").bytes; }

const std::string &Value::packed() {
    if (is_edited_) {
        packed_.clear();
        write(packed_);
    }
    return packed_;
}

const std::string &Value::whole() {
    open_records(false);
    return packed();
}

// A value that was never set is left out of a record, and is nil in a collection. Document::check() then names it.
void Value::write(std::string &out) const {
    if (!is_edited_) {
        out += packed_.empty() ? kPackedNil : packed_;
        return;
    }
    const auto is_written = [&](const Value *part) {
        return shape_ != Shape::record ? part->parent_ != nullptr : part->is_edited_ || !part->packed_.empty();
    };
    const auto count = static_cast<uint32_t>(std::ranges::count_if(parts_, is_written));
    pack_into(out,
              [&](TextPacker &packer) { shape_ == Shape::list ? packer.pack_array(count) : packer.pack_map(count); });
    for (const Value *part : parts_) {
        if (is_written(part)) {
            out += shape_ == Shape::record ? packed_value(part->name_) : part->key_;
            part->write(out);
        }
    }
}

// ---- Changing

void Value::note_change() {
    Value *top = this;
    while (top->parent_) {
        top = top->parent_;
        top->is_edited_ = true;
    }
    if (top == &document_.root()) {
        document_.has_changed_ = true;
    }
}

Code Value::assign(std::string bytes) {
    if (!std::exchange(is_missing_, false) && bytes == packed()) {
        return Code::OK;
    }
    for (Value *part : std::exchange(parts_, {})) {
        part->parent_ = nullptr;
    }
    first_ = gaps_ = 0;
    index_.reset();
    if (parent_ && parent_->is_set()) {
        set_indexed(false);
        packed_ = std::move(bytes);
        name_ = key_as_text(head_of(packed_));
        set_indexed(true);
    } else {
        packed_ = std::move(bytes);
    }
    shape_ = Shape::closed;
    is_edited_ = false;
    note_change();
    return Code::OK;
}

Code Value::set_integer(int64_t number) {
    const TypeKind kind = own_type().kind;
    const std::optional<contract::Range> range = range_of(kind);
    if (kind == TypeKind::boolean) {
        return assign(packed_value(number != 0));
    }
    if (kind == TypeKind::time) {
        const int64_t rest = number % kSecond;
        const Timestamp time{number / kSecond - (rest < 0), static_cast<uint32_t>(rest < 0 ? rest + kSecond : rest)};
        return assign(packed_extension(kTimestampExtension, write_timestamp(time)));
    }
    const bool fits = range ? number >= range->least && (number < 0 || static_cast<uint64_t>(number) <= range->most)
                            : is_untyped() || encoding_of(kind) == Encoding::integer;
    return fits ? assign(packed_value(number)) : unfit("set to the given integer");
}

Code Value::set_natural(uint64_t number) {
    const TypeKind kind = own_type().kind;
    return number <= INT64_MAX ? set_integer(static_cast<int64_t>(number))
           : is_untyped() || kind == TypeKind::u64 || kind == TypeKind::integer ? assign(packed_value(number))
                                                                                : unfit("set to the given integer");
}

// packer::pack_double() of msgpack-cxx 6.1.1 would write a whole number as an integer.
Code Value::set_real(double number) {
    if (!is_untyped() && encoding_of(own_type().kind) != Encoding::real) {
        return unfit("set to a float");
    }
    std::string bytes = "\xcb";
    for (int shift = 56; shift >= 0; shift -= 8) {
        bytes += static_cast<char>(std::bit_cast<uint64_t>(number) >> shift);
    }
    return assign(std::move(bytes));
}

Code Value::set_text(std::string_view text) {
    const Type &type = own_type();
    if (!is_utf8(text)) {
        return fail(Code::TYPE_MISMATCH, "the text is not UTF-8; declare such data as bytes");
    }
    if (type.kind == TypeKind::ref) {
        return assign(packed_extension(kRefExtension, text));
    }
    const bool fits = type.kind == TypeKind::named_enum ? find_member(type, text).has_value()
                                                        : is_untyped() || encoding_of(type.kind) == Encoding::text;
    return fits ? assign(packed_value(text)) : unfit("set to the given text");
}

Code Value::set_bytes(std::string_view bytes) {
    if (!is_untyped() && own_type().kind != TypeKind::bytes) {
        return unfit("set to bytes");
    }
    std::string out;
    pack_into(out, [&](TextPacker &packer) { packer.pack_bin(static_cast<uint32_t>(bytes.size())); });
    return assign(std::move(out.append(bytes)));
}

Code Value::set_nil() {
    return type_.kind == TypeKind::optional || is_untyped() ? assign(std::string(kPackedNil)) : unfit("nil");
}

Code Value::set_packed(std::string_view packed) {
    const Status valid = check_value(bytes_in(packed));
    if (!valid.ok()) {
        return fail(valid.code(), printable(valid.message()));
    }
    assign(std::string(packed));
    open_records(true);
    return document_.errors_.status().code();
}

// ---- Document

Document::Document(const contract::Schema &schema, FirstError &errors, Bytes payload)
    : schema_(schema), errors_(errors) {
    values_.emplace_back(*this, schema.type, nullptr, "",
                         payload.empty() ? blank_of(schema, schema.type) : std::string(text_in(payload)));
}

Value &Document::content() {
    const bool has_value =
        schema_.type.kind == TypeKind::record && root().count() == 1 && equal_folded(root().parts_[0]->name_, "value");
    return has_value ? *root().parts_[0] : root();
}

void Document::reset() { root().assign(blank_of(schema_, schema_.type)); }

// The content is the first part that was opened.
void Document::renew_content() {
    Value &kept = content();
    kept.is_missing_ = true;
    kept.assign(blank_of(schema_, kept.type_));
    while (&values_.back() != &kept) {
        values_.pop_back();
    }
    has_changed_ = false;
}

const std::string &Document::payload() {
    if (schema_.type.kind == TypeKind::record && root().open(Value::Shape::record)) {
        root().is_edited_ = true;
    }
    return root().packed();
}

Status Document::check() { return check_payload(schema_, bytes_in(payload())); }

}  // namespace motet::classes
