package client

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/protocol"
)

// Session is a client of a cluster for the time of one command.
type Session struct {
	*kgo.Client
	Admin   *kadm.Client
	Ctx     context.Context
	release func()
}

// Close cancels the context and closes the client.
func (s *Session) Close() { s.release() }

// RetryTimeout bounds what a request may take, with all its repetitions.
const RetryTimeout = 30 * time.Second

// PrepareWithSession prepares a command that has the flags of a cluster, and asks it.
func PrepareWithSession(p *cli.Program, path string, flags *pflag.FlagSet, run func(s *Session, f *ClusterFlags) int) func() int {
	f := &ClusterFlags{}
	f.Register(p, flags)
	return func() int {
		return f.WithSession(path, nil, func(s *Session) int { return run(s, f) })
	}
}

// WithSession asks the cluster that the flags name, unless something is wrong with how the command was called.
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

// OpenSession makes a client of the cluster. It ends when the operator asks for the end, and must be closed.
func (f *ClusterFlags) OpenSession(options ...kgo.Opt) (*Session, error) {
	probe, err := f.Connect() // the client itself would try for long, and not say why
	if err != nil {
		return nil, err
	}
	request := protocol.NewMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []protocol.MetadataRequestTopic{}, false
	_, err = probe.Request(request) // that it greets everybody does not mean that it serves us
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
	return &Session{Client: c, Admin: kadm.NewClient(c), Ctx: ctx, release: func() {
		cancel()
		release()
		runWithTimeout(closeTimeout, c.Close) // a member of a group would wait for a coordinator for long
	}}, nil
}

// closeTimeout is how long a client may say farewell. The process ends after that, and its connections with it.
const closeTimeout = time.Second

// runWithTimeout does something, and waits for its end no longer than that.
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

// Leader returns the broker that leads a partition, as far as the client knows; -1: it does not.
func (s *Session) Leader(topic string, partition int32) int32 {
	id, _, _ := s.PartitionLeader(topic, partition)
	return id
}

// CleanupContext is a context that outlives ctx by a little, to clean up in.
func CleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), RetryTimeout)
}

// dialWarner are the addresses that a client was given, or was told by a broker.
type dialWarner struct {
	p    *cli.Program
	mu   sync.Mutex
	seen []string
}

// observe hears how it went to connect to an address. When that fails the first time somebody is sent there by a broker, it says so:
// the client itself tries for long, and its error names nobody who could mend it.
func (d *dialWarner) observe(address string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Contains(d.seen, address) {
		return
	}
	d.seen = append(d.seen, address)
	if err != nil {
		d.p.Logf("warning: the broker tells its clients to connect to %s, and from here that fails: %s; see its advertised.listeners",
			address, DescribeNetError(err))
	}
}

// NewClient makes a client of the cluster.
func (f *ClusterFlags) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	d := &dialWarner{p: f.p, seen: f.Addresses()}
	dialer := func(ctx context.Context, _, address string) (net.Conn, error) {
		timeout := RequestTimeout
		if deadline, ok := ctx.Deadline(); ok {
			timeout = min(timeout, time.Until(deadline))
		}
		connection, err := f.dial(address, timeout)
		d.observe(address, err)
		return connection, err
	}
	if login := f.Security.credentials; login != nil {
		options = append(options, kgo.SASL(saslMechanism(login)))
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(f.Addresses()...), kgo.Dialer(dialer), kgo.ClientID("barnabas"), kgo.RetryTimeout(RetryTimeout),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.WithLogger(kgo.BasicLogger(f.p.Stderr, kgo.LogLevelNone, nil)),
	}, options...)...)
}
