// Encodes and decodes messages that are plain dataclasses, without a dict for each object in between.
//
// Knows: MessagePack, and the layouts of _messages/forms.py. Must never know: the rules for values. A value that is not
// exactly of a class that its layout names goes through the functions of its form, which have those rules. After any
// error, the caller converts the whole message again with the forms alone, because they can name the place.
#include <bit>
#include <cstdint>
#include <new>
#include <string>
#include <string_view>
#include <type_traits>  // msgpack-cxx 4 does not include it itself

#include <msgpack/pack.hpp>

#include "direct.h"

namespace motet::python {

namespace {

constexpr int kMostDepth = 64;

// The first bytes of values. Those of one kind follow each other, from the narrowest to the widest.
enum Head : uint8_t {
    kFixMap = 0x80,
    kFixArray = 0x90,
    kFixText = 0xa0,
    kNil = 0xc0,
    kFalse = 0xc2,
    kTrue = 0xc3,
    kBinary8 = 0xc4,
    kExtension8 = 0xc7,
    kFloat32 = 0xca,
    kFloat64 = 0xcb,
    kUnsigned8 = 0xcc,
    kSigned8 = 0xd0,
    kFixExtension1 = 0xd4,
    kText8 = 0xd9,
    kArray16 = 0xdc,
    kMap16 = 0xde,
    kFixNegative = 0xe0,
};

// The places in the tuple of a layout.
enum Place { kParts, kReadAsItIs, kRead, kWrittenAsItIs, kWrite };

// The parts of a dataclass are its class, and then a tuple with these places for each field.
enum FieldPlace { kAttribute, kName, kLayout };

PyObject *class_of(PyObject *value) { return reinterpret_cast<PyObject *>(Py_TYPE(value)); }

// Returns the value itself if its class is in the set at this place, and otherwise the result of the function behind
// it.
Object convert(Object value, PyObject *layout, Place as_it_is) {
    return !value || PySet_Contains(PyTuple_GetItem(layout, as_it_is), class_of(value.get())) == 1
               ? std::move(value)
               : call(PyTuple_GetItem(layout, as_it_is + 1), value.get());
}

// The data is nullptr for a text with a lone surrogate.
std::string_view utf8_of(PyObject *text) {
    Py_ssize_t size = 0;
    const char *data = PyUnicode_AsUTF8AndSize(text, &size);
    return {data, data ? static_cast<size_t>(size) : 0};
}

std::string_view bytes_of(PyObject *bytes) {
    return {PyBytes_AsString(bytes), static_cast<size_t>(PyBytes_Size(bytes))};
}

// Each function returns false if the value cannot be written here. An exception can then be set. A depth is the number
// of lists and maps around a value.
class Writer {
  public:
    Writer(PyObject *extension, bool is_stored) : extension_(extension), is_stored_(is_stored) {
        output_.bytes.reserve(256);
    }

    const std::string &bytes() const { return output_.bytes; }

    bool write(PyObject *value, PyObject *layout, int depth) {
        PyObject *parts = PyTuple_GetItem(layout, kParts);
        if (PyList_CheckExact(parts) && PyList_GetItem(parts, 0) == class_of(value) &&
            !(is_stored_ && depth > 0 && has_other_attributes(value, PyList_Size(parts) - 1))) {
            return write_fields(value, parts, depth);
        }
        if (PyTuple_CheckExact(parts) && PyTuple_GetItem(parts, 0) == class_of(value)) {
            return write_items(value, PyTuple_GetItem(parts, 1), depth);
        }
        const Object plain = convert(Object::share(value), layout, kWrittenAsItIs);
        return plain && write_plain(plain.get(), depth);
    }

  private:
    struct Output {
        std::string bytes;
        void write(const char *data, size_t size) { bytes.append(data, size); }
    };
    using Packer = msgpack::packer<Output>;

    static bool is_sequence(PyObject *value) { return PyList_CheckExact(value) || PyTuple_CheckExact(value); }

    static bool has_other_attributes(PyObject *record, Py_ssize_t fields) {
        constexpr unsigned long kHasDict = 1UL << 4;  // Py_TPFLAGS_MANAGED_DICT, which the limited API lacks
        if ((PyType_GetFlags(Py_TYPE(record)) & kHasDict) == 0) {
            return false;
        }
        const Object attributes(PyObject_GenericGetDict(record, nullptr));
        return attributes && PyDict_Size(attributes.get()) != fields;
    }

    bool write_fields(PyObject *value, PyObject *parts, int depth) {
        const Py_ssize_t end = PyList_Size(parts);
        bool is_written = open_map(end - 1, depth);
        for (Py_ssize_t i = 1; is_written && i < end; ++i) {
            PyObject *field = PyList_GetItem(parts, i);
            const Object item(PyObject_GetAttr(value, PyTuple_GetItem(field, kAttribute)));
            is_written = item && write_text(PyTuple_GetItem(field, kName)) &&
                         write(item.get(), PyTuple_GetItem(field, kLayout), depth + 1);
        }
        return is_written;
    }

    // layout: nullptr for plain values. Each call of Python lets another thread change the list, so items are held.
    bool write_items(PyObject *items, PyObject *layout, int depth) {
        const Py_ssize_t size = PyObject_Size(items);
        const auto item_at = PyList_CheckExact(items) ? PyList_GetItem : PyTuple_GetItem;
        bool is_written = open_list(size, depth);
        for (Py_ssize_t i = 0; is_written && i < size; ++i) {
            const Object item = Object::share(item_at(items, i));
            is_written = item && (layout ? write(item.get(), layout, depth + 1) : write_plain(item.get(), depth + 1));
        }
        return is_written;
    }

    bool write_entries(PyObject *map, int depth) {
        Py_ssize_t left = PyDict_Size(map);
        bool is_written = open_map(left, depth);
        PyObject *key, *item;
        for (Py_ssize_t position = 0; is_written && PyDict_Next(map, &position, &key, &item); --left) {
            const Object held[] = {Object::share(key), Object::share(item)};
            is_written = left > 0 && write_plain(key, depth + 1) && write_plain(item, depth + 1);
        }
        return is_written && left == 0;
    }

    bool write_plain(PyObject *value, int depth) {
        if (PyUnicode_CheckExact(value)) {
            return write_text(value);
        }
        if (PyLong_CheckExact(value)) {
            return write_integer(value);
        }
        if (PyFloat_CheckExact(value)) {
            return write_float(PyFloat_AsDouble(value));
        }
        if (value == Py_None || PyBool_Check(value)) {
            value == Py_None ? packer_.pack_nil() : value == Py_True ? packer_.pack_true() : packer_.pack_false();
            return true;
        }
        if (PyBytes_CheckExact(value)) {
            return write_bytes(bytes_of(value), &Packer::pack_bin);
        }
        if (is_sequence(value)) {
            return write_items(value, nullptr, depth);
        }
        return PyDict_CheckExact(value) ? write_entries(value, depth) : write_extension(value);
    }

    bool write_text(PyObject *value) { return write_bytes(utf8_of(value), &Packer::pack_str); }

    bool write_bytes(std::string_view bytes, Packer &(Packer::*pack_head)(uint32_t)) {
        if (!bytes.data() || bytes.size() > UINT32_MAX) {
            return false;
        }
        (packer_.*pack_head)(static_cast<uint32_t>(bytes.size()));
        output_.bytes += bytes;
        return true;
    }

    bool write_integer(PyObject *value) {
        int overflow = 0;
        const int64_t number = PyLong_AsLongLongAndOverflow(value, &overflow);
        overflow == 0 ? packer_.pack_int64(number) : packer_.pack_uint64(PyLong_AsUnsignedLongLong(value));
        return overflow == 0 || !PyErr_Occurred();
    }

    // packer::pack_double() of msgpack-cxx 6.1.1 would write 1.0 as an integer.
    bool write_float(double value) {
        const size_t head = output_.bytes.size();
        packer_.pack_fix_uint64(std::bit_cast<uint64_t>(value));
        output_.bytes[head] = static_cast<char>(kFloat64);
        return true;
    }

    bool write_extension(PyObject *value) {
        const Object pair = call(extension_, value);
        int code = 0;
        PyObject *data = nullptr;
        if (!pair || pair.get() == Py_None || !PyArg_ParseTuple(pair.get(), "iS", &code, &data) ||
            bytes_of(data).size() > UINT32_MAX) {
            return false;
        }
        packer_.pack_ext(bytes_of(data).size(), static_cast<int8_t>(code));
        output_.bytes += bytes_of(data);
        return true;
    }

    bool open_list(Py_ssize_t count, int depth) {
        packer_.pack_array(static_cast<uint32_t>(count));
        return depth < kMostDepth && count <= UINT32_MAX;
    }

    bool open_map(Py_ssize_t count, int depth) {
        packer_.pack_map(static_cast<uint32_t>(count));
        return depth < kMostDepth && count <= UINT32_MAX;
    }

    PyObject *extension_;
    bool is_stored_;
    Output output_;
    Packer packer_{output_};
};

// Whether two names are equal without case, '_' and '-'.
bool are_same_name(std::string_view first, std::string_view second) {
    const auto next = [](std::string_view &name) -> int {
        while (!name.empty()) {
            const auto letter = static_cast<unsigned char>(name.front());
            name.remove_prefix(1);
            if (letter != '_' && letter != '-') {
                return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
            }
        }
        return -1;
    };
    if (first == second) {
        return true;
    }
    for (int letter = next(first); letter == next(second); letter = next(first)) {
        if (letter < 0) {
            return true;
        }
    }
    return false;
}

// Reads a payload that motet_msgpack_check() has accepted. So all its sizes are true, and its depth is limited.
// Each function returns nothing after an exception.
class Reader {
  public:
    Reader(const uint8_t *payload, PyObject *extension) : at_(payload), extension_(extension) {}

    Object read(PyObject *layout) {
        PyObject *parts = PyTuple_GetItem(layout, kParts);
        const uint8_t *begin = at_;
        if (PyList_CheckExact(parts) && take_count(kFixMap, kMap16) == PyList_Size(parts) - 1) {
            if (Object made = read_fields(parts); made.get() != Py_None) {
                return made;
            }
        } else if (const Py_ssize_t size = PyTuple_CheckExact(parts) ? take_count(kFixArray, kArray16) : -1;
                   size >= 0) {
            Object items = read_items(size, PyTuple_GetItem(parts, 1));
            const bool is_list = PyTuple_GetItem(parts, 0) == reinterpret_cast<PyObject *>(&PyList_Type);
            return !items || is_list ? std::move(items) : Object(PyList_AsTuple(items.get()));
        }
        at_ = begin;
        return convert(read_plain(), layout, kReadAsItIs);
    }

  private:
    // Returns None unless the keys are the fields in their order. The constructor would only store them.
    Object read_fields(PyObject *parts) {
        auto *type = reinterpret_cast<PyTypeObject *>(PyList_GetItem(parts, 0));
        const auto create = reinterpret_cast<newfunc>(PyType_GetSlot(type, Py_tp_new));
        const Object no_arguments(PyTuple_New(0));
        Object made(no_arguments ? create(type, no_arguments.get(), nullptr) : nullptr);
        for (Py_ssize_t i = 1, end = PyList_Size(parts); made && i < end; ++i) {
            PyObject *field = PyList_GetItem(parts, i);
            const Py_ssize_t size = take_text_size();
            if (size < 0 ||
                !are_same_name({take(size), static_cast<size_t>(size)}, utf8_of(PyTuple_GetItem(field, kName)))) {
                return none();
            }
            const Object item = read(PyTuple_GetItem(field, kLayout));
            if (!item || PyObject_GenericSetAttr(made.get(), PyTuple_GetItem(field, kAttribute), item.get()) < 0) {
                return Object();
            }
        }
        return made;
    }

    // layout: nullptr for plain values. The list never has gaps, because the code that runs meanwhile could find it.
    Object read_items(Py_ssize_t size, PyObject *layout) {
        Object items(PyList_New(0));
        for (; items && size > 0; --size) {
            const Object item = layout ? read(layout) : read_plain();
            if (!item || PyList_Append(items.get(), item.get()) < 0) {
                return Object();
            }
        }
        return items;
    }

    Object read_entries(Py_ssize_t size) {
        Object map(PyDict_New());
        for (; map && size > 0; --size) {
            const Object key = read_plain();
            const Object item = key ? read_plain() : Object();
            if (!item || PyDict_SetItem(map.get(), key.get(), item.get()) < 0) {
                return Object();
            }
        }
        return map;
    }

    Object read_plain() {
        if (*at_ < kFixMap || *at_ >= kFixNegative) {
            return Object(PyLong_FromLong(static_cast<int8_t>(*at_++)));
        }
        if (const Py_ssize_t size = take_text_size(); size >= 0) {
            return Object(PyUnicode_DecodeUTF8(take(size), size, nullptr));
        }
        if (const Py_ssize_t size = take_count(kFixArray, kArray16); size >= 0) {
            return read_items(size, nullptr);
        }
        if (const Py_ssize_t size = take_count(kFixMap, kMap16); size >= 0) {
            return read_entries(size);
        }
        const uint8_t head = *at_++;
        if (head >= kFixExtension1) {
            return read_extension(1 << (head - kFixExtension1));
        }
        if (head >= kSigned8) {
            const int width = head - kSigned8, unused = 64 - (8 << width);
            return Object(PyLong_FromLongLong(static_cast<int64_t>(take_number(width) << unused) >> unused));
        }
        if (head >= kUnsigned8) {
            return Object(PyLong_FromUnsignedLongLong(take_number(head - kUnsigned8)));
        }
        if (head >= kFloat32) {
            return Object(PyFloat_FromDouble(head == kFloat64
                                                 ? std::bit_cast<double>(take_number(3))
                                                 : std::bit_cast<float>(static_cast<uint32_t>(take_number(2)))));
        }
        if (head >= kExtension8) {
            return read_extension(take_size(head - kExtension8));
        }
        if (head >= kBinary8) {
            const Py_ssize_t size = take_size(head - kBinary8);
            return Object(PyBytes_FromStringAndSize(take(size), size));
        }
        return head == kNil ? none() : boolean(head == kTrue);
    }

    Object read_extension(Py_ssize_t size) {
        const Object code(PyLong_FromLong(static_cast<int8_t>(*at_++)));
        const Object data(PyBytes_FromStringAndSize(take(size), size));
        return code && data ? call(extension_, code.get(), data.get()) : Object();
    }

    // These two return -1, and take nothing, if the next value is of another kind.
    Py_ssize_t take_count(Head fixed, Head wide) {
        const uint8_t head = *at_;
        if (head >= fixed && head < fixed + 16) {
            return *at_++ - fixed;
        }
        return head == wide || head == wide + 1 ? take_size(*at_++ - wide + 1) : -1;
    }

    Py_ssize_t take_text_size() {
        const uint8_t head = *at_;
        if (head >= kFixText && head < kNil) {
            return *at_++ - kFixText;
        }
        return head >= kText8 && head < kArray16 ? take_size(*at_++ - kText8) : -1;
    }

    Py_ssize_t take_size(int width) { return static_cast<Py_ssize_t>(take_number(width)); }

    // width: 0 to 3, for 1, 2, 4 or 8 bytes.
    uint64_t take_number(int width) {
        uint64_t number = 0;
        for (int left = 1 << width; left > 0; --left) {
            number = number << 8 | *at_++;
        }
        return number;
    }

    const char *take(Py_ssize_t size) { return reinterpret_cast<const char *>(std::exchange(at_, at_ + size)); }

    const uint8_t *at_;
    PyObject *extension_;
};

template <bool kIsStored> Object pack(PyObject *message, PyObject *layout, PyObject *extension) {
    try {
        Writer writer(extension, kIsStored);
        const std::string &bytes = writer.bytes();
        return Object(writer.write(message, layout, 0)
                          ? PyBytes_FromStringAndSize(bytes.data(), static_cast<Py_ssize_t>(bytes.size()))
                          : nullptr);
    } catch (const std::bad_alloc &) {
        return Object();
    }
}

Object unpack_message(PyObject *payload, PyObject *layout, PyObject *extension) {
    if (!PyBytes_CheckExact(payload) || PyBytes_Size(payload) == 0) {
        return Object();
    }
    const auto *data = reinterpret_cast<const uint8_t *>(PyBytes_AsString(payload));
    if (motet_error_t *error = motet_msgpack_check(data, bytes_of(payload).size())) {
        motet_error_free(error);
        return Object();
    }
    return Reader(data, extension).read(layout);
}

// Turns each failure into None, except one such as KeyboardInterrupt.
template <Object kConvert(PyObject *, PyObject *, PyObject *)> PyMethodDef attempt(const char *name) {
    PyObject *(*entry)(PyObject *, PyObject *const *, Py_ssize_t) = [](PyObject *, PyObject *const *arguments,
                                                                       Py_ssize_t count) {
        if (count != 3 || !PyTuple_CheckExact(arguments[1])) {
            return PyErr_Format(PyExc_TypeError, "a value, its layout and a function are expected");
        }
        Object result = kConvert(arguments[0], arguments[1], arguments[2]);
        if (!result && (!PyErr_Occurred() || PyErr_ExceptionMatches(PyExc_Exception))) {
            PyErr_Clear();
            result = none();
        }
        return result.release();
    };
    return {name, reinterpret_cast<PyCFunction>(entry), METH_FASTCALL, nullptr};
}

}  // namespace

bool add_codec_functions(PyObject *module) {
    static PyMethodDef functions[] = {attempt<pack<false>>("pack_message"),
                                      attempt<pack<true>>("pack_stored"),
                                      attempt<unpack_message>("unpack_message"),
                                      {}};
    return PyModule_AddFunctions(module, functions) == 0;
}

}  // namespace motet::python
