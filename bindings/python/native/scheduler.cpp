#include "direct.h"

#include <ctime>

namespace motet::python {

static constexpr int kSlice = 64;                  // direct messages of one actor, before the next ready actor runs
static constexpr int64_t kLongestRun = 5'000'000;  // nanoseconds, before the event loop runs other tasks

// It is read after each message. The exact clock would cost a tenth of a message.
static int64_t coarse_now() {
    timespec now;
    clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

static bool is_sampled(PyObject *trace) {
    return trace != Py_None && (PyBytes_AsString(trace)[MOTET_TRACE_SIZE - 1] & 1) != 0;
}

Object SchedulerBase::start_clock() {
    deadline = coarse_now() + kLongestRun;
    return none();
}

bool SchedulerBase::is_past_deadline() const { return !simulated && coarse_now() > deadline; }

CellBase *SchedulerBase::cell_of(PyObject *handle) {
    if (!PyCapsule_CheckExact(handle)) {
        CellBase *cell = as_cell(handle);
        return cell && cell->scheduler == object() ? cell : nullptr;
    }
    const auto *ref = static_cast<motet_ref_t *>(PyCapsule_GetPointer(handle, "motet_ref_t"));
    if (motet_direct_state(ref) == 0) {
        return nullptr;
    }
    auto *own = static_cast<motet_dispatcher_t *>(PyCapsule_GetPointer(dispatcher, "motet_dispatcher_t"));
    const Object number(PyLong_FromUnsignedLongLong(motet_direct_actor(own, ref)));
    PyObject *found = number ? PyDict_GetItem(cells, number.get()) : nullptr;
    PyErr_Clear();
    CellBase *cell = found ? CellBase::from(found) : nullptr;
    return cell && cell->ref ? cell : nullptr;  // another thread may be about to attach it
}

Object SchedulerBase::send(PyObject *target, PyObject *message, PyObject *sender, PyObject *trace) {
    CellBase *receiver = closed ? nullptr : cell_of(target);
    if (!receiver || !receiver->state_address || is_sampled(trace)) {
        return none();
    }
    const Object held = Object::share(receiver->object());
    CellBase *sending = sender == Py_None ? nullptr : cell_of(sender);
    if (!sending && sender != Py_None) {
        return none();
    }
    const Object from = Object::share(sending ? sending->object() : Py_None);
    auto *type = reinterpret_cast<PyObject *>(Py_TYPE(message));
    Object fields = Object::share(PyDict_GetItemWithError(shapes, type));
    if (!fields && (PyErr_Occurred() || !(fields = call_method(object(), constants.fields_of, type)))) {
        return Object();
    }
    return fits_shape(message, fields.get(), *this) ? receiver->push(message, from.get(), trace) : none();
}

bool SchedulerBase::add(CellBase &cell) {
    if (cell.ready) {
        return true;
    }
    if (PyList_Append(ready, cell.object()) < 0) {
        return false;
    }
    cell.ready = true;
    if (!std::exchange(scheduled, true) && !call_method(object(), constants.schedule)) {
        scheduled = false;
        return false;
    }
    return true;
}

// The list grows meanwhile. The actors that have run are removed together, because each removal moves all others.
Object SchedulerBase::run_ready() {
    start_clock();
    Py_ssize_t next = 0;
    bool succeeded = true;
    while (succeeded && next < PyList_Size(ready)) {
        const Object held = Object::share(PyList_GetItem(ready, next++));
        CellBase &cell = *CellBase::from(held.get());
        cell.ready = false;
        succeeded = cell.run_slice(simulated ? 1 : kSlice);
        if (simulated || is_past_deadline()) {
            break;
        }
    }
    return PyList_SetSlice(ready, 0, next, nullptr) == 0 && succeeded ? none() : Object();
}

}  // namespace motet::python
