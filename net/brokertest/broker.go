package brokertest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/fault"
	"barnabas/net/server"
)

// startStopTimeout bounds a broker's startup and shutdown. Only failing tests reach it.
const startStopTimeout = time.Minute

// Broker is an in-process broker. Its methods fail the test on error, so call them from the test's
// goroutine, one at a time. Clients may use the broker from any goroutine.
type Broker struct {
	t         testing.TB
	dataDir   string
	overrides []string
	address   string
	process   *process // nil while the broker is down
	faults    fault.Set
	machines  fault.Machines // holds only this broker's machine
	machine   *fault.Machine

	registryURL string // "" until SchemaRegistry is called
}

// Start starts a broker on a free loopback port with a temporary data directory, and returns when
// it is ready. It is stopped when the test ends. Configs are given as key=value, as for barnabas
// start --set:
//
//	b := brokertest.Start(t, "num.partitions=3", "log.retention.ms=1000")
func Start(t testing.TB, settings ...string) *Broker {
	t.Helper()
	b := &Broker{t: t, dataDir: t.TempDir(), overrides: settings, address: "127.0.0.1:0"}
	b.faults.Target = faultTarget{b}
	// Registered after TempDir, so that the broker stops before its directory is removed.
	t.Cleanup(func() {
		if b.process != nil {
			b.Kill()
		}
	})
	b.Restart()
	return b
}

// Address returns the broker's HOST:PORT, for use as the bootstrap server. It stays the same across
// restarts.
func (b *Broker) Address() string { return b.address }

// DataDir returns the broker's data directory, which is removed after the test.
func (b *Broker) DataDir() string { return b.dataDir }

// Kill stops the broker abruptly, like kill -9. Connections break, and pending requests get no
// response.
func (b *Broker) Kill() {
	b.t.Helper()
	life := b.running()
	b.process = nil
	_ = b.machine.Kill() // the process may have just exited
	if err := life.wait(); !errors.Is(err, fault.ErrKilled) {
		b.t.Errorf("brokertest: the broker had exited before it was killed: %v", err)
	}
}

// Stop shuts the broker down gracefully, like SIGTERM. It flushes accepted writes and then closes
// its connections.
func (b *Broker) Stop() {
	b.t.Helper()
	life := b.running()
	b.process = nil
	if err := life.stop(); err != nil {
		b.t.Errorf("brokertest: the broker did not stop cleanly: %v", err)
	}
}

// Restart starts the broker again with the same port and data directory, and returns when it is
// ready. A running broker is stopped first.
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
	life, address, err := startProcess(server.Options{Settings: settings, Faults: &b.faults, Machine: b.machine, Log: event.Func(func(line string) { b.t.Logf("barnabas: %s", line) })})
	if err != nil {
		b.t.Fatalf("brokertest: the broker failed to start: %v", err)
	}
	b.process, b.address = life, address
}

// Fail injects a fault into requests, the broker or its disk, in the syntax of barnabas fault add.
// The returned function reports how often the fault has taken effect. Request faults survive a
// Restart.
//
//	lost := b.Fail("Produce topic=orders lose=response times=1")
//	b.Fail("disk=full")
//	b.Fail("heal")
func (b *Broker) Fail(words string) (happened func() int) {
	b.t.Helper()
	done, err := b.faults.Do(words)
	if err != nil {
		b.t.Fatalf("brokertest: %q: %v", words, err)
	}
	return func() int { return b.faults.Happened(done.Number) }
}

// faultTarget implements fault.Target for a Broker.
type faultTarget struct{ b *Broker }

// Do kills, stops and starts the broker through its methods, and passes other faults to its machine.
func (c faultTarget) Do(d *fault.BrokerFault) error {
	b := c.b
	if _, err := b.machines.SelectBrokers(d); err != nil {
		return err
	}
	if b.process != nil && b.process.alive.Err() != nil && b.machine.EndedByFault(b.process.err) {
		b.process = nil // the process exited because of an injected disk failure
	}
	switch ends := d.Action == fault.Kill || d.Action == fault.Stop; {
	case ends && d.For > 0:
		return errors.New("stop and kill do not accept for=… here; call Restart instead")
	case ends && b.process == nil:
		return fault.ErrNotRunning
	case d.Action == fault.Stop:
		b.Stop()
		d.MarkApplied()
		return nil
	case d.Action == fault.Kill:
		b.Kill()
		d.MarkApplied()
		return nil
	case d.Action == fault.Heal && b.process == nil:
		b.machine.Heal()
		b.Restart()
		d.MarkApplied()
		return nil
	}
	return b.machines.Do(d)
}

// Pause suspends the broker, like SIGSTOP. Connections stay open and new ones succeed, but no
// request gets a response until Resume.
func (b *Broker) Pause() {
	b.t.Helper()
	b.running()
	if err := b.machine.Pause(); err != nil {
		b.t.Errorf("brokertest: the broker had exited before it was paused: %v", err)
	}
}

// Resume resumes a paused broker. It does nothing otherwise.
func (b *Broker) Resume() {
	b.t.Helper()
	b.running()
	b.machine.Resume()
}

func (b *Broker) running() *process {
	b.t.Helper()
	if b.process == nil {
		b.t.Fatal("brokertest: the broker is not running; call Restart first")
	}
	return b.process
}

// settings returns the test's configs on top of defaults for a small broker that starts quickly.
func (b *Broker) settings() (*config.Settings, error) {
	pairs := []config.Pair{
		{Name: "listeners", Value: "PLAINTEXT://" + b.address},
		{Name: "log.dirs", Value: b.dataDir},
		// Startup preallocates the first journal segment. A test that raises message.max.bytes may
		// need to raise this too.
		{Name: "journal.segment.bytes", Value: "4194304"},
		// Tests should not wait for further group members to join.
		{Name: "group.initial.rebalance.delay.ms", Value: "0"},
	}
	for _, text := range b.overrides {
		name, value, found := strings.Cut(text, "=")
		if !found || name == "" {
			return nil, errors.New(text + " is not a config; want key=value")
		}
		pairs = append(pairs, config.Pair{Name: strings.TrimSpace(name), Value: value})
	}
	settings, warnings, err := config.Parse(pairs)
	for _, w := range warnings {
		b.t.Logf("barnabas: warning: %s", w)
	}
	return settings, err
}
