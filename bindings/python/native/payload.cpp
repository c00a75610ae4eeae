// Large payloads as read-only memoryviews, which keep the payload of the engine. _native.pyi describes the functions.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "direct.h"

namespace motet::python {

namespace {

struct Payload {
    PyObject head;
    motet_payload_t *payload;
    size_t size;
};

PyTypeObject *payload_class = nullptr;

struct ReleaseBuffer {
    void operator()(Py_buffer *buffer) const { PyBuffer_Release(buffer); }
};

int get_payload_buffer(PyObject *self, Py_buffer *view, int flags) {
    const auto *own = reinterpret_cast<Payload *>(self);
    return PyBuffer_FillInfo(view, self, motet_payload_data(own->payload), static_cast<Py_ssize_t>(own->size), 1,
                             flags);
}

void destroy_payload(PyObject *self) {
    PyTypeObject *type = Py_TYPE(self);
    motet_payload_free(reinterpret_cast<Payload *>(self)->payload);
    PyObject_Free(self);
    Py_DECREF(type);
}

// Takes the payload; nullptr: there was no memory for it.
Object view_of(motet_payload_t *payload, size_t size) {
    const Object owner(payload ? PyType_GenericAlloc(payload_class, 0) : PyErr_NoMemory());
    if (!owner) {
        motet_payload_free(payload);
        return Object();
    }
    reinterpret_cast<Payload *>(owner.get())->payload = payload;
    reinterpret_cast<Payload *>(owner.get())->size = size;
    return Object(PyMemoryView_FromObject(owner.get()));
}

// Calls each with the bytes of all items of a list. Returns false after an exception.
template <class Each> bool for_each_part(PyObject *parts, Each each) {
    for (Py_ssize_t i = 0; i < PyList_Size(parts); ++i) {
        Py_buffer part;
        if (PyObject_GetBuffer(PyList_GetItem(parts, i), &part, PyBUF_SIMPLE) < 0) {
            return false;
        }
        const std::unique_ptr<Py_buffer, ReleaseBuffer> release(&part);
        each(static_cast<const uint8_t *>(part.buf), static_cast<size_t>(part.len));
    }
    return !PyErr_Occurred();
}

Object join_payload(PyObject *parts) {
    size_t size = 0;
    if (!for_each_part(parts, [&](const uint8_t *, size_t more) { size += more; })) {
        return Object();
    }
    motet_payload_t *payload = motet_payload_new(size);
    if (!payload) {
        return none();
    }
    uint8_t *at = motet_payload_data(payload);
    Object view = view_of(payload, size);
    const auto append = [&](const uint8_t *data, size_t more) { at = std::copy_n(data, more, at); };
    return view && for_each_part(parts, append) ? std::move(view) : Object();
}

Object large_arrays(PyObject *payload) {
    Py_buffer bytes;
    if (PyObject_GetBuffer(payload, &bytes, PyBUF_SIMPLE) < 0) {
        return Object();
    }
    const std::unique_ptr<Py_buffer, ReleaseBuffer> release(&bytes);
    const auto size = static_cast<size_t>(bytes.len);
    std::vector<uint64_t> numbers(size / MOTET_LARGE_ARRAY * 2);
    const int64_t count =
        motet_payload_arrays(static_cast<const uint8_t *>(bytes.buf), size, numbers.data(), numbers.size());
    Object list(PyList_New(0));
    for (size_t i = 0; list && static_cast<int64_t>(i) < count; i += 2) {
        const Object pair(Py_BuildValue("(KK)", static_cast<unsigned long long>(numbers[i]),
                                        static_cast<unsigned long long>(numbers[i + 1])));
        if (!pair || PyList_Append(list.get(), pair.get()) < 0) {
            return Object();
        }
    }
    return list;
}

}  // namespace

PyObject *view_payload(const uint8_t *data, size_t size) {
    return view_of(motet_payload_retain(data, size), size).release();
}

bool add_payload_functions(PyObject *module) {
    static PyMethodDef functions[] = {
        {"join_payload", [](PyObject *, PyObject *parts) { return join_payload(parts).release(); }, METH_O, nullptr},
        {"large_arrays", [](PyObject *, PyObject *data) { return large_arrays(data).release(); }, METH_O, nullptr},
        {}};
    PyType_Slot slots[] = {{Py_bf_getbuffer, reinterpret_cast<void *>(get_payload_buffer)},
                           {Py_tp_dealloc, reinterpret_cast<void *>(destroy_payload)},
                           {0, nullptr}};
    PyType_Spec spec = {"motet._native.Payload", sizeof(Payload), 0,
                        Py_TPFLAGS_DEFAULT | Py_TPFLAGS_DISALLOW_INSTANTIATION, slots};
    payload_class = payload_class ? payload_class : reinterpret_cast<PyTypeObject *>(PyType_FromSpec(&spec));
    return payload_class && PyModule_AddFunctions(module, functions) == 0;
}

}  // namespace motet::python
