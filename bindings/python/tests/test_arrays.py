"""Arrays and scalars of NumPy, tensors with DLPack, and motet.Array."""

import ctypes
import struct
import sys
import types
from typing import Annotated, Any

import ml_dtypes
import numpy
import pytest
from conftest import script
from numpy.typing import NDArray
from wire import holder

import motet

Numpy, Own, Untyped = holder(numpy.ndarray), holder(motet.Array), holder(Any)
CUBE = numpy.arange(24, dtype=numpy.float32).reshape(2, 3, 4)
LAYOUTS = {
    "C order": CUBE,
    "Fortran order": numpy.asfortranarray(CUBE),
    "transposed": CUBE.transpose(1, 2, 0),
    "with steps": CUBE[::-1, 1:, ::2],
    "repeated": numpy.broadcast_to(CUBE[0, 0], (3, 4)),
    "rank 0": numpy.array(1.5, numpy.float32),
    "empty": CUBE[:, :0],
}


class Tensor:
    """An array of another library. change: writes a byte into the description of the tensor."""

    def __init__(self, array, change=None):
        self._array, self._change = array, change

    def __dlpack__(self, **options):
        return self._array.__dlpack__(**options)


class OldTensor(Tensor):
    def __dlpack__(self):
        capsule = self._array.__dlpack__()
        if self._change:
            pointer = ctypes.PYFUNCTYPE(ctypes.c_void_p, ctypes.py_object, ctypes.c_char_p)(
                ("PyCapsule_GetPointer", ctypes.pythonapi)
            )
            ctypes.c_uint8.from_address(pointer(capsule, b"dltensor") + self._change[0]).value = self._change[1]
        return capsule


ON_A_GPU, AS_BF16 = (8, 2), (20, 4)


def assert_same(received, sent):
    assert type(received) is numpy.ndarray and received.shape == sent.shape and received.dtype.name == sent.dtype.name
    assert numpy.array_equal(received, sent) and received.flags.aligned and not received.flags.writeable


@pytest.mark.parametrize("layout", LAYOUTS)
def test_an_array_arrives_in_any_layout(wire, layout):
    array = LAYOUTS[layout]
    for sent in (array, array.astype(">f4"), Tensor(array), OldTensor(array.copy(order="K"))):
        assert_same(wire.send(Numpy(sent)).value, array)
        assert_same(wire.send(Untyped({"a": [sent]})).value["a"][0], array)
        assert wire.send(Own(sent)).value == motet.Array(
            "f32", array.shape, struct.pack(f"<{array.size}f", *array.flat)
        )


@pytest.mark.parametrize("dtype", ["?", "i1", "i2", "i4", "i8", "u1", "u2", "u4", "u8", "f2", "f4", "f8"])
def test_each_type_of_elements_arrives(wire, dtype):
    array = numpy.array([0, 1, 100]).astype(dtype)
    for sent in (array, Tensor(array)):
        assert_same(wire.send(motet.Message("arrays.Any", sent)).value, array)
        assert wire.send(Own(sent)).value.values() == array.tolist()


def test_bf16_needs_no_help_of_numpy(wire):
    array = numpy.array([1.5, -2.0], ml_dtypes.bfloat16)
    for sent in (array, OldTensor(array.view(numpy.uint16), AS_BF16)):
        received = wire.send(Untyped(sent)).value
        assert (received.dtype, received.shape, received.values()) == ("bf16", (2,), [1.5, -2.0])
        assert_same(wire.send(holder(NDArray[ml_dtypes.bfloat16])(sent)).value, array)


def test_a_large_array_has_the_value_of_the_moment_of_sending(wire):
    array = numpy.ones((3, 224, 224), numpy.float32)
    received = wire.send(Numpy(array)).value
    array[:] = 0
    assert_same(received, numpy.ones_like(array))


@pytest.mark.parametrize("array", [*LAYOUTS.values(), numpy.ones(1 << 17, numpy.int64), numpy.array([True, False])])
def test_dlpack_gets_a_writable_copy_of_any_size(wire, array):
    received = wire.send(Own(array)).value
    exported = numpy.from_dlpack(received)
    assert exported.dtype == array.dtype and exported.shape == array.shape and numpy.array_equal(exported, array)
    exported[...] = 0
    assert received == motet.Array.of(array) == motet.Array.of(OldTensor(received)) == motet.Array.of(Tensor(received))


@pytest.mark.parametrize("demand", [{"copy": False}, {"dl_device": (2, 0)}])
def test_dlpack_gets_neither_a_view_nor_another_device(demand):
    with pytest.raises(BufferError, match="a motet.Array is"):
        motet.Array.of(CUBE).__dlpack__(**demand)


class TorchTensor(Tensor):
    """Stands for torch.Tensor, which is too large for the gate. As in PyTorch 2.10, its export ignores a lazy sign."""

    __module__ = "torch"

    def __init__(self, array, is_negated=False):
        self._array, self._is_negated = array, is_negated

    def __repr__(self):
        return repr(self._array)

    def resolve_neg(self):
        return TorchTensor(-self._array) if self._is_negated else self


def test_a_field_for_a_tensor_gets_a_writable_one_with_the_right_sign(wire, monkeypatch):
    torch = types.SimpleNamespace(Tensor=TorchTensor, from_dlpack=lambda array: TorchTensor(numpy.from_dlpack(array)))
    monkeypatch.setitem(sys.modules, "torch", torch)
    cube = holder(Annotated[TorchTensor, motet.ArrayOf("f32", rank=3)])
    received = wire.send(cube(TorchTensor(CUBE, is_negated=True))).value
    assert numpy.array_equal(received._array, -CUBE) and received._array.flags.writeable
    assert wire.refuses(cube(TorchTensor(CUBE[0]))).endswith("an array of rank 3 is expected, not one of rank 2")


def test_a_boolean_is_sent_as_0_or_1(wire):
    assert wire.send(Own(numpy.array([0, 2], numpy.uint8).view(bool))).value.data == b"\0\1"


def test_a_map_with_the_tag_is_an_array_on_both_paths(wire):
    assert_same(
        wire.send(Untyped({"$type": "motet.Array", "dtype": "u8", "shape": [1], "data": b"\7"})).value, numpy.uint8([7])
    )
    assert (
        wire.rejects(holder(dict[str, Any]), wire.payload(Untyped(CUBE))) == ".value: a map is expected, not an array"
    )
    either = holder(dict[str, int] | numpy.ndarray)
    assert_same(wire.send(either(CUBE)).value, CUBE)
    assert wire.send(either({"a": 1})).value == {"a": 1}


def test_a_list_of_numbers_reads_an_array_of_its_type(wire):
    payload = wire.payload(Untyped(numpy.float32([0.5, 2])))
    assert wire.read(holder(list[motet.Float32]), payload).value == [0.5, 2.0]
    assert wire.rejects(holder(list[float]), payload) == ".value: an array of f64 is expected, not one of f32"


@pytest.mark.parametrize(
    ("hint", "sent", "received"),
    [
        (int, numpy.int64(5), 5),
        (float, numpy.float32(0.5), 0.5),
        (float, numpy.float64(0.5), 0.5),
        (bool, numpy.True_, True),
        (list[int], numpy.arange(2), [0, 1]),
        (Any, [numpy.uint8(5), numpy.float16(0.5), numpy.False_], [5, 0.5, False]),
        (numpy.float32, numpy.float32(0.1), numpy.float32(0.1)),
        (numpy.int16, 5, numpy.int16(5)),
    ],
    ids=repr,
)
def test_a_scalar_is_a_number(wire, hint, sent, received):
    assert repr(wire.send(holder(hint)(sent)).value) == repr(received)


@pytest.mark.parametrize(
    ("hint", "value", "error"),
    [
        (NDArray[numpy.float64], CUBE, ".value: an array of f64 is expected, not one of f32"),
        (
            numpy.ndarray[tuple[int, int], numpy.dtype[Any]],
            CUBE,
            ".value: an array of rank 2 is expected, not one of rank 3",
        ),
        (
            Annotated[numpy.ndarray, motet.ArrayOf(rank=0)],
            CUBE,
            ".value: an array of rank 0 is expected, not one of rank 3",
        ),
        (numpy.ndarray, [1.0], ".value: an array is expected, not an object of list"),
        (numpy.ndarray, numpy.array([1j]), "f32, f64 is expected, not complex128"),
        (Any, numpy.array(["a"]), "f32, f64 is expected, not <U1"),
        (Any, Tensor(numpy.array([1j])), "is expected, not the type 5 of DLPack with 128 bits"),
        (Any, OldTensor(CUBE, ON_A_GPU), ".value: the array is on another device: copy it to the CPU first"),
        (
            Any,
            numpy.ma.array([1], mask=[True]),
            ".value: a masked array would lose its mask: send its data and its mask as two arrays",
        ),
        (Any, numpy.zeros([1] * 33), ".value: an array of rank 32 or less is expected, not one of rank 33"),
        (int, numpy.timedelta64(5, "ns"), ".value: an integer is expected, not an object of timedelta64"),
        (motet.Int8, numpy.int64(128), ".value: an integer from -128 to 127 is expected, not the given integer"),
    ],
)
def test_what_cannot_be_sent_is_refused(wire, hint, value, error):
    assert wire.refuses(holder(hint)(value)).endswith(error)


def test_json_has_no_arrays(wire):
    assert "JSON has no arrays of numbers with a shape" in wire.refuses(holder(Any, "+json")(CUBE))


@pytest.mark.parametrize(
    "hint", [NDArray[numpy.floating], NDArray[numpy.complex64], numpy.float16, Annotated[bytes, motet.ArrayOf("u8")]]
)
def test_a_hint_without_a_type_of_elements_is_rejected(hint):
    with pytest.raises(TypeError, match="Holder.value: "):
        holder(hint)


def test_without_numpy_an_array_arrives_as_a_motet_array():
    result = script("""
sys.modules["numpy"] = None
message = motet.Message("arrays.Any", motet.Array("i16", (1, 2), b"\\1\\0\\2\\0"))
echo = lambda context, message: context.reply(message)
array = run_local(lambda system: system.spawn(echo).ask(message, PATIENCE)).value
print(array, array.values())
""")
    assert (result.stdout, result.stderr) == ("Array('i16', (1, 2), <4 bytes>) [1, 2]\n", "")
