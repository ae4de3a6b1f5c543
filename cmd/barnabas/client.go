package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

const (
	defaultBroker     = "localhost:9092"
	bootstrapVariable = "BARNABAS_BOOTSTRAP_SERVER"
)

// clusterFlags say which cluster a command speaks to, and how it shows what it got.
type clusterFlags struct {
	brokers string // HOST:PORT, with commas between
	output  string

	commandConfig string
	p             *program
	isNamed       func() bool // whether somebody said which brokers
}

func (f *clusterFlags) declare(p *program, flags *pflag.FlagSet) {
	f.declareBrokers(p, flags)
	flags.StringVar(&f.output, "output", "table", "table or json")
}

func (f *clusterFlags) declareBrokers(p *program, flags *pflag.FlagSet) {
	f.output = "table"
	first := defaultBroker
	if given := p.variable(bootstrapVariable); given != "" {
		first = given
	}
	flags.StringVarP(&f.brokers, "bootstrap-server", "b", first,
		"a broker of the cluster, or several: `HOST:PORT`,... (or set "+bootstrapVariable+")")
	flags.StringVar(&f.commandConfig, "command-config", p.variable(commandConfigVariable),
		"a client's properties `file`, with security.protocol and what belongs to it (or set "+commandConfigVariable+")")
	f.p, f.isNamed = p, func() bool { return first != defaultBroker || flags.Changed("bootstrap-server") }
}

// variable returns a variable of the environment, or "".
func (p *program) variable(name string) string {
	value := ""
	for _, v := range p.environ {
		if after, found := strings.CutPrefix(v, name+"="); found {
			value = after
		}
	}
	return value
}

// addresses are the brokers' as HOST:PORT. A host alone has Kafka's port.
func (f *clusterFlags) addresses() []string {
	all := strings.Split(f.brokers, ",")
	for i, address := range all {
		if address != "" && !strings.Contains(address, ":") {
			all[i] = address + ":9092"
		}
	}
	return all
}

func (f *clusterFlags) json() bool { return f.output == "json" }

// check reads the file that the flags name, and says what is wrong with them.
func (f *clusterFlags) check() (err error) {
	if f.p.security, err = readSecurity(f.commandConfig, f.p.environ); err != nil {
		return err
	}
	if servers := f.p.security.settings["bootstrap.servers"]; servers != "" && !f.isNamed() {
		f.brokers = servers
	}
	for _, address := range f.addresses() {
		if address == "" {
			return usagef("--bootstrap-server %q names no broker before or behind a comma; write HOST:PORT,...", f.brokers)
		}
		if err := config.CheckAddress(address); err != nil {
			return usagef("--bootstrap-server: %v", err)
		}
	}
	return oneOf("output", f.output, "table", "json")
}

// unreachable says why nobody answers at an address, and what to do. It names no command that starts a broker at an address which may belong to
// a cluster: that broker would found another one, and take records that the first one never sees.
func (p *program) unreachable(address string, err error) error {
	if errors.As(err, new(errTLS)) {
		return fmt.Errorf("cannot reach %s: %w", address, err)
	}
	if errors.As(err, new(*net.DNSError)) {
		return fmt.Errorf("cannot reach %s: %s; name a broker with -b HOST:PORT", address, whyUnreachable(err))
	}
	if address == config.Defaults().ListenAddresses()[0] { // of somebody who may have none yet
		return fmt.Errorf("cannot reach %s: %s; is a broker running there? start it as before, or name another with -b; to try a first one: %s start",
			address, whyUnreachable(err), p.called)
	}
	return fmt.Errorf("cannot reach %s: %s; is a broker running there? start it as before, or name another with -b", address, whyUnreachable(err))
}

// whyUnreachable is the error of a connection in a few words.
func whyUnreachable(err error) string {
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup):
		return "there is no host " + lookup.Name
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, os.ErrDeadlineExceeded), isTimeout(err):
		return "no answer"
	case isEnd(err):
		return "it closed the connection"
	}
	return err.Error()
}

func isTimeout(err error) bool {
	var t interface{ Timeout() bool }
	return errors.As(err, &t) && t.Timeout()
}

// session is a client of a cluster for the time of one command.
type session struct {
	*kgo.Client
	admin *kadm.Client
	ctx   context.Context
	close func()
}

// clientPatience bounds what a request may take, with all its repetitions.
const clientPatience = 30 * time.Second

// onCluster prepares a command that has the flags of a cluster, and asks it.
func (p *program) onCluster(path string, flags *pflag.FlagSet, ask func(s *session, f *clusterFlags) int) func() int {
	f := &clusterFlags{}
	f.declare(p, flags)
	return func() int {
		return p.withCluster(path, f, nil, func(s *session) int { return ask(s, f) })
	}
}

// withCluster asks the cluster that the flags name, unless something is wrong with how the command was called.
func (p *program) withCluster(path string, f *clusterFlags, wrong error, ask func(s *session) int) int {
	if err := errors.Join(f.check(), wrong); err != nil {
		return p.misused(path, err)
	}
	s, err := p.open(f)
	if err != nil {
		return p.failed(path, err)
	}
	defer s.close()
	return ask(s)
}

// open makes a client of the cluster. It ends when the operator asks for the end, and must be closed.
func (p *program) open(f *clusterFlags, options ...kgo.Opt) (*session, error) {
	probe, err := p.connect(f.addresses()...) // the client itself would try for long, and not say why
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
	c, err := p.client(f, options...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	stopped, release := p.stop()
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	return &session{Client: c, admin: kadm.NewClient(c), ctx: ctx, close: func() {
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
func (p *program) client(f *clusterFlags, options ...kgo.Opt) (*kgo.Client, error) {
	d := &directions{p: p, known: f.addresses()}
	dialer := func(ctx context.Context, _, address string) (net.Conn, error) {
		patience := askPatience
		if deadline, ok := ctx.Deadline(); ok {
			patience = min(patience, time.Until(deadline))
		}
		connection, err := p.reach(address, patience)
		d.followed(address, err)
		return connection, err
	}
	if login := p.security.login; login != nil {
		options = append(options, kgo.SASL(mechanismOf(login)))
	}
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(f.addresses()...), kgo.Dialer(dialer), kgo.ClientID("barnabas"), kgo.RetryTimeout(clientPatience),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.WithLogger(kgo.BasicLogger(p.stderr, kgo.LogLevelNone, nil)),
	}, options...)...)
}

// refusal is one of Kafka's error codes with what the broker said of it, in one line.
func refusal(err error, message string) error {
	if err == nil {
		return nil
	}
	code, found := codeOf(err)
	if !found && (message == "" || !errors.As(err, &code)) {
		return err
	}
	if message == "" || strings.HasPrefix(message, code.Name()) {
		message = strings.TrimPrefix(message, code.Name()+": ")
		if message == "" || message == code.Name() {
			message = code.Message()
		}
	}
	return fmt.Errorf("%s: %s", code.Name(), message)
}

// codeOf finds the protocol's code in a client's error.
func codeOf(err error) (protocol.Error, bool) {
	var coded *kerr.Error
	if errors.As(err, &coded) {
		return protocol.Error(coded.Code), true
	}
	return 0, false
}
