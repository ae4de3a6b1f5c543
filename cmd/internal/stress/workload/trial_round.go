package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

// readStateTimeout is how long a round retries its read of the state after a forbidden request.
const readStateTimeout = 3 * stepTimeout

// round is the current execution of a trial. Once a step has failed, every later request fails
// unsent, so a trial need not test each step, and no request is checked without its fence.
type round struct {
	*Recorder
	trial     trial
	ctx       context.Context
	client    *kgo.Client
	id        string
	partition *partition
	brokers   map[destination]int32

	began      time.Time
	failure    error            // of a step
	unexpected error            // of a stale request, if it does not show a fence
	outcomes   map[string]error // by anomaly; nil if each of its requests has had a definite outcome

	// The following fields outlive a round.
	cleanups    []kmsg.Request // end what the round has begun
	earlier     *earlierFence
	hasLostInit bool // an InitProducerId request has had no response, so it may fence any later producer
	hasStalled  bool
}

// earlierFence is a fence that the next round tests again, because a broker may forget it in a
// restart or a failover. That broker may not be the one that has acknowledged the fence, so the
// request must be one that needs replication.
type earlierFence struct {
	partition *partition
	test      func()
	isTested  bool // its last test has had a definite outcome
}

// testLater replaces the earlier fence, unless that one still lacks a definite outcome.
func (d *round) testLater(test func()) {
	if d.failure == nil && (d.earlier == nil || d.earlier.isTested) {
		d.earlier = &earlierFence{partition: d.partition, test: test}
	}
}

// run executes the trial, unless the last round's cleanup still fails. A member that has not left
// would keep its partitions, and its group, for a whole session timeout.
func (d *round) run() error {
	d.began, d.failure, d.unexpected, d.outcomes = time.Now(), nil, nil, map[string]error{}
	if err := d.cleanUp(); err != nil {
		return err
	}
	// The earlier fence comes first, because this round's own would restore it.
	if d.earlier != nil {
		d.partition, d.brokers = d.earlier.partition, map[destination]int32{}
		d.earlier.test()
		d.earlier.isTested = d.failure == nil && d.unexpected == nil
	}
	d.partition, d.brokers = choose(d.fenced), map[destination]int32{}
	d.trial.run(d)
	return cmp.Or(d.failure, d.unexpected, d.cleanUp())
}

// hasChecked reports whether the last round has sent all requests of the check, and read their effects.
func (d *round) hasChecked(anomaly string) bool {
	err, isSent := d.outcomes[anomaly]
	return isSent && err == nil && d.failure == nil
}

// cleanUp lets the client route its requests, because a coordinator may have moved.
func (d *round) cleanUp() error {
	ctx, cancel := context.WithTimeout(d.ctx, requestTimeout)
	defer cancel()
	for ; len(d.cleanups) > 0; d.cleanups = d.cleanups[1:] {
		response, err := cancelable{d.client}.Request(ctx, d.cleanups[0])
		if err != nil {
			d.noteLost(d.cleanups[0])
		} else {
			err = kerr.ErrorForCode(errorCodeOf(response))
			if !kerr.IsRetriable(err) || isAnyOf(err, markerErrors) {
				continue
			}
		}
		return fmt.Errorf("%s: %w", kmsg.NameForKey(d.cleanups[0].Key()), err)
	}
	return nil
}

// noteLost records that a request has had no response.
func (d *round) noteLost(request kmsg.Request) {
	d.hasLostInit = d.hasLostInit || request.Key() == kmsg.InitProducerID.Int16()
}

// must fails the round if err is not nil.
func (d *round) must(err error) { d.failure = cmp.Or(d.failure, err) }

// require fails the round unless the condition holds.
func (d *round) require(condition bool, otherwise string) {
	if !condition {
		d.must(errors.New(otherwise))
	}
}

// forbid sends a stale request, and then calls readState, which reports any effect of it. The read
// follows every outcome, also an unknown one. It is retried at the current brokers, because the
// next round would overwrite the state.
func (d *round) forbid(anomaly string, request kmsg.Request, rejections []error, what string, readState func()) {
	if d.failure != nil {
		return
	}
	d.expectRejection(anomaly, d.try(request), rejections, "%s", what)
	first := d.failure
	_ = retryFor(d.ctx, readStateTimeout, func(context.Context) error { // the round reports the first error
		if d.failure != nil {
			clear(d.brokers)
		}
		d.failure = nil
		readState()
		first = cmp.Or(first, d.failure)
		return d.failure
	})
	d.failure = first
}

// expectRejection checks the result of a stale request, which the format describes. It suffices for
// a request that changes nothing, and for Produce, whose records finishTrials reads. Others need forbid.
func (d *round) expectRejection(anomaly string, err error, rejections []error, format string, arguments ...any) {
	var code *kerr.Error
	switch {
	case d.failure != nil:
	case err == nil:
		d.report(anomaly, "the cluster has accepted "+format, arguments...)
	case isAnyOf(err, rejections):
		d.noteChecked(anomaly)
	case errors.As(err, &code):
		d.unexpected, d.outcomes[anomaly] = cmp.Or(d.unexpected, err), err
	default: // the next request would only wait for the same broker
		d.must(err)
	}
}

// noteChecked counts a request whose outcome was definite.
func (d *round) noteChecked(anomaly string) {
	d.reach(checkName(d.trial.scope, anomaly))
	if _, isSent := d.outcomes[anomaly]; !isSent {
		d.outcomes[anomaly] = nil
	}
}

func (d *round) report(anomaly, format string, arguments ...any) {
	d.noteChecked(anomaly)
	d.update(func(_ *linearizability.History, now int64) {
		d.addViolation(anomaly, d.trial.scope, "at %.1fs, %s", time.Duration(now).Seconds(), fmt.Sprintf(format, arguments...))
	})
}
