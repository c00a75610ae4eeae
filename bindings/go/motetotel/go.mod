module motet.dev/motet/motetotel

go 1.27

require (
	go.opentelemetry.io/otel v1.17.0
	go.opentelemetry.io/otel/trace v1.17.0
)
