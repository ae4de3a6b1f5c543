package workload

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client library stops once it is fenced, so the workloads never show whether a broker would
// accept a stale request. A trial sends its own requests instead. Each round of it first has the
// brokers acknowledge a fence, and then sends what the fence forbids. Any acceptance is a violation,
// and so is any effect, whatever the response was.
//
// A round keeps its leader and its coordinators, and fails if one of them moves. So the request
// that tests a fence reaches a broker that has acknowledged that fence, or needs replication, and a
// deposed broker cannot cause a finding.

const (
	// fencing names the trials' topic. In a workload's topic, their open transactions would hold
	// back its consumers.
	fencing = "fencing"
	// legacyTransactions is the scope of the trials without KIP-890. The other scopes are workloads.
	legacyTransactions = "legacy-transactions"

	roundInterval    = 10 * time.Second
	failedRoundPause = time.Second
	maxFinalRounds   = 3
	stepTimeout      = 2 * requestTimeout

	// later ends the anomaly of a request that is repeated in the next round, and so after any fault.
	later = "-later"
)

// trial provokes some anomalies of one scope. A check is an anomaly in a scope.
type trial struct {
	scope, name string
	anomalies   []string
	run         func(*round)
	obstacle    error  // why it cannot run, or nil
	idleReason  string // why a successful round may miss a check, unless that tests an earlier fence
	usesGroup   bool
}

func checkName(scope, anomaly string) string { return scope + "/" + anomaly }

func (r *Recorder) trials() []trial {
	return slices.Concat(r.producerTrials(), r.transactionTrials(), r.groupTrials())
}

// requireWorkload returns an obstacle unless the workload runs.
func (r *Recorder) requireWorkload(workload string) error {
	if !r.runs(workload) {
		return errNotRunning
	}
	return nil
}

var (
	errNotRunning = errors.New("the workload has not run")
	errEndedFirst = errors.New("the run has ended first")
)

// prepareTrials creates their topic. Without it, the run can still pass, and names what it missed.
func (r *Recorder) prepareTrials(ctx context.Context) {
	r.trialObstacle = r.retry(ctx, func(ctx context.Context) (err error) {
		r.fenced, err = r.createTopic(ctx, fencing, nil)
		if err != nil {
			return err
		}
		return r.probeTopic(ctx, r.fenced[0], kgo.DisableIdempotentWrite())
	})
	if r.trialObstacle != nil {
		r.fenced = nil
	}
}

func (r *Recorder) startTrials(ctx context.Context) {
	ctx, r.cancelTrials = context.WithCancel(ctx)
	for _, t := range r.trials() {
		obstacle := cmp.Or(t.obstacle, r.trialObstacle)
		if errors.Is(obstacle, errNotRunning) { // the result names the whole workload
			continue
		}
		r.explainUnreached(t, cmp.Or(obstacle, errEndedFirst))
		if obstacle != nil {
			continue
		}
		if t.usesGroup {
			r.createdGroups[r.trialID(t)] = true
		}
		r.runningTrials.Go(func() {
			err := r.withClient(ctx, func(client *kgo.Client) error {
				r.repeatTrial(ctx, t, client)
				return nil
			}, r.trialOptions(t)...)
			if err != nil {
				r.explainUnreached(t, err)
			}
		})
	}
}

// trialID returns the trial's group ID and transactional ID.
func (r *Recorder) trialID(t trial) string { return r.name(t.scope + "-" + t.name) }

func (r *Recorder) isLegacy(t trial) bool {
	return t.scope == legacyTransactions || r.LegacyTransactions
}

// trialOptions select the transaction protocol, which a broker infers from the request versions.
func (r *Recorder) trialOptions(t trial) []kgo.Opt {
	limits := map[kmsg.Key]int16{kmsg.OffsetFetch: 9} // the batched form, with topic names
	if r.isLegacy(t) {
		limits = map[kmsg.Key]int16{kmsg.Produce: 11, kmsg.AddPartitionsToTxn: 3, kmsg.TxnOffsetCommit: 4, kmsg.EndTxn: 4}
	}
	versions := namedVersions()
	for key, version := range limits {
		versions.SetMaxKeyVersion(key.Int16(), version)
	}
	return []kgo.Opt{r.limitVersions(versions), kgo.RequestTimeoutOverhead(stepTimeout)}
}

// repeatTrial runs rounds, until one that began after the last fault succeeds or a few have failed.
// Only those final rounds show that a check still holds, so the result names each that they miss.
func (r *Recorder) repeatTrial(ctx context.Context, t trial, client *kgo.Client) {
	d := &round{Recorder: r, trial: t, ctx: ctx, client: client, id: r.trialID(t)}
	idle := errors.New(cmp.Or(t.idleReason, "no earlier round has left a fence"))
	missed := map[string]error{}
	for _, anomaly := range t.anomalies {
		missed[anomaly] = errEndedFirst
	}
	defer r.explainMissed(t.scope, missed)
	for finalRounds := 0; finalRounds < maxFinalRounds && ctx.Err() == nil && !d.hasStalled; {
		isFinal := r.finishing.Err() != nil
		err := d.run()
		if ctx.Err() != nil {
			return
		}
		r.explainUnreached(t, cmp.Or(err, idle))
		for anomaly := range missed {
			if isFinal && d.hasChecked(anomaly) {
				delete(missed, anomaly)
			} else if isFinal || d.hasStalled {
				missed[anomaly] = cmp.Or(d.outcomes[anomaly], err, idle)
			}
		}
		switch {
		case isFinal && err == nil:
			return
		case isFinal:
			finalRounds++
			Sleep(ctx, failedRoundPause)
		case err == nil || isAnyOf(err, denials):
			Sleep(r.finishing, roundInterval)
		default:
			Sleep(r.finishing, failedRoundPause)
		}
	}
}

// finishTrials waits for the last rounds, and then looks for stale records that were stored
// although their requests failed.
func (r *Recorder) finishTrials(ctx context.Context) {
	defer context.AfterFunc(ctx, r.cancelTrials)()
	r.runningTrials.Wait()
	for _, p := range r.fenced {
		end, err := r.writeEndRecord(ctx, p)
		if err == nil {
			err = r.readUntil(ctx, &cursor{partition: p, isUncommitted: true}, end, func(records []*kgo.Record) {
				r.reportRecords(p, records, staleID, "has stored the record of a stale request")
			})
		}
		if err != nil {
			r.addStall(ctx, Producers, err)
			return
		}
	}
}

// reportRecords reports the records with the ID. The key of each is the name of its check.
func (r *Recorder) reportRecords(p *partition, records []*kgo.Record, id recordID, what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, record := range records {
		if scope, anomaly, _ := strings.Cut(string(record.Key), "/"); idOf(record) == id {
			r.addViolation(anomaly, scope, "%s %s, at offset %d", p.name, what, record.Offset)
		}
	}
}
