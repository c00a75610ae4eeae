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

// shapeOf returns nil if no value of this type is shared.
func shapeOf(value any) *Shape {
	if t, err := Of(reflect.TypeOf(value)); err == nil {
		return t.Shape()
	}
	return nil
}

func canShare(value any) (fits bool) {
	if shape := shapeOf(value); shape != nil {
		_, fits = shape.Measure(value, 1024, noRefs{})
	}
	return fits
}

func TestSharedValuesEqualDecodedOnes(t *testing.T) {
	type optional struct {
		Of map[string]int `msgpack:",nullable"`
	}
	type unset struct {
		List  []int
		Map   map[string]int
		Inner struct{ Map map[int]int } `msgpack:",nullable"`
		Empty []byte                    `msgpack:",nullable"`
		To    *map[int][]int
	}
	moment := time.Now().UTC()
	for _, value := range []any{
		7, struct{}{}, [8]float32{1.1}, "text", []byte{1}, []int(nil), [2]string{"a"}, map[int]string{1: "a"}, map[string]bool{},
		optional{}, optional{map[string]int{}}, struct{ At *time.Time }{&time.Time{}}, link{Next: &link{Name: "a"}}, struct{ link }{link{Name: "a"}}, []any{nil, true, int64(1), 1.5, "a"},
		moment, time.Time{}, struct{ At *time.Time }{&moment}, strings.Repeat("x", 1000),
		[]int{}, map[string]int(nil), unset{}, unset{List: []int{}, Empty: []byte{}, To: new(map[int][]int)}, map[int][]int{1: {}},
	} {
		decoded := reflect.New(reflect.TypeOf(value))
		data, err := Append(nil, value)
		if err == nil {
			err = read(data, decoded.Interface())
		}
		if !canShare(value) || err != nil {
			t.Fatalf("%#v: shared is %v, %v", value, canShare(value), err)
		}
		shape, wanted := shapeOf(value), decoded.Elem().Interface()
		first := shape.Copy(value, true)
		second := shape.Copy(first, false)
		if !reflect.DeepEqual(first, wanted) || !reflect.DeepEqual(second, wanted) || shape.IsImmutable() && !reflect.DeepEqual(value, wanted) {
			t.Errorf("%#v is decoded as %#v, and copied as %#v and %#v", value, wanted, first, second)
		}
	}
}

func TestLargeInvalidOrChangingValuesAreNotShared(t *testing.T) {
	type hidden struct{ Shown, secret int }
	type skipped struct {
		Shown  int
		Secret int `msgpack:"-"`
	}
	cycle, deep := &link{}, link{}
	cycle.Next = cycle
	for range sharedDepth {
		inner := deep
		deep = link{Next: &inner}
	}
	for i, value := range []any{
		[1024]byte{}, make([]int64, 128), make([]struct{}, 1<<40), strings.Repeat("x", 1024), []string{strings.Repeat("x", 600), strings.Repeat("x", 600)},
		map[int]string{1: strings.Repeat("x", 1024)}, []any{strings.Repeat("x", 1024)}, *cycle, deep,
		"\xff", []string{"\xff"}, map[string]int{"\xff": 1}, []any{"\xff"}, struct{ Done chan int }{}, struct{ Any *any }{new(any)},
		hidden{1, 2}, skipped{1, 2}, []any{1}, time.Now(), *big.NewInt(1),
	} {
		if canShare(value) {
			t.Errorf("value %d, a %T, is shared", i, value)
		}
	}
}

func TestCopySharesNothingMutable(t *testing.T) {
	type embedded struct{ Bytes []byte }
	type parts struct {
		embedded
		Lists [1][][]int
		Maps  map[string]map[int]*link
		Any   []any
	}
	build := func() parts {
		return parts{embedded{[]byte{1}}, [1][][]int{{{2}}}, map[string]map[int]*link{"a": {3: {Next: &link{Name: "b"}}}}, []any{"c"}}
	}
	sent := build()
	shape := shapeOf(sent)
	copied := shape.Copy(sent, false)
	sent.Bytes[0], sent.Lists[0][0][0], sent.Maps["a"][3].Next.Name, sent.Any[0] = 0, 0, "", nil
	delete(sent.Maps["a"], 3)
	delete(sent.Maps, "a")
	if !canShare(build()) || shape.IsImmutable() || !reflect.DeepEqual(copied, build()) {
		t.Errorf("%#v", copied)
	}
}

func TestOnlyLiteralsAreNotBorrowed(t *testing.T) {
	type inner struct{ Text string }
	type texts struct {
		Number int
		Inner  inner
	}
	shape, part := shapeOf(texts{}), strings.Repeat("x", 100)[:2]
	if !shape.IsImmutable() || shape.Borrows(texts{1, inner{"literal"}}) || !shape.Borrows(texts{1, inner{part}}) {
		t.Error("a literal is borrowed, or a part of another string is not")
	}
}
