"""Arrays: numbers of one type with a shape.

Knows NumPy and DLPack. Must never need NumPy or PyTorch, nor import NumPy before an array arrives.
"""

import dataclasses
import functools
import importlib
import math
import struct
import sys
from typing import Any, NamedTuple

from motet import _native
from motet._messages.payloads import Elements
from motet._messages.values import TAG, TypeMismatch, expected

#: The tag of the map that an array is sent as.
ARRAY = "motet.Array"
HIGHEST_RANK = 32


class _Element(NamedTuple):
    size: int
    format: str  # of the module struct
    numpy: str
    dlpack: int


DTYPES = {
    "bool": _Element(1, "?", "bool", 6),
    "i8": _Element(1, "b", "int8", 0),
    "i16": _Element(2, "h", "int16", 0),
    "i32": _Element(4, "i", "int32", 0),
    "i64": _Element(8, "q", "int64", 0),
    "u8": _Element(1, "B", "uint8", 1),
    "u16": _Element(2, "H", "uint16", 1),
    "u32": _Element(4, "I", "uint32", 1),
    "u64": _Element(8, "Q", "uint64", 1),
    "f16": _Element(2, "e", "float16", 2),
    "bf16": _Element(2, "f", "bfloat16", 4),
    "f32": _Element(4, "f", "float32", 2),
    "f64": _Element(8, "d", "float64", 2),
}
_ONE_OF = f"one of {', '.join(DTYPES)}"
_BY_NUMPY = {element.numpy: dtype for dtype, element in DTYPES.items()}
_BY_DLPACK = {(element.dlpack, 8 * element.size): dtype for dtype, element in DTYPES.items()}
_CPU = (1, 0)  # the device, in DLPack
_TRUTH = bytes([0] + [1] * 255)


@dataclasses.dataclass(frozen=True, slots=True, repr=False)
class Array:
    """An array that needs no NumPy. It arrives in fields with this hint.

    In a field without a type it arrives if NumPy is not installed, and for bf16, which NumPy lacks.
    `numpy.asarray(array)` gives a read-only view, and `from_dlpack(array)` of any library a writable copy. Raises
    ValueError if the three fields do not fit each other.
    """

    #: The type of the elements: bool, i8 to i64, u8 to u64, f16, bf16, f32 or f64.
    dtype: str
    #: The length of each of at most 32 dimensions.
    shape: tuple[int, ...]
    #: The elements, little-endian and in C order: the last index changes fastest. In a large array that has arrived,
    #: it is a read-only view, which keeps the whole message in memory.
    data: bytes | memoryview

    def __post_init__(self) -> None:
        if isinstance(self.data, (bytearray, memoryview)):
            object.__setattr__(self, "data", bytes(self.data))
        self._check()

    def __reduce__(self) -> tuple[Any, ...]:
        return Array, (self.dtype, self.shape, bytes(self.data))

    def _check(self) -> None:
        if type(self.dtype) is not str or self.dtype not in DTYPES:
            raise expected(_ONE_OF, self.dtype, ".dtype")
        if not isinstance(self.shape, (tuple, list)) or any(type(length) is not int for length in self.shape):
            raise expected("a list of integers", self.shape, ".shape")
        if not isinstance(self.data, (bytes, memoryview)):
            raise expected("bytes", self.data, ".data")
        object.__setattr__(self, "shape", tuple(self.shape))
        if len(self.shape) > HIGHEST_RANK:
            raise TypeMismatch(
                f"an array of rank {HIGHEST_RANK} or less is expected, not one of rank {len(self.shape)}"
            )
        if min(self.shape, default=0) < 0 or math.prod(self.shape) * DTYPES[self.dtype].size != len(self.data):
            raise TypeMismatch(f"the shape does not fit {len(self.data)} bytes of {self.dtype}")
        if self.dtype == "bool" and bytes(self.data).translate(None, b"\0\1"):
            raise TypeMismatch("booleans of 0 or 1 are expected, not other numbers")

    @staticmethod
    def of(values: object) -> Array:
        """Copies an array of NumPy in any layout, or one with `__dlpack__`, such as a tensor of PyTorch on the CPU.

        Raises ValueError for any other object, and for other types of elements.
        """
        if isinstance(values, Array):
            return values
        numpy = sys.modules.get("numpy")
        if numpy is not None and isinstance(values, (numpy.ndarray, numpy.generic)):
            if hasattr(values, "mask"):
                raise TypeMismatch("a masked array would lose its mask: send its data and its mask as two arrays")
            dtype, shape = dtype_of(values.dtype), values.shape
            data = (
                values if values.dtype.isnative else values.byteswap()
            ).tobytes()  # the engine runs only little-endian
        elif hasattr(type(values), "__dlpack__"):
            code, bits, shape, data = _native.copy_dlpack(_export(values))
            if (code, bits) not in _BY_DLPACK:
                raise TypeMismatch(f"{_ONE_OF} is expected, not the type {code} of DLPack with {bits} bits", ".dtype")
            dtype = _BY_DLPACK[code, bits]
        else:
            raise expected("an array", values)
        return Array(dtype, shape, data.translate(_TRUTH) if dtype == "bool" else data)

    def values(self) -> list[Any]:
        """Returns all elements as one list of bool, int or float, in C order."""
        data: bytes | bytearray | memoryview = self.data
        if self.dtype == "bf16":  # the upper half of an f32
            data = bytearray(2 * len(self.data))
            data[2::4], data[3::4] = self.data[0::2], self.data[1::2]
        return list(struct.unpack(f"<{math.prod(self.shape)}{DTYPES[self.dtype].format}", data))

    def __array__(self, dtype: Any = None, copy: bool | None = None) -> Any:
        try:
            view = _numpy().frombuffer(self.data, DTYPES[self.dtype].numpy).reshape(self.shape)
        except TypeError:
            raise TypeMismatch("NumPy has no bf16: import ml_dtypes, or use motet.Array") from None
        return view if dtype is None and not copy else view.astype(dtype or view.dtype, copy=bool(copy))

    def __dlpack__(
        self,
        *,
        stream: Any = None,
        max_version: tuple[int, int] | None = None,
        dl_device: tuple[int, int] | None = None,
        copy: bool | None = None,
    ) -> Any:
        """Exports a copy, because PyTorch would write to a view although it is marked as read-only."""
        if copy is False:
            raise BufferError("a motet.Array is read-only, and DLPack gets a copy: numpy.asarray() gives a view")
        if stream is not None or (dl_device is not None and tuple(dl_device) != _CPU):
            raise BufferError("a motet.Array is on the CPU: import it there, and then move it to the device")
        element, is_versioned = DTYPES[self.dtype], max_version is not None and max_version[0] >= 1
        return _native.make_dlpack(element.dlpack, 8 * element.size, self.shape, is_versioned, self.data)

    def __dlpack_device__(self) -> tuple[int, int]:
        return _CPU

    def __repr__(self) -> str:
        return f"Array({self.dtype!r}, {self.shape}, <{len(self.data)} bytes>)"


def _export(values: Any) -> object:
    try:
        # A view in PyTorch can have a flag that negates its elements. DLPack would lose that sign.
        if hasattr(type(values), "resolve_neg"):
            values = values.resolve_neg()
        try:
            return values.__dlpack__(max_version=(1, 0))
        except TypeError:  # an older library
            return values.__dlpack__()
    except (BufferError, RuntimeError) as error:
        raise TypeMismatch(f"the array cannot be exported: {error}") from error


@functools.cache
def _numpy() -> Any:
    """The module; None if it is not installed."""
    try:
        return importlib.import_module("numpy")
    except ImportError:
        return None


@functools.lru_cache(maxsize=64)  # NumPy takes microseconds for a name
def dtype_of(dtype: Any) -> str:
    """The name of a dtype of NumPy in messages."""
    if dtype.name not in _BY_NUMPY:
        raise TypeMismatch(f"{_ONE_OF} is expected, not {dtype}", ".dtype")
    return _BY_NUMPY[dtype.name]


def is_array(value: Any) -> bool:
    """Whether a value of the program is sent as an array."""
    return isinstance(value, Array) or hasattr(type(value), "__dlpack__")


def number_of(value: Any) -> Any:
    """The bool, int or float for a scalar of NumPy. Any other value stays as it is."""
    numpy = sys.modules.get("numpy")
    if numpy is not None and isinstance(value, numpy.generic) and _is_number(value.dtype):
        return value.item()
    return value


@functools.lru_cache(maxsize=64)
def _is_number(dtype: Any) -> bool:
    return dtype.name in _BY_NUMPY


def is_packed_array(value: Any) -> bool:
    """Whether a value of MessagePack has the tag of an array."""
    return type(value) is dict and value.get(TAG) == ARRAY


def read_array(value: Any) -> Array:
    if not is_packed_array(value):
        raise expected("an array", value)
    return _viewing(value.get("dtype"), value.get("shape"), value.get("data"))


def _viewing(dtype: Any, shape: Any, data: Any) -> Array:
    """An Array that does not copy its data."""
    array = object.__new__(Array)
    object.__setattr__(array, "dtype", dtype)
    object.__setattr__(array, "shape", shape)
    object.__setattr__(array, "data", data)
    array._check()
    return array


def borrow(values: Any) -> Array:
    """As Array.of, for a value that is sent at once: a large array of NumPy in the right layout is not copied."""
    numpy = sys.modules.get("numpy")
    if numpy is not None and type(values) is numpy.ndarray and values.nbytes >= _native.LARGE_ARRAY:
        dtype = dtype_of(values.dtype)
        if values.flags.c_contiguous and values.dtype.isnative and dtype != "bool":
            return _viewing(dtype, values.shape, values.reshape(-1).view(numpy.uint8).data)
    return Array.of(values)


def write_array(array: Array) -> dict[str, Any]:
    if len(array.data) >= _native.LARGE_ARRAY:
        return {TAG: ARRAY, "dtype": array.dtype, "shape": array.shape, "pad": b"", "data": Elements(array.data)}
    return {TAG: ARRAY, "dtype": array.dtype, "shape": array.shape, "data": array.data}


def untyped(array: Array) -> Any:
    """What arrives in a field without a type."""
    return array if array.dtype == "bf16" or _numpy() is None else array.__array__()
