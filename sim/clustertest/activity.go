package clustertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/report/traffic"
)

// Activity is what the brokers have seen of a process.
type Activity struct {
	// The last request of each type, such as "Fetch", and the last response without an error.
	Sent, Acknowledged map[string]time.Time

	StartTime      time.Duration // until its first fetch or, if it has not fetched, its first request
	CommitInterval time.Duration // the longest one during which it had inputs

	// LastRequest describes its last request and the response. It ignores what clients send in the
	// background, such as heartbeats and fetches, and is "" if there is no other request.
	LastRequest string
	Faults      []Fault // the last ones that began before that request ended
}

// Activity returns the activity of the running process, or the zero value if the instance is down.
func (i *Instance) Activity() (a Activity) {
	i.cluster.driver.do(func() {
		if i.current == nil {
			return
		}
		p := &i.current.host.history
		seen := &p.activity
		a = Activity{
			Sent: maps.Clone(seen.sent), Acknowledged: maps.Clone(seen.acknowledged), CommitInterval: seen.commitInterval,
			StartTime: max(0, cmp.Or(seen.firstFetchAt, seen.connectedAt)-seen.startedAt),
		}
		if x := seen.last; x != nil {
			a.LastRequest = fmt.Sprintf("%s at %.3fs, which %s", x.request, x.at.Seconds(), x.describeOutcome())
			a.Faults = i.cluster.history.faultsBefore(p, max(x.at, x.respondedAt)+time.Millisecond)
		}
	})
	return a
}

func (x *exchange) describeOutcome() string {
	switch x.outcome {
	case outcomeAcknowledged:
		return "succeeded"
	case outcomeFailed:
		return "failed with " + x.errors
	}
	return "got no response"
}

var backgroundRequests = []string{
	"ApiVersions", "Metadata", "FindCoordinator", "ListOffsets", "OffsetForLeaderEpoch", "Fetch", "ShareFetch",
}

// isBackground reports whether a client keeps sending a request even if its application hangs.
func isBackground(request string) bool {
	return strings.HasSuffix(request, "Heartbeat") || strings.Contains(request, "Telemetry") ||
		slices.Contains(backgroundRequests, request)
}

// processActivity accumulates an Activity. A time is 0 until its event has occurred.
type processActivity struct {
	sent, acknowledged map[string]time.Time
	last               *exchange

	startedAt, connectedAt, firstFetchAt time.Duration
	committedAt                          time.Duration
	inputAt                              time.Duration // of the first records since committedAt
	commitInterval                       time.Duration
}

func newProcessActivity(now time.Duration) processActivity {
	return processActivity{startedAt: now, sent: make(map[string]time.Time), acknowledged: make(map[string]time.Time)}
}

func (a *processActivity) record(state traffic.State, x *exchange) {
	if x.outcome == outcomeAcknowledged {
		a.acknowledged[x.request] = time.Now()
	}
	if state != traffic.Waiting && state != traffic.OneWay {
		return
	}
	a.sent[x.request], a.connectedAt = time.Now(), cmp.Or(a.connectedAt, x.at)
	if !isBackground(x.request) {
		a.last = x
	}
	switch x.request {
	case "Fetch", "ShareFetch":
		a.firstFetchAt = cmp.Or(a.firstFetchAt, x.at)
	case "OffsetCommit", "TxnOffsetCommit":
		a.recordCommit(x.at)
	}
}

func (a *processActivity) recordInput(at time.Duration) { a.inputAt = cmp.Or(a.inputAt, at) }

// maxPromptCommit separates a commit that follows its inputs from one that waits for a timer.
const maxPromptCommit = 2 * time.Second

func (a *processActivity) recordCommit(at time.Duration) {
	interval := at - cmp.Or(a.inputAt, at)
	if interval > maxPromptCommit { // the timer was already running when the inputs arrived
		interval = at - cmp.Or(a.committedAt, a.connectedAt)
	}
	a.commitInterval, a.committedAt, a.inputAt = max(a.commitInterval, interval), at, 0
}
