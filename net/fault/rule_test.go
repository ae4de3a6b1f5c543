package fault

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// An invalid request fault yields an error with a suggestion.
func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"":                                         "a fault begins with a request, as in: Produce topic=orders lose=answer",
		"Prodcue lose=answer":                      `there is no request "Prodcue"; the nearest is Produce`,
		"AlterPartition lose=answer":               `there is no request "AlterPartition"; the nearest is AlterPartitionReassignments`,
		"Produce topc=a lose=answer":               `there is no field "topc"; the nearest is topic; there are topic, partition, group, transaction, client, broker, error, delay, lose, throttle, times, every, chance, seed`,
		"Produce topic= lose=answer":               "topic has no value: write topic=…",
		"Produce lose=answer lose=request":         "lose is given twice",
		"Produce lose=all":                         "lose=all: a request or an answer can be lost",
		"Produce error=NOT_LEADER_OR_FOLOWER":      "error=NOT_LEADER_OR_FOLOWER: there is no such error; the nearest is NOT_LEADER_OR_FOLLOWER",
		"Produce error=0":                          "error=0: there is no such error",
		"Produce delay=2":                          "delay=2: a time like 2s or 500ms is wanted",
		"Produce delay=-2s":                        "delay=-2s: a time like 2s or 500ms is wanted",
		"Produce error=6 times=0":                  "times=0: a number from 1 on is wanted",
		"Produce topic=a":                          "nothing happens: add error=…, delay=…, lose=… or throttle=…",
		"Produce error=6 lose=request":             "a request that is lost has no error: leave out error or lose",
		"Produce throttle=2s lose=answer":          "throttle needs an answer that says so: leave out lose",
		"SaslHandshake throttle=2s":                "answers to SaslHandshake say nothing of throttling",
		"ExpireDelegationToken throttle=2s":        `there is no request "ExpireDelegationToken"`,
		"Produce error=6 chance=10":                "chance=10: a part of the requests like 10% is wanted",
		"Produce error=6 chance=0%":                "chance=0%: a part of the requests like 10% is wanted",
		"Produce error=6 chance=NaN%":              "chance=NaN%: a part of the requests like 10% is wanted",
		"Produce error=6 chance=10% every=2":       "it happens to every so many requests or by chance: leave out every or chance",
		"Produce error=6 seed=2":                   "seed needs a chance",
		"Produce partition=1 error=6":              "partition needs a topic",
		"Produce group=a error=6":                  "Produce names no group",
		"EndTxn topic=a error=6":                   "EndTxn names no topic",
		"CreateTopics topic=a partition=1 error=6": "CreateTopics names topics, and no partitions",
	} {
		if _, err := Parse(text); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", text, err, want)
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
		"OffsetCommit topic=* client=* broker=2 lose=answer":    true,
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
func TestErrorsBelongToThings(t *testing.T) {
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
		t.Error("an error of no thing is not that of the whole")
	}
}

// The first matching fault applies, up to its limit, and List reports the counts.
func TestFaultsHappenSoOften(t *testing.T) {
	s := newSet(t, "Produce lose=answer times=2", "Produce delay=2s every=3")
	var got []time.Duration
	for range 8 {
		switch fault := (testRequest{key: protocol.KeyProduce}).chooseFault(s); {
		case fault == nil:
			got = append(got, 0)
		case fault.AnswerLost:
			got = append(got, -1)
		default:
			got = append(got, fault.Delay)
		}
	}
	if want := []time.Duration{-1, -1, 0, 0, 2 * time.Second, 0, 0, 2 * time.Second}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	want := []Status{{1, "Produce lose=answer times=2", 2, 2}, {2, "Produce delay=2s every=3", 6, 2}}
	if all := s.List(); !slices.Equal(all, want) {
		t.Errorf("%v, want %v", all, want)
	}
	if n := s.Clear(); n != 2 || (testRequest{key: protocol.KeyProduce}).chooseFault(s) != nil || len(s.List()) != 0 {
		t.Errorf("%d are cleared, and something is left", n)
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
	first := drawn("Produce lose=answer chance=10% seed=7")
	if !slices.Equal(first, drawn("Produce lose=answer chance=10% seed=7")) || slices.Equal(first, drawn("Produce lose=answer chance=10% seed=8")) {
		t.Error("the seed does not decide")
	}
	happened := 0
	for _, x := range first {
		if x {
			happened++
		}
	}
	if happened < 70 || happened > 130 {
		t.Errorf("10%% of %d requests are %d", requests, happened)
	}
	if slices.Contains(drawn("Produce lose=answer chance=100%"), false) {
		t.Error("100% are not all")
	}
}

// A throttled response reports its throttle time.
func TestThrottledAnswersSaySo(t *testing.T) {
	fault := (testRequest{key: protocol.KeyProduce}).chooseFault(newSet(t, "Produce throttle=1500ms"))
	answer := &protocol.ProduceResponse{}
	if fault.Throttled(answer); fault.Throttle != 1500*time.Millisecond || answer.ThrottleTimeMs != 1500 {
		t.Errorf("%v, and the answer says %d ms", fault.Throttle, answer.ThrottleTimeMs)
	}
}
