module motet-incidents

go 1.27

require motet.dev/motet v0.0.0

require (
	github.com/vmihailenco/msgpack/v5 v5.4.1 // indirect
	github.com/vmihailenco/tagparser/v2 v2.0.0 // indirect
)

replace motet.dev/motet => ../../../bindings/go
