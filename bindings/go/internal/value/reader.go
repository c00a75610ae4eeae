package value

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
)

// kind is a format of MessagePack; formats that differ only in size are one.
type kind uint8

const (
	kindNil kind = iota
	kindBool
	kindPositive
	kindNegative
	kindFloat
	kindText
	kindBytes
	kindList
	kindMap
	kindExtension
)

// head is how a value begins. number: the bits of a bool, a number or a float; of all others the size.
type head struct {
	kind      kind
	extension int8
	number    uint64
}

// String describes a value in an error. Errors reach the log and the console, so it never quotes the value.
func (h head) String() string {
	return [...]string{kindNil: "nil", kindBool: "a boolean", kindPositive: givenInteger, kindNegative: givenInteger,
		kindFloat: "the given float", kindText: givenText, kindBytes: "bytes", kindList: "a list", kindMap: "a map",
		kindExtension: fmt.Sprintf("extension %d", h.extension)}[h.kind]
}

// reader goes through the bytes of a payload. Every length in them is compared with what there is.
type reader struct {
	data  []byte
	at    int
	begin int // of the value whose head was read last
	refs  Refs
	// initial is the struct that has the values of the fields which a state lacks.
	initial reflect.Value
	// hasDoubt is set by a struct that has an unknown field and lacks a known one.
	hasDoubt bool
}

func (r *reader) take(size uint64) ([]byte, error) {
	if size > uint64(len(r.data)-r.at) {
		return nil, refuse("the payload ends within a value, after %d bytes", len(r.data))
	}
	r.at += int(size)
	return r.data[r.at-int(size) : r.at : r.at], nil
}

// length reads a big-endian number of 1, 2, 4 or 8 bytes.
func (r *reader) length(width uint64) (uint64, error) {
	bytes, err := r.take(width)
	if err != nil {
		return 0, err
	}
	switch width {
	case 1:
		return uint64(bytes[0]), nil
	case 2:
		return uint64(binary.BigEndian.Uint16(bytes)), nil
	case 4:
		return uint64(binary.BigEndian.Uint32(bytes)), nil
	}
	return binary.BigEndian.Uint64(bytes), nil
}

func signed(number int64) head {
	if number < 0 {
		return head{kind: kindNegative, number: uint64(number)}
	}
	return head{kind: kindPositive, number: uint64(number)}
}

// next reads how the next value begins.
func (r *reader) next() (head, error) {
	h, err := r.head()
	if (h.kind == kindList || h.kind == kindMap) && h.number > uint64(len(r.data)-r.at) { // each item has at least a byte
		err = refuse("the payload ends within a value, after %d bytes", len(r.data))
	}
	return h, err
}

func (r *reader) head() (head, error) {
	if r.at == len(r.data) {
		return head{}, refuse("the payload ends within a value, after %d bytes", len(r.data))
	}
	first := r.data[r.at]
	r.begin = r.at
	r.at++
	switch {
	case first <= 0x7f:
		return head{kind: kindPositive, number: uint64(first)}, nil
	case first <= 0x8f:
		return head{kind: kindMap, number: uint64(first & 0x0f)}, nil
	case first <= 0x9f:
		return head{kind: kindList, number: uint64(first & 0x0f)}, nil
	case first <= 0xbf:
		return head{kind: kindText, number: uint64(first & 0x1f)}, nil
	case first >= 0xe0:
		return signed(int64(int8(first))), nil
	case first == 0xc0:
		return head{}, nil
	case first == 0xc1:
		return head{}, refuse("the byte 0xc1 starts no value")
	case first <= 0xc3:
		return head{kind: kindBool, number: uint64(first & 1)}, nil
	}
	return r.marked(first)
}

// marked reads the number behind the first byte.
func (r *reader) marked(first byte) (head, error) {
	if first >= 0xd4 && first <= 0xd8 {
		return r.extension(1 << (first - 0xd4))
	}
	width := [...]uint64{1, 2, 4, 1, 2, 4, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4}[first-0xc4]
	number, err := r.length(width)
	switch {
	case err != nil:
		return head{}, err
	case first <= 0xc6:
		return head{kind: kindBytes, number: number}, nil
	case first <= 0xc9:
		return r.extension(number)
	case first == 0xca:
		return head{kind: kindFloat, number: math.Float64bits(float64(math.Float32frombits(uint32(number))))}, nil
	case first == 0xcb:
		return head{kind: kindFloat, number: number}, nil
	case first <= 0xcf:
		return head{kind: kindPositive, number: number}, nil
	case first <= 0xd3:
		unused := 64 - 8*width
		return signed(int64(number<<unused) >> unused), nil
	case first <= 0xdb:
		return head{kind: kindText, number: number}, nil
	case first <= 0xdd:
		return head{kind: kindList, number: number}, nil
	}
	return head{kind: kindMap, number: number}, nil
}

func (r *reader) extension(size uint64) (head, error) {
	extension, err := r.length(1)
	return head{kind: kindExtension, extension: int8(extension), number: size}, err
}

// skip passes over the rest of a value.
func (r *reader) skip(h head, depth int) (err error) {
	switch h.kind {
	case kindText, kindBytes, kindExtension:
		_, err = r.take(h.number)
	case kindList, kindMap:
		if depth == MaxDepth {
			return errTooDeep
		}
		for left := h.number; left > 0 && err == nil; left-- {
			if h.kind == kindMap {
				err = r.skipNext(depth + 1)
			}
			if err == nil {
				err = r.skipNext(depth + 1)
			}
		}
	}
	return err
}

func (r *reader) skipNext(depth int) error {
	h, err := r.next()
	if err != nil {
		return err
	}
	return r.skip(h, depth)
}
