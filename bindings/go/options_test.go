package motet

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"motet.dev/motet/routing"
)

func TestOptionsSetOnlyTheirProperties(t *testing.T) {
	plain := Props{Type: "test.Worker"}
	props := plain.Supervised(SupervisionOptions{On: map[Code]Directive{CodeTimeout: DirectiveResume}, MaxRetries: new(0)}).
		WithBackoff(time.Millisecond, BackoffOptions{Random: 0.25}).
		WithMailbox(MailboxOptions{Overflow: OverflowDropOldest})
	props = Partitions(Pool(props, routing.Random{}, routing.Instances(2)), 5, PartitionOptions{Preferred: []int{1, 2}, Weight: new(0)})
	want := map[string]string{
		"supervision.on.TIMEOUT": "resume", "supervision.max-retries": "0",
		"supervision.backoff.min": "1000000ns", "supervision.backoff.random": "0.25",
		"mailbox.overflow": "drop-oldest",
		"router":           "random-pool", "router.instances": "2",
		"partitions": "5", "partitions.preferred": "1,2", "partitions.weight": "0",
	}
	if !reflect.DeepEqual(props.defaults, want) || plain.defaults != nil {
		t.Fatal(props.defaults, plain.defaults)
	}
}

func TestAWrongOptionFailsTheSpawn(t *testing.T) {
	system, idle := start(t, nil), Func(func(*Context, any) error { return nil })
	for want, props := range map[string]Props{
		"1 to 10000":     Partitions(idle, 0, PartitionOptions{}),
		"no partition 5": Partitions(idle, 5, PartitionOptions{Preferred: []int{5}}),
		"restart, stop":  idle.Supervised(SupervisionOptions{Directive: 9}),
	} {
		if _, err := system.Spawn(props, "a"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

type drawer struct{}

func (*drawer) Open(*EntityContext) error { return nil }

func TestOptionsOfAClassAddUpAndGoWithItsProps(t *testing.T) {
	shared := ClassOptions{Retired: []string{"fax"}, Version: 1, Attempts: 3, Partitions: 8}
	props := NewEntity[*drawer]("drawers", shared, ClassOptions{Retired: []string{"telex", "fax"}, Version: 2}).Props(nil)
	want := map[string]string{"class": "drawers", "durable": "true", "durable.retired": "fax,telex", "durable.version": "2", "durable.attempts": "3"}
	if !reflect.DeepEqual(props.defaults, want) || len(shared.Retired) != 1 {
		t.Fatal(props.defaults, shared)
	}
	system := start(t, map[string]string{"cluster.url": "memory"})
	_, err := system.Host("drawers", Entities(props, EntityOptions{Partitions: 8}))
	wantError(t, err, ErrInvalid, "declare these options with it")
	if _, err = system.Host("drawers", props, HostOptions{Preferred: []int{7}}, HostOptions{Preferred: []int{8}}); err == nil ||
		!strings.Contains(err.Error(), "no partition 8") {
		t.Error(err)
	}
	wantError(t, NewEntity[*drawer]("drawers", ClassOptions{OpenToClients: []string{"opn"}}).Host(system, nil), ErrInvalid, "its methods are Open")
	succeed(t, NewEntity[*drawer]("drawers", ClassOptions{OpenToClients: []string{"open", "test.Text"}}).Host(system, nil))
}
