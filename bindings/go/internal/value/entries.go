package value

import "reflect"

var textMapType = reflect.TypeOf(map[string]string(nil))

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
