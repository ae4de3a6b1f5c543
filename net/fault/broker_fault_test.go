package fault

import (
	"testing"
	"time"
)

// An invalid broker fault yields an error with a suggestion.
func TestDeedsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"broker=2":                       "nothing happens: add kill, pause, cut, back, move, rebalance or disk=…",
		"broker=2 kil":                   `a broker can't "kil"; the nearest is kill; it can kill, pause, cut, back, move, rebalance`,
		"brker=2 kill":                   `there is no field "brker"; the nearest is broker; there are broker, disk, delay, for, topic, partition, group, transaction, to`,
		"broker= kill":                   "broker has no value: write broker=…",
		"broker=-1 kill":                 "broker=-1: a number from 0 on is wanted",
		"broker=2 broker=3 kill":         "broker is given twice",
		"broker=2 kill disk=full":        "kill and disk=full are two things: give each a line of its own",
		"broker=2 disk=ful":              "disk=ful: a disk can be slow, full, or one that fails; the nearest is full",
		"broker=2 disk=slow":             "disk=slow needs a delay, as in delay=200ms",
		"broker=2 kill delay=1s":         "kill has no delay",
		"broker=2 back for=1s":           "back has no for",
		"broker=2 pause for=soon":        "for=soon: a time like 2s or 500ms is wanted",
		"move":                           "move needs a topic, a group or a transaction, and one of them",
		"topic=orders group=bill move":   "move needs a topic, a group or a transaction, and one of them",
		"group=billing partition=1 move": "partition needs a topic",
		"rebalance":                      "rebalance needs a group",
		"topic=orders rebalance":         "rebalance has no topic",
	} {
		if _, err := ParseBrokerFault(text); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", text, err, want)
		}
	}
}

func TestParseDeed(t *testing.T) {
	for text, want := range map[string]BrokerFault{
		"kill":                                  {Verb: Kill, Broker: -1, To: -1},
		"broker=2 kill for=10m":                 {Verb: Kill, Broker: 2, To: -1, For: 10 * time.Minute},
		"resume broker=0":                       {Verb: Back, Broker: 0, To: -1},
		"broker=2 disk=slow delay=200ms for=1s": {Verb: SlowDisk, Broker: 2, To: -1, Delay: 200 * time.Millisecond, For: time.Second},
		"topic=orders partition=3 move to=1":    {Verb: Move, Broker: -1, To: 1, Topic: "orders", Partition: 3},
		"transaction=shop move":                 {Verb: Move, Broker: -1, To: -1, Transaction: "shop"},
		"group=billing rebalance":               {Verb: Rebalance, Broker: -1, To: -1, Group: "billing"},
	} {
		got, err := ParseBrokerFault(text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		got.effects = nil
		if want.Text = text; *got != want {
			t.Errorf("%q: %+v, want %+v", text, *got, want)
		}
	}
}

// recordingTarget records the actions that it receives.
type recordingTarget struct{ done []Verb }

func (w *recordingTarget) Do(d *BrokerFault) error {
	w.done = append(w.done, d.Verb)
	if d.Verb != Back {
		d.Took()
	}
	return nil
}

// Request faults and broker faults share one list, and End heals the brokers.
func TestASetHasDeedsDone(t *testing.T) {
	w := &recordingTarget{}
	s := &Set{World: w}
	for _, text := range []string{"Produce lose=answer", "broker=2 kill"} {
		if _, err := s.Do(text); err != nil {
			t.Fatal(err)
		}
	}
	if all := s.List(); len(all) != 2 || all[1] != (Status{2, "broker=2 kill", 0, 1}) {
		t.Errorf("%+v", all)
	}
	if !s.Of(1).Any() {
		t.Error("no request may fail")
	}
	if n, err := s.End(); n != 2 || err != nil || len(w.done) != 2 || w.done[0] != Kill || w.done[1] != Back || s.Of(1).Any() {
		t.Errorf("%d faults are over, %v, and there were %v", n, err, w.done)
	}
	requests := &Set{}
	if _, err := requests.Do("broker=2 kill"); err != errNoWorld {
		t.Errorf("without brokers: %v", err)
	}
	if _, err := Parse("broker=2 kill"); err != errNoWorld {
		t.Errorf("as a request: %v", err)
	}
}
