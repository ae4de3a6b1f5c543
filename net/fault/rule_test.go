package fault

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// An invalid request fault yields an error with a suggestion.
func TestParseRejects(t *testing.T) {
	for text, want := range map[string]string{
		"":                                         "empty fault: want an API name and an effect, such as Produce topic=orders lose=response",
		"Prodcue lose=response":                    `unknown API "Prodcue"; the nearest is Produce`,
		"AlterPartition lose=response":             `unknown API "AlterPartition"; the nearest is AlterPartitionReassignments`,
		"Produce topc=a lose=response":             `unknown field "topc"; the nearest is topic; valid fields: topic, partition, group, transaction, client, broker, error, delay, lose, throttle, times, every, chance, seed`,
		"Produce topic= lose=response":             "topic has no value: write topic=…",
		"Produce lose=response lose=request":       "lose is given twice",
		"Produce lose=response drop=request":       "lose is given twice",
		"Produce latency=2":                        "latency=2: want a duration such as 2s or 500ms",
		"Produce lose=all":                         "lose=all: want request or response",
		"Produce error=NOT_LEADER_OR_FOLOWER":      "error=NOT_LEADER_OR_FOLOWER: unknown error code; the nearest is NOT_LEADER_OR_FOLLOWER",
		"Produce error=0":                          "error=0: unknown error code",
		"Produce delay=2":                          "delay=2: want a duration such as 2s or 500ms",
		"Produce delay=-2s":                        "delay=-2s: want a duration such as 2s or 500ms",
		"Produce error=6 times=0":                  "times=0: want an integer >= 1",
		"Produce topic=a":                          "the fault has no effect: add error=…, delay=…, lose=… or throttle=…",
		"Produce error=6 lose=request":             "error= cannot be combined with lose=request",
		"Produce throttle=2s lose=response":        "throttle= cannot be combined with lose=: the throttle time is sent in the response",
		"SaslHandshake throttle=2s":                "SaslHandshake responses have no throttle time",
		"PushTelemetry throttle=2s":                `unknown API "PushTelemetry"`,
		"Produce error=6 chance=10":                "chance=10: want a percentage such as 10%",
		"Produce error=6 chance=0%":                "chance=0%: want a percentage such as 10%",
		"Produce error=6 chance=NaN%":              "chance=NaN%: want a percentage such as 10%",
		"Produce error=6 chance=10% every=2":       "every= cannot be combined with chance=",
		"Produce error=6 seed=2":                   "seed= requires chance=",
		"Produce partition=1 error=6":              "partition= requires topic=",
		"Produce group=a error=6":                  "Produce requests do not name a group",
		"EndTxn topic=a error=6":                   "EndTxn requests do not name a topic",
		"CreateTopics topic=a partition=1 error=6": "CreateTopics requests name topics but not partitions",
	} {
		if _, err := Parse(text); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", text, err, want)
		}
	}
}

// The topics of this request are in a nullable struct.
func TestStreamsHeartbeatsNameTopics(t *testing.T) {
	if _, err := Parse("StreamsGroupHeartbeat topic=orders error=TOPIC_AUTHORIZATION_FAILED"); err != nil {
		t.Error(err)
	}
}

// An alias parses to the same rule as the canonical spelling, and the text is kept as written.
func TestRuleAliases(t *testing.T) {
	for text, want := range map[string]api.Fault{
		"Produce lose=response": {LoseResponse: true},
		"Produce lose=answer":   {LoseResponse: true},
		"Produce drop=response": {LoseResponse: true},
		"Produce lose=request":  {Lost: true},
		"Produce drop=request":  {Lost: true},
		"Produce delay=2s":      {Delay: 2 * time.Second},
		"Produce latency=2s":    {Delay: 2 * time.Second},
	} {
		r, err := Parse(text)
		if err != nil || r.Text != text || !reflect.DeepEqual(r.fault, want) {
			t.Errorf("%q: got %+v, %v; want %+v", text, r, err, want)
		}
	}
}

// testRequest is a client request with the resources that it names.
type testRequest struct {
	key       int16
	client    string
	broker    int32
	resources []api.NamedResource
}

func (q testRequest) chooseFault(s *Set) *api.Fault {
	r := &wire.Request{Header: protocol.RequestHeader{RequestApiKey: q.key, ClientId: protocol.String(q.client)}}
	return s.Of(q.broker).Draw(r, func(f func(api.NamedResource)) {
		for _, thing := range q.resources {
			f(thing)
		}
	})
}

func topic(name string, partition int32) api.NamedResource {
	return api.NamedResource{Resource: api.ResourceTopic, Name: name, Partition: partition}
}

func group(name string) api.NamedResource {
	return api.NamedResource{Resource: api.ResourceGroup, Name: name, Partition: -1}
}

func newSet(t *testing.T, texts ...string) *Set {
	t.Helper()
	s := &Set{}
	for _, text := range texts {
		r, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		s.Add(r)
	}
	return s
}

// A fault affects exactly the requests that match it.
func TestFaultsAreAboutRequests(t *testing.T) {
	commit := testRequest{protocol.KeyOffsetCommit, "report-7", 2, []api.NamedResource{group("billing"), topic("orders", 0), topic("orders", 3)}}
	for text, want := range map[string]bool{
		"OffsetCommit delay=1s":                                 true,
		"offsetcommit delay=1s":                                 true,
		"OffsetFetch delay=1s":                                  false,
		"OffsetCommit group=billing delay=1s":                   true,
		"OffsetCommit group=bill delay=1s":                      false,
		"OffsetCommit group=*ill*g delay=1s":                    true,
		"OffsetCommit group=bill*ling delay=1s":                 false, // the prefix and the suffix must not overlap
		"OffsetCommit group=billing topic=payments delay=1s":    false,
		"OffsetCommit topic=orders partition=3 delay=1s":        true,
		"OffsetCommit topic=orders partition=1 delay=1s":        false,
		"OffsetCommit client=report-* delay=1s":                 true,
		"OffsetCommit client=report delay=1s":                   false,
		"OffsetCommit broker=2 delay=1s":                        true,
		"OffsetCommit broker=1 delay=1s":                        false,
		"OffsetCommit topic=* client=* broker=2 lose=response":  true,
		"OffsetCommit group=billing topic=orders error=16":      true,
		"OffsetCommit topic=orders partition=3 group=* error=3": true,
	} {
		if got := commit.chooseFault(newSet(t, text)) != nil; got != want {
			t.Errorf("%q happens: %v", text, got)
		}
	}
}

// An injected error applies to the resource that the fault names: one partition, or the whole
// group.
func TestErrorsApplyToTheNamedResource(t *testing.T) {
	commit := testRequest{key: protocol.KeyOffsetCommit, resources: []api.NamedResource{group("billing"), topic("orders", 0), topic("orders", 3)}}
	for text, want := range map[string][]api.NamedResource{
		"OffsetCommit group=billing error=REBALANCE_IN_PROGRESS":            {group("billing")},
		"OffsetCommit group=billing topic=orders error=27":                  {topic("orders", 0), topic("orders", 3)},
		"OffsetCommit topic=orders partition=3 error=rebalance_in_progress": {topic("orders", 3)},
	} {
		fault := commit.chooseFault(newSet(t, text))
		var refused []api.NamedResource
		for _, thing := range commit.resources {
			if fault.Of(thing) {
				refused = append(refused, thing)
			}
		}
		if fault.Error != protocol.ErrRebalanceInProgress || !slices.Equal(refused, want) {
			t.Errorf("%q: %s of %v, want %v", text, fault.Error.Name(), refused, want)
		}
	}
	if fault := commit.chooseFault(newSet(t, "OffsetCommit error=27")); fault.Of != nil {
		t.Error("an error without a resource filter does not apply to the whole request")
	}
}

// The first matching fault applies, up to its limit, and List reports the counts.
func TestFaultsHappenSoOften(t *testing.T) {
	s := newSet(t, "Produce lose=response times=2", "Produce delay=2s every=3")
	var got []time.Duration
	for range 8 {
		switch fault := (testRequest{key: protocol.KeyProduce}).chooseFault(s); {
		case fault == nil:
			got = append(got, 0)
		case fault.LoseResponse:
			got = append(got, -1)
		default:
			got = append(got, fault.Delay)
		}
	}
	if want := []time.Duration{-1, -1, 0, 0, 2 * time.Second, 0, 0, 2 * time.Second}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	want := []Status{{1, "Produce lose=response times=2", 2, 2}, {2, "Produce delay=2s every=3", 6, 2}}
	if all := s.List(); !slices.Equal(all, want) {
		t.Errorf("%v, want %v", all, want)
	}
	if n := s.Clear(); n != 2 || (testRequest{key: protocol.KeyProduce}).chooseFault(s) != nil || len(s.List()) != 0 {
		t.Errorf("cleared %d faults, but some remain", n)
	}
}

// A probabilistic fault affects about the given share of requests, and the same ones for the same
// seed.
func TestFaultsHappenByChance(t *testing.T) {
	const requests = 1000
	drawn := func(text string) (all []bool) {
		s := newSet(t, text)
		for range requests {
			all = append(all, (testRequest{key: protocol.KeyProduce}).chooseFault(s) != nil)
		}
		return all
	}
	first := drawn("Produce lose=response chance=10% seed=7")
	if !slices.Equal(first, drawn("Produce lose=response chance=10% seed=7")) || slices.Equal(first, drawn("Produce lose=response chance=10% seed=8")) {
		t.Error("the seed does not determine the affected requests")
	}
	happened := 0
	for _, x := range first {
		if x {
			happened++
		}
	}
	if happened < 70 || happened > 130 {
		t.Errorf("chance=10%%: of %d requests, %d were affected", requests, happened)
	}
	if slices.Contains(drawn("Produce lose=response chance=100%"), false) {
		t.Error("a chance of 100 percent missed a request")
	}
}

// A throttled response reports its throttle time.
func TestThrottledResponsesReportTheDelay(t *testing.T) {
	fault := (testRequest{key: protocol.KeyProduce}).chooseFault(newSet(t, "Produce throttle=1500ms"))
	answer := &protocol.ProduceResponse{}
	if fault.Throttled(answer); fault.Throttle != 1500*time.Millisecond || answer.ThrottleTimeMs != 1500 {
		t.Errorf("throttle %v, but the response has %d ms", fault.Throttle, answer.ThrottleTimeMs)
	}
}
