package motet

import (
	"errors"
	"testing"
)

func TestATicketFinishesItsSpanOnce(t *testing.T) {
	system := local(t)
	_, span, err := system.StartSpan(within(t), "ship")
	if err != nil {
		t.Fatal(err)
	}
	ticket, err := span.HandOff()
	if err != nil {
		t.Fatal(err)
	}
	span.End(nil)
	if _, err := span.HandOff(); !errors.Is(err, ErrInvalidState) {
		t.Errorf("a hand-off after the end: %v", err)
	}
	tickets, err := system.Ref("/system/tickets")
	if err != nil {
		t.Fatal(err)
	}
	finished, err := Ask[SpanFinished](within(t), tickets, FinishSpan{Ticket: ticket})
	if err != nil || finished.Duration+finished.Uncertainty <= 0 || finished.Orphaned {
		t.Fatalf("%#v, %v", finished, err)
	}
	again := FinishSpan{Ticket: ticket, Attributes: map[string]string{"door": "front"}}
	if _, err := Ask[SpanFinished](within(t), tickets, again); !errors.Is(err, ErrInvalidState) {
		t.Errorf("the second finish: %v", err)
	}
}
