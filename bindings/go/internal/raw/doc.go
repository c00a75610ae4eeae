// Package raw is the C interface of Motet, call by call, as SWIG wraps it (scripts/generate go). Handles are
// uintptr, bytes are slices read or filled during the call. It knows nothing of what the values mean; package motet does.
//
// In a checkout it links the library that pkg-config finds. The module that bindings/go/package makes contains the
// library and links that one, unless the build has the tag motet_dynamic.
package raw
