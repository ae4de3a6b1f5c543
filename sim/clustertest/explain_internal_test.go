package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/delivery"
)

// parseHistory returns a history with one step in each second. All steps concern the offsets 0 to 4
// of the topics "in" and "out", and a kill starts the next process.
func parseHistory(steps string) *history {
	h, in, out := newHistory(), partitionID{"in", 0}, partitionID{"out", 0}
	h.processes = []*processHistory{{name: "a"}}
	outcomes := map[string]outcome{
		"": outcomeAcknowledged, "failed": outcomeFailed, "rejected": outcomeRejected, "disconnected": outcomeDisconnected,
	}
	for n, step := range strings.Fields(steps) {
		action, detail, _ := strings.Cut(step, ":")
		p, now := h.processes[len(h.processes)-1], time.Duration(n+1)*time.Second
		x := &exchange{process: p, broker: 1, at: now, respondedAt: now + 900*time.Millisecond, outcome: outcomes[detail]}
		switch action {
		case "fetch":
			h.fetches[in] = append(h.fetches[in], offsetStep{x, 0, 5})
		case "commit":
			p.commits, h.commits[in] = append(p.commits, x), append(h.commits[in], offsetStep{x, 0, 5})
		case "slow-send":
			x.respondedAt += time.Second
			fallthrough
		case "send":
			p.sends, h.writes[out], h.written["out"] = append(p.sends, x), []offsetStep{{x, 0, 5}}, true
		case "kill":
			p.end(now, "was killed")
			p.faults = append(p.faults, faultStep{Fault{Action: "Kill"}, now})
			h.processes = append(h.processes, &processHistory{name: "b"})
		case "isolate":
			h.brokerFaults = append(h.brokerFaults, faultStep{Fault{Broker: 1, For: time.Minute, Action: "CutOff"}, now})
		case "acks=1":
			p.hasWeakAcks, p.lacksIdempotence = true, true
		case "chain":
			h.written["in"] = true
		case "uncommitted":
			h.readsUncommitted["in"] = true
		}
	}
	return &h
}

func TestACauseIsNamedOnlyIfTheHistoryShowsIt(t *testing.T) {
	for _, row := range []struct {
		kind               delivery.Kind
		steps, want, fault string
	}{
		{delivery.Lost, "fetch commit kill", "2 of in-0 offsets 2 to 4 were lost: a committed offset 5, and was killed at 3.000s", "Kill"},
		{delivery.Lost, "fetch commit:disconnected kill commit", "a committed offset 5", "Kill"},
		{delivery.Lost, "fetch commit:failed kill commit", "", ""},
		{delivery.Lost, "fetch commit send idle commit kill", "", ""},
		{delivery.Lost, "fetch commit send:failed idle commit kill", fixEarlyCommit, "Kill"},
		{delivery.Lost, "fetch commit", "", ""},
		{delivery.Lost, "chain fetch commit kill", "", ""},
		{delivery.Lost, "acks=1 isolate fetch send commit kill", fixWeakAcks, "CutOff"},
		{delivery.Lost, "isolate fetch send commit", "", ""},
		{delivery.Lost, "fetch send:rejected commit", "was rejected at 2.000s", ""},
		{delivery.Lost, "commit", "auto.offset.reset", ""},
		{delivery.Lost, "api send:unknown kill", "inputs 2 to 4 were lost: a was killed at 3.000s before its send", "Kill"},
		{delivery.Lost, "api send idle idle send kill", "", ""},
		{delivery.Duplicated, "acks=1 fetch send:disconnected send commit", fixIdempotence, ""},
		{delivery.Duplicated, "fetch send:disconnected send commit", "", ""},
		{delivery.Duplicated, "fetch send kill fetch send commit", "a was killed at 3.000s between its write and its commit", "Kill"},
		{delivery.Duplicated, "fetch kill fetch send commit", "", ""},
		{delivery.Duplicated, "fetch send commit:failed fetch send commit", "a lost the partition", ""},
	} {
		h := parseHistory(row.steps)
		affected := []Delivery{{Input: Record{Topic: "in", Offset: 2}}, {Input: Record{Topic: "in", Offset: 4}}}
		if strings.HasPrefix(row.steps, "api") {
			affected[0].SentAt, affected[1].SentAt = h.start, h.start
		}
		got, fault := h.explain(row.kind, affected), ""
		if len(got) > 0 && len(got[0].Faults) > 0 {
			fault = got[0].Faults[0].Action
		}
		if !strings.Contains(fmt.Sprint(got), row.want) || row.want == "" && got != nil || fault != row.fault {
			t.Errorf("%s: got %q by %q, want %q by %q", row.steps, got, fault, row.want, row.fault)
		}
	}
}

func TestALossIsExplainedByItsLastStage(t *testing.T) {
	h, input := parseHistory("chain fetch commit kill"), Record{Topic: "orders"}
	got := fmt.Sprint(h.explain(delivery.Lost, []Delivery{{Input: input, Path: []Record{{Topic: "in"}, input}}}))
	if want := "in in-0, a committed offset 5"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHazardsFollowFromTheOrderOfRequests(t *testing.T) {
	const separate = "commits outside transactions: Kill"
	deliveries := []Delivery{{Input: Record{Topic: "in"}, Outputs: []Record{{Topic: "out"}}}}
	for steps, want := range map[string][]string{
		"fetch send":              nil,
		"fetch send commit":       {separate},
		"fetch commit send":       {"early commits: Kill", separate},
		"fetch slow-send commit":  {"early commits: Produce", separate},
		"fetch send idle commit":  {"periodic commits: Produce", separate},
		"chain fetch commit send": {"commits of several stages: Kill", separate},
		"fetch commit":            {"writes outside Kafka: Kill", "writes outside Kafka: Kill"},
		"acks=1 fetch send":       {"acks below all: CutOffFromBrokers", "sends without idempotence: Produce"},
		"uncommitted fetch send":  {"uncommitted reads"},
	} {
		h := parseHistory(steps)
		var got []string
		for _, hazard := range slices.Concat(h.commitHazards(deliveries), h.configHazards(deliveries, 3)) {
			if len(hazard.Faults) > 0 {
				hazard.Name += ": " + strings.Fields(hazard.Faults[0].Action)[0]
			}
			got = append(got, hazard.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}
