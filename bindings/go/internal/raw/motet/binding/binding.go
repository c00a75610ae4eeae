// Package binding contains the C headers of motet/binding/, in the module that bindings/go/package makes. Their folder
// must be a package, because go mod vendor copies no other folders.
package binding
