#include "capi/src/value.h"

#include "capi/src/guard.h"

using motet::classes::Value;
using namespace motet::capi;

namespace {

// A method that has run out of memory must not go on as if its value had been read or set.
template <typename Result, typename Use>
Result on_value(const motet_value_t *handle, Result otherwise, const Use &use) {
    Value *value = to_value(handle);
    try {
        return value == nullptr ? otherwise : use(*value);
    } catch (...) {
        value->note(motet::Status(Code::NO_MEMORY));
        return otherwise;
    }
}

template <typename Result, typename Read>
Result read_part(const motet_value_t *handle, const char *name, Result otherwise, const Read &read) {
    return on_value(handle, otherwise, [&](Value &value) -> Result {
        Value *part = name == nullptr ? &value : value.find(name);
        return part == nullptr ? otherwise : read(*part);
    });
}

template <typename Set> int32_t set_part(motet_value_t *handle, const char *name, const Set &set) {
    const Code otherwise = handle == nullptr ? Code::INVALID : Code::NO_MEMORY;
    return static_cast<int32_t>(on_value(handle, otherwise, [&](Value &value) {
        Value *part = name == nullptr ? &value : value.place_for(name);
        return part == nullptr ? Code::NOT_FOUND : set(*part);
    }));
}

const uint8_t *give_with_size(std::string_view bytes, size_t *size) {
    if (size != nullptr) {
        *size = bytes.size();
    }
    return reinterpret_cast<const uint8_t *>(bytes.empty() ? "" : bytes.data());
}

template <typename Set> int32_t set_from_bytes(motet_value_t *handle, const char *name, motet::Bytes bytes, Set set) {
    return set_part(handle, name, [&](Value &part) {
        return bytes.data() == nullptr && !bytes.empty() ? part.fail(Code::INVALID, "data is NULL")
                                                         : (part.*set)(motet::classes::text_in(bytes));
    });
}

}  // namespace

const char *motet_value_type(const motet_value_t *value, const char *name) {
    return read_part(value, name, "", [](Value &part) { return part.type_name(); });
}

int64_t motet_value_int(const motet_value_t *value, const char *name) {
    return read_part(value, name, int64_t{0}, [](Value &part) { return part.integer(); });
}

uint64_t motet_value_uint(const motet_value_t *value, const char *name) {
    return read_part(value, name, uint64_t{0}, [](Value &part) { return part.natural(); });
}

double motet_value_float(const motet_value_t *value, const char *name) {
    return read_part(value, name, 0.0, [](Value &part) { return part.real(); });
}

const char *motet_value_text(const motet_value_t *value, const char *name) {
    return read_part(value, name, "", [](Value &part) { return part.text(); });
}

const uint8_t *motet_value_bytes(const motet_value_t *value, const char *name, size_t *size) {
    return give_with_size(read_part(value, name, std::string_view(), [](Value &part) { return part.bytes(); }), size);
}

int32_t motet_value_has(const motet_value_t *value, const char *name) {
    return read_part(value, name, 0, [](Value &part) { return part.is_nil() ? 0 : 1; });
}

int32_t motet_value_set_int(motet_value_t *value, const char *name, int64_t number) {
    return set_part(value, name, [&](Value &part) { return part.set_integer(number); });
}

int32_t motet_value_set_uint(motet_value_t *value, const char *name, uint64_t number) {
    return set_part(value, name, [&](Value &part) { return part.set_natural(number); });
}

int32_t motet_value_set_float(motet_value_t *value, const char *name, double number) {
    return set_part(value, name, [&](Value &part) { return part.set_real(number); });
}

int32_t motet_value_set_text(motet_value_t *value, const char *name, const char *text) {
    return set_part(value, name, [&](Value &part) { return text == nullptr ? part.set_nil() : part.set_text(text); });
}

int32_t motet_value_set_bytes(motet_value_t *value, const char *name, const uint8_t *data, size_t size) {
    return set_from_bytes(value, name, {data, size}, &Value::set_bytes);
}

int32_t motet_value_set(motet_value_t *value, const char *name, const motet_value_t *from) {
    return set_part(value, name, [source = to_value(from)](Value &part) {
        return source == nullptr || source->is_nil() ? part.set_nil() : part.set_packed(source->whole());
    });
}

const motet_value_t *motet_value_part(const motet_value_t *value, const char *name) {
    return motet_value_edit(to_handle(to_value(value)), name);
}

motet_value_t *motet_value_edit(motet_value_t *value, const char *name) {
    return to_handle(
        on_value<Value *>(value, nullptr, [&](Value &whole) { return name == nullptr ? &whole : whole.part(name); }));
}

size_t motet_value_count(const motet_value_t *value) {
    return on_value(value, size_t{0}, [](Value &whole) { return whole.count(); });
}

const motet_value_t *motet_value_at(const motet_value_t *value, size_t index) {
    return motet_value_edit_at(to_handle(to_value(value)), index);
}

motet_value_t *motet_value_edit_at(motet_value_t *value, size_t index) {
    return to_handle(on_value<Value *>(value, nullptr, [&](Value &whole) { return whole.at(index); }));
}

const char *motet_value_name(const motet_value_t *part) {
    return part == nullptr ? "" : to_value(part)->name().c_str();
}

motet_value_t *motet_value_add(motet_value_t *collection, const char *key) {
    return to_handle(on_value<Value *>(
        collection, nullptr, [&](Value &whole) { return key == nullptr ? whole.add(std::nullopt) : whole.add(key); }));
}

int32_t motet_value_remove(motet_value_t *collection, const motet_value_t *part) {
    return set_part(collection, nullptr, [&](Value &whole) { return whole.remove(to_value(part)); });
}

const uint8_t *motet_value_msgpack(const motet_value_t *value, size_t *size) {
    const auto packed = [](Value &own) { return std::string_view(own.whole()); };
    return give_with_size(on_value(value, std::string_view(), packed), size);
}

int32_t motet_value_set_msgpack(motet_value_t *value, const uint8_t *data, size_t size) {
    return set_from_bytes(value, nullptr, {data, size}, &Value::set_packed);
}
