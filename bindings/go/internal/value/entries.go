package value

import (
	"bytes"
	"reflect"
	"slices"
)

var textMapType = reflect.TypeFor[map[string]string]()

// textMap returns the value if it is a map of strings, as headers, tags and labels are. Without reflection, such a map
// is copied and encoded in less than half the time.
func textMap(value reflect.Value) (map[string]string, bool) {
	if value.Type() != textMapType {
		return nil, false
	}
	return value.Interface().(map[string]string), true
}

// newEntry returns variables for a key and an item, which serve all entries of a map. MapIter.Key and MapIter.Value
// would allocate for each entry.
func newEntry(mapType reflect.Type) (key, item reflect.Value) {
	return reflect.New(mapType.Key()).Elem(), reflect.New(mapType.Elem()).Elem()
}

// span is the place of an encoded key with its item.
type span struct{ begin, end int }

// sortEntries orders the adjacent entries of a map by their bytes. No encoded key is the beginning of another, so the keys decide.
func sortEntries(data []byte, entries []span) {
	if len(entries) < 2 {
		return
	}
	first := entries[0].begin
	unsorted := bytes.Clone(data[first:])
	of := func(entry span) []byte { return unsorted[entry.begin-first : entry.end-first] }
	slices.SortFunc(entries, func(a, b span) int { return bytes.Compare(of(a), of(b)) })
	data = data[first:]
	for _, entry := range entries {
		data = data[copy(data, of(entry)):]
	}
}
