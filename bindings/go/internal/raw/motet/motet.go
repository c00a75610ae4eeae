// Package motet contains libmotet, as one object file for each platform, and its C headers. It has both only in the
// module that bindings/go/package makes.
package motet

import _ "motet.dev/motet/internal/raw/motet/binding" // so that go mod vendor copies these headers too
