"""ActorRunner: the loop that runs the actors of a system. docs/internals/direct-messages.md has its rules.

Knows the polled dispatcher, which has the ready work, and how actors are created.
Must never know how an actor handles a message: that is the job of its cell.
"""

from typing import TYPE_CHECKING, Any

from motet import _native
from motet._actors.actor import Behavior, Props, props_of
from motet._actors.cell import Cell
from motet._base.codes import Code
from motet._entities.tasks import signatures_of
from motet._refs.invocations import typed
from motet._refs.refs import ActorRef

if TYPE_CHECKING:
    from motet._native import Checkout
    from motet._runtime.node import Node

#: The number of deliveries per poll.
BATCH = 256


class ActorRunner:
    """Creates the actors of a node, and runs them on its event loop."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._batch = _native.batch_new()
        self._cells = node.scheduler.cells
        self._types: dict[str, Props] = {}
        #: The last pre-start of such an actor, encoded and decoded. All entities of a name have the same.
        self._last_start: tuple[bytes | None, dict[str, Any]] = None, {}

    def spawn(self, behavior: Behavior[Any], name: str | None, parent: Any = None) -> Any:
        """Creates an actor below /user, or below a parent. Its reference has the methods of its class, if any."""
        props = self._declared(behavior)
        if props._tasks is not None and "tasks" not in props.settings:
            raise TypeError(f"{props._tasks.__name__} runs only tasks: pass it to system.serve")
        if props._behavior is None:
            arguments = self._node.codec.pack(props._args or props._kwargs) if props._args or props._kwargs else None
            return ActorRef(
                self._node, self._create(_native.props_of_type(props._type_name, arguments), props, name, parent)
            )
        cell = Cell(self._node, next(self._node.numbers), behavior)
        self._cells[cell.number] = cell  # before the engine can deliver anything
        try:
            described = _native.props_new_polled(self._node.dispatcher, cell.number)
            cell.attach(self._create(described, props, name, parent))
        except BaseException:
            self._cells.pop(cell.number, None)
            raise
        ref = ActorRef(self._node, cell)
        return ref if props._entity is None else typed(props._entity, ref)

    def _declared(self, behavior: Behavior[Any]) -> Props[Any]:
        """Declares the types of the state and the rows of a class, which only the nodes that run it know.

        Returns the props. Those of a singleton get the role of the class, unless they have one.
        """
        props = props_of(behavior)
        if props._tasks is not None:
            self._node.codec.adopt(signatures_of(props._tasks).types)
        if (cls := props._entity) is not None:
            description = cls._motet_interface()
            self._node.codec.adopt(description.types)
            self._node.codec.declare_stored(description.state)
            for collection in description.collections:
                self._node.codec.declare_stored(collection.row)
            if _native.is_on(props.settings.get("singleton", "")) and "singleton.role" not in props.settings:
                return props._with({"singleton.role": description.hosting.get("entities.role")})
        return props

    def replace(self, running: Props[Any], by: Props[Any]) -> None:
        """Gives hosted entities another class and arguments. Their instances stop, and start again when needed."""
        self._declared(by)
        running._behavior, running._args, running._kwargs = by._behavior, by._args, by._kwargs
        for cell in list(self._cells.values()):
            if cell.behavior is running and cell.instance is not None:
                _native.ref_stop(cell, None)

    def _create(self, described: Any, props: Props, name: str | None, parent: Any) -> Any:
        for key, value in props.settings.items():
            _native.props_set(described, key, value)
        if parent is None:
            return _native.system_spawn(self._node.handle, described, name, self._node.trace())
        return _native.ref_spawn(parent, described, name, self._node.trace())

    def register_actor(self, type_name: str, behavior: Behavior[Any]) -> None:
        """Registers a type of actors by its name, so that this node and others can create them."""
        props = self._declared(behavior)
        described = _native.props_new_polled(self._node.dispatcher, 0)
        for key, value in props.settings.items():
            _native.props_set(described, key, value)
        taken = type_name in self._types
        self._types.setdefault(type_name, props)  # before the engine can make one
        try:
            _native.system_register_actor(self._node.handle, type_name, described)
        except BaseException:
            if not taken:
                del self._types[type_name]
            raise

    def _made(self, number: int, deliveries: list[Any]) -> None:
        """Handles the first deliveries of an actor that the engine has created.

        Its pre-start names its type or router.
        """
        number_of_type, _, data, *_ = deliveries[0]
        if number_of_type == _native.TYPE_PRE_START and data != self._last_start[0]:
            self._last_start = bytes(data), self._node.codec.unpack(data)
        told = self._last_start[1] if number_of_type == _native.TYPE_PRE_START else {}
        router = self._cells.get(told.get("props", 0))
        if router is None and "type" not in told:
            _native.dispatcher_complete(
                self._node.dispatcher, number, len(deliveries), Code.OK, None
            )  # it ends unbegun
            return
        try:
            props = router.behavior if router is not None else self._props_of_type(**told)
        except ValueError as error:
            _native.dispatcher_complete(self._node.dispatcher, number, 0, Code.MALFORMED, f"its arguments: {error}")
            return
        cell = self._cells[number] = Cell(self._node, number, props)
        cell.run(deliveries)

    def _props_of_type(self, type: str, arguments: bytes) -> Props:
        return self._types[type]._with_arguments(self._node.codec.unpack(arguments))

    def run_batch(self) -> None:
        """Runs some of what waits. The descriptor stays readable while there is more."""
        self._node.scheduler.run_with(self._poll)

    def _poll(self) -> bool:
        """Runs one batch. Returns False if it was empty."""
        node = self._node
        taken = _native.dispatcher_take(node.dispatcher, self._batch, BATCH, 0)
        if taken is None:
            node.finish()
            return False
        node.scheduler.start_clock()  # not before: the copies of the payloads can take all the time
        checkouts, answers, requests = taken
        for answer in answers:
            node.asks.answer(*answer)
        if checkouts:
            self._run_checkouts(checkouts)
        for kind, number in requests:
            cell = self._cells.get(number)
            if kind == _native.DELIVERY_REVOKE:
                if cell is not None and cell.idle:  # otherwise it reads its state before its next message
                    cell.complete()
            elif kind != _native.DELIVERY_CANCEL:
                node.requests.begin(kind, number)
            elif cell is not None:
                cell.cancel()
        return bool(checkouts or answers or requests)

    def _run_checkouts(self, checkouts: list[Checkout]) -> None:
        """When the handlers take long, the remaining deliveries go back, so that the loop runs other tasks.

        The first actor always runs, so each poll makes progress.
        """
        is_late = self._node.scheduler.is_late
        for index, (number, deliveries) in enumerate(checkouts):
            cell = self._cells.get(number)
            in_time = index == 0 or not is_late()
            if cell is None:
                if in_time or _native.dispatcher_complete(self._node.dispatcher, number, 0, Code.OK, None) != 0:
                    self._made(number, deliveries)
            elif in_time or not cell.complete():  # the end of a router cannot go back
                cell.run(deliveries)
