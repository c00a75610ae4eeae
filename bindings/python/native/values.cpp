// The loops over the values of a message that would be too slow in Python. _native.pyi describes the functions.
#include "direct.h"

#include <cstdint>
#include <utility>

namespace motet::python {

// Remembers the last type, because most collections have only one.
static bool has_type(PyObject *value, PyObject *types, PyTypeObject *&last) {
    return std::exchange(last, Py_TYPE(value)) == Py_TYPE(value) ||
           PySet_Contains(types, reinterpret_cast<PyObject *>(last)) == 1;
}

static bool have_types(PyObject *items, PyObject *types) {
    PyTypeObject *last = nullptr;
    for (Py_ssize_t i = 0, size = PyList_Size(items); i < size; ++i) {
        if (!has_type(PyList_GetItem(items, i), types, last)) {
            return false;
        }
    }
    return true;
}

static bool has_entries(PyObject *map, PyObject *types) {
    PyObject *key_types = PyTuple_GetItem(types, 0), *item_types = PyTuple_GetItem(types, 1), *key, *item;
    if (!item_types || !PyDict_CheckExact(map)) {
        return false;
    }
    PyTypeObject *last_key = nullptr, *last_item = nullptr;
    for (Py_ssize_t position = 0; PyDict_Next(map, &position, &key, &item);) {
        if (!has_type(key, key_types, last_key) || !has_type(item, item_types, last_item)) {
            return false;
        }
    }
    return PyDict_Contains(map, constants.tag) == 0;
}

// The engine has limited the depth of the value.
static bool is_plain(PyObject *value) {
    if (PyList_CheckExact(value)) {
        for (Py_ssize_t i = 0, size = PyList_Size(value); i < size; ++i) {
            if (!is_plain(PyList_GetItem(value, i))) {
                return false;
            }
        }
        return true;
    }
    if (PyDict_CheckExact(value)) {
        PyObject *key, *item;
        for (Py_ssize_t position = 0; PyDict_Next(value, &position, &key, &item);) {
            if (!is_plain(key) || !is_plain(item)) {
                return false;
            }
        }
        return PyDict_Contains(value, constants.tag) == 0;
    }
    return PyUnicode_CheckExact(value) || PyLong_CheckExact(value) || PyFloat_CheckExact(value) || value == Py_None ||
           PyBool_Check(value) || PyBytes_CheckExact(value);
}

namespace {

// The layouts that the DLPack standard defines.
struct Tensor {
    char *data;
    int32_t device_type, device;
    int32_t rank;
    uint8_t code, bits;
    uint16_t lanes;
    int64_t *shape;
    int64_t *strides;  // in elements; nullptr: C order
    uint64_t offset;
};

struct VersionedTensor {
    uint32_t major, minor;
    void *owner, *deleter;
    uint64_t flags;
    Tensor tensor;
};

}  // namespace

static const Tensor *tensor_of(PyObject *capsule) {
    if (!PyCapsule_IsValid(capsule, "dltensor_versioned")) {
        return static_cast<Tensor *>(PyCapsule_GetPointer(capsule, "dltensor"));
    }
    const auto *versioned = static_cast<VersionedTensor *>(PyCapsule_GetPointer(capsule, "dltensor_versioned"));
    if (versioned->major != 1) {
        PyErr_Format(PyExc_ValueError, "version 1 of DLPack is expected, not %u", versioned->major);
        return nullptr;
    }
    return &versioned->tensor;
}

// The capsule keeps the tensor, and frees it.
static Object copy_dlpack(PyObject *capsule) {
    constexpr int kHighestRank = 32;
    constexpr int32_t kCpu = 1, kCudaHost = 3;
    const Tensor *tensor = tensor_of(capsule);
    if (!tensor) {
        return Object();
    }
    if (tensor->device_type != kCpu && tensor->device_type != kCudaHost) {
        return Object(PyErr_Format(PyExc_ValueError, "the array is on another device: copy it to the CPU first"));
    }
    if (tensor->rank < 0 || tensor->rank > kHighestRank || tensor->lanes != 1 || tensor->bits % 8 != 0) {
        return Object(PyErr_Format(PyExc_ValueError, "an array of rank 32 or less, of whole bytes, is expected"));
    }
    Py_ssize_t shape[kHighestRank], strides[kHighestRank];
    Py_buffer view = {};
    view.buf = tensor->data + tensor->offset;
    view.len = view.itemsize = tensor->bits / 8;
    view.ndim = tensor->rank;
    view.shape = shape;
    view.strides = strides;
    const Object lengths(PyTuple_New(tensor->rank));
    for (int i = tensor->rank - 1; lengths && i >= 0; --i) {
        shape[i] = tensor->shape[i];
        strides[i] = tensor->strides ? tensor->strides[i] * view.itemsize : view.len;
        if (shape[i] < 0 || __builtin_mul_overflow(view.len, shape[i], &view.len)) {
            return Object(PyErr_NoMemory());
        }
        PyTuple_SetItem(lengths.get(), i, PyLong_FromSsize_t(shape[i]));
    }
    const Object data(lengths ? PyBytes_FromStringAndSize(nullptr, view.len) : nullptr);
    if (!data || (view.len > 0 && PyBuffer_ToContiguous(PyBytes_AsString(data.get()), &view, view.len, 'C') < 0)) {
        return Object();
    }
    return Object(Py_BuildValue("iiOO", tensor->code, tensor->bits, lengths.get(), data.get()));
}

template <bool kTest(PyObject *, PyObject *)> static PyMethodDef test_of_two(const char *name) {
    PyObject *(*entry)(PyObject *, PyObject *const *, Py_ssize_t) = [](PyObject *, PyObject *const *arguments,
                                                                       Py_ssize_t count) {
        if (count != 2) {
            return PyErr_Format(PyExc_TypeError, "2 arguments are expected, not %zd", count);
        }
        const bool holds = kTest(arguments[0], arguments[1]);
        return PyErr_Occurred() ? nullptr : boolean(holds).release();
    };
    return {name, reinterpret_cast<PyCFunction>(entry), METH_FASTCALL, nullptr};
}

bool add_value_functions(PyObject *module) {
    static PyMethodDef functions[] = {
        test_of_two<have_types>("have_types"),
        test_of_two<has_entries>("has_entries"),
        {"is_plain", [](PyObject *, PyObject *value) { return boolean(is_plain(value)).release(); }, METH_O, nullptr},
        {"copy_dlpack", [](PyObject *, PyObject *capsule) { return copy_dlpack(capsule).release(); }, METH_O, nullptr},
        {}};
    return PyModule_AddFunctions(module, functions) == 0;
}

}  // namespace motet::python
