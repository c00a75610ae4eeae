package motet

import (
	"encoding/hex"
	"fmt"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

// describeSignal writes a value as tests/vectors/messages.tsv does. Go has "" where other languages have nil.
func describeSignal(value reflect.Value) string {
	switch value.Kind() {
	case reflect.String:
		return "'" + value.String() + "'"
	case reflect.Slice:
		items := []string{}
		for i := range value.Len() {
			items = append(items, describeSignal(value.Index(i)))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case reflect.Map:
		items := []string{}
		for _, key := range value.MapKeys() {
			items = append(items, describeSignal(key)+": "+describeSignal(value.MapIndex(key)))
		}
		return "{" + strings.Join(items, ", ") + "}"
	case reflect.Struct:
		fields := []string{}
		for i := range value.NumField() {
			if value.Type().Field(i).Anonymous {
				return describeSignal(value.Field(i))
			}
			if key, _, _ := strings.Cut(value.Type().Field(i).Tag.Get("msgpack"), ","); key != "-" {
				fields = append(fields, "'"+key+"': "+describeSignal(value.Field(i)))
			}
		}
		return "{" + strings.Join(fields, ", ") + "}"
	case reflect.Int32, reflect.Int64: // without the String method of a Code or Duration
		return strconv.FormatInt(value.Int(), 10)
	}
	return fmt.Sprint(value.Interface())
}

func TestAllSignalsAreDecoded(t *testing.T) {
	file, err := os.ReadFile("../../tests/vectors/messages.tsv")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for line := range strings.SplitSeq(strings.TrimSpace(string(file)), "\n") {
		columns := strings.Split(line, "\t")
		if strings.HasPrefix(line, "#") || strings.HasSuffix(columns[1], "Restart") { // methods of an actor
			continue
		}
		count++
		number, err := strconv.Atoi(columns[0])
		if err != nil {
			t.Fatal(err)
		}
		payload, err := hex.DecodeString(columns[2])
		if err != nil {
			t.Fatal(err)
		}
		signal, known, err := (*System)(nil).decodeSignal(number, noSender{}, payload)
		if !known || err != nil {
			t.Errorf("%s: %v, %v", columns[1], known, err)
			continue
		}
		value, name := reflect.ValueOf(signal), columns[1]
		if failed, ok := signal.(*Error); ok {
			value, name = reflect.ValueOf(failure{Code: failed.Code, Message: failed.Message}), "failure"
		}
		if got, want := describeSignal(value), strings.ReplaceAll(columns[3], "nil", "''"); got != want || value.Type().Name() != name {
			t.Errorf("%s %s, not %s %s", value.Type().Name(), got, name, want)
		}
	}
	if count < 60 {
		t.Errorf("only %d vectors", count)
	}
}

func TestPointersToBuiltInMessagesAreSent(t *testing.T) {
	system, ctx := local(t), within(t)
	target, received := probe(t, system)
	if identity, err := Ask[ActorIdentity](ctx, target, &Identify{Correlation: "a"}); err != nil || identity.Correlation != "a" {
		t.Error(identity, err)
	}
	tell(t, ctx, target, &Message{Type: "test.Other", Value: "b"})
	if message := expect[Message](t, received); message.Value != "b" {
		t.Error(message)
	}
	wantCode(t, target.Tell(ctx, (*PoisonPill)(nil)), ErrInvalid)
	if err := target.GracefulStop(ctx, &PoisonPill{}); err != nil {
		t.Error(err)
	}
}
