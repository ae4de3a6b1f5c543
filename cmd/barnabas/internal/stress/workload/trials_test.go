package workload

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

// hideErrors turns the errors of one API's responses into successes.
func hideErrors(key kmsg.Key, hidden ...error) lie {
	var hide func(v reflect.Value) bool
	hide = func(v reflect.Value) (hasStruck bool) {
		if code := v.FieldByName("ErrorCode"); code.IsValid() && isAnyOf(kerr.ErrorForCode(int16(code.Int())), hidden) {
			code.SetInt(0)
			hasStruck = true
		}
		for _, name := range []string{"Topics", "Partitions"} {
			for i, parts := 0, v.FieldByName(name); parts.IsValid() && i < parts.Len(); i++ {
				hasStruck = hide(parts.Index(i)) || hasStruck
			}
		}
		return hasStruck
	}
	return on(func(x *exchange, request kmsg.Request) bool {
		return request.Key() == key.Int16() && hide(reflect.ValueOf(x.forward()).Elem())
	})
}

// storeRejectedWrites appends a rejected batch without its producer, and still returns the error.
func storeRejectedWrites() lie {
	return onSend(fencing, func(x *exchange, raw *[]byte) bool {
		if !isAnyOf(kerr.ErrorForCode(x.produce().ErrorCode), producerRejections) {
			return false
		}
		x.request.(*kmsg.ProduceRequest).TransactionID = nil
		*raw = editBatch(*raw, func(b *batch, _ *record) { b.Attributes = 0 })
		return appendTwice(x, raw)
	})
}

// storeRejectedCommits repeats a rejected commit as the last member that has committed, and still
// returns the error.
func storeRejectedCommits() lie {
	accepted := map[string]*kmsg.OffsetCommitRequest{}
	return on(func(x *exchange, request *kmsg.OffsetCommitRequest) bool {
		response, last := x.forward(), accepted[request.Group]
		if errorCodeOf(response) == 0 || last == nil {
			accepted[request.Group] = request
			return false
		}
		request.MemberID, request.Generation, x.response = last.MemberID, last.Generation, nil
		isStored := errorCodeOf(x.forward()) == 0
		x.response = response
		return isStored
	})
}

// ignoreLeaderEpochs also reports a later epoch, because a single broker has only one.
func ignoreLeaderEpochs() lie {
	return both(on(func(x *exchange, _ *kmsg.MetadataRequest) bool {
		for _, topic := range x.forward().(*kmsg.MetadataResponse).Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].LeaderEpoch++
			}
		}
		return false
	}), both(on(func(_ *exchange, request *kmsg.FetchRequest) bool {
		request.Topics[0].Partitions[0].CurrentLeaderEpoch = -1
		return true
	}), on(func(_ *exchange, request *kmsg.ListOffsetsRequest) bool {
		request.Topics[0].Partitions[0].CurrentLeaderEpoch = -1
		return true
	})))
}

func ignoreRequireStable(_ *exchange, request *kmsg.OffsetFetchRequest) bool {
	request.RequireStable = false
	return true
}

// servePendingOffsets returns the metadata of the last TxnOffsetCommit, unless a read is stable.
func servePendingOffsets() lie {
	pending := map[string]*string{}
	return both(on(func(x *exchange, request *kmsg.TxnOffsetCommitRequest) bool {
		if errorCodeOf(x.forward()) == 0 {
			pending[request.Group] = request.Topics[0].Partitions[0].Metadata
		}
		return false
	}), on(func(x *exchange, request *kmsg.OffsetFetchRequest) bool {
		if request.RequireStable {
			return false
		}
		if response := x.forward().(*kmsg.OffsetFetchResponse); len(request.Groups) > 0 {
			response.Groups[0].Topics[0].Partitions[0].Metadata = pending[request.Groups[0].Group]
		} else {
			response.Topics[0].Partitions[0].Metadata = pending[request.Group]
		}
		return true
	}))
}

func ignoreTransactionTimeouts(_ *exchange, request *kmsg.InitProducerIDRequest) bool {
	request.TransactionTimeoutMillis = int32(15 * time.Minute / time.Millisecond)
	return true
}

// checksOf returns the check of each anomaly in each scope.
func checksOf(scopes []string, anomalies ...string) (checks []string) {
	for _, scope := range scopes {
		for _, anomaly := range anomalies {
			checks = append(checks, checkName(scope, anomaly))
		}
	}
	return checks
}

// allTrials returns the trials of a run with all workloads.
func allTrials() []trial { return (&Recorder{Options: Options{Workloads: Names}}).trials() }

// missingFence is a broker that lacks one kind of fencing, and exactly the checks that must fail.
type missingFence struct {
	workloads []string
	lie       lie
	want      []string
}

func missingFences() map[string]missingFence {
	producers, groups := []string{Producers}, []string{ClassicGroups, ConsumerGroups}
	transactions, protocols, offsets := []string{Transactions}, []string{Transactions, legacyTransactions}, []string{ExactlyOnce}
	staleWrites := slices.Concat(checksOf(producers, oldProducerEpoch), checksOf(protocols, fencedWrite), checksOf(transactions, lateWrite))
	hideFence := func(key kmsg.Key) lie { return hideErrors(key, producerRejections...) }
	return map[string]missingFence{
		"sequences":      {producers, hideErrors(kmsg.Produce, kerr.OutOfOrderSequenceNumber), checksOf(producers, sequenceGap)},
		"leader-epochs":  {producers, ignoreLeaderEpochs(), checksOf(producers, oldLeaderEpoch, futureLeaderEpoch)},
		"produce":        {transactions, hideFence(kmsg.Produce), staleWrites},
		"stored-write":   {transactions, storeRejectedWrites(), staleWrites},
		"init":           {transactions, hideFence(kmsg.InitProducerID), checksOf(protocols, fencedInit)},
		"add-partitions": {transactions, hideFence(kmsg.AddPartitionsToTxn), checksOf(protocols[1:], fencedAdd)},
		"add-offsets":    {offsets, hideFence(kmsg.AddOffsetsToTxn), checksOf(protocols[1:], fencedAdd)},
		"end":            {transactions, hideFence(kmsg.EndTxn), checksOf(protocols, fencedCommit, abandonedTransaction)},
		"abandoned-read": {transactions, on(readUncommitted), checksOf(protocols, abandonedTransaction)},
		"offsets":        {offsets, hideFence(kmsg.TxnOffsetCommit), checksOf(protocols, fencedOffsets)},
		"require-stable": {offsets, on(ignoreRequireStable), checksOf(protocols, unstableOffset)},
		"pending-offset": {offsets, servePendingOffsets(), checksOf(protocols, uncommittedOffset)},
		"members": {
			groups, hideErrors(kmsg.OffsetCommit, memberRejections...), checksOf(groups, oldGeneration, removedMember, replacedInstance),
		},
		"heartbeats": {
			groups, both(hideErrors(kmsg.Heartbeat, memberRejections...), hideErrors(kmsg.ConsumerGroupHeartbeat, memberRejections...)),
			checksOf(groups, removedMember, replacedInstance),
		},
		"stored-commit": {groups, storeRejectedCommits(), checksOf(groups, removedMember, replacedInstance)},
		"kip-447": {
			slices.Concat(groups, offsets), hideErrors(kmsg.TxnOffsetCommit, memberRejections...),
			checksOf(groups, oldGeneration+inTransaction, removedMember+inTransaction, replacedInstance+inTransaction),
		},
	}
}

func TestMissingFencesAreFound(t *testing.T) {
	runProxied(t, missingFences(), func(t *testing.T, c missingFence, p *proxy, r *Recorder) {
		r.Workloads, r.Rate = c.workloads, 20
		must(t, r.Prepare(t.Context()))
		p.setLie(c.lie)
		r.Start(t.Context())
		awaitState(t, r, "the checks", func() bool {
			return !slices.ContainsFunc(c.want, func(check string) bool { return r.recording.Reached[check] == 0 })
		})
		recording := r.Finish(t.Context())
		var got []string
		for _, v := range recording.Violations {
			got = append(got, checkName(v.Where, v.Kind))
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(c.want))) {
			t.Errorf("violations: got %q, want %q", recording.Violations, c.want)
		}
	})
}

func TestEachCheckIsPlantedAndDocumented(t *testing.T) {
	manual, err := os.ReadFile("../../../../../docs/STRESS.md")
	must(t, err)
	var planted []string
	for _, c := range missingFences() {
		planted = append(planted, c.want...)
	}
	for _, trial := range allTrials() {
		for _, anomaly := range trial.anomalies {
			if check := checkName(trial.scope, anomaly); !slices.Contains(planted, check) {
				t.Errorf("no test plants %s", check)
			}
			if !bytes.Contains(manual, []byte("`"+strings.TrimSuffix(anomaly, inTransaction)+"`")) {
				t.Errorf("STRESS.md lacks %s", anomaly)
			}
		}
	}
}

func TestTransactionThatNeverExpiresIsAStall(t *testing.T) {
	runProxied(t, map[string]lie{"endless": on(ignoreTransactionTimeouts)}, func(t *testing.T, l lie, p *proxy, r *Recorder) {
		r.Workloads, r.abortDelay = []string{Transactions}, 0
		must(t, r.Prepare(t.Context()))
		p.setLie(l)
		r.Start(t.Context())
		awaitState(t, r, "progress", func() bool { return r.progressed[Transactions] })
		r.Timeout = 3 * time.Second
		assertStall(t, r.Finish(t.Context()), Transactions, "has abandoned a transaction with a timeout of 2s")
	})
}

func TestUnreachedChecksAreNamedAndPass(t *testing.T) {
	type gap struct {
		lie           lie
		check, reason string
	}
	denyTopic := on(func(x *exchange, request *kmsg.CreateTopicsRequest) bool {
		if strings.HasSuffix(request.Topics[0].Topic, fencing) {
			x.response = &kmsg.CreateTopicsResponse{Version: request.Version, Topics: []kmsg.CreateTopicsResponseTopic{
				{Topic: request.Topics[0].Topic, ErrorCode: kerr.PolicyViolation.Code},
			}}
		}
		return x.response != nil
	})
	timeOut := onSend(fencing, func(x *exchange, _ *[]byte) bool {
		x.produce().ErrorCode = kerr.RequestTimedOut.Code
		return true
	})
	runProxied(t, map[string]gap{
		"one-epoch":   {nil, checkName(Producers, oldLeaderEpoch), "no leader epoch has changed"},
		"no-workload": {nil, ShareGroups, "has not run"},
		"no-topic":    {denyTopic, checkName(Producers, sequenceGap), "POLICY_VIOLATION"},
		"other-error": {timeOut, checkName(Producers, sequenceGap), "Produce: REQUEST_TIMED_OUT"},
	}, func(t *testing.T, c gap, p *proxy, r *Recorder) {
		p.setLie(c.lie)
		must(t, r.Prepare(t.Context()))
		r.Start(t.Context())
		recording := r.Finish(t.Context())
		if got := recording.Unreached[c.check]; !strings.Contains(got, c.reason) || recording.Reached[c.check] > 0 {
			t.Errorf("%s: got the reason %q, want %q", c.check, got, c.reason)
		}
		if found := describeViolations(t, recording); found != "" || len(recording.Doubts)+len(recording.Stalls) > 0 {
			t.Errorf("doubts: %q, stalls: %q, findings:\n%s", recording.Doubts, recording.Stalls, found)
		}
	})
}

func TestRoundWaitsForTheLastRoundsCleanup(t *testing.T) {
	runProxied(t, map[string]struct{}{"leave": {}}, func(t *testing.T, _ struct{}, p *proxy, r *Recorder) {
		must(t, r.Prepare(t.Context()))
		rounds := 0
		d := &round{Recorder: r, ctx: t.Context(), client: r.admin, id: "group"}
		d.trial.run = func(*round) { rounds++ }
		d.cleanups = []kmsg.Request{&kmsg.LeaveGroupRequest{Group: d.id, Members: []kmsg.LeaveGroupRequestMember{{MemberID: "gone"}}}}
		p.setLie(on(func(x *exchange, request *kmsg.LeaveGroupRequest) bool {
			x.response = &kmsg.LeaveGroupResponse{Version: request.Version, ErrorCode: kerr.RequestTimedOut.Code}
			return true
		}))
		if err := d.run(); err == nil || rounds > 0 {
			t.Errorf("with a failing leave: got %d rounds and the error %v, want no round", rounds, err)
		}
		p.setLie(nil)
		must(t, r.retry(t.Context(), func(context.Context) error { return d.run() }))
		if rounds != 1 || len(d.cleanups) > 0 {
			t.Errorf("got %d rounds and %d cleanups, want 1 and 0", rounds, len(d.cleanups))
		}
	})
}

// awaitAllChecks waits for each check that a single broker can reach.
func awaitAllChecks(t *testing.T, r *Recorder) {
	t.Helper()
	must(t, r.retry(t.Context(), func(context.Context) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		missing := maps.Clone(r.recording.Unreached)
		delete(missing, checkName(Producers, oldLeaderEpoch))
		if len(missing) > 0 {
			return fmt.Errorf("not reached: %v", missing)
		}
		return nil
	}))
}

func TestStartOffsetsNeedAPromptCommitAtTheSameBroker(t *testing.T) {
	const second = int64(time.Second)
	for name, c := range map[string]struct {
		responders []int32
		call, now  int64
		want       int
	}{
		"confirmed":      {[]int32{1}, 2 * second, 3 * second, 1},
		"another broker": {[]int32{2}, 2 * second, 3 * second, 0},
		"either broker":  {[]int32{1, 2}, 2 * second, 3 * second, 0},
		"earlier commit": {[]int32{1}, 0, 3 * second, 0},
		"late commit":    {[]int32{1}, 59 * second, 60 * second, 0},
	} {
		m, h := &member{Recorder: &Recorder{Began: time.Now()}}, &linearizability.History{}
		m.start = startOffsets{brokers: c.responders, reads: []linearizability.Operation{{Return: second}}}
		m.confirmStart(h, 1, c.call, c.now)
		if len(h.Operations) != c.want {
			t.Errorf("%s: recorded reads: got %d, want %d", name, len(h.Operations), c.want)
		}
	}
}
