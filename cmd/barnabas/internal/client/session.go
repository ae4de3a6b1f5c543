package main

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

	"barnabas/core/protocol"
)

// session is a client of a cluster for the time of one command.
type session struct {
	*kgo.Client
	admin   *kadm.Client
	ctx     context.Context
	release func()
}

// close cancels the context and closes the client.
func (s *session) close() { s.release() }

// clientPatience bounds what a request may take, with all its repetitions.
const clientPatience = 30 * time.Second

// onCluster prepares a command that has the flags of a cluster, and asks it.
func (p *program) onCluster(path string, flags *pflag.FlagSet, ask func(s *session, f *clusterFlags) int) func() int {
	f := &clusterFlags{}
	f.declare(p, flags)
	return func() int {
		return f.withCluster(path, nil, func(s *session) int { return ask(s, f) })
	}
}

// withCluster asks the cluster that the flags name, unless something is wrong with how the command was called.
func (f *clusterFlags) withCluster(path string, wrong error, ask func(s *session) int) int {
	if err := errors.Join(f.check(), wrong); err != nil {
		return f.p.misused(path, err)
	}
	s, err := f.open()
	if err != nil {
		return f.p.failed(path, err)
	}
	defer s.close()
	return ask(s)
}

// open makes a client of the cluster. It ends when the operator asks for the end, and must be closed.
func (f *clusterFlags) open(options ...kgo.Opt) (*session, error) {
	probe, err := f.connect() // the client itself would try for long, and not say why
	if err != nil {
		return nil, err
	}
	nothing := protocol.NewMetadataRequest()
	nothing.Topics, nothing.AllowAutoTopicCreation = []protocol.MetadataRequestTopic{}, false
	_, err = probe.ask(nothing) // that it greets everybody does not mean that it serves us
	probe.close()
	if err != nil {
		return nil, err
	}
	c, err := f.client(options...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	stopped, release := f.p.stop()
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	return &session{Client: c, admin: kadm.NewClient(c), ctx: ctx, release: func() {
		cancel()
		release()
		endsWithin(closePatience, c.Close) // a member of a group would wait for a coordinator for long
	}}, nil
}

// closePatience is how long a client may say farewell. The process ends after that, and its connections with it.
const closePatience = time.Second

// endsWithin does something, and waits for its end no longer than that.
func endsWithin(patience time.Duration, do func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	select {
	case <-done:
		return true
	case <-time.After(patience):
		return false
	}
}

// leader returns the broker that leads a partition, as far as the client knows; -1: it does not.
func (s *session) leader(topic string, partition int32) int32 {
	id, _, _ := s.PartitionLeader(topic, partition)
	return id
}

// detached is a context that outlives ctx by a little, to clean up in.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), clientPatience)
}

// directions are the addresses that a client was given, or was told by a broker.
type directions struct {
	p     *program
	mu    sync.Mutex
	known []string
}

// followed hears how it went to connect to an address. When that fails the first time somebody is sent there by a broker, it says so:
// the client itself tries for long, and its error names nobody who could mend it.
func (d *directions) followed(address string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Contains(d.known, address) {
		return
	}
	d.known = append(d.known, address)
	if err != nil {
		d.p.say("warning: the broker tells its clients to connect to %s, and from here that fails: %s; see its advertised.listeners",
			address, whyUnreachable(err))
	}
}

// client makes a client of the cluster.
func (f *clusterFlags) client(options ...kgo.Opt) (*kgo.Client, error) {
	d := &directions{p: f.p, known: f.addresses()}
	dialer := func(ctx context.Context, _, address string) (net.Conn, error) {
		patience := askPatience
		if deadline, ok := ctx.Deadline(); ok {
			patience = min(patience, time.Until(deadline))
		}
		connection, err := f.reach(address, patience)
		d.followed(address, err)
		return connection, err
	}
	if login := f.security.login; login != nil {
		options = append(options, kgo.SASL(mechanismOf(login)))
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(f.addresses()...), kgo.Dialer(dialer), kgo.ClientID("barnabas"), kgo.RetryTimeout(clientPatience),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.WithLogger(kgo.BasicLogger(f.p.stderr, kgo.LogLevelNone, nil)),
	}, options...)...)
}
