#include "direct.h"

#include <algorithm>
#include <ctime>

namespace motet::python {

static constexpr int kSlice = 64;                    // direct messages of one actor, before the next ready actor runs
static constexpr int64_t kLongestRun = 5'000'000;    // nanoseconds, before the event loop runs other tasks
static constexpr int64_t kLongestStride = 16;        // messages between two looks at the exact clock
static constexpr int64_t kLongestBacklog = 100'000;  // more messages than kLongestRun allows

static int64_t now_on(clockid_t clock) {
    timespec now;
    clock_gettime(clock, &now);
    return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// It is read after each message. The exact clock would cost a tenth of a message.
static int64_t coarse_now() { return now_on(CLOCK_MONOTONIC_COARSE); }

static bool is_sampled(PyObject *trace) {
    return trace != Py_None && (PyBytes_AsString(trace)[MOTET_TRACE_SIZE - 1] & 1) != 0;
}

Object SchedulerBase::start_clock() {
    deadline = coarse_now() + kLongestRun;
    return none();
}

bool SchedulerBase::is_past_deadline() const { return !simulated && coarse_now() > deadline; }

bool SchedulerBase::may_continue() {
    if (until_look == 0 && !yields) {
        yields = !simulated && now_on(CLOCK_MONOTONIC) > early_deadline;
        until_look = stride = std::min(2 * stride, kLongestStride);
    }
    --until_look;
    return !yields;
}

Copy SchedulerBase::copy(PyObject *message) {
    auto *type = reinterpret_cast<PyObject *>(Py_TYPE(message));
    Object fields = Object::share(PyDict_GetItemWithError(shapes, type));
    if (!fields && (PyErr_Occurred() || !(fields = call_method(object(), constants.fields_of, type)))) {
        return {Object(), 0, false};
    }
    return copy_message(message, fields.get(), *this);
}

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
    Copy own = copy(message);
    if (!own.message) {
        return PyErr_Occurred() ? Object() : none();
    }
    return receiver->push(std::move(own), from.get(), trace);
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

// Handles as many messages as wait now, as a turn of the event loop does with its callbacks. Then it continues until
// the nanoseconds have passed, because a turn costs as much as dozens of messages.
//
// The list grows meanwhile. The actors that have run are removed together, because each removal moves all others.
Object SchedulerBase::run_ready(PyObject *nanoseconds) {
    start_clock();
    early_deadline = now_on(CLOCK_MONOTONIC) + PyLong_AsLongLong(nanoseconds);
    yields = false;
    until_look = stride = 1;
    for (Py_ssize_t i = 0, size = PyList_Size(ready); i < size && until_look < kLongestBacklog; ++i) {
        until_look += CellBase::from(PyList_GetItem(ready, i))->count;
    }
    Py_ssize_t next = 0;
    bool succeeded = true;
    while (succeeded && next < PyList_Size(ready)) {
        const Object held = Object::share(PyList_GetItem(ready, next++));
        CellBase &cell = *CellBase::from(held.get());
        cell.ready = false;
        succeeded = cell.run_slice(simulated ? 1 : kSlice);
        if (!cell.ready) {  // it waits, and others must not use up its share
            until_look = std::max<int64_t>(until_look - cell.count, 0);
        }
        if (simulated || yields || is_past_deadline()) {
            break;
        }
    }
    return PyList_SetSlice(ready, 0, next, nullptr) == 0 && succeeded ? none() : Object();
}

}  // namespace motet::python
