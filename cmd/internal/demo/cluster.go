package demo

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/start"
	"barnabas/core/event"
	"barnabas/net/fault"
)

const brokers = 3

var startArgs = []string{
	"--dev", "--brokers", fmt.Sprint(brokers), "--faults", "--console=off", "--listen", "127.0.0.1:0",
	// Frequent checkpoints move records to segment files, where a bit can be flipped.
	"--set", "journal.checkpoint.bytes=131072",
	// Retention bounds the disk use, and keeps more than the ledger does.
	"--set", "log.segment.bytes=8388608", "--set", "log.retention.bytes=16777216",
	// Leaderships return slowly, so that a visitor can elect the preferred leaders in the console.
	"--set", "leader.imbalance.check.interval.seconds=300",
}

// cluster runs "barnabas start" in this process.
type cluster struct {
	faults  atomic.Pointer[fault.Set]
	console atomic.Pointer[console.Server] // receives the log once it is set
	dirs    sync.Map                       // data directories by broker ID

	ready    chan string // each broker's address
	stopping chan struct{}
	exited   chan struct{}
	code     int // valid after exited is closed
	log      logTail
}

func startCluster(p *cli.Program, rt *start.Runtime, isVerbose bool) *cluster {
	c := &cluster{ready: make(chan string, brokers), stopping: make(chan struct{}), exited: make(chan struct{})}
	observed := *rt
	observed.Serve = func(s start.BrokerSpec, stop <-chan struct{}) error { return rt.Serve(c.observe(s), stop) }
	inner := *p
	inner.Root, inner.Stderr = start.Command(&observed), &c.log
	if isVerbose {
		inner.Stderr = io.MultiWriter(&c.log, p.Stderr)
	}
	inner.NotifyStop = func() (<-chan struct{}, func()) { return c.stopping, func() {} }
	// The variables that configure the user's own broker do not apply.
	inner.Environ = slices.DeleteFunc(slices.Clone(p.Environ), func(v string) bool { return strings.HasPrefix(v, "BARNABAS_") })
	go func() {
		defer close(c.exited)
		c.code = inner.Run(startArgs)
	}()
	return c
}

// observe returns a broker's spec with callbacks that also inform the demo.
func (c *cluster) observe(s start.BrokerSpec) start.BrokerSpec {
	id, log, onReady := int32(s.Settings.Int("node.id")), s.Log, s.OnReady
	c.faults.Store(s.Faults)
	c.dirs.Store(id, s.Settings.DataDir())
	s.Log = event.Handler(func(entry event.Entry) {
		if page := c.console.Load(); page != nil {
			page.ObserveLog(id, entry)
		}
		entry.Forward(log)
	})
	s.OnReady = func(info start.BrokerInfo) error {
		c.ready <- info.Addresses[0]
		return onReady(info)
	}
	return s
}

// awaitReady returns the brokers' addresses, or nil if the cluster exits or stopped is closed first.
func (c *cluster) awaitReady(stopped <-chan struct{}) (addresses []string) {
	for len(addresses) < brokers {
		select {
		case address := <-c.ready:
			addresses = append(addresses, address)
		case <-c.exited:
			return nil
		case <-stopped:
			return nil
		}
	}
	slices.Sort(addresses)
	return addresses
}

// stop stops the brokers and removes their data.
func (c *cluster) stop() error {
	close(c.stopping)
	if <-c.exited; c.code != cli.ExitOK {
		return fmt.Errorf("the cluster has failed; the end of its log:\n%s", strings.TrimSpace(strings.Join(c.log.writes, "")))
	}
	return nil
}

// logTail keeps the last writes to a log.
type logTail struct {
	mu     sync.Mutex
	writes []string
}

const logTailWrites = 10

func (l *logTail) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes = append(l.writes[max(0, len(l.writes)+1-logTailWrites):], string(p))
	return len(p), nil
}
