package brokertest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/net/fault"
	"barnabas/net/server"
)

// startStopTimeout is how long a broker may take to start or to stop. It only ends tests that fail.
const startStopTimeout = time.Minute

// Broker is a broker of this process. Its methods fail the test if they can't do what they say, so they are called from the
// goroutine of the test, one at a time. Clients may use the broker from any goroutine meanwhile.
type Broker struct {
	t         testing.TB
	dataDir   string
	overrides []string
	address   string
	process   *process // nil: it does not run
	faults    fault.Set
	machines  fault.Machines // the broker's own
	machine   *fault.Machine
}

// Start starts a broker on a free port of the loopback address, with its data in a temporary folder, and returns when the
// broker takes records. It ends with the test. Settings are written as key=value, as for barnabas start --set:
//
//	b := brokertest.Start(t, "num.partitions=3", "log.retention.ms=1000")
func Start(t testing.TB, settings ...string) *Broker {
	t.Helper()
	b := &Broker{t: t, dataDir: t.TempDir(), overrides: settings, address: "127.0.0.1:0"}
	b.faults.World = faultTarget{b}
	// After the folder, so that the broker ends before its folder is removed.
	t.Cleanup(func() {
		if b.process != nil {
			b.Kill()
		}
	})
	b.Restart()
	return b
}

// Address returns the broker's HOST:PORT, the bootstrap server of its clients. It stays the same for the whole test.
func (b *Broker) Address() string { return b.address }

// Folder returns the broker's data folder. It is removed after the test.
func (b *Broker) Folder() string { return b.dataDir }

// Kill ends the broker at once, as kill -9 would: what it has not answered is not answered any more, and connections break.
func (b *Broker) Kill() {
	b.t.Helper()
	life := b.running()
	b.process = nil
	_ = b.machine.Kill() // it may have ended just now
	if err := life.wait(); !errors.Is(err, fault.ErrKilled) {
		b.t.Errorf("brokertest: the broker had ended before it was killed: %v", err)
	}
}

// Stop ends the broker as SIGTERM would: it stores what it took, then closes its connections.
func (b *Broker) Stop() {
	b.t.Helper()
	life := b.running()
	b.process = nil
	if err := life.stop(); err != nil {
		b.t.Errorf("brokertest: the broker did not stop cleanly: %v", err)
	}
}

// Restart starts the broker again after Kill or Stop, on the same port and folder, and returns when it takes records. A broker
// that still runs is stopped first.
func (b *Broker) Restart() {
	b.t.Helper()
	if b.process != nil {
		b.Stop()
	}
	settings, err := b.settings()
	if err != nil {
		b.t.Fatalf("brokertest: %v", err)
	}
	b.machine = b.machines.Of(int32(settings.Int("node.id")))
	life, address, err := startProcess(server.Options{Settings: settings, Faults: &b.faults, Machine: b.machine, Log: func(line string) { b.t.Logf("barnabas: %s", line) }})
	if err != nil {
		b.t.Fatalf("brokertest: the broker does not start: %v", err)
	}
	b.process, b.address = life, address
}

// Fail has requests, the broker or its disk fail, in the words of barnabas fault add. It returns a function that says how often that has
// happened. Faults of requests outlive a Restart.
//
//	lost := b.Fail("Produce topic=orders lose=answer times=1")
//	b.Fail("disk=full")
//	b.Fail("back")
func (b *Broker) Fail(words string) (happened func() int) {
	b.t.Helper()
	done, err := b.faults.Do(words)
	if err != nil {
		b.t.Fatalf("brokertest: %q: %v", words, err)
	}
	return func() int { return b.faults.Happened(done.Number) }
}

// faultTarget is the broker as Fail's words see it.
type faultTarget struct{ b *Broker }

// Do kills and starts the broker as its methods do, and leaves the rest to its machine.
func (c faultTarget) Do(d *fault.BrokerFault) error {
	b := c.b
	if _, err := b.machines.Named(d); err != nil {
		return err
	}
	if b.process != nil && b.process.alive.Err() != nil && b.machine.EndedOnCommand(b.process.err) {
		b.process = nil // its disk has failed on command
	}
	switch {
	case d.Verb == fault.Kill && d.For > 0:
		return errors.New("leave out for=…, and call Restart when it is time")
	case d.Verb == fault.Kill:
		b.Kill()
		d.Took()
		return nil
	case d.Verb == fault.Back && b.process == nil:
		b.machine.Heal()
		b.Restart()
		d.Took()
		return nil
	}
	return b.machines.Do(d)
}

// Pause halts the broker, as SIGSTOP would: connections stay, new ones are made, and nothing is answered until Resume.
func (b *Broker) Pause() {
	b.t.Helper()
	b.running()
	if err := b.machine.Pause(); err != nil {
		b.t.Errorf("brokertest: the broker had ended before it was paused: %v", err)
	}
}

// Resume lets a paused broker go on. It does nothing to one that is not paused.
func (b *Broker) Resume() {
	b.t.Helper()
	b.running()
	b.machine.Resume()
}

func (b *Broker) running() *process {
	b.t.Helper()
	if b.process == nil {
		b.t.Fatal("brokertest: the broker does not run; Restart starts it again")
	}
	return b.process
}

// settings are those of the test, on top of what makes a broker small and quick to start.
func (b *Broker) settings() (*config.Settings, error) {
	pairs := []config.Pair{
		{Name: "listeners", Value: "PLAINTEXT://" + b.address},
		{Name: "log.dirs", Value: b.dataDir},
		// A start writes its first segment in full. A test that raises message.max.bytes may have to raise this as well.
		{Name: "journal.segment.bytes", Value: "4194304"},
		// No test waits for more members of a group than it has.
		{Name: "group.initial.rebalance.delay.ms", Value: "0"},
	}
	for _, text := range b.overrides {
		name, value, found := strings.Cut(text, "=")
		if !found || name == "" {
			return nil, errors.New(text + " is no setting; write key=value")
		}
		pairs = append(pairs, config.Pair{Name: strings.TrimSpace(name), Value: value})
	}
	settings, warnings, err := config.Parse(pairs)
	for _, w := range warnings {
		b.t.Logf("barnabas: warning: %s", w)
	}
	return settings, err
}
