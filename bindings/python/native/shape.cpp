#include "direct.h"

namespace motet::python {

namespace {

// Compares the values of one message with their shapes, and adds up their sizes. _shapes.py describes shapes.
class ShapeCheck {
  public:
    explicit ShapeCheck(SchedulerBase &scheduler) : scheduler_(scheduler) {}

    // A value that contains itself ends at the limit of the depth.
    bool fits(PyObject *value, PyObject *shape, int depth) {
        PyObject *parts = PyDict_GetItemWithError(shape, reinterpret_cast<PyObject *>(Py_TYPE(value)));
        if (!parts || depth > kDeepest || !count(kBytesOfValue)) {
            return false;
        }
        if (parts == Py_None) {
            return fits_simple(value);
        }
        if (PyList_CheckExact(parts)) {
            return fits_fields(value, parts, depth + 1);
        }
        if (PyDict_CheckExact(parts)) {
            return fits_items(
                value, [parts](Py_ssize_t) { return parts; }, depth + 1);
        }
        if (PyFrozenSet_CheckExact(parts)) {
            return PySet_Contains(parts, value) == 1 && fits_simple(value);
        }
        if (!PyTuple_CheckExact(parts)) {
            PyObject *handle = RefBase::from(value)->handle;
            return handle && scheduler_.cell_of(handle);
        }
        if (PyDict_CheckExact(value)) {
            return fits_entries(value, parts, depth + 1);
        }
        return PyTuple_Size(value) == PyTuple_Size(parts) &&
               fits_items(
                   value, [parts](Py_ssize_t index) { return PyTuple_GetItem(parts, index); }, depth + 1);
    }

    // fields: a name and its shape, for one field after the other.
    bool fits_fields(PyObject *value, PyObject *fields, int depth) {
        for (Py_ssize_t i = 0, size = PyList_Size(fields); i < size; i += 2) {
            const Object field(PyObject_GetAttr(value, PyList_GetItem(fields, i)));
            if (!field || !fits(field.get(), PyList_GetItem(fields, i + 1), depth)) {
                return false;
            }
        }
        return true;
    }

  private:
    static constexpr int kDeepest = 16;
    static constexpr Py_ssize_t kBytesOfValue = 8;

    bool count(Py_ssize_t bytes) { return (size_ += bytes) < MOTET_DIRECT_SIZE; }

    bool fits_simple(PyObject *value) {
        if (PyLong_CheckExact(value)) {
            int overflow;
            PyLong_AsLongLongAndOverflow(value, &overflow);
            return overflow == 0;
        }
        if (PyUnicode_CheckExact(value)) {  // a lone surrogate has no UTF-8
            Py_ssize_t size;
            return PyUnicode_GetLength(value) < MOTET_DIRECT_SIZE && PyUnicode_AsUTF8AndSize(value, &size) &&
                   count(size);
        }
        return !PyBytes_CheckExact(value) || count(PyBytes_Size(value));
    }

    bool fits_items(PyObject *collection, auto shape_at, int depth) {
        const Object items(PyObject_GetIter(collection));
        for (Py_ssize_t index = 0; items; ++index) {
            const Object item(PyIter_Next(items.get()));
            if (!item) {
                return !PyErr_Occurred();
            }
            if (!fits(item.get(), shape_at(index), depth)) {
                break;
            }
        }
        return false;
    }

    bool fits_entries(PyObject *map, PyObject *shapes, int depth) {
        PyObject *key, *item;
        for (Py_ssize_t position = 0; PyDict_Next(map, &position, &key, &item);) {
            const Object held[] = {Object::share(key), Object::share(item)};
            if (!fits(key, PyTuple_GetItem(shapes, 0), depth) || !fits(item, PyTuple_GetItem(shapes, 1), depth)) {
                return false;
            }
        }
        return true;
    }

    SchedulerBase &scheduler_;
    Py_ssize_t size_ = 0;
};

}  // namespace

bool fits_shape(PyObject *message, PyObject *fields, SchedulerBase &scheduler) {
    const bool fits = fields != Py_None && ShapeCheck(scheduler).fits_fields(message, fields, 0);
    if (!fits) {
        PyErr_Clear();  // the encoder finds the same fault, and names its place
    }
    return fits;
}

}  // namespace motet::python
