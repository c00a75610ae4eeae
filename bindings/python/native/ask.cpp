#include "direct.h"

#include <algorithm>
#include <cmath>

namespace motet::python {

static constexpr int64_t kMillisecond = 1'000'000;
static constexpr int64_t kOldest = 1000 * kMillisecond;  // an older ask is handed over
static constexpr int64_t kMargin = 30 * kMillisecond;  // three ticks: an ask is handed over so long before its timeout

// Returns nanoseconds; 0 if the engine must take the ask, because its timeout is short or may be invalid.
static int64_t direct_timeout(PyObject *timeout) {
    constexpr double kShortest = 0.05, kLongest = 1e9;
    const double seconds = PyFloat_CheckExact(timeout) || PyLong_CheckExact(timeout) ? PyFloat_AsDouble(timeout) : 0;
    if (seconds > kShortest && seconds < kLongest) {
        return std::llrint(seconds * 1000) * kMillisecond;
    }
    PyErr_Clear();
    return 0;
}

// In Python 3.11, asyncio makes a system call to find the loop. Two of them are a tenth of an ask.
Object AsksBase::running_loop() const {
    const Object thread = loop_names_thread ? Object(PyObject_GetAttr(loop, constants.thread_id)) : none();
    if (thread && PyLong_CheckExact(thread.get()) &&
        PyLong_AsUnsignedLong(thread.get()) == PyThread_get_thread_ident()) {
        return Object::share(loop);
    }
    return Object(thread ? PyObject_CallNoArgs(constants.running_loop) : nullptr);
}

Object AsksBase::send(SchedulerBase &scheduler, PyObject *target, PyObject *message, PyObject *timeout, PyObject *asker,
                      PyObject *trace) {
    const int64_t nanoseconds = direct_timeout(timeout);
    Route route = nanoseconds > 0 ? scheduler.route(target, message, trace) : Route();
    if (!route.receiver || route.receiver.get() == asker) {  // the other way refuses an ask that cannot be answered
        return PyErr_Occurred() ? Object() : none();
    }
    Object running = running_loop();
    if (!running || running.get() == Py_None) {
        return running;
    }
    Object future = call_method(running.get(), constants.create_future);
    const Object made(future ? PyType_GenericAlloc(constants.ask_class, 0) : nullptr);
    if (!made) {
        return Object();
    }
    Ask &ask = *Ask::from(made.get());
    ask.asks = Py_NewRef(object());
    ask.target = Py_NewRef(target);
    ask.message_class = Py_NewRef(reinterpret_cast<PyObject *>(Py_TYPE(message)));
    ask.loop = running.release();
    ask.future = Py_NewRef(future.get());
    ask.begun = scheduler.simulated ? 0 : now_on(CLOCK_MONOTONIC);
    ask.timeout = nanoseconds;
    if (PySet_Add(young, made.get()) < 0) {
        return Object();
    }
    Object code = CellBase::from(route.receiver.get())->push(std::move(route.copy), made.get(), trace);
    if (!code || code.get() == Py_None) {
        PySet_Discard(young, made.get());
        return code;
    }
    if (scheduler.simulated) {  // only the engine has the time of the kit
        return ask.hand_over() ? std::move(future) : Object();
    }
    if (!std::exchange(ticking, true) && !call_method(object(), constants.start_ticks)) {
        ticking = false;
        return Object();
    }
    return future;
}

bool AsksBase::add_reply(PyObject *future, PyObject *reply) {
    const Object pair(PyTuple_Pack(2, future, reply));
    return pair && PyList_Append(replies, pair.get()) == 0 &&
           (PyList_Size(replies) > 1 || call_method(object(), constants.resume_soon));
}

Object AsksBase::hand_over_old(PyObject *all) {
    const Object open(PySequence_List(young));
    const int64_t now = now_on(CLOCK_MONOTONIC);
    for (Py_ssize_t i = 0; open && i < PyList_Size(open.get()); ++i) {
        Ask &ask = *Ask::from(PyList_GetItem(open.get(), i));
        const bool is_old = all == Py_True || now - ask.begun >= std::min(kOldest, ask.timeout - kMargin);
        if (is_old && !ask.is_answered && !ask.hand_over()) {
            return Object();
        }
    }
    return open ? none() : Object();
}

Object Ask::answer(SchedulerBase &scheduler, PyObject *reply) {
    AsksBase &owner = *AsksBase::from(asks);
    const Object waiting = Object::share(future);
    const Object own = waiting ? scheduler.copy(reply).message : Object();
    const Object is_cancelled = own ? call_method(waiting.get(), constants.done) : Object();
    const Object running = is_cancelled ? owner.running_loop() : Object();
    if (!running) {
        return PyErr_Occurred() ? Object() : none();
    }
    // A handler that blocks the loop also holds up the ticks, so the timeout can have passed.
    if (!future || is_cancelled.get() != Py_False || coarse_now() - begun >= timeout) {
        return none();
    }
    is_answered = true;
    assign(future, nullptr);
    PySet_Discard(owner.young, object());
    const bool is_passed_on = running.get() == loop && loop == owner.loop
                                  ? owner.add_reply(waiting.get(), own.get())
                                  : static_cast<bool>(call_method(asks, constants.settle, waiting.get(), own.get()));
    return is_passed_on ? Object::share(scheduler.accepted) : Object();
}

// An answered ask is handed over as one that has timed out. Further replies are then dead letters.
bool Ask::hand_over() {
    const Object type = ref ? none() : call_method(asks, constants.number_of, message_class);
    if (!type || ref) {  // another thread can have come first. From here on, the lock is held until ref is set
        return static_cast<bool>(type);
    }
    const AsksBase &owner = *AsksBase::from(asks);
    const Object correlation(PyIter_Next(owner.numbers));
    if (!correlation || (future && PyDict_SetItem(owner.futures, correlation.get(), future) < 0)) {
        return false;
    }
    const Object held[] = {Object::share(object()), Object(std::exchange(future, nullptr))};
    PySet_Discard(owner.young, object());
    const int64_t elapsed = is_answered ? timeout : begun == 0 ? 0 : now_on(CLOCK_MONOTONIC) - begun;
    motet_error_t *error = motet_direct_ask(
        dispatcher_of(owner.dispatcher), ref_of(target), PyLong_AsUnsignedLongLong(correlation.get()),
        static_cast<motet_type_t>(PyLong_AsLong(type.get())), timeout / kMillisecond, elapsed / kMillisecond, &ref);
    if (!error) {
        return true;
    }
    motet_error_free(error);
    ref = motet_ref_retain(ref_of(owner.nobody));
    return static_cast<bool>(call_method(asks, constants.fail_closed, correlation.get()));
}

}  // namespace motet::python
