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
	props := plain.Supervised(SupervisionOptions{On: map[Code]Directive{CodeTimeout: DirectiveResume}, MaxRetries: Ptr(0)}).
		WithBackoff(time.Millisecond, BackoffOptions{Random: 0.25}).
		WithMailbox(MailboxOptions{Overflow: OverflowDropOldest})
	props = WorkerProcess(props, []string{"my worker", "it's"}, WorkerProcessOptions{StopTimeout: Ptr(time.Duration(0))})
	props = Partitions(Pool(props, routing.Random{}, routing.Instances(2)), 5, PartitionOptions{Preferred: []int{1, 2}})
	want := map[string]string{
		"supervision.on.TIMEOUT": "resume", "supervision.max-retries": "0",
		"supervision.backoff.min": "1000000ns", "supervision.backoff.random": "0.25",
		"mailbox.overflow": "drop-oldest",
		"process.command":  `'my worker' 'it'\''s'`, "process.stop-timeout": "0ns",
		"router": "random-pool", "router.instances": "2",
		"partitions": "5", "partitions.preferred": "1,2",
	}
	if !reflect.DeepEqual(props.defaults, want) || plain.defaults != nil {
		t.Fatal(props.defaults, plain.defaults)
	}
}

func TestAWrongOptionFailsTheSpawn(t *testing.T) {
	system, idle := start(t, nil), Func(func(*Context, any) error { return nil })
	for want, props := range map[string]Props{
		"1 to 10000":      Partitions(idle, 0, PartitionOptions{}),
		"no partition 5":  Partitions(idle, 5, PartitionOptions{Preferred: []int{5}}),
		"restart, stop":   idle.Supervised(SupervisionOptions{Directive: 9}),
		"process.command": WorkerProcess(Props{Type: "test.Worker"}, nil, WorkerProcessOptions{}),
	} {
		if _, err := system.Spawn(props, "a"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
