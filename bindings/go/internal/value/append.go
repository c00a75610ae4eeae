package value

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unicode/utf8"
)

// The first bytes of values with a length. One more is the next size.
const (
	bin8, ext8, str8 = 0xc4, 0xc7, 0xd9
	array16, map16   = 0xdc, 0xde
)

func appendLength(to []byte, first byte, size int) []byte {
	switch {
	case first == array16 && size < 16:
		return append(to, 0x90|byte(size))
	case first == map16 && size < 16:
		return append(to, 0x80|byte(size))
	case first == str8 && size < 32:
		return append(to, 0xa0|byte(size))
	case first >= array16 && size <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(to, first), uint16(size))
	case first >= array16:
		return binary.BigEndian.AppendUint32(append(to, first+1), uint32(size))
	case size <= math.MaxUint8:
		return append(to, first, byte(size))
	case size <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(to, first+1), uint16(size))
	}
	return binary.BigEndian.AppendUint32(append(to, first+2), uint32(size))
}

func appendExtension(to []byte, extension int8, size int) []byte {
	switch size {
	case 1, 2, 4, 8, 16:
		to = append(to, 0xd4+byte(bits.TrailingZeros(uint(size))))
	default:
		to = appendLength(to, ext8, size)
	}
	return append(to, byte(extension))
}

func appendString(to []byte, text string) ([]byte, error) {
	if !utf8.ValidString(text) {
		return nil, refuse("the text is not UTF-8; a []byte holds any bytes")
	}
	return appendText(to, text), nil
}

func appendText(to []byte, text string) []byte {
	return append(appendLength(to, str8, len(text)), text...)
}

func appendFloat(to []byte, number float64) []byte {
	return binary.BigEndian.AppendUint64(append(to, 0xcb), math.Float64bits(number))
}

func appendUint(to []byte, number uint64) []byte {
	switch {
	case number <= 0x7f:
		return append(to, byte(number))
	case number <= math.MaxUint8:
		return append(to, 0xcc, byte(number))
	case number <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(to, 0xcd), uint16(number))
	case number <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(to, 0xce), uint32(number))
	}
	return binary.BigEndian.AppendUint64(append(to, 0xcf), number)
}

func appendInt(to []byte, number int64) []byte {
	switch {
	case number >= 0:
		return appendUint(to, uint64(number))
	case number >= -32:
		return append(to, byte(number))
	case number >= math.MinInt8:
		return append(to, 0xd0, byte(number))
	case number >= math.MinInt16:
		return binary.BigEndian.AppendUint16(append(to, 0xd1), uint16(number))
	case number >= math.MinInt32:
		return binary.BigEndian.AppendUint32(append(to, 0xd2), uint32(number))
	}
	return binary.BigEndian.AppendUint64(append(to, 0xd3), uint64(number))
}
