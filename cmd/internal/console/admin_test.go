package console

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	logevent "barnabas/core/event"
	"barnabas/net/brokertest"
)

// review sends the first request of a write, and returns its changes and the confirming request.
func (f *fixture) review(path, fields string) (changes, confirmed string) {
	f.Helper()
	var data struct{ Changes json.RawMessage }
	if r := f.call(path, "{"+fields+"}", &data); r.Error != "" {
		f.Fatal(r.Error)
	}
	return string(data.Changes), fmt.Sprintf(`{%s, "confirmed": %s}`, fields, data.Changes)
}

func (f *fixture) expectError(path, body, want string) {
	f.Helper()
	if r := f.call(path, body, nil); !strings.Contains(r.Error, want) || want == "" && r.Error != "" {
		f.Errorf("%s %s: got error %q, want %q", path, body, r.Error, want)
	}
}

func TestConsumersAndReset(t *testing.T) {
	t.Parallel()
	const path = "offsets?name=a%2Fb"
	f := newFixture(t, "")
	var offsets kadm.Offsets
	producer := f.client()
	produce := func(topic string) { f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).FirstErr()) }
	for _, topic := range []string{"read", "other", "unread"} {
		f.createTopic(topic, 1)
		produce(topic)
		produce(topic)
	}
	offsets.AddOffset("read", 0, 1, -1)
	offsets.AddOffset("other", 0, 0, -1)
	f.must(f.admin().CommitAllOffsets(t.Context(), "a/b", offsets))
	expectLag := func(topic string, want ...int64) {
		t.Helper()
		var got []int64
		for _, g := range await[map[string][]groupSummary](f, "consumers?name="+topic, nil)["groups"] {
			got = append(got, g.Records)
		}
		if !slices.Equal(got, want) {
			t.Errorf("lags in %s: got %v, want %v", topic, got, want)
		}
	}
	expectLag("unread")
	changes, confirmed := f.review(path, `"to": "end", "topics": ["read"]`)
	if want := `[{"topic":"read","partition":0,"committed":1,"new":2}]`; changes != want {
		t.Errorf("changes: got %s, want %s", changes, want)
	}
	expectLag("read", 1)
	produce("read")
	produce("read")
	f.expectError(path, confirmed, "")
	expectLag("read", 2) // the reviewed offset, not the new end
	expectLag("other", 2)
	f.expectError(path, confirmed, "changed since the review")
	f.expectError(path, `{"to": "soon"}`, `invalid position "soon"`)
	f.expectError(path, `{"to": "99"}`, "has no offset 99")
	f.client(kgo.ConsumerGroup("a/b"), kgo.ConsumeTopics("read"), kgo.DisableAutoCommit())
	await(f, "group?name=a%2Fb", func(g groupView) bool { return g.MemberCount == 1 })
	f.expectError(path, `{"to": "start"}`, "stop them first")
}

func (f *fixture) config(path, name string) configView {
	f.Helper()
	all := await[map[string][]configView](f, path, nil)["configs"]
	i := slices.IndexFunc(all, func(c configView) bool { return c.Name == name })
	if i < 0 {
		f.Fatalf("%s lacks %s", path, name)
	}
	return all[i]
}

func TestEditConfig(t *testing.T) {
	t.Parallel()
	const retention = `"topic": "edited", "name": "retention.ms", "value": `
	f := newFixture(t, "")
	f.createTopic("edited", 1)
	expect := func(value string, isOverride bool) {
		t.Helper()
		if c := f.config("configs?name=edited", "retention.ms"); *c.Value != value || c.IsOverride != isOverride {
			t.Errorf("got %s with override %v, want %s and %v", *c.Value, c.IsOverride, value, isOverride)
		}
	}
	_, confirmed := f.review("configs", retention+`"2h"`)
	expect("86400000", true)
	f.expectError("configs", confirmed, "")
	expect("7200000", true)
	f.expectError("configs", confirmed, "changed since the review")
	_, confirmed = f.review("configs", retention+"null")
	f.expectError("configs", confirmed, "")
	expect("604800000", false)
	f.expectError("configs", "{"+retention+`"long"}`, "INVALID_CONFIG")
	f.expectError("configs", `{"topic": "edited", "name": "nothing", "value": "1"}`, `no config "nothing"`)
}

func TestBrokerConfigsAndACLs(t *testing.T) {
	t.Parallel()
	if v := await[aclsView](newFixture(t, ""), "acls", nil); v.HasAuthorizer {
		t.Errorf("without an authorizer: got %+v", v)
	}
	f := newFixture(t, brokertest.Start(t, "ssl.key.password=swordfish", "num.partitions=4", "super.users=User:ANONYMOUS",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer").Address())
	if c := f.config("broker?id=1", "ssl.key.password"); c.Value != nil || !c.IsSensitive {
		t.Errorf("a password: got %+v", c)
	}
	if c := f.config("broker?id=1", "num.partitions"); *c.Value != "4" || !c.IsOverride || c.Source != "STATIC_BROKER_CONFIG" {
		t.Errorf("num.partitions: got %+v", c)
	}
	f.expectError("broker?id=2", "", `broker "2" does not exist`)
	_, err := f.admin().CreateACLs(t.Context(),
		kadm.NewACLs().Deny("User:eve").DenyHosts("*").Topics("pay").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpRead))
	f.must(err)
	want := aclView{"User:eve", "DENY", "READ", "TOPIC", "pay", "PREFIXED", "*"}
	if v := await[aclsView](f, "acls", nil); !v.HasAuthorizer || !slices.Equal(v.ACLs, []aclView{want}) {
		t.Errorf("got %+v, want %+v", v, want)
	}
}

func TestLogOfAHiddenTopicStaysHidden(t *testing.T) {
	s := &Server{console: &console{}}
	s.console.topology.sample = &topology{topics: []*topic{{name: "pay-eu"}}}
	log := logevent.Handler(func(entry logevent.Entry) { s.ObserveLog(3, entry) })
	logevent.ReplicaRepaired.Logf(log, "%s %d", "pay-eu-1", 80)
	logevent.ReplicaRepaired.Logf(log, "%s %d", "hidden-1", 80)
	if got := s.console.events.latest(2); len(got) != 1 || got[0].Text != "Broker 3 repaired pay-eu-1 with 80 bytes from other replicas" {
		t.Errorf("got %+v, want only the repair of pay-eu-1", got)
	}
}

func TestViewsShowExpiredRecords(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "")
	f.createTopic("orders", 1)
	producer := f.client()
	for range 4 {
		f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	}
	var committed, start kadm.Offsets
	committed.AddOffset("orders", 0, 1, -1)
	start.AddOffset("orders", 0, 3, -1)
	f.must(f.admin().CommitAllOffsets(t.Context(), "billing", committed))
	_, err := f.admin().DeleteRecords(t.Context(), start)
	f.must(err)
	for _, path := range []string{"groups", "consumers?name=orders"} {
		got := await[map[string][]groupSummary](f, path, nil)["groups"]
		got = slices.DeleteFunc(got, func(g groupSummary) bool { return g.Name != "billing" }) // -console.broker has others
		if len(got) != 1 || got[0].Records != 1 || got[0].Expired != 2 {
			t.Errorf("%s: got %+v, want lag 1 and 2 expired", path, got)
		}
	}
}
