package routing

import (
	"reflect"
	"testing"
	"time"
)

func TestSettingsHaveWhatIsSet(t *testing.T) {
	for _, test := range []struct {
		of   interface{ Settings() map[string]string }
		want map[string]string
	}{
		{RoundRobin{}, nil},
		{Adaptive{Metrics: "gpu"}, map[string]string{"router.metrics": "gpu"}},
		{ScatterGather{}, map[string]string{}},
		{TailChopping{Interval: time.Millisecond}, map[string]string{"router.interval": "1000000ns"}},
		{ConsistentHashing{HashKey: "name", VirtualNodesFactor: 5}, map[string]string{"router.hash-key": "name", "router.virtual-nodes-factor": "5"}},
		{Pressure{PressureThreshold: new(0), BackoffRate: new(0.0), BackoffThreshold: new(0.25)}, map[string]string{
			"router.resizer": "pressure", "router.resizer.pressure-threshold": "0", "router.resizer.backoff-rate": "0",
			"router.resizer.backoff-threshold": "0.25",
		}},
	} {
		if got := test.of.Settings(); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%T: %v, not %v", test.of, got, test.want)
		}
	}
}
