package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/delivery"
)

// parseHistory returns a history with one step in each second. All steps concern the offsets 0 to 4
// of the topic "in", whose keys are their offsets, and a kill starts the next process. The steps
// "other" and "skip" send and fetch later records, and "switch" alternates between two processes.
func parseHistory(steps string) *history {
	h, in, out := newHistory(), partitionID{"in", 0}, partitionID{"out", 0}
	h.processes = []*processHistory{{name: "a"}}
	outcomes := map[string]outcome{
		"": outcomeAcknowledged, "failed": outcomeFailed, "rejected": outcomeFailed, "disconnected": outcomeDisconnected,
	}
	codes := map[string]protocol.Error{"failed": protocol.ErrNotEnoughReplicas, "rejected": protocol.ErrInvalidRecord}
	for n, step := range strings.Fields(steps) {
		action, detail, _ := strings.Cut(step, ":")
		p, now := h.processes[len(h.processes)-1], time.Duration(n+1)*time.Second
		x := &exchange{process: p, broker: 1, at: now, respondedAt: now + 900*time.Millisecond, outcome: outcomes[detail]}
		switch action {
		case "fetch":
			h.fetches[in] = append(h.fetches[in], offsetStep{x, 0, 5})
		case "skip":
			p.positions = map[partitionID]int64{in: 5}
		case "commit":
			p.commits, h.commits[in] = append(p.commits, x), append(h.commits[in], offsetStep{x, 0, 5})
		case "txn-commit", "abort":
			x.ends, p.commitsInTransactions = p.transaction(1, 0), true
			x.ends.offsets[in], x.ends.wantsCommit = 5, action != "abort"
			h.recordTxnEnd(x)
		case "send", "slow-send", "txn-send", "other":
			b := &sentBatch{send: x, partition: out, acks: -1, isIdempotent: !p.lacksIdempotence, code: codes[detail]}
			b.hasResponse, b.offset = detail == "" || b.isRejected(), int64(5*len(h.sent.all))
			firstKey := 0
			switch action {
			case "slow-send":
				x.respondedAt += time.Second
			case "txn-send":
				b.txn = p.transaction(1, 0)
			case "other":
				firstKey = 5
			}
			if p.hasWeakAcks {
				b.acks = 1
			}
			p.sends, h.written["out"] = append(p.sends, x), true
			h.sent.add(b, buildBatch(firstKey))
		case "kill":
			p.end(now, "was killed")
			p.faults = append(p.faults, faultStep{Fault{Action: "Kill"}, now})
			h.processes = append(h.processes, &processHistory{name: "b"})
		case "shutdown":
			p.stoppedAt = now
			p.end(now, "exited")
		case "switch":
			if len(h.processes) == 1 {
				h.processes = append(h.processes, &processHistory{name: "b"})
			} else {
				slices.Reverse(h.processes)
			}
		case "join":
			p.offsetFetches, p.rebalances = append(p.offsetFetches, offsetFetch{now, detail != "unstable"}), append(p.rebalances, now)
		case "offsets":
			p.transaction(1, 0).offsetsAt, p.transaction(1, 0).lacksGeneration = now, detail == "no-generation"
		case "pause":
			p.faults = append(p.faults, faultStep{Fault{Action: pauseAndEvict, After: detail}, now})
		case "delay":
			p.faults = append(p.faults, faultStep{Fault{Action: delayAndKill}, now})
		case "delay-ends":
			p.end(now, "was killed")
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

func buildBatch(firstKey int) []byte {
	builder := record.NewBuilder(nil, 0, 0)
	for n := range 5 {
		builder.Append(0, fmt.Append(nil, firstKey+n), nil)
	}
	return builder.Finish(0)
}

// explainSteps explains the inputs 2 and 4. If they are duplicated, the first two batches are stored.
func explainSteps(kind delivery.Kind, steps string) ([]Incident, string) {
	h := parseHistory(steps)
	var affected []Delivery
	for _, offset := range []int64{2, 4} {
		d := Delivery{ID: fmt.Sprint(offset), Input: Record{Topic: "in", Offset: offset}}
		if kind == delivery.Duplicated {
			d.Outputs = []Record{{Topic: "out", Offset: offset}, {Topic: "out", Offset: offset + 5}}
		}
		if strings.HasPrefix(steps, "api") {
			d.SentAt = h.start
		}
		affected = append(affected, d)
	}
	if strings.HasPrefix(steps, "untraced") {
		return h.explain(kind, affected, nil)
	}
	return h.explain(kind, affected, findAttempts(h.sent.all, affected, ByKey))
}

func TestACauseIsNamedOnlyIfTheHistoryShowsIt(t *testing.T) {
	const takeover = " switch join fetch txn-send offsets txn-commit switch "
	for _, row := range []struct {
		kind               delivery.Kind
		steps, want, fault string
	}{
		{delivery.Lost, "fetch commit kill", "2 of in-0 offsets 2 to 4 were lost: a committed offset 5, and was killed at 3.000s", "Kill"},
		{delivery.Lost, "fetch commit:disconnected kill commit", "a committed offset 5", "Kill"},
		{delivery.Lost, "fetch commit:failed kill commit", "", ""},
		{delivery.Lost, "fetch commit send idle commit kill", "", ""},
		{delivery.Lost, "fetch commit commit other kill", "", ""},
		{delivery.Lost, "fetch commit send:failed idle commit kill", fixEarlyCommit, "Kill"},
		{delivery.Lost, "fetch send:failed commit other kill", "NOT_ENOUGH_REPLICAS at 2.000s, and was not repeated", ""},
		{delivery.Lost, "fetch other:rejected commit kill", fixEarlyCommit, "Kill"},
		{delivery.Lost, "fetch commit", "", ""},
		{delivery.Lost, "fetch join commit shutdown", "in a rebalance at 3.000s", ""},
		{delivery.Lost, "fetch join commit kill", "was killed at 4.000s", "Kill"},
		{delivery.Lost, "chain fetch commit kill", "", ""},
		{delivery.Lost, "acks=1 isolate fetch send commit kill", fixWeakAcks, "CutOff"},
		{delivery.Lost, "acks=1 isolate fetch send", "truncated", "CutOff"},
		{delivery.Lost, "untraced acks=1 isolate fetch send commit", fixWeakAcks, "CutOff"},
		{delivery.Lost, "isolate fetch send commit", "", ""},
		{delivery.Lost, "fetch send:rejected", "was rejected with INVALID_RECORD at 2.000s", ""},
		{delivery.Lost, "untraced fetch send:rejected commit", "was rejected", ""},
		{delivery.Lost, "fetch txn-send abort txn-commit", "a transaction that was aborted", ""},
		{delivery.Lost, "fetch txn-send txn-commit", "", ""},
		{delivery.Lost, "commit", "auto.offset.reset", ""},
		{delivery.Lost, "fetch kill skip", "auto.offset.reset", ""},
		{delivery.Lost, "api send:unknown kill", "inputs 2 to 4 were lost: a was killed at 3.000s before its send", "Kill"},
		{delivery.Lost, "api other kill", "", ""},
		{delivery.Duplicated, "acks=1 fetch send:disconnected send commit", fixIdempotence, ""},
		{delivery.Duplicated, "untraced acks=1 fetch send:disconnected send commit", fixIdempotence, ""},
		{delivery.Duplicated, "fetch send:disconnected send commit", "", ""},
		{delivery.Duplicated, "fetch send kill fetch send commit", "a was killed at 3.000s between its write and its commit", "Kill"},
		{delivery.Duplicated, "untraced chain fetch send kill fetch send commit", fixSeparateCommit, "Kill"},
		{delivery.Duplicated, "fetch send kill fetch send txn-commit", fixSeparateSend, "Kill"},
		{delivery.Duplicated, "fetch kill fetch send commit", "", ""},
		{delivery.Duplicated, "fetch send commit:failed fetch send commit", "a lost the partition", ""},
		{delivery.Duplicated, "api send kill send", "deduplicate by ID", "Kill"},

		{delivery.Lost, "fetch delay send:unknown other commit delay-ends", fixOutOfOrderCommit, delayAndKill},
		{delivery.Duplicated, "join fetch txn-send pause" + takeover + "offsets:no-generation txn-commit", fixMissingGeneration, pauseAndEvict},
		{delivery.Duplicated, "untraced join fetch" + takeover + "txn-send offsets:no-generation txn-commit", "a lost the partition to b", ""},
		{delivery.Duplicated, "join pause" + takeover + "fetch txn-send offsets:no-generation txn-commit", "a lost the partition to b", pauseAndEvict},
		{delivery.Duplicated, "join fetch txn-send" + takeover + "join offsets txn-commit", fixLaterGeneration, ""},
		{delivery.Duplicated, "untraced join fetch" + takeover + "join offsets txn-commit", "", ""},
		{delivery.Duplicated, "join fetch txn-send offsets" + takeover + "txn-commit", "", ""},
		{
			delivery.Duplicated, "join fetch txn-send offsets pause switch join:unstable fetch txn-send offsets txn-commit switch txn-commit",
			fixUnstableOffsets, pauseAndEvict,
		},
		{delivery.Duplicated, "join fetch pause switch join fetch send commit switch send", "that write. Send the outputs in a transaction", pauseAndEvict},
		{delivery.Duplicated, "untraced join fetch pause:Fetch switch join fetch", "conditional on the stored offset", pauseAndEvict},
		{delivery.Duplicated, "join fetch send pause switch join fetch send commit", "between its write and its commit", pauseAndEvict},
	} {
		got, _ := explainSteps(row.kind, row.steps)
		fault := ""
		if len(got) > 0 && len(got[0].Faults) > 0 {
			fault = got[0].Faults[0].Action
		}
		if !strings.Contains(fmt.Sprint(got), row.want) || row.want == "" && got != nil || fault != row.fault {
			t.Errorf("%s: got %q by %q, want %q by %q", row.steps, got, fault, row.want, row.fault)
		}
	}
}

func TestAnInputWithoutACauseGetsItsFacts(t *testing.T) {
	const want = "in-0 offset 2 was lost: a fetched it at 2.000s; a committed offset 5 (succeeded) at 4.000s; " +
		"no output was sent; the preceding fault was CutOff (broker 1)"
	if _, got := explainSteps(delivery.Lost, "isolate fetch other commit"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoIDIsTracedBeyondTheMemoryLimit(t *testing.T) {
	h := parseHistory("other")
	h.sent.bytes = maxSentBytes + 1
	h.sent.add(&sentBatch{send: &exchange{}}, buildBatch(0))
	if got := findAttempts(h.sent.all, []Delivery{{ID: "2"}}, ByKey); got != nil {
		t.Errorf("got %v, want nil", got)
	}
}

func TestFailingSendsOutlastARareCommit(t *testing.T) {
	h := parseHistory("")
	a := &h.processes[0].activity
	a.connectedAt = time.Second
	a.recordInput(20 * time.Second)
	a.recordCommit(31 * time.Second)
	if outage := h.killWhileSendsFail()[0].For; a.commitInterval != 30*time.Second || outage <= 31*time.Second {
		t.Errorf("got an interval of %v and errors for %v, want 30s and more than 31s", a.commitInterval, outage)
	}
}

func TestALossIsExplainedByItsLastStage(t *testing.T) {
	h, input := parseHistory("chain fetch commit kill"), Record{Topic: "orders"}
	got := fmt.Sprint(h.explain(delivery.Lost, []Delivery{{Input: input, Path: []Record{{Topic: "in"}, input}}}, nil))
	if want := "in in-0, a committed offset 5"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHazardsFollowFromTheOrderOfRequests(t *testing.T) {
	const separate = "commits outside transactions: Kill"
	deliveries := []Delivery{{Input: Record{Topic: "in"}, Outputs: []Record{{Topic: "out"}}}}
	for steps, want := range map[string][]string{
		"fetch send":                nil,
		"fetch send txn-commit":     {"sends outside transactions: Kill"},
		"fetch txn-send txn-commit": nil,
		"fetch send commit":         {separate},
		"fetch commit send":         {"early commits: Kill", separate},
		"fetch slow-send commit":    {"early commits: Produce", separate},
		"fetch send idle commit":    {"periodic commits: Produce", separate},
		"chain fetch commit send":   {"commits of several stages: Kill", separate},
		"fetch commit":              {"writes outside Kafka: Kill", "writes outside Kafka: Kill"},
		"acks=1 fetch send":         {"acks below all: CutOffFromBrokers", "sends without idempotence: Produce"},
		"uncommitted fetch send":    {"uncommitted reads"},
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
