package registry

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"barnabas/core/event"
	"barnabas/net/registry/internal/access"
	"barnabas/net/registry/internal/rest"
	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
)

// DefaultTopic is where a registry keeps its state, like Confluent's.
const DefaultTopic = "_schemas"

// Options configure a registry. Only Brokers is required.
type Options struct {
	Brokers []string // bootstrap servers, as HOST:PORT
	Topic   string   // "" for DefaultTopic
	// Dial connects to a broker, with TLS if that needs it. The default is plain TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// SASL is the registry's identity. If it is set, HTTP clients must authenticate with credentials
	// that the brokers accept, and the cluster's ACLs apply. A cluster with ACLs requires it.
	SASL sasl.Mechanism
	// SuperUsers, as User:NAME, bypass the ACLs. Barnabas reports its own; Apache Kafka does not.
	SuperUsers []string
	// TokenClaim is the brokers' sasl.oauthbearer.sub.claim.name. Without it, bearer tokens are rejected.
	TokenClaim string

	// MemoryBudget is the memory budget of the whole process in bytes, or 0 for none. The registry
	// limits its schemas, caches and requests to about a third of it.
	MemoryBudget int64

	// Warn, if not nil, reports skipped records and problems that need an operator.
	Warn func(message string)
	// AuditLog, if not nil, gets the event security.admin_change for each change that a client makes.
	// It is called concurrently.
	AuditLog event.Logger
}

// logOptions applies the defaults.
func (o *Options) logOptions() schemalog.Options {
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	if o.Warn == nil {
		o.Warn = func(string) {}
	}
	client := []kgo.Opt{kgo.SeedBrokers(o.Brokers...), kgo.Dialer(o.Dial), kgo.ClientID("schema-registry"), kgo.DisableClientMetrics()}
	if o.SASL != nil {
		client = append(client, kgo.SASL(o.SASL))
	}
	return schemalog.Options{Client: client, Topic: cmp.Or(o.Topic, DefaultTopic), Budget: state.Budget(o.MemoryBudget), Warn: o.Warn}
}

var errNoBrokers = errors.New("the schema registry needs the address of a broker")

// Registry is a running schema registry, and the http.Handler of its API.
type Registry struct {
	// With the concrete types, each importer would compile their generic code again.
	log interface {
		Ready(ctx context.Context) error
		Close()
	}
	admin   interface{ Close() }
	handler http.Handler
}

// Start returns without waiting for the cluster. The registry creates its topic if necessary, and
// requests wait until it has been read.
func Start(o Options) (*Registry, error) {
	if len(o.Brokers) == 0 {
		return nil, errNoBrokers
	}
	options := o.logOptions()
	admin, err := kgo.NewClient(options.Client...)
	if err != nil {
		return nil, err
	}
	guard := access.New(access.Options{
		Brokers: o.Brokers, Dial: o.Dial, SASL: o.SASL, SuperUsers: o.SuperUsers, TokenClaim: o.TokenClaim,
	}, admin)
	options.Check = func(ctx context.Context) error {
		err := guard.Check(ctx)
		if errors.Is(err, access.ErrNeedsIdentity) {
			return schemalog.SetupError{Cause: err}
		}
		return err
	}
	log, err := schemalog.Open(options)
	if err != nil {
		admin.Close()
		return nil, err
	}
	return &Registry{log: log, admin: admin, handler: rest.New(log, guard, options.Budget, o.AuditLog)}, nil
}

// Ready waits until the registry has read its topic. It returns early if that needs an operator: the
// topic has lost records or has unsafe configs, or the registry lacks a permission. The registry keeps
// trying until it is closed.
func (r *Registry) Ready(ctx context.Context) error { return r.log.Ready(ctx) }

// ServeHTTP serves the API. It rejects requests from web pages, but does not check the Host header.
func (r *Registry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.handler.ServeHTTP(w, request)
}

// Close fails pending requests and disconnects from the cluster.
func (r *Registry) Close() {
	r.admin.Close()
	r.log.Close()
}

// Export writes the committed state of a registry's topic to a new topic that any other registry can
// read, and returns the number of records. If the topic was truncated or deleted, it exports what is
// left, and reserves the lost ids.
func Export(ctx context.Context, o Options, destination string) (int, error) {
	if len(o.Brokers) == 0 {
		return 0, errNoBrokers
	}
	return schemalog.Export(ctx, o.logOptions(), destination)
}
