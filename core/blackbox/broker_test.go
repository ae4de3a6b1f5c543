package blackbox

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// machine is a simulated machine on which tests start brokers.
type machine struct {
	*simworld.Machine
	t        *testing.T
	process  env.Env // the current process
	failures []string
	logs     []string
}

func newMachine(t *testing.T) *machine {
	m := &machine{Machine: simworld.New(env.NewRandom(1, 9)).Add(simdisk.Plain(simdisk.PosixMin)), t: t}
	t.Cleanup(m.Kernel.End)
	m.process = m.Start()
	return m
}

// open starts a broker in the machine's current process and waits until it is ready or fails.
func (m *machine) open(o core.Options) (*core.Broker, core.Started, error) {
	b := core.Open(m.env(), m.options(o))
	var started core.Started
	var err error
	b.Ready().Then(func(s core.Started, e error) { started, err = s, e })
	m.wait(b.Ready().IsDone)
	return b, started, err
}

// options fills in the options that all test brokers share.
func (m *machine) options(o core.Options) core.Options {
	if o.Settings == nil {
		o.Settings = m.config()
	}
	if o.Listeners == nil {
		o.Listeners = config.PlainListener("n0:9092")
	}
	return o
}

// config returns the configs of a small broker.
func (m *machine) config(more ...config.Pair) *config.Settings {
	s, _, err := config.Parse(append([]config.Pair{
		{Name: "journal.segment.bytes", Value: "65536"},
		{Name: "message.max.bytes", Value: "16384"},
		{Name: "journal.commit.max.bytes", Value: "16384"},
	}, more...))
	if err != nil {
		m.t.Fatal(err)
	}
	return s
}

// env returns the environment for a broker in the current process. Each broker gets its own disk
// handle, and therefore its own file locks.
func (m *machine) env() env.Env {
	e := m.process
	e.Disk = m.Disk.Disk(m.Node.Incarnation())
	e.Log, e.Fail = event.Func(testLogger{m}.logLine), testLogger{m}.Fail
	return e
}

func (m *machine) wait(until func() bool) {
	m.t.Helper()
	m.Node.Poke()
	for limit := m.Kernel.Now().Add(time.Minute); !until(); m.Kernel.Run(m.Kernel.Now().Add(time.Millisecond)) {
		if m.Kernel.Now() > limit {
			m.t.Fatal("timed out")
		}
	}
	m.Kernel.Run(m.Kernel.Now().Add(time.Millisecond))
}

func (m *machine) restart(power bool) {
	m.Crash(power)
	m.process = m.Start()
}

type testLogger struct{ m *machine }

func (t testLogger) logLine(line string) { t.m.logs = append(t.m.logs, line) }
func (t testLogger) Fail(reason error)   { t.m.failures = append(t.m.failures, reason.Error()) }

func TestStartLogsWhatItRecovered(t *testing.T) {
	m := newMachine(t)
	f := func(when, recovery string) (*core.Broker, core.Started) {
		t.Helper()
		b, s, err := m.open(core.Options{Dir: "data", ClusterID: "c"})
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		if !strings.HasPrefix(s.Recovery, recovery) || s.Durability != "fsync" || s.ClusterID != "c" || len(s.Addresses) != 1 || s.Addresses[0] != "n0:9092" {
			t.Errorf("%s: %+v, want %q", when, s, recovery)
		}
		return b, s
	}
	b, _ := f("at first", "new log directory")
	self := int32(m.config().Int("node.id"))
	former := b.Image().Brokers.At(self).Incarnation
	later := func(b *core.Broker, _ core.Started) {
		t.Helper()
		now := b.Image().Brokers.At(self).Incarnation
		if bytes.Compare(now[:8], former[:8]) <= 0 {
			t.Errorf("incarnation %v is not later than %v", now, former)
		}
		former = now
	}
	m.wait(b.Stop().IsDone)
	m.restart(true)
	later(f("after a stop", "after a clean stop"))
	m.restart(false)
	later(f("after a crash", "after a crash"))
	m.restart(true)
	later(f("after a power loss", "after a crash"))
}

func TestADirectoryOfAnotherClusterIsRejected(t *testing.T) {
	m := newMachine(t)
	if _, _, err := m.open(core.Options{Dir: "data", ClusterID: "ours"}); err != nil {
		t.Fatal(err)
	}
	m.restart(false)
	if _, _, err := m.open(core.Options{Dir: "data", ClusterID: "theirs"}); err == nil {
		t.Error("a directory of another cluster was accepted")
	}
	m.restart(false)
	if _, s, err := m.open(core.Options{Dir: "data"}); err != nil || s.ClusterID != "ours" {
		t.Errorf("without a cluster ID: %+v, %v", s, err)
	}
}

func TestASecondBrokerOnOneDirectoryOrAddressIsRejected(t *testing.T) {
	m := newMachine(t)
	if _, _, err := m.open(core.Options{Dir: "data"}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := m.open(core.Options{Dir: "other"}); !errors.Is(err, env.ErrAddressInUse) {
		t.Errorf("the same address: %v", err)
	}
	if _, _, err := m.open(core.Options{Dir: "data", Listeners: config.PlainListener("n0:9093")}); !errors.Is(err, env.ErrLocked) {
		t.Errorf("the same directory: %v", err)
	}
}

func TestEachProcessIsAnIncarnationAndABrokerEpochOfItsOwn(t *testing.T) {
	m := newMachine(t)
	last := int64(-1)
	seen := make(map[[16]byte]bool)
	for start := range 4 {
		b, _, err := m.open(core.Options{Dir: "data"})
		if err != nil {
			t.Fatal(err)
		}
		me := b.Image().Brokers.At(1)
		if me.Fenced || me.Epoch <= last || me.Epoch != b.Directory().BrokerEpoch() || seen[me.Incarnation] {
			t.Errorf("start %d: %+v; last epoch %d, journaled %d", start, *me, last, b.Directory().BrokerEpoch())
		}
		last, seen[me.Incarnation] = me.Epoch, true
		m.restart(start%2 == 0)
	}
	if len(m.failures) > 0 {
		t.Error(m.failures)
	}
}
