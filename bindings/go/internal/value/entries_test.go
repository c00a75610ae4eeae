package value

import (
	"reflect"
	"strings"
	"testing"
	"unsafe"
)

func TestMapOfTextsBehavesAsAnyOtherMap(t *testing.T) {
	type other map[string]string
	for _, entries := range []map[string]string{{}, {"a": "b"}, {"a": "\xff"}, {"\xff": "b"}, {"a": strings.Repeat("x", 1024)}} {
		data, err := Append(nil, entries)
		otherData, otherErr := Append(nil, other(entries))
		if !reflect.DeepEqual(data, otherData) || !reflect.DeepEqual(err, otherErr) || canShare(entries) != canShare(other(entries)) {
			t.Errorf("%q: %x, %v; for another type %x, %v", entries, data, err, otherData, otherErr)
		}
	}
	var decoded map[string]string
	if err := read([]byte("\x82\xa1a\xa1b\xa1a\xa1c"), &decoded); err == nil {
		t.Errorf("a key that comes twice is read as %v", decoded)
	}
}

func TestCopyOfTextsHasItsOwnEntriesAndStrings(t *testing.T) {
	type tagged struct{ Tags map[string]string }
	part := strings.Repeat("x", 100)[:2]
	sent := tagged{map[string]string{part: part, "a": "b"}}
	copied := shapeOf(sent).Copy(sent, true).(tagged)
	delete(sent.Tags, "a")
	if !reflect.DeepEqual(copied.Tags, map[string]string{"xx": "xx", "a": "b"}) {
		t.Errorf("the copy is %v", copied)
	}
	for key, item := range copied.Tags {
		if unsafe.StringData(key) == unsafe.StringData(part) || unsafe.StringData(item) == unsafe.StringData(part) {
			t.Error("the copy keeps the string of which the sender had a part")
		}
	}
}

func TestEntryKeepsNothingOfTheOneBefore(t *testing.T) {
	type item struct {
		Note *string
		Any  any
	}
	data := []byte("\x82\xa1a\x82\xa4Note\xa1x\xa3Any\x01\xa1b\x81\xa3Any\xc0")
	var decoded map[string]item
	if err := read(data, &decoded); err != nil || decoded["a"].Note == nil || decoded["b"] != (item{}) {
		t.Errorf("%v, %v", decoded, err)
	}
}

func TestMeasuringAndEncodingAllocateNothingForEachEntry(t *testing.T) {
	allocations := func(value any) float64 {
		shape, buffer := shapeOf(value), make([]byte, 0, 1024)
		return testing.AllocsPerRun(10, func() {
			shape.Measure(value, 1024, noRefs{})
			_, _ = Append(buffer, value)
		})
	}
	if count := allocations(map[string]string{"a": "b", "c": "d"}); count != 0 {
		t.Errorf("a map of texts takes %v allocations", count)
	}
	if one, three := allocations(map[string]int{"a": 1}), allocations(map[string]int{"a": 1, "b": 2, "c": 3}); three > one {
		t.Errorf("one entry takes %v allocations, and three take %v", one, three)
	}
}
