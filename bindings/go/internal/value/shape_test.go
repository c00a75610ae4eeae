package value

import (
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"
)

func (noRefs) Shares(any) bool { return false }

type link struct {
	Next *link
	Name string
}

func canShare(value any) bool { return ShapeOf(reflect.TypeOf(value)).CanShare(value, 1024, noRefs{}) }

func TestSharedValuesEqualDecodedOnes(t *testing.T) {
	type optional struct {
		Of map[string]int `msgpack:",omitempty"`
	}
	moment := time.Now().UTC()
	for _, value := range []any{
		7, struct{}{}, [8]float32{1.1}, "text", []byte{1}, []int(nil), [2]string{"a"}, map[int]string{1: "a"}, map[string]bool{},
		optional{}, link{Next: &link{Name: "a"}}, struct{ link }{link{Name: "a"}}, []any{nil, true, int64(1), 1.5, "a"},
		moment, time.Time{}, struct{ At *time.Time }{&moment}, strings.Repeat("x", 1000),
	} {
		decoded := reflect.New(reflect.TypeOf(value))
		data, err := Append(nil, value)
		if err == nil {
			err = read(data, decoded.Interface())
		}
		if !canShare(value) || err != nil || !reflect.DeepEqual(value, decoded.Elem().Interface()) {
			t.Errorf("%#v: shared is %v, and it arrives as %#v, %v", value, canShare(value), decoded.Elem(), err)
		}
	}
}

func TestLargeInvalidOrChangingValuesAreNotShared(t *testing.T) {
	type hidden struct{ Shown, secret int }
	type skipped struct {
		Shown  int
		Secret int `msgpack:"-"`
	}
	type optional struct {
		Of map[string]int `msgpack:",omitempty"`
	}
	cycle, deep := &link{}, link{}
	cycle.Next = cycle
	for i := 0; i < sharedDepth; i++ {
		inner := deep
		deep = link{Next: &inner}
	}
	for i, value := range []any{
		[1024]byte{}, make([]int64, 128), make([]struct{}, 1<<40), strings.Repeat("x", 1024), []string{strings.Repeat("x", 600), strings.Repeat("x", 600)},
		map[int]string{1: strings.Repeat("x", 1024)}, []any{strings.Repeat("x", 1024)}, *cycle, deep,
		"\xff", []string{"\xff"}, map[string]int{"\xff": 1}, []any{"\xff"}, struct{ Done chan int }{}, struct{ At *time.Time }{&time.Time{}},
		hidden{1, 2}, skipped{1, 2}, []int{}, map[string]int(nil), optional{map[string]int{}}, []any{1}, time.Now(), *big.NewInt(1),
	} {
		if canShare(value) {
			t.Errorf("value %d, a %T, is shared", i, value)
		}
	}
}
