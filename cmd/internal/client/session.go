package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
)

// Session is a franz-go client that lasts for one command. Ctx is canceled on SIGINT or SIGTERM.
type Session struct {
	*kgo.Client
	Admin   *Admin
	Ctx     context.Context
	release func()
	current atomic.Pointer[kgo.Client] // Client, for a Close that is concurrent with Reconnect
	program *cli.Program
	cluster string   // the result of Conn.Identify
	scanned sync.Map // a kadm.TopicDetail by name; see partitionScanner.findLeader
}

// Close cancels the context and closes the client.
func (s *Session) Close() { s.release() }

// RetryTimeout bounds a request, including its retries.
const RetryTimeout = 30 * time.Second

// BriefTimeout replaces RetryTimeout where an unknown value is better than a long wait.
const BriefTimeout = 3 * time.Second

// PrepareWithSession declares the cluster flags and returns a function that calls run with an open
// Session.
func PrepareWithSession(p *cli.Program, path string, flags *pflag.FlagSet, run func(s *Session, f *ClusterFlags) int) func() int {
	f := &ClusterFlags{}
	f.Register(p, flags)
	return func() int {
		return f.WithSession(path, nil, func(s *Session) int { return run(s, f) })
	}
}

// WithSession calls run with an open Session. If the flags are invalid or usageErr is not nil, it
// reports a usage error instead.
func (f *ClusterFlags) WithSession(path string, usageErr error, run func(s *Session) int) int {
	if err := errors.Join(f.Load(), usageErr); err != nil {
		return f.p.FailUsage(path, err)
	}
	s, err := f.OpenSession()
	if err != nil {
		return f.p.Fail(path, err)
	}
	defer s.Close()
	return run(s)
}

// OpenSession connects to the cluster. The caller must close the Session.
func (f *ClusterFlags) OpenSession(options ...kgo.Opt) (*Session, error) {
	probe, err := f.Connect() // franz-go would retry for a long time without saying why
	if err != nil {
		return nil, err
	}
	cluster, err := probe.Identify() // ApiVersions succeeds even without authentication
	probe.Close()
	if err != nil {
		return nil, err
	}
	c, err := f.NewClient(options...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	stopped, release := f.p.NotifyStop()
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	s := &Session{Ctx: ctx, program: f.p, cluster: cluster}
	s.setClient(c)
	s.release = func() {
		cancel()
		release()
		runWithTimeout(closeTimeout, s.current.Load().Close) // a group member could wait a long time for its coordinator
	}
	return s, nil
}

func (s *Session) setClient(c *kgo.Client) {
	s.Client, s.Admin = c, NewAdmin(c)
	s.Admin.Timeout = RetryTimeout
	s.current.Store(c)
}

// Reconnect replaces the client with one that has nothing cached, if any broker responds. For
// batched requests, franz-go keeps a group's coordinator even after that broker has stopped. Only
// Close may be called concurrently.
func (s *Session) Reconnect(f *ClusterFlags) {
	ctx, cancel := context.WithTimeout(s.Ctx, BriefTimeout)
	defer cancel()
	metadata, err := s.Admin.BrokerMetadata(ctx)
	if err != nil {
		return
	}
	var seeds []string
	for _, b := range metadata.Brokers {
		seeds = append(seeds, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	}
	if c, err := kgo.NewClient(append(slices.Clone(s.Opts()), kgo.SeedBrokers(append(seeds, f.Addresses()...)...))...); err == nil {
		go s.Client.Close()
		s.setClient(c)
	}
}

// closeTimeout bounds the client's shutdown. The process exits afterwards, which closes the
// connections.
const closeTimeout = time.Second

// runWithTimeout calls do and reports whether it returned within timeout.
func runWithTimeout(timeout time.Duration, do func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	select {
	case <-done:
		return true
	case <-time.After(timeout):
		return false
	}
}

// Leader returns a partition's leader from the client's cached metadata, or -1.
func (s *Session) Leader(topic string, partition int32) int32 {
	id, _, _ := s.PartitionLeader(topic, partition)
	return id
}

// CleanupContext returns a context for cleanup that is not canceled with ctx and expires after
// RetryTimeout.
func CleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), RetryTimeout)
}

// dialWarner warns about advertised addresses that cannot be reached.
type dialWarner struct {
	p    *cli.Program
	mu   sync.Mutex
	seen []string
}

// observe records the result of a dial. It warns if the first dial of an advertised address fails,
// because franz-go retries for a long time and its error does not point to advertised.listeners.
func (d *dialWarner) observe(address string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Contains(d.seen, address) {
		return
	}
	d.seen = append(d.seen, address)
	if err != nil {
		d.p.Logf("warning: cannot reach the advertised address %s: %s; check the broker's advertised.listeners",
			address, DescribeNetError(err))
	}
}

// DialContext connects to a broker, with TLS if that is configured.
func (f *ClusterFlags) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	timeout := RequestTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline))
	}
	return f.dial(address, timeout)
}

// maxReadBytes is the largest response that franz-go can read. A broker sends a batch whole, however
// small the fetch is.
const maxReadBytes = 1 << 30

// NewClient creates a franz-go client for the cluster.
func (f *ClusterFlags) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	d := &dialWarner{p: f.p, seen: f.Addresses()}
	dialer := func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := f.DialContext(ctx, network, address)
		d.observe(address, err)
		return connection, err
	}
	if f.Security.mechanism != nil {
		options = append(options, kgo.SASL(f.Security.mechanism))
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(f.Addresses()...), kgo.Dialer(dialer), kgo.ClientID("barnabas"), kgo.RetryTimeout(RetryTimeout),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.WithLogger(kgo.BasicLogger(f.p.Stderr, kgo.LogLevelNone, nil)),
		kgo.BrokerMaxReadBytes(maxReadBytes),
	}, options...)...)
}
