package brokertest

import (
	"context"
	"net/http/httptest"

	"barnabas/net/registry"
)

// SchemaRegistry returns the URL of a schema registry for the broker, with Confluent's API. The first
// call starts it, and needs a running broker. The registry outlives the broker's restarts. Its requests
// are subject to the faults of Fail, so name your topic in those.
func (b *Broker) SchemaRegistry() string {
	b.t.Helper()
	if b.registryURL != "" {
		return b.registryURL
	}
	b.running()
	r, err := registry.Start(registry.Options{
		Brokers: []string{b.address}, Warn: func(message string) { b.t.Logf("barnabas: schema registry: %s", message) },
	})
	if err != nil {
		b.t.Fatalf("brokertest: %v", err)
	}
	server := httptest.NewServer(r)
	b.t.Cleanup(func() {
		r.Close() // first, because the server waits for pending requests
		server.Close()
	})
	ctx, cancel := context.WithTimeout(context.Background(), startStopTimeout)
	defer cancel()
	if err := r.Ready(ctx); err != nil {
		b.t.Fatalf("brokertest: the schema registry failed to start: %v", err)
	}
	b.registryURL = server.URL
	return b.registryURL
}
