//go:build unix

package main

import (
	"context"
	"net"
	"os"
	"regexp"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

const shutdownLimit = time.Minute

// recoveredLine matches the first line after recovery. In a cluster, a broker looks for the quorum
// between recovery and becoming ready.
var recoveredLine = regexp.MustCompile(`(?m)looking for |^ready in `)

// broker adds the state of its faults to a node.
type broker struct {
	*harness.Broker
	paused       atomic.Bool  // by SIGSTOP
	damaged      sync.Map     // the names of the partitions that a disk fault may have hit
	recoveryTime atomic.Int64 // nanoseconds, of the last process that finished recovery
}

// cluster starts, stops and pauses the brokers, and tells the stall detector whether a majority is
// up. Only client and dialUnlessPaused may be called concurrently.
type cluster struct {
	harness.Cluster
	brokers []*broker
	admin   *kgo.Client
	stalls  *stallDetector

	topicConfigs map[string]*string // nil without tiered storage
}

func newCluster(binary, dir string, config configuration, stalls *stallDetector, fail func(error)) (*cluster, error) {
	nodes, err := harness.NewCluster(binary, dir, config.brokers, fail, "durability="+config.durability)
	if err != nil {
		return nil, err
	}
	c := &cluster{Cluster: nodes, stalls: stalls}
	for _, node := range nodes {
		b := &broker{Broker: node}
		b.Expects = func(line string) bool { return !b.isAlarming(line) }
		c.brokers = append(c.brokers, b)
	}
	c.admin, err = c.client(kgo.RequestTimeoutOverhead(5 * time.Second))
	return c, err
}

// client returns a client that retries promptly, so that its backoff does not count as a stall.
func (c *cluster) client(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.Addresses()...),
		kgo.DisableClientMetrics(),
		kgo.AlwaysRetryEOF(), // a broker may be killed during the handshake
		kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
	}, options...)...)
}

// dialUnlessPaused fails at once for a broker that has SIGSTOP. The kernel accepts connections for
// such a broker, and franz-go times out its queued requests one after the other, each on a new
// connection. A metadata request behind them would learn of the failover several seconds late.
func (c *cluster) dialUnlessPaused(ctx context.Context, network, address string) (net.Conn, error) {
	for _, b := range c.brokers {
		if b.Address == address && b.paused.Load() {
			return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
		}
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// start starts those of the given brokers that are stopped.
func (c *cluster) start(brokers ...*broker) error {
	defer c.updateAvailability()
	for _, b := range brokers {
		if b.Process == nil {
			if err := b.Start(); err != nil {
				return err
			}
			go b.timeRecovery(b.Process)
		}
	}
	return nil
}

// timeRecovery measures from a process's first log line, which precedes recovery.
func (b *broker) timeRecovery(p *harness.Process) {
	for began := time.Now(); !p.HasExited(); time.Sleep(time.Millisecond) {
		if text := p.Log(); text == "" {
			began = time.Now()
		} else if recoveredLine.MatchString(text) {
			b.recoveryTime.Store(int64(time.Since(began)))
			return
		}
	}
}

// startAll starts the brokers that are stopped, and waits until all are ready.
func (c *cluster) startAll(ctx context.Context) error {
	if err := c.start(c.brokers...); err != nil {
		return err
	}
	return c.Start(ctx, recoveryLimit)
}

// stop signals all the given brokers, and then waits for them to exit.
func (c *cluster) stop(ctx context.Context, signal syscall.Signal, brokers ...*broker) error {
	for _, b := range brokers {
		b.End(signal)
	}
	c.updateAvailability()
	for _, b := range brokers {
		if err := b.Stop(ctx, signal, shutdownLimit); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) setPaused(b *broker, paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	b.Signal(signal)
	b.paused.Store(paused)
	c.updateAvailability()
}

func (c *cluster) updateAvailability() {
	up := 0
	for _, b := range c.brokers {
		if b.Process != nil && !b.IsEnding() && !b.paused.Load() {
			up++
		}
	}
	c.stalls.setAvailable(time.Now(), up > len(c.brokers)/2)
}

// close kills the remaining processes, including paused ones, and waits for them.
func (c *cluster) close() {
	c.Kill()
	c.admin.Close()
}
