#include "direct.h"

namespace motet::python {

Object RefBase::tell(PyObject *message, PyObject *sender) {
    if (!node || !handle || (sender != Py_None && !PyObject_TypeCheck(sender, constants.ref_class))) {
        return Object(PyErr_Format(PyExc_TypeError, "the sender must be a motet.ActorRef or None, not %R", sender));
    }
    const Object found(PyObject_CallNoArgs(constants.get_scope));
    const CellBase *cell = as_cell(handle);
    const Object scheduler =
        cell ? Object::share(cell->scheduler) : Object(PyObject_GetAttr(node, constants.scheduler));
    if (!found || !scheduler) {
        return Object();
    }
    const ScopeBase *scope = found.get() == Py_None ? nullptr : ScopeBase::from(found.get());
    // Sending can run Python code, which can replace the fields of the scope.
    const Object from = Object::share(sender != Py_None ? RefBase::from(sender)->handle
                                      : scope           ? scope->self_handle
                                                        : Py_None);
    PyObject *find_trace = SchedulerBase::from(scheduler.get())->find_trace;
    const Object trace = find_trace != Py_None ? Object(PyObject_CallNoArgs(find_trace))
                                               : Object::share(scope && scope->node == node ? scope->trace : Py_None);
    if (!trace) {
        return Object();
    }
    Object code = SchedulerBase::from(scheduler.get())->send(handle, message, from.get(), trace.get());
    return code.get() == Py_None ? call_method(object(), constants.tell_encoded, message, from.get(), trace.get())
                                 : std::move(code);
}

}  // namespace motet::python
