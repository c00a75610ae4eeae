package motet

import "math"

// Element is a type of the elements of an Array.
type Element interface {
	bool | int8 | int16 | int32 | int64 | uint8 | uint16 | uint32 | uint64 | Float16 | BFloat16 | float32 | float64
}

// Array is an array of any number of dimensions. It is a numpy.ndarray in Python. The receiver gets a copy of its own.
//
// A field of this type accepts only arrays of T: no element is converted. With the tag `rank:"2"`, it accepts only those of two
// dimensions. A slice of numbers, such as []float32, also accepts an array of one dimension.
type Array[T Element] struct {
	// Shape has the length of each dimension, at most 32. It is empty for a single element.
	Shape []int `motet:"array"`
	// Data has the elements in row-major order: the last index changes fastest. Its length must be the product of Shape.
	Data []T
}

// AnyArray is an Array of any Element, for fields that accept all of them. Use a type switch to get the elements.
type AnyArray interface {
	// Dimensions returns the field Shape.
	Dimensions() []int
	isArray()
}

// Dimensions returns Shape.
func (a Array[T]) Dimensions() []int { return a.Shape }

func (Array[T]) isArray() {}

// arrays has an Array of each Element, by the name that all languages use for it.
var arrays = map[string]any{
	"bool": Array[bool]{}, "f16": Array[Float16]{}, "bf16": Array[BFloat16]{}, "f32": Array[float32]{}, "f64": Array[float64]{},
	"i8": Array[int8]{}, "i16": Array[int16]{}, "i32": Array[int32]{}, "i64": Array[int64]{},
	"u8": Array[uint8]{}, "u16": Array[uint16]{}, "u32": Array[uint32]{}, "u64": Array[uint64]{},
}

// Float16 is the bits of an IEEE 754 float of half precision. A message can contain it only in an Array.
type Float16 uint16

// Float32 returns the same number.
func (f Float16) Float32() float32 {
	sign, magnitude := uint32(f&0x8000)<<16, uint32(f&0x7fff)<<13
	if f&0x7c00 == 0x7c00 { // infinity or NaN
		return math.Float32frombits(sign | 0x7f800000 | magnitude)
	}
	return math.Float32frombits(sign|magnitude) * 0x1p112 // The biases of the exponents are 15 and 127.
}

// BFloat16 is the upper 16 bits of a float32. A message can contain it only in an Array.
type BFloat16 uint16

// Float32 returns the same number.
func (f BFloat16) Float32() float32 { return math.Float32frombits(uint32(f) << 16) }
