package console

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/net/brokertest"
)

var externalBroker = flag.String("console.broker", "", "run the TestView tests against this single broker, such as Apache Kafka")

// fixture is a console without caching, and a client of its cluster.
type fixture struct {
	*testing.T
	address string
	handler http.Handler
	console *console
}

func testOptions(t *testing.T, address string) Options {
	flags, err := client.NewClusterFlags(&cli.Program{Stderr: io.Discard, Dial: cli.DialTCP}, []string{address}, "")
	if err != nil {
		t.Fatal(err)
	}
	return Options{Cluster: flags, AllowsWrites: true, WritesFlag: "--writes", WaitsForVisitor: true, ShowsToken: true}
}

func startBroker(t *testing.T) *brokertest.Broker {
	return brokertest.Start(t, "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"share.coordinator.state.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
		"group.streams.initial.rebalance.delay.ms=0")
}

// newFixture uses the broker at address, or else the external one, or else a new one.
func newFixture(t *testing.T, address string) *fixture {
	if address = cmp.Or(address, *externalBroker); address == "" {
		address = startBroker(t).Address()
	}
	c := newConsole(testOptions(t, address))
	c.interval = 0
	t.Cleanup(c.brokers.close)
	return &fixture{t, address, c.routes(guard{}), c}
}

func (f *fixture) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.address), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
	f.must(err)
	f.Cleanup(c.Close)
	return c
}

func (f *fixture) admin() *kadm.Client { return kadm.NewClient(f.client()) }

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// call sends a GET request, or a POST request if there is a body, and decodes the data.
func (f *fixture) call(path, body string, data any) response {
	f.Helper()
	r := httptest.NewRequest(http.MethodGet, "/api/"+path, nil)
	if body != "" {
		r = httptest.NewRequest(http.MethodPost, "/api/"+path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
	}
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	result := response{Data: data}
	f.must(json.Unmarshal(w.Body.Bytes(), &result))
	return result
}

// await polls a view until it is complete and satisfies isWanted, if that is not nil.
func await[T any](f *fixture, path string, isWanted func(T) bool) T {
	f.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		var data T
		r := f.call(path, "", &data)
		if r.Error == "" && r.Warnings == nil && (isWanted == nil || isWanted(data)) {
			return data
		}
		if time.Now().After(deadline) {
			f.Fatalf("%s: error %q, warnings %q, data %+v", path, r.Error, r.Warnings, data)
		}
	}
}

func (f *fixture) createTopic(name string, partitions int) {
	f.Helper()
	body := fmt.Sprintf(`{"name": %q, "partitions": %d, "replicas": 1, "configs": {"retention.ms": "86400000"}}`, name, partitions)
	if r := f.call("topics", body, nil); r.Error != "" {
		f.Fatal(r.Error)
	}
	await(f, "topic?name="+name, func(d topicDetail) bool {
		return !slices.ContainsFunc(d.Partitions, func(p partitionView) bool { return p.End < 0 })
	})
}
