package workload

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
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

// applyRejected repeats a rejected request once correct has made it valid, and still returns the error.
func applyRejected[Request kmsg.Request](rejections []error, correct func(Request) bool) lie {
	return on(func(x *exchange, request Request) bool {
		response := x.forward()
		if !isAnyOf(kerr.ErrorForCode(errorCodeOf(response)), rejections) || !correct(request) {
			return false
		}
		x.response = nil
		isApplied := errorCodeOf(x.forward()) == 0
		x.response = response
		return isApplied
	})
}

// applyFenced repeats a fenced producer's request with the epoch of its successor. The function
// returns the request's transactional ID and its epoch, or nil to leave the request alone.
func applyFenced[Request kmsg.Request](fields func(Request) (string, *int16)) lie {
	epochs := map[string]int16{}
	return both(applyRejected(producerRejections, func(request Request) bool {
		id, epoch := fields(request)
		if epoch == nil || !strings.Contains(id, Transactions+"-") || *epoch >= epochs[id] {
			return false
		}
		*epoch = epochs[id]
		return true
	}), on(func(x *exchange, request *kmsg.InitProducerIDRequest) bool {
		if response := x.forward().(*kmsg.InitProducerIDResponse); request.TransactionalID != nil && response.ErrorCode == 0 {
			epochs[*request.TransactionalID] = response.ProducerEpoch
		}
		return false
	}))
}

// applyFencedEnds affects only the trial with the name.
func applyFencedEnds(trial string) lie {
	return applyFenced(func(r *kmsg.EndTxnRequest) (string, *int16) {
		if !strings.HasSuffix(r.TransactionalID, "-"+trial) {
			return "", nil
		}
		return r.TransactionalID, &r.ProducerEpoch
	})
}

// afterStrike changes the response of each request that the lie has struck.
func afterStrike(l lie, change func(*exchange)) lie {
	return func(x *exchange) {
		l(x)
		if x.hasStruck {
			change(x)
		}
	}
}

func loseResponse(*exchange) { endOnError(io.EOF) }

func timeOutEnd(x *exchange) { x.response.(*kmsg.EndTxnResponse).ErrorCode = kerr.RequestTimedOut.Code }

func commitAsNoMember(request *kmsg.TxnOffsetCommitRequest) bool {
	request.MemberID, request.Generation, request.InstanceID = "", -1, nil
	return true
}

// commitToEmptyGroups accepts any member's commit if the group has no members.
func commitToEmptyGroups(x *exchange, request *kmsg.OffsetCommitRequest) bool {
	rejection := x.forward()
	if errorCodeOf(rejection) == 0 {
		return false
	}
	request.MemberID, request.Generation, request.InstanceID, x.response = "", -1, nil, nil
	if errorCodeOf(x.forward()) != 0 {
		x.response = rejection
	}
	return x.response != rejection
}

func listUncommitted(_ *exchange, request *kmsg.ListOffsetsRequest) bool {
	request.IsolationLevel = uncommittedLevel
	return true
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
	staleWrites := slices.Concat(checksOf(producers, oldProducerEpoch, oldProducerEpoch+later),
		checksOf(protocols, fencedWrite, fencedWrite+later), checksOf(transactions, lateWrite))
	staleOffsets := checksOf(groups, oldGeneration+inTransaction, removedMember+inTransaction, replacedInstance+inTransaction)
	hideFence := func(key kmsg.Key) lie { return hideErrors(key, producerRejections...) }
	return map[string]missingFence{
		"sequences":      {producers, hideErrors(kmsg.Produce, kerr.OutOfOrderSequenceNumber), checksOf(producers, sequenceGap)},
		"leader-epochs":  {producers, ignoreLeaderEpochs(), checksOf(producers, oldLeaderEpoch, futureLeaderEpoch)},
		"produce":        {transactions, hideFence(kmsg.Produce), staleWrites},
		"stored-write":   {transactions, storeRejectedWrites(), staleWrites},
		"init":           {transactions, hideFence(kmsg.InitProducerID), checksOf(protocols, fencedInit, fencedInit+later)},
		"add-partitions": {transactions, hideFence(kmsg.AddPartitionsToTxn), checksOf(protocols[1:], fencedAdd)},
		"add-offsets":    {offsets, hideFence(kmsg.AddOffsetsToTxn), checksOf(protocols[1:], fencedAdd)},
		"end":            {transactions, hideFence(kmsg.EndTxn), checksOf(protocols, fencedCommit, fencedAbort, abandonedTransaction)},
		"abandoned-read": {transactions, on(readUncommitted), checksOf(protocols, abandonedTransaction)},
		"offsets":        {offsets, hideFence(kmsg.TxnOffsetCommit), checksOf(protocols, fencedOffsets)},
		"require-stable": {offsets, on(ignoreRequireStable), checksOf(protocols, unstableOffset)},
		"pending-offset": {offsets, servePendingOffsets(), checksOf(protocols, uncommittedOffset)},
		"members": {
			groups, hideErrors(kmsg.OffsetCommit, memberRejections...),
			checksOf(groups, oldGeneration, removedMember, removedMember+later, replacedInstance),
		},
		"heartbeats": {
			groups, both(hideErrors(kmsg.Heartbeat, memberRejections...), hideErrors(kmsg.ConsumerGroupHeartbeat, memberRejections...)),
			append(checksOf(groups, removedMember, replacedInstance), checkName(ClassicGroups, oldGeneration)),
		},
		"stored-commit":    {groups, storeRejectedCommits(), checksOf(groups, removedMember, replacedInstance)},
		"kip-447":          {slices.Concat(groups, offsets), hideErrors(kmsg.TxnOffsetCommit, memberRejections...), staleOffsets},
		"stored-kip-447":   {slices.Concat(groups, offsets), applyRejected(memberRejections, commitAsNoMember), staleOffsets},
		"sync":             {groups[:1], hideErrors(kmsg.SyncGroup, memberRejections...), checksOf(groups[:1], oldGeneration)},
		"empty-group":      {groups, on(commitToEmptyGroups), checksOf(groups, removedMember+later)},
		"list-offsets":     {transactions, on(listUncommitted), checksOf(protocols, unstableEnd)},
		"applied-abort":    {transactions, applyFencedEnds("abort"), checksOf(protocols, fencedAbort)},
		"applied-commit":   {transactions, applyFencedEnds("takeover"), checksOf(protocols, fencedCommit)},
		"timed-out-commit": {transactions, afterStrike(applyFencedEnds("takeover"), timeOutEnd), checksOf(protocols, fencedCommit)},
		"lost-commit":      {transactions, afterStrike(applyFencedEnds("takeover"), loseResponse), checksOf(protocols, fencedCommit)},
		"applied-init": {
			transactions, applyFenced(func(r *kmsg.InitProducerIDRequest) (string, *int16) {
				return client.StringOrEmpty(r.TransactionalID), &r.ProducerEpoch
			}), checksOf(protocols, fencedInit),
		},
		"applied-add": {
			transactions, applyFenced(func(r *kmsg.AddPartitionsToTxnRequest) (string, *int16) {
				return r.TransactionalID, &r.ProducerEpoch
			}), checksOf(protocols[1:], fencedAdd),
		},
		"stored-offsets": {
			offsets, applyFenced(func(r *kmsg.TxnOffsetCommitRequest) (string, *int16) {
				return r.TransactionalID, &r.ProducerEpoch
			}), checksOf(protocols, fencedOffsets),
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
			return !slices.ContainsFunc(c.want, func(check string) bool { // the final round tests the earlier fences
				return r.recording.Reached[strings.TrimSuffix(check, later)] == 0
			})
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
	manual, err := os.ReadFile("../../../../docs/STRESS.md")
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
			if !bytes.Contains(manual, []byte("`"+strings.TrimSuffix(strings.TrimSuffix(anomaly, inTransaction), later)+"`")) {
				t.Errorf("STRESS.md lacks %s", anomaly)
			}
		}
	}
}

func TestBugsThatBeginAfterTheLastFaultAreFound(t *testing.T) {
	type bug struct {
		workload string
		worked   string // a check that is reached before the bug begins
		lie      lie
		assert   func(*testing.T, Recording)
	}
	rejectInstances := on(func(x *exchange, request *kmsg.JoinGroupRequest) bool {
		if request.InstanceID != nil {
			x.response = &kmsg.JoinGroupResponse{Version: request.Version, ErrorCode: kerr.CoordinatorLoadInProgress.Code}
		}
		return x.response != nil
	})
	instanceCheck := checkName(ClassicGroups, replacedInstance)
	runProxied(t, map[string]bug{
		"endless": {
			Transactions, checkName(Transactions, abandonedTransaction), on(ignoreTransactionTimeouts),
			func(t *testing.T, r Recording) {
				assertStall(t, r, Transactions, "has abandoned a transaction with a timeout of 2s")
			},
		},
		"no-instances": {ClassicGroups, instanceCheck, rejectInstances, func(t *testing.T, r Recording) {
			if got, want := r.Unreached[instanceCheck], "not in the final round: JoinGroup"; !strings.HasPrefix(got, want) {
				t.Errorf("%s: got the reason %q, want %q", instanceCheck, got, want)
			}
		}},
		"forgotten": {Transactions, checkName(Transactions, fencedWrite), forgetFences(), func(t *testing.T, r Recording) {
			if !slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.Kind == fencedWrite+later }) {
				t.Errorf("violations: got %q, want %s", r.Violations, fencedWrite+later)
			}
		}},
	}, func(t *testing.T, c bug, p *proxy, r *Recorder) {
		r.Workloads, r.abortDelay = []string{c.workload}, 0
		must(t, r.Prepare(t.Context()))
		r.Start(t.Context())
		awaitState(t, r, c.worked, func() bool { return r.progressed[c.workload] && r.recording.Reached[c.worked] > 0 })
		p.setLie(c.lie)
		r.update(func(*linearizability.History, int64) { r.Timeout = 3 * time.Second })
		c.assert(t, r.Finish(t.Context()))
	})
}

// forgetFences accepts the writes of fenced producers that have started before the lie.
func forgetFences() lie {
	started := map[rawProducer]bool{}
	accept := hideErrors(kmsg.Produce, producerRejections...)
	return both(on(func(x *exchange, _ *kmsg.InitProducerIDRequest) bool {
		response := x.forward().(*kmsg.InitProducerIDResponse)
		started[rawProducer{id: response.ProducerID, epoch: response.ProducerEpoch}] = true
		return false
	}), onSend(fencing, func(x *exchange, raw *[]byte) bool {
		var b batch
		endOnError(b.ReadFrom(*raw))
		if !started[rawProducer{id: b.ProducerID, epoch: b.ProducerEpoch}] {
			accept(x)
		}
		return false
	}))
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
