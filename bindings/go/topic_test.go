package motet

import (
	"reflect"
	"testing"
)

func TestSubscribersOfATopicReceiveAndAreListed(t *testing.T) {
	system := local(t)
	prices, err := system.Ref("/topics/prices")
	if err != nil {
		t.Fatal(err)
	}
	for _, group := range []string{"", "readers"} {
		reader, received := probe(t, system)
		if reply, err := Ask[Subscribed](within(t), prices, Subscribe{reader, group}); err != nil || !reply.Ref.Equal(prices) {
			t.Fatalf("%#v, %v", reply, err)
		}
		if err := prices.Tell(within(t), price{3}); err != nil || expect[price](t, received) != (price{3}) {
			t.Fatal("the message did not arrive:", err)
		}
		listing, err := Ask[Listing](within(t), prices, GetListing{})
		if err != nil || len(listing.Actors) != 1 || !listing.Actors[0].Equal(reader) {
			t.Fatalf("%#v, %v", listing, err)
		}
		if _, err := Ask[Unsubscribed](within(t), prices, Unsubscribe{reader}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAWatcherReceivesEachListing(t *testing.T) {
	system := local(t)
	tills, err := system.Ref("/services/tills")
	if err != nil {
		t.Fatal(err)
	}
	watcher, listings := probe(t, system)
	till, _ := probe(t, system)
	for _, step := range []struct {
		request any
		listed  int
	}{{WatchListing{watcher}, 0}, {Subscribe{Subscriber: till}, 1}, {Unsubscribe{till}, 0}} {
		tell(t, within(t), tills, step.request)
		listing := expect[Listing](t, listings)
		if listing.Path != "/services/tills" || len(listing.Actors) != step.listed || step.listed == 1 && !listing.Actors[0].Equal(till) {
			t.Fatalf("after %T: %+v", step.request, listing)
		}
	}
}

func TestAFigureOfTheLoadCanBeRead(t *testing.T) {
	system := start(t, map[string]string{"cluster.load.interval": "1s"})
	if err := system.Cluster().Join(system.Address()); err != nil {
		t.Fatal(err)
	}
	if err := system.Cluster().WaitUp(within(t)); err != nil {
		t.Fatal(err)
	}
	load, err := system.Ref("/system/load")
	if err == nil {
		err = load.Tell(within(t), SetLoad{"gpu", 70})
	}
	if err != nil {
		t.Fatal(err)
	}
	want := Loads{"gpu", map[string]int64{system.Address(): 70}}
	if loads, err := Ask[Loads](within(t), load, GetLoads{"gpu"}); err != nil || !reflect.DeepEqual(loads, want) {
		t.Fatalf("%#v, %v", loads, err)
	}
}
