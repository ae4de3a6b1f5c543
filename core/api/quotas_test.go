package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

type entity = protocol.AlterClientQuotasRequestEntityData

func user(name string) entity { return entity{EntityType: "user", EntityName: protocol.String(name)} }

func clientID(name string) entity {
	return entity{EntityType: "client-id", EntityName: protocol.String(name)}
}

// alterQuotasRequest returns a request that sets or removes quotas for one entity.
func alterQuotasRequest(of []entity, operations ...protocol.OpData) *protocol.AlterClientQuotasRequest {
	return &protocol.AlterClientQuotasRequest{
		Entries: []protocol.AlterClientQuotasRequestEntryData{{Entity: of, Ops: operations}},
	}
}

func rate(key string, value float64) protocol.OpData { return protocol.OpData{Key: key, Value: value} }

// setQuotas alters quotas and requires success.
func (r *harness) setQuotas(of []entity, operations ...protocol.OpData) {
	r.t.Helper()
	if row := r.request(alterQuotasRequest(of, operations...), 1).(*protocol.AlterClientQuotasResponse).Entries[0]; row.ErrorCode != protocol.ErrNone {
		r.t.Fatalf("%+v", row)
	}
}

// A producer gets an immediate response with the throttle time, and its connection is muted for
// that long. Another user's quota does not affect it.
func TestProducersAreThrottled(t *testing.T) {
	r := newScriptedHarness(t, "quota.window.num", "2")
	r.setQuotas([]entity{user("ANONYMOUS"), clientID("test")}, rate("producer_byte_rate", 1000))
	large := produce("led", -1, batch(strings.Repeat("x", 4000)), 9)
	began := r.machine.Kernel.Now()
	all := r.sendOver(r.peer(), 9, large, listOffsets("led", -1))
	r.waitUntil("the responses", func() bool { return all[1].done })
	reported := time.Duration(all[0].response.(*protocol.ProduceResponse).ThrottleTimeMs) * time.Millisecond
	if reported < 3*time.Second || reported > 3200*time.Millisecond {
		t.Errorf("throttle time for 4000 bytes at 1000 per second with a burst of 1000: got %v", reported)
	}
	if first, next := all[0].at.Sub(began), all[1].at.Sub(began); first > time.Second || next < reported {
		t.Errorf("responded after %v, and to the next request after %v", first, next)
	}
	r.setQuotas([]entity{user("ANONYMOUS"), clientID("test")}, protocol.OpData{Key: "producer_byte_rate", Remove: true})
	r.setQuotas([]entity{user("somebody")}, rate("producer_byte_rate", 1))
	if ms := r.request(large, 9).(*protocol.ProduceResponse).ThrottleTimeMs; ms != 0 {
		t.Errorf("throttle time without a quota: got %d ms", ms)
	}
}

// A consumer over its quota gets an immediate empty response, even in a session, and receives all
// records after waiting.
func TestConsumersAreThrottled(t *testing.T) {
	for _, inSession := range []bool{false, true} {
		r := newScriptedHarness(t, "quota.window.num", "2")
		const records = 20
		for range records {
			r.request(produce("led", -1, batch(strings.Repeat("x", 1000)), 9), 9)
		}
		r.setQuotas([]entity{clientID("test")}, rate("consumer_byte_rate", 2000))
		began, offset, throttled := r.machine.Kernel.Now(), int64(0), 0
		m := fetch("led", 0, 12)
		id, epoch := int32(0), int32(-1)
		if inSession {
			epoch = 0
		}
		for offset < records {
			m.Topics[0].Partitions[0].FetchOffset = offset
			m.SessionId, m.SessionEpoch = id, epoch
			response := r.request(m, 12).(*protocol.FetchResponse)
			if inSession {
				id = response.SessionId
				epoch++
				if id == 0 {
					epoch = 0
				}
			}
			if response.ThrottleTimeMs > 0 {
				if throttled++; response.ErrorCode != protocol.ErrNone || len(response.Responses) > 0 {
					t.Fatalf("a throttled response has %+v", response)
				}
				r.advance(time.Duration(response.ThrottleTimeMs) * time.Millisecond)
				continue
			}
			if len(response.Responses) == 0 {
				t.Fatalf("session %v: nothing at offset %d", inSession, offset)
			}
			for p := response.Responses[0].Partitions[0].Records.Bytes; len(p) > 0; offset++ {
				p = p[12+int(p[8])<<24+int(p[9])<<16+int(p[10])<<8+int(p[11]):]
			}
		}
		if took := r.machine.Kernel.Now().Sub(began); took < 8*time.Second || took > 12*time.Second || throttled < 4 {
			t.Errorf("session %v: 21 kB at 2 kB per second took %v, and %d responses were throttled", inSession, took, throttled)
		}
	}
}

// A client over its mutation quota is rejected in newer request versions and throttled in older
// ones. Requests that change nothing are free.
func TestChangesOfTopicsAreThrottled(t *testing.T) {
	r := newHarness(t, "controller.quota.window.num", "1")
	r.setQuotas([]entity{clientID("test")}, rate("controller_mutation_rate", 0.5))
	create := func(name string, partitions int32, version int16) *protocol.CreateTopicsResponse {
		return r.request(protocoltest.CreateTopic(name, partitions, 1), version).(*protocol.CreateTopicsResponse)
	}
	want := func(what string, got, wanted protocol.Error, ms, minimum, limit int32) {
		t.Helper()
		if got != wanted || ms < minimum || ms > limit {
			t.Errorf("%s: %v, wait %d ms; want %v and %d to %d", what, got, ms, wanted, minimum, limit)
		}
	}
	a := create("a", 4, 6) // the burst is half a partition
	want("the first", a.Topics[0].ErrorCode, protocol.ErrNone, a.ThrottleTimeMs, 0, 0)
	a = create("b", 1, 6)
	want("a second", a.Topics[0].ErrorCode, protocol.ErrThrottlingQuotaExceeded, a.ThrottleTimeMs, 6900, 7000)
	a = create("a", 4, 6)
	want("one that is there", a.Topics[0].ErrorCode, protocol.ErrTopicAlreadyExists, a.ThrottleTimeMs, 0, 0)
	a = create("c", 1, 5)
	want("an older client's", a.Topics[0].ErrorCode, protocol.ErrNone, a.ThrottleTimeMs, 8500, 9000)
	b := r.request(protocoltest.CreatePartitions("c", 2, time.Second), 3).(*protocol.CreatePartitionsResponse)
	want("another partition", b.Results[0].ErrorCode, protocol.ErrThrottlingQuotaExceeded, b.ThrottleTimeMs, 8000, 9000)
	remove := protocoltest.DeleteTopic("c", 0)
	c := r.request(remove, 6).(*protocol.DeleteTopicsResponse)
	want("a deletion", c.Responses[0].ErrorCode, protocol.ErrThrottlingQuotaExceeded, c.ThrottleTimeMs, 8000, 9000)
	r.advance(9 * time.Second)
	c = r.request(remove, 6).(*protocol.DeleteTopicsResponse)
	want("a deletion in time", c.Responses[0].ErrorCode, protocol.ErrNone, c.ThrottleTimeMs, 0, 0)
}

// The request quota throttles every request type, for at most one quota window.
func TestRequestsAreThrottled(t *testing.T) {
	var clock time.Duration
	r := &harness{wrap: plainDisk, elapsed: func() time.Duration { clock += 10 * time.Millisecond; return clock }}
	r.open(t, []string{"quota.window.num", "2"})
	r.setQuotas([]entity{clientID("test")}, rate("request_percentage", 1))
	throttled := 0
	for range 10 {
		switch ms := r.request(listOffsets("nowhere", -1), 7).(*protocol.ListOffsetsResponse).ThrottleTimeMs; {
		case ms > 1000:
			t.Fatalf("throttle time: got %d ms", ms)
		case ms > 0:
			throttled++
		}
	}
	if throttled < 5 {
		t.Errorf("only %d of 10 requests of 10 ms each were throttled", throttled)
	}
}

// Quotas are described exactly as they were set, and can be filtered by entity component.
func TestQuotasAreDescribedAsTheyWereSet(t *testing.T) {
	r := newHarness(t)
	everybody := entity{EntityType: "user"}
	r.setQuotas([]entity{user("alice"), clientID("c")}, rate("producer_byte_rate", 1<<40+1), rate("consumer_byte_rate", 3))
	r.setQuotas([]entity{everybody}, rate("producer_byte_rate", 5))
	// The same entity, with its components in the other order.
	r.setQuotas([]entity{clientID("c"), user("alice")}, rate("consumer_byte_rate", 4))
	r.setQuotas([]entity{user("bob")}, rate("producer_byte_rate", 7))
	r.setQuotas([]entity{user("bob")}, protocol.OpData{Key: "producer_byte_rate", Remove: true})
	const exact, theDefault, any = 0, 1, 2
	for _, test := range []struct {
		strict bool
		filter []protocol.ComponentData
		want   string
	}{
		{false, nil, "client-id=c user=alice: consumer_byte_rate=4 producer_byte_rate=1.099511627777e+12; user=<nil>: producer_byte_rate=5"},
		{false, []protocol.ComponentData{{EntityType: "user", MatchType: exact, Match: protocol.String("alice")}}, "client-id=c user=alice: consumer_byte_rate=4 producer_byte_rate=1.099511627777e+12"},
		{true, []protocol.ComponentData{{EntityType: "user", MatchType: exact, Match: protocol.String("alice")}}, ""},
		{true, []protocol.ComponentData{{EntityType: "user", MatchType: any}}, "user=<nil>: producer_byte_rate=5"},
		{false, []protocol.ComponentData{{EntityType: "user", MatchType: theDefault}}, "user=<nil>: producer_byte_rate=5"},
		{false, []protocol.ComponentData{{EntityType: "client-id", MatchType: theDefault}}, ""},
	} {
		for version := range int16(2) {
			m := &protocol.DescribeClientQuotasRequest{Components: test.filter, Strict: test.strict}
			response := r.request(m, version).(*protocol.DescribeClientQuotasResponse)
			if response.Entries == nil || response.ErrorCode != protocol.ErrNone {
				t.Errorf("%+v: %+v; the Java client cannot parse a null list", test.filter, response)
			}
			if got := quotasIn(response); got != test.want {
				t.Errorf("%+v: %s\nwant %s", test.filter, got, test.want)
			}
		}
	}
	for _, invalid := range [][]protocol.ComponentData{
		{{EntityType: ""}},
		{{EntityType: "user", MatchType: any}, {EntityType: "user", MatchType: any}},
		{{EntityType: "planet", MatchType: any}},
		{{EntityType: "user", MatchType: 3}},
		{{EntityType: "user", MatchType: exact}},
		{{EntityType: "user", MatchType: any, Match: protocol.String("a")}},
		{{EntityType: "user", MatchType: any}, {EntityType: "ip", MatchType: any}},
	} {
		m := &protocol.DescribeClientQuotasRequest{Components: invalid}
		if response := r.request(m, 1).(*protocol.DescribeClientQuotasResponse); response.ErrorCode == protocol.ErrNone {
			t.Errorf("%+v was accepted", invalid)
		}
	}
}

func quotasIn(response *protocol.DescribeClientQuotasResponse) string {
	var rows []string
	for _, e := range response.Entries {
		var of, values []string
		for _, part := range e.Entity {
			name := part.EntityName.Value
			if !part.EntityName.Valid {
				name = "<nil>"
			}
			of = append(of, part.EntityType+"="+name)
		}
		for _, v := range e.Values {
			values = append(values, fmt.Sprintf("%s=%v", v.Key, v.Value))
		}
		slices.Sort(of)
		rows = append(rows, strings.Join(of, " ")+": "+strings.Join(values, " "))
	}
	return strings.Join(rows, "; ")
}

// An invalid quota is rejected for its entity only, and none of that entity's operations are
// applied.
func TestWrongQuotasAreRejected(t *testing.T) {
	r := newHarness(t)
	alice := []entity{user("alice")}
	good := rate("producer_byte_rate", 1)
	for name, invalid := range map[string]*protocol.AlterClientQuotasRequest{
		"nobody": alterQuotasRequest(nil, good), "no name": alterQuotasRequest([]entity{user("")}, good), "a planet": alterQuotasRequest([]entity{{EntityType: "planet"}}, good),
		"two users": alterQuotasRequest([]entity{user("a"), user("b")}, good), "an unknown quota": alterQuotasRequest(alice, good, rate("speed", 1)),
		"zero": alterQuotasRequest(alice, rate("producer_byte_rate", 0)), "less than zero": alterQuotasRequest(alice, rate("producer_byte_rate", -5)),
		"half a byte": alterQuotasRequest(alice, rate("producer_byte_rate", 1.5)), "too much": alterQuotasRequest(alice, rate("producer_byte_rate", 1e19)),
		"twice": alterQuotasRequest(alice, good, good),
	} {
		invalid.Entries = append(invalid.Entries, alterQuotasRequest([]entity{user("bob")}, good).Entries...)
		rows := r.request(invalid, 1).(*protocol.AlterClientQuotasResponse).Entries
		if len(rows) != 2 || rows[0].ErrorCode != protocol.ErrInvalidRequest || rows[1].ErrorCode != protocol.ErrNone {
			t.Errorf("%s: %+v", name, rows)
		}
	}
	twice := alterQuotasRequest(alice, good)
	twice.Entries = append(twice.Entries, twice.Entries...)
	for _, row := range r.request(twice, 1).(*protocol.AlterClientQuotasResponse).Entries {
		if row.ErrorCode != protocol.ErrInvalidRequest {
			t.Errorf("an entity that is named twice: %+v", row)
		}
	}
	trial := alterQuotasRequest(alice, good)
	trial.ValidateOnly = true
	r.request(trial, 1)
	if got := quotasIn(r.request(protocol.NewDescribeClientQuotasRequest(), 1).(*protocol.DescribeClientQuotasResponse)); got != "user=bob: producer_byte_rate=1" {
		t.Errorf("stored quotas: %s", got)
	}
}

// The CI part ip-quotas compares these rules with Kafka's.
func TestConnectionQuotasAreValidated(t *testing.T) {
	const key = "connection_creation_rate"
	r := newHarness(t)
	ip := func(name string) []entity { return []entity{{EntityType: "ip", EntityName: protocol.String(name)}} }
	for _, name := range []string{"192.0.2.1", "::1", "[::1]", "app-1.example.com"} {
		r.setQuotas(ip(name), rate(key, 1<<31-1))
	}
	invalid := []*protocol.AlterClientQuotasRequest{
		alterQuotasRequest(ip("::1"), rate("producer_byte_rate", 1)),
		alterQuotasRequest([]entity{user("ann")}, rate(key, 1)),
		alterQuotasRequest(append(ip("::1"), user("ann")), rate(key, 1)),
	}
	for _, name := range []string{"", "*", "192.0.2.256", "192.0.2.0/24", "192.0.2.1:9", "a b"} {
		invalid = append(invalid, alterQuotasRequest(ip(name), rate(key, 1)))
	}
	for _, value := range []float64{-1, 0, 1.5, 1 << 31} {
		invalid = append(invalid, alterQuotasRequest(ip("::1"), rate(key, value)))
	}
	for _, m := range invalid {
		if got := r.request(m, 1).(*protocol.AlterClientQuotasResponse).Entries[0].ErrorCode; got != protocol.ErrInvalidRequest {
			t.Errorf("%+v: got %v, want INVALID_REQUEST", m.Entries[0], got)
		}
	}
}
