package motettest

import (
	"database/sql"
	"fmt"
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
		last    *entry `msgpack:"-"`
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
		d.Start, d.last, d.Code = at, &entry{At: at}, shortCode{"007"}
		d.Entries, d.ByTime[at] = append(d.Entries, d.last), entry{At: at}
		d.Extra["count"], d.Extra["list"] = 3, []string{"a"}
	case "same", "refused": // The encoding stays as it is.
		d.Start, d.Extra["count"] = d.Start.In(at.Location()), 3
		if a.Name == "refused" {
			return errNoFunds
		}
	case "cache":
		d.last.Text = "through the cache"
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
		isLoaded := f.is(fmt.Sprintf("%s {%[1]s through the cache} map[%[1]s:{%[1]s }] int64 []interface {} 7 <nil>", at))
		f.restart()
		f.must(diaries.Host(f.system, nil))
		for _, name := range []string{"all", "cache", "same"} {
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

var patients = motet.NewEntity[*patient]("patients", onePartition)

type patient struct{ IsTreated bool }

func (p *patient) Group(*motet.EntityContext) (bool, error) { return p.IsTreated, nil }

func TestDefaultThatHasDifferedOnceIsStoredEvenIfItEqualsTheSample(t *testing.T) {
	inKit(t, "groups", func(f *fixture) {
		groups := func(isTreated bool) (seen []bool) {
			f.restart()
			f.must(patients.Host(f.system, func() *patient { isTreated = !isTreated; return &patient{isTreated} }))
			for key := range 4 {
				group, err := motet.Call(patients.Get(f.system, strconv.Itoa(key)), (*patient).Group).Ask(f.ctx)
				f.must(err)
				seen = append(seen, group)
			}
			return seen
		}
		f.is(fmt.Sprint(groups(false)))(groups(true))
	})
}
