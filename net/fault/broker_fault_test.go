package fault

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// An invalid broker fault yields an error with a suggestion.
func TestInvalidBrokerFaultsAreRejected(t *testing.T) {
	const actions = "kill, stop, pause, isolate, heal, restart, move, rebalance, disk=slow, disk=full, disk=failing"
	for text, want := range map[string]string{
		"broker=2":                       "the fault has no action: add one of " + actions,
		"broker=2 kil":                   `unknown action "kil"; the nearest is kill; valid actions: ` + actions,
		"brker=2 kill":                   `unknown field "brker"; the nearest is broker; valid fields: broker, disk, delay, for, topic, partition, group, transaction, to`,
		"broker= kill":                   "broker has no value: write broker=…",
		"broker=-1 kill":                 "broker=-1: want an integer >= 0",
		"broker=2 broker=3 kill":         "broker is given twice",
		"broker=2 kill disk=full":        "kill and disk=full are two actions: add each as a separate fault",
		"broker=2 disk=ful":              "disk=ful: want slow, full or failing; the nearest is full",
		"broker=2 disk=slow":             "disk=slow requires a delay, such as delay=200ms",
		"broker=2 kill delay=1s":         "kill does not accept delay=",
		"broker=2 heal for=1s":           "heal does not accept for=",
		"broker=2 restart for=1s":        "restart does not accept for=",
		"broker=2 pause for=soon":        "for=soon: want a duration such as 2s or 500ms",
		"move":                           "move requires exactly one of topic=, group= and transaction=",
		"topic=orders group=bill move":   "move requires exactly one of topic=, group= and transaction=",
		"group=billing partition=1 move": "partition= requires topic=",
		"rebalance":                      "rebalance requires group=",
		"topic=orders rebalance":         "rebalance does not accept topic=",
	} {
		if _, err := ParseBrokerFault(text); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", text, err, want)
		}
	}
}

func TestParseBrokerFault(t *testing.T) {
	for text, want := range map[string]BrokerFault{
		"kill":                                  {Action: Kill, Broker: -1, To: -1},
		"broker=2 kill for=10m":                 {Action: Kill, Broker: 2, To: -1, For: 10 * time.Minute},
		"isolate":                               {Action: Isolate, Broker: -1, To: -1},
		"cut":                                   {Action: Isolate, Broker: -1, To: -1},
		"heal":                                  {Action: Heal, Broker: -1, To: -1},
		"back":                                  {Action: Heal, Broker: -1, To: -1},
		"broker=2 restart":                      {Action: Heal, Broker: 2, To: -1, killFirst: true},
		"disk=failing":                          {Action: FailingDisk, Broker: -1, To: -1},
		"disk=fails":                            {Action: FailingDisk, Broker: -1, To: -1},
		"disk=slow latency=1s":                  {Action: SlowDisk, Broker: -1, To: -1, Delay: time.Second},
		"resume broker=0":                       {Action: Heal, Broker: 0, To: -1},
		"broker=2 disk=slow delay=200ms for=1s": {Action: SlowDisk, Broker: 2, To: -1, Delay: 200 * time.Millisecond, For: time.Second},
		"topic=orders partition=3 move to=1":    {Action: Move, Broker: -1, To: 1, Topic: "orders", Partition: 3},
		"transaction=shop move":                 {Action: Move, Broker: -1, To: -1, Transaction: "shop"},
		"group=billing rebalance":               {Action: Rebalance, Broker: -1, To: -1, Group: "billing"},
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
type recordingTarget struct {
	done    []Action
	killErr error // the result of Kill
}

func (w *recordingTarget) Do(d *BrokerFault) error {
	w.done = append(w.done, d.Action)
	if d.Action == Kill && w.killErr != nil {
		return w.killErr
	}
	d.MarkApplied()
	return nil
}

// Errors list every action under one of its names.
func TestActionListIsComplete(t *testing.T) {
	listed := map[Action]bool{}
	for _, name := range actionNames {
		verb, ok := verbs[name]
		if disk, isDisk := strings.CutPrefix(name, "disk="); isDisk {
			verb, ok = disks[disk]
		}
		if !ok {
			t.Errorf("%q is listed, but is not an action", name)
		}
		listed[verb] = true
	}
	for verb := Kill; verb <= Stop; verb++ {
		if !listed[verb] {
			t.Errorf("action %d is not listed", verb)
		}
	}
}

// restart kills the broker unless it is already down, then starts it, and counts as one effect.
func TestRestart(t *testing.T) {
	errStuck := errors.New("stuck")
	for _, tt := range []struct {
		killErr, wantErr error
		want             []Action
	}{
		{nil, nil, []Action{Kill, Heal}},
		{ErrNotRunning, nil, []Action{Kill, Heal}},
		{errStuck, errStuck, []Action{Kill}},
	} {
		w := &recordingTarget{killErr: tt.killErr}
		status, err := (&Set{Target: w}).Do("broker=2 restart")
		if !errors.Is(err, tt.wantErr) || !slices.Equal(w.done, tt.want) || err == nil && status.Happened != 1 {
			t.Errorf("kill returns %v: got actions %v, %+v, %v; want %v, %v", tt.killErr, w.done, status, err, tt.want, tt.wantErr)
		}
	}
}

// Request faults and broker faults share one list, and End heals the brokers.
func TestSetAppliesBrokerFaults(t *testing.T) {
	w := &recordingTarget{}
	s := &Set{Target: w}
	for _, text := range []string{"Produce lose=response", "broker=2 kill"} {
		if _, err := s.Do(text); err != nil {
			t.Fatal(err)
		}
	}
	if all := s.List(); len(all) != 2 || all[1] != (Status{2, "broker=2 kill", 0, 1}) {
		t.Errorf("%+v", all)
	}
	if !s.Of(1).Any() {
		t.Error("Any is false with an active request fault")
	}
	if n, err := s.End(); n != 2 || err != nil || len(w.done) != 2 || w.done[0] != Kill || w.done[1] != Heal || s.Of(1).Any() {
		t.Errorf("End returned %d, %v; actions %v", n, err, w.done)
	}
	requests := &Set{}
	if _, err := requests.Do("broker=2 kill"); err != errNoWorld {
		t.Errorf("without brokers: %v", err)
	}
	if _, err := Parse("broker=2 kill"); err != errNoWorld {
		t.Errorf("as a request: %v", err)
	}
}
