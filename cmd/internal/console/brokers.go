package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"barnabas/cmd/internal/client"
	"barnabas/net/fault"
)

const requestTimeout = 5 * time.Second

// brokerClients sends requests to single brokers.
type brokerClients struct {
	flags  *client.ClusterFlags
	ctx    context.Context // canceled by close
	cancel func()

	mu      sync.Mutex
	clients map[route]*kgo.Client
	probes  map[string]error // the latest result for each address
}

// route identifies a client, and with it a connection. A broker responds in order, so a request
// that waits, such as for a controller or a commit, holds up the others on its connection. Requests
// are therefore separated by what they depend on, and a stalled one does not fail the probe.
type route struct {
	address    string
	dependency string
}

// dependencyNone is that of the requests that a broker serves from memory, including the probe.
const dependencyNone = ""

func newRoute(address string, key kmsg.Key) route {
	switch key {
	case kmsg.Metadata, kmsg.DescribeConfigs, kmsg.DescribeACLs:
		return route{address, dependencyNone}
	case kmsg.DescribeQuorum:
		return route{address, "controller"}
	case kmsg.ListPartitionReassignments: // only Kafka forwards it to the controller
		return route{address, "reassignments"}
	case kmsg.ListOffsets, kmsg.Fetch, kmsg.DescribeLogDirs, kmsg.DescribeProducers:
		return route{address, "logs"}
	}
	return route{address, "coordinator"}
}

func newBrokerClients(flags *client.ClusterFlags) *brokerClients {
	ctx, cancel := context.WithCancel(context.Background())
	return &brokerClients{flags: flags, ctx: ctx, cancel: cancel, clients: make(map[route]*kgo.Client)}
}

func (b *brokerClients) client(r route) (*kgo.Client, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.clients[r]; c != nil || b.ctx.Err() != nil {
		return c, b.ctx.Err()
	}
	if err := b.probes[r.address]; err != nil && r.dependency != dependencyNone {
		return nil, err
	}
	versions := kversion.Stable() // limited to the last versions that identify topics by name
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), 12)
	versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	c, err := b.flags.NewClient(kgo.SeedBrokers(r.address), kgo.ClientID(fault.ConsoleClientID), kgo.MaxVersions(versions),
		kgo.DisableClientMetrics(), kgo.ConnIdleTimeout(2*time.Minute))
	if err == nil {
		b.clients[r] = c
	}
	return c, err
}

// setProbes records which addresses respond. It closes the clients of unknown addresses, and ends
// the requests that are waiting for an unreachable broker.
func (b *brokerClients) setProbes(probes map[string]error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.probes = probes
	for r, c := range b.clients {
		if err, isKnown := probes[r.address]; !isKnown || err != nil && r.dependency != dependencyNone {
			delete(b.clients, r)
			go c.Close()
		}
	}
}

func (b *brokerClients) close() {
	b.cancel()
	b.setProbes(nil)
}

// request sends a request that has no side effects. It retries once, because the connection may be
// to an earlier process of the broker.
func (b *brokerClients) request(address string, r kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	for isRetry := false; ; isRetry = true {
		c, err := b.client(newRoute(address, kmsg.Key(r.Key())))
		if err != nil {
			return nil, err
		}
		if response, err := c.SeedBrokers()[0].Request(ctx, r); err == nil || isRetry || ctx.Err() != nil {
			return response, err
		}
	}
}

// send sends a request to a broker, unless the broker is known to be down.
func send[R kmsg.Response](c *console, b *broker, r kmsg.Request) (R, error) {
	return sendWithin[R](c, b, r, requestTimeout)
}

func sendWithin[R kmsg.Response](c *console, b *broker, r kmsg.Request, timeout time.Duration) (none R, err error) {
	if b.Error != "" {
		return none, fmt.Errorf("broker %d is unreachable: %s", b.ID, b.Error)
	}
	response, err := c.brokers.request(b.Address, r, timeout)
	if err != nil {
		name := kmsg.NameForKey(r.Key())
		reason := client.DescribeNetError(client.ExplainUnsupported(err, name))
		return none, fmt.Errorf("%s at %s: %s", name, b.Address, reason)
	}
	return response.(R), nil
}

// gather sends each unfenced broker the request that build returns for it, unless that is nil. It
// splits a large request, calls merge for one response at a time, and turns failures into warnings.
func gather[R kmsg.Response](c *console, t *topology, w *warnings, build func(*broker) kmsg.Request, merge func(*broker, R)) {
	var mu sync.Mutex
	sendAndMerge := func(b *broker, r kmsg.Request) bool {
		response, err := send[R](c, b, r)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			w.add(err.Error())
			return false
		}
		merge(b, response)
		return true
	}
	var requests []func()
	for _, b := range t.brokers {
		if r := build(b); r != nil && !b.IsFenced {
			requests = append(requests, func() {
				for _, part := range client.Split(r) {
					if !sendAndMerge(b, part) {
						break
					}
				}
			})
		}
	}
	concurrently(requests...)
}

// check reports whether an error code means success. It warns about an error, unless it is one that
// a failover causes and the next sample will not have.
func (w *warnings) check(subject string, code int16) bool {
	err := kerr.ErrorForCode(code)
	if err != nil && (!kerr.IsRetriable(err) || errors.Is(err, kerr.KafkaStorageError)) {
		w.addf("%s: %v", subject, client.BrokerError(err, ""))
	}
	return err == nil
}

// checkCoordinators warns if a coordinator's topic has an offline partition, whose groups or
// transactions no broker lists.
func (w *warnings) checkCoordinators(t *topology, topic client.CoordinatorTopic) {
	if x := t.topic(topic.Name); x != nil && slices.ContainsFunc(x.partitions, func(p partition) bool { return t.isDown(p.Leader) }) {
		w.addf("some %s have no coordinator, because %s has offline partitions", topic.Subject, topic.Name)
	}
}
