package motettest

//lint:file-ignore U1000 Only reflection looks at the private fields of these classes.

import (
	"database/sql"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"motet.dev/motet"
)

type (
	// holder is a class with one field of any type.
	holder[T any] struct{ Value T }
	credentials   struct {
		Name string
		Hash string `json:"-"`
	}
	private struct {
		Name    string
		balance int
	}
	privateItems struct {
		Name  string
		items []struct{ count int }
	}
	privateRows struct{ Lines motet.RowList[private] }
	marked      struct {
		sync.Mutex
		Hash   string   `json:"-" msgpack:"hash"`
		Cache  []string `json:"-" msgpack:"-"`
		Wakeup chan int `json:"-"`
		total  int      `msgpack:"-"`
		db     *sql.DB
		client *http.Client
	}
)

func hostAs[T any](f *fixture, name string) error {
	return motet.NewEntity[*T](name, onePartition).Host(f.system, nil)
}

func TestClassThatWouldLoseAFieldIsRefused(t *testing.T) {
	inKit(t, "refused", func(f *fixture) {
		f.restart()
		f.fails(hostAs[credentials](f, "hidden"), motet.ErrInvalid, "add the tag `msgpack:\"Hash\"` to store it")
		f.fails(hostAs[private](f, "private"), motet.ErrInvalid, "balance of motettest.private would never be stored")
		f.fails(hostAs[privateItems](f, "items"), motet.ErrInvalid, "items of motettest.privateItems")
		f.fails(hostAs[holder[map[string][]*credentials]](f, "nested"), motet.ErrInvalid, "Hash of motettest.credentials")
		f.fails(hostAs[privateRows](f, "rows"), motet.ErrInvalid, "the rows of Lines: the field balance")
		f.must(hostAs[marked](f, "marked"))
	})
}

var diaries = motet.NewEntity[*diary]("diaries", onePartition)

type (
	diary struct {
		Start   time.Time
		Entries []*entry
		ByTime  map[time.Time]entry
		Extra   map[string]any
		Code    shortCode
	}
	entry struct {
		At   time.Time
		Text string
	}
	// shortCode is written whole, but read only if it is a number.
	shortCode struct{ text string }
)

func (c shortCode) MarshalText() ([]byte, error) { return []byte("0" + c.text), nil }
func (c *shortCode) UnmarshalText(text []byte) error {
	number, err := strconv.Atoi(string(text))
	c.text = strconv.Itoa(number)
	return err
}

func (d *diary) Write(_ *motet.EntityContext, a action) error {
	at := time.Date(2030, 6, 12, 9, 0, 0, 0, time.FixedZone("AEST", 10*3600))
	switch a.Name {
	case "all":
		d.Start, d.Code = at, shortCode{"007"}
		d.Entries, d.ByTime[at] = append(d.Entries, &entry{At: at}), entry{At: at}
		d.Extra["count"], d.Extra["list"] = 3, []string{"a"}
	case "same", "refused": // The encoding stays as it is.
		d.Start, d.Extra["count"] = d.Start.In(at.Location()), 3
		if a.Name == "refused" {
			return errNoFunds
		}
	case "unreadable":
		d.Code.text = "x"
	}
	return nil
}

func (d *diary) Show(*motet.EntityContext) (string, error) {
	return fmt.Sprintf("%v %v %v %T %T %v", d.Start, *d.Entries[0], d.ByTime, d.Extra["count"], d.Extra["list"], d.Code.text), nil
}

func TestMethodSeesTheValuesThatALoadGives(t *testing.T) {
	inKit(t, "diary", func(f *fixture) {
		write := func(name string) error {
			return motet.DoWith(diaries.Get(f.system, "ada"), (*diary).Write, action{name}).Ask(f.ctx)
		}
		const at = "2030-06-11 23:00:00 +0000 UTC"
		isLoaded := f.is(fmt.Sprintf("%s {%[1]s } map[%[1]s:{%[1]s }] int64 []interface {} 7 <nil>", at))
		f.restart()
		f.must(diaries.Host(f.system, nil))
		for _, name := range []string{"all", "same"} {
			f.must(write(name))
		}
		isLoaded(motet.Call(diaries.Get(f.system, "ada"), (*diary).Show).Ask(f.ctx))
		f.fails(write("refused"), errNoFunds, "")
		isLoaded(motet.Call(diaries.Get(f.system, "ada"), (*diary).Show).Ask(f.ctx))
		f.fails(write("unreadable"), motet.ErrFailed, "could not be loaded again: Code")
		f.restart()
		f.must(diaries.Host(f.system, nil))
		isLoaded(motet.Call(diaries.Get(f.system, "ada"), (*diary).Show).Ask(f.ctx))
	})
}

type (
	Tally struct{ Count int }
	parts struct {
		*Tally
		List    []int
		Bytes   []byte
		Map     map[string]int
		Texts   map[string]string
		Pointer *int
		Nested  [1][]int
		Any     any
		Address net.IP
		Big     big.Int
		Array   motet.Array[int32]
	}
	sharer struct {
		A, B  parts
		Many  []parts
		Empty []int
		None  map[string]int
		Maybe []int `msgpack:",nullable"`
		// outside stands for a variable of the package.
		outside *parts `msgpack:"-"`
	}
)

func newParts() parts {
	return parts{&Tally{}, []int{0}, []byte{0}, map[string]int{}, map[string]string{}, new(int), [1][]int{{0}},
		[]any{map[string]any{}}, net.IPv4(10, 0, 0, 0), *big.NewInt(2), motet.Array[int32]{Shape: []int{1}, Data: []int32{0}}}
}

func (p parts) String() string {
	return fmt.Sprint(p.Count, p.List, p.Bytes, p.Map, p.Texts, *p.Pointer, p.Nested, p.Any, p.Address, &p.Big, p.Array.Data)
}

// Share leaves the encoding of A, B and Many as it is.
func (s *sharer) Share(_ *motet.EntityContext, a action) error {
	switch s.Empty, s.None, s.Maybe = []int{}, nil, []int{}; a.Name {
	case "fields":
		s.B = s.A
	case "items":
		s.Many[0], s.Many[1] = s.A, s.A
	case "outside":
		s.A = *s.outside
	case "refused":
		s.B = s.A
		return errNoFunds
	}
	return nil
}

func (s *sharer) Change(*motet.EntityContext) (string, error) {
	a := &s.A
	a.Count, a.List[0], a.Bytes[0], a.Map["y"], a.Texts["y"], *a.Pointer, a.Nested[0][0] = 1, 1, 1, 1, "y", 1, 1
	a.Any.([]any)[0].(map[string]any)["y"], a.Address[len(a.Address)-1], a.Array.Data[0] = 1, 1, 1
	a.Big.SetInt64(1)
	return fmt.Sprint(s.B, s.Many, *s.outside, s.Empty == nil, s.None == nil, s.Maybe == nil), nil
}

func TestNothingMutableIsSharedAfterAMethod(t *testing.T) {
	for _, isDurable := range []bool{true, false} {
		sharers := motet.NewEntity[*sharer](fmt.Sprint("sharers-", isDurable), onePartition, motet.ClassOptions{Durable: &isDurable})
		inKit(t, "shared", func(f *fixture) {
			f.restart()
			outside, fresh := newParts(), newParts()
			f.must(sharers.Host(f.system, func() *sharer {
				return &sharer{A: outside, B: outside, Many: []parts{outside, outside}, Empty: []int{}, outside: &outside}
			}))
			for _, name := range []string{"default", "fields", "items", "outside", "refused"} {
				target := sharers.Get(f.system, name)
				if name == "refused" {
					f.fails(motet.DoWith(target, (*sharer).Share, action{name}).Ask(f.ctx), errNoFunds, "")
				} else if name != "default" {
					f.must(motet.DoWith(target, (*sharer).Share, action{name}).Ask(f.ctx))
				}
				f.is(fmt.Sprint(fresh, []parts{fresh, fresh}, fresh, true, false, true, nil))(motet.Call(target, (*sharer).Change).Ask(f.ctx))
			}
		})
	}
}
