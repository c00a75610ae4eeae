package value

import "reflect"

// The extension types that every language reads.
const (
	extensionRef       = 1
	extensionTimestamp = -1
)

// Refs makes refs of their paths.
type Refs interface {
	Resolve(path string) (any, error)
}

// noRefs reads values that belong to no system.
type noRefs struct{}

func (noRefs) Resolve(path string) (any, error) {
	return nil, refuse("%s: a ref is not possible here", path)
}

// Host is what this package needs from the package motet.
type Host struct {
	// Ref is the type of a ref, a pointer. PathOf returns the path of one.
	Ref    reflect.Type
	PathOf func(ref any) (string, error)
	// FromJSON converts JSON to MessagePack.
	FromJSON func(json string) ([]byte, error)
	// AnyArray is the interface of all arrays. Arrays has one of each element type, by the name of that type.
	AnyArray reflect.Type
	Arrays   map[string]any
}

var host Host

// Bind is called once, before any other function.
func Bind(given Host) {
	host = given
	for i := range dtypes {
		dtypes[i].array = reflect.TypeOf(given.Arrays[dtypes[i].name])
	}
}
