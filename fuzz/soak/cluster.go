package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const shutdownLimit = time.Minute

// cluster starts, stops and pauses the brokers, and tells the stall detector whether a majority is
// up. Only client and dialUnlessPaused may be called concurrently.
type cluster struct {
	binary  string
	brokers []*broker
	admin   *kgo.Client
	stalls  *stallDetector
	fail    func(error)

	topicConfigs map[string]*string // nil without tiered storage
}

func newCluster(binary, dir string, config configuration, stalls *stallDetector, fail func(error)) (*cluster, error) {
	addresses, err := freeAddresses(2 * config.brokers)
	if err != nil {
		return nil, err
	}
	controllers := addresses[config.brokers:]
	var voters []string
	for i, address := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, address))
	}
	c := &cluster{binary: binary, stalls: stalls, fail: fail}
	for i, address := range addresses[:config.brokers] {
		data := filepath.Join(dir, fmt.Sprint("broker-", i+1))
		b := &broker{id: i + 1, address: address, dataDir: data, logFile: data + ".log", readyFile: data + ".ready"}
		b.args = []string{"start", "--data", data, "--ready-file", b.readyFile, "--set", "durability=" + config.durability}
		if config.brokers == 1 {
			b.args = append(b.args, "--listen", address)
		} else {
			b.args = append(b.args,
				"--set", fmt.Sprint("node.id=", b.id),
				"--set", fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s", address, controllers[i]),
				"--set", "controller.listener.names=CONTROLLER",
				"--set", "controller.quorum.voters="+strings.Join(voters, ","))
		}
		c.brokers = append(c.brokers, b)
	}
	c.admin, err = c.client(kgo.RequestTimeoutOverhead(5 * time.Second))
	return c, err
}

// freeAddresses returns unused loopback addresses. The ports are below the ephemeral range, where
// an outgoing connection could take the port of a broker that is down.
func freeAddresses(n int) ([]string, error) {
	var addresses []string
	for range 1000 {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10000+rand.N(20000)))
		if err != nil {
			continue
		}
		defer listener.Close()
		if addresses = append(addresses, listener.Addr().String()); len(addresses) == n {
			return addresses, nil
		}
	}
	return nil, errors.New("found no free ports on 127.0.0.1")
}

func (c *cluster) addresses() (addresses []string) {
	for _, b := range c.brokers {
		addresses = append(addresses, b.address)
	}
	return addresses
}

// client returns a client that retries promptly, so that its backoff does not count as a stall.
func (c *cluster) client(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.addresses()...),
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
		if b.address == address && b.paused.Load() {
			return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
		}
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (c *cluster) start(b *broker) error {
	defer c.updateAvailability()
	return b.start(c.binary, c.fail)
}

// startAll starts the brokers that are stopped, and waits until all are ready.
func (c *cluster) startAll(ctx context.Context) error {
	for _, b := range c.brokers {
		if b.process == nil {
			if err := c.start(b); err != nil {
				return err
			}
		}
	}
	return poll(ctx, recoveryLimit, "after the start", func() (err error) {
		for _, b := range c.brokers {
			err = errors.Join(err, b.checkReady())
		}
		return err
	})
}

// stop signals all the given brokers, and then waits for them to exit.
func (c *cluster) stop(ctx context.Context, signal syscall.Signal, brokers ...*broker) error {
	for _, b := range brokers {
		b.process.end(signal)
	}
	c.updateAvailability()
	for _, b := range brokers {
		if err := await(ctx, b.process.exited, shutdownLimit, fmt.Sprintf("broker %d has not exited", b.id)); err != nil {
			return err
		}
		if isClosed(b.process.recovered) {
			b.recoveryTime = b.process.recoveryTime
		}
		b.process = nil
	}
	return nil
}

func (c *cluster) setPaused(b *broker, paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	b.process.cmd.Process.Signal(signal) // fails only after an exit, which is reported separately
	b.paused.Store(paused)
	c.updateAvailability()
}

func (c *cluster) updateAvailability() {
	up := 0
	for _, b := range c.brokers {
		if b.process != nil && b.process.signal.Load() == 0 && !b.paused.Load() {
			up++
		}
	}
	c.stalls.setAvailable(time.Now(), up > len(c.brokers)/2)
}

// close kills the remaining processes, including paused ones, and waits for them.
func (c *cluster) close() {
	for _, b := range c.brokers {
		if b.process != nil {
			b.process.end(syscall.SIGKILL)
		}
	}
	for _, b := range c.brokers {
		if b.process != nil {
			<-b.process.exited
		}
	}
	c.admin.Close()
}
