package registry_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
	"barnabas/net/registry"
)

// waitTimeout bounds every wait. Only failing tests reach it.
const waitTimeout = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

// cluster is a broker and a client of it.
type cluster struct {
	*brokertest.Broker
	t      *testing.T
	client *kgo.Client
	admin  *kadm.Client
}

func startCluster(t *testing.T, configs ...string) *cluster {
	t.Parallel()
	c := &cluster{t: t, Broker: brokertest.Start(t, append(configs, "transaction.state.log.num.partitions=1")...)}
	c.connect()
	return c
}

// connect replaces the client, which also forgets re-created topics.
func (c *cluster) connect(options ...kgo.Opt) {
	var err error
	c.client, err = kgo.NewClient(append(options, kgo.SeedBrokers(c.Address()), kgo.FetchMaxWait(50*time.Millisecond))...)
	must(c.t, err)
	c.t.Cleanup(c.client.Close)
	c.admin = kadm.NewClient(c.client)
}

// createTopic creates a compacted topic with records, each given as "KEY VALUE", or "KEY" for a tombstone.
func (c *cluster) createTopic(topic string, partitions int32, records ...string) {
	c.t.Helper()
	_, err := c.admin.CreateTopic(testContext(c.t), partitions, 1, map[string]*string{"cleanup.policy": new("compact")}, topic)
	must(c.t, err)
	for _, text := range records {
		key, value, hasValue := strings.Cut(text, " ")
		r := &kgo.Record{Topic: topic, Key: []byte(key)}
		if hasValue {
			r.Value = []byte(value)
		}
		must(c.t, c.client.ProduceSync(testContext(c.t), r).FirstErr())
	}
}

func (c *cluster) deleteTopic(topic string) {
	c.t.Helper()
	_, err := c.admin.DeleteTopic(testContext(c.t), topic)
	must(c.t, err)
	c.connect()
}

func (c *cluster) setConfig(topic, name, value string) {
	c.t.Helper()
	results, err := c.admin.AlterTopicConfigs(testContext(c.t), []kadm.AlterConfig{{Name: name, Value: &value}}, topic)
	must(c.t, err)
	must(c.t, results[0].Err)
}

// records reads a topic as Confluent's registry does, with read_uncommitted, in the format of
// createTopic. Transaction markers appear as "marker".
func (c *cluster) records(topic string) (all []string) {
	c.t.Helper()
	ctx := testContext(c.t)
	c.connect(kgo.ConsumeTopics(topic), kgo.KeepControlRecords())
	ends, err := c.admin.ListEndOffsets(ctx, topic)
	must(c.t, err)
	for next := int64(0); next < ends[topic][0].Offset; {
		fetches := c.client.PollFetches(ctx)
		must(c.t, fetches.Err())
		for _, r := range fetches.Records() {
			text := strings.TrimSpace(fmt.Sprintf("%s %s", r.Key, r.Value))
			if next = r.Offset + 1; r.Attrs.IsControl() {
				text = "marker"
			}
			all = append(all, text)
		}
	}
	c.connect()
	return all
}

// node is a registry under test.
type node struct {
	*registry.Registry
	t       *testing.T
	prepare func(*http.Request) // may be nil

	warnings *warnings
}

type warnings struct {
	sync.Mutex
	text string
}

// launch starts a registry without waiting for it.
func (c *cluster) launch(o registry.Options) node {
	n := node{t: c.t, warnings: new(warnings)}
	o.Brokers = []string{c.Address()}
	o.Warn = func(message string) {
		n.warnings.Lock()
		defer n.warnings.Unlock()
		n.warnings.text += message + "\n"
	}
	var err error
	n.Registry, err = registry.Start(o)
	must(c.t, err)
	c.t.Cleanup(n.Close)
	return n
}

func (c *cluster) start(o registry.Options) node {
	c.t.Helper()
	n := c.launch(o)
	must(c.t, n.Ready(testContext(c.t)))
	return n
}

// expectRefusal requires that a registry does not become ready.
func (c *cluster) expectRefusal(o registry.Options, want string) {
	c.t.Helper()
	n := c.launch(o)
	defer n.Close()
	if err := n.Ready(testContext(c.t)); err == nil || !strings.Contains(err.Error(), want) {
		c.t.Fatalf("Ready: got %v, want %q", err, want)
	}
	n.expectWarnings(want)
}

func (n node) expectWarnings(parts ...string) {
	n.t.Helper()
	n.warnings.Lock()
	defer n.warnings.Unlock()
	for _, part := range parts {
		if !strings.Contains(n.warnings.text, part) {
			n.t.Errorf("no warning contains %q:\n%s", part, n.warnings.text)
		}
	}
}

// with returns the node for a client that prepares its requests.
func (n node) with(prepare func(*http.Request)) node {
	n.prepare = prepare
	return n
}

// send sends "METHOD PATH" or "METHOD PATH BODY". It returns the error code, or else the status.
func (n node) send(request string) (code int, body string) {
	words := append(strings.SplitN(request, " ", 3), "")
	r, w := httptest.NewRequest(words[0], words[1], strings.NewReader(words[2])), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	if n.prepare != nil {
		n.prepare(r)
	}
	n.ServeHTTP(w, r)
	var failure struct {
		Code int `json:"error_code"`
	}
	if code = w.Code; code != http.StatusOK && json.Unmarshal(w.Body.Bytes(), &failure) == nil {
		if code = failure.Code; !strings.HasPrefix(strconv.Itoa(code), strconv.Itoa(w.Code)) {
			n.t.Errorf("%.200s: error code %d has the status %d", request, code, w.Code)
		}
	}
	return code, strings.TrimSpace(w.Body.String())
}

// run runs a script. Each line is "REQUEST => CODE" or "REQUEST => CODE PART", where the response must
// contain PART. A PART that begins with a bracket is the whole response.
func (n node) run(script string, values ...any) {
	n.t.Helper()
	if len(values) > 0 {
		script = fmt.Sprintf(script, values...)
	}
	for line := range strings.Lines(strings.TrimSpace(script)) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		request, want, _ := strings.Cut(line, " => ")
		wantCode, part, _ := strings.Cut(want, " ")
		code, body := n.send(request)
		if strconv.Itoa(code) != wantCode || !strings.Contains(body, part) || strings.HasPrefix(part, "[") && body != part {
			n.t.Errorf("%.300s: got %d %.500s, want %s", request, code, body, want)
		}
	}
}

// schema returns a request body. Each extra is a field of it.
func schema(text string, extra ...string) string {
	quoted, _ := json.Marshal(text)
	return "{" + strings.Join(append(extra, `"schema":`+string(quoted)), ",") + "}"
}

// record returns the body for an Avro record with int fields. A name that ends in ? has a default.
func record(names ...string) string {
	var fields []string
	for _, name := range names {
		if name, hasDefault := strings.CutSuffix(name, "?"); hasDefault {
			fields = append(fields, fmt.Sprintf(`{"name":%q,"type":"int","default":0}`, name))
		} else {
			fields = append(fields, fmt.Sprintf(`{"name":%q,"type":"int"}`, name))
		}
	}
	return schema(`{"type":"record","name":"R","fields":[` + strings.Join(fields, ",") + `]}`)
}

// withShortDeadline is for a request that cannot succeed.
func withShortDeadline(t *testing.T) func(*http.Request) {
	return func(r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), 200*time.Millisecond)
		t.Cleanup(cancel)
		*r = *r.WithContext(ctx)
	}
}

// await repeats a request until it gets the code.
func (n node) await(request string, want int) {
	n.t.Helper()
	ctx, ticks := testContext(n.t), time.Tick(50*time.Millisecond)
	for code, body := n.send(request); code != want; code, body = n.send(request) {
		select {
		case <-ticks:
		case <-ctx.Done():
			n.t.Fatalf("%s: got %d %s, want %d", request, code, body, want)
		}
	}
}
