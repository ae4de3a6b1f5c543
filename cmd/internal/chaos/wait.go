package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

const (
	pollInterval = 250 * time.Millisecond

	// quietPeriod is how long nothing may change after the service has written and committed everything.
	quietPeriod = time.Second

	// maxTimeouts ends the wait for a service whose other topics never drain, in units of --timeout.
	maxTimeouts = 10
)

// doubtfulQuietPeriod replaces quietPeriod if the service may hold work that the brokers cannot see.
// It exceeds the default interval of automatic commits and the longest default backoff of a client.
// Tests shorten it.
var doubtfulQuietPeriod = 12 * time.Second

// activity is what changes while a service works.
type activity struct {
	digest          uint64 // of the outputs
	missing         int
	committed       int64 // the sum of all groups' offsets
	committedInputs int64
	written         int64 // while outputs are missing, the sum of all end offsets
	processes       int   // that have started
	isConnected     bool  // see seedRun.isConnected
	isBusy          bool
}

// activityClock holds the times of the last changes.
type activityClock struct {
	last                                              activity
	changedAt, progressAt, inputProgressAt, startedAt time.Time
	longestPause                                      time.Duration // before an output, while no work was visible
}

func (c *activityClock) update(a activity, now time.Time) {
	if a.digest != c.last.digest && !c.last.isBusy {
		c.longestPause = max(c.longestPause, now.Sub(c.changedAt))
	}
	if a.missing < c.last.missing || a.committedInputs > c.last.committedInputs {
		c.progressAt, c.inputProgressAt = now, now
	}
	if a.committed > c.last.committed || a.digest != c.last.digest && a.committed == 0 {
		c.progressAt = now
	}
	if a.processes > c.last.processes && c.last.processes > 0 {
		c.startedAt = now
	}
	if a != c.last {
		c.last, c.changedAt = a, now
	}
}

// awaitFinish waits until the service has finished or has stalled, and sets the run's result.
func (r *seedRun) awaitFinish() error {
	r.setStatus("waiting for the service to finish")
	start := time.Now()
	clock := activityClock{last: activity{isBusy: true}, changedAt: start, progressAt: start, inputProgressAt: start}
	for sleep(r.ctx, min(max(pollInterval, time.Since(clock.changedAt)/2), quietPeriod)) {
		polledAt := time.Now() // a slow poll must not count as quiet time
		p, now, err := r.poll()
		if err == nil {
			clock.update(now, time.Now())
			r.longestPause = clock.longestPause
		}
		hasStalled := polledAt.Sub(clock.progressAt) > r.stallTimeout()
		isEndless := polledAt.Sub(clock.inputProgressAt)/maxTimeouts > r.timeout
		switch {
		case err != nil && hasStalled:
			return err
		case err != nil:
		case r.hasFinished(p, now, polledAt.Sub(clock.changedAt)):
			r.noteShortWait()
			return nil
		case hasStalled || isEndless:
			mayBeStall := !isEndless && p.unknown == ""
			if isEndless {
				p.unknown = "the service keeps processing other records"
			} else if polledAt.Sub(clock.startedAt) < r.timeout/2 || r.service.countConnected() == 0 {
				p.unknown = "the program has not recovered from its last exit"
			}
			return r.giveUp(p, mayBeStall)
		}
	}
	return errInterrupted
}

// hasFinished reports whether further waiting would not change the result.
func (r *seedRun) hasFinished(p *progress, now activity, quiet time.Duration) bool {
	hasOffsets := len(p.committed) > 0
	isPatient := quiet > r.patience()
	switch {
	case r.result.pending > 0 || r.result.Verdict == inconclusive:
		return false
	case now.missing > 0:
		return now.isConnected && isPatient && !r.mayHoldInputs(p)
	case r.awaitsCommit(now):
		r.setStatus(fmt.Sprintf("waiting up to %v for the service to commit", r.timeout))
		return false
	case r.isLearning():
		return isPatient
	}
	// Further outputs would be allowed, and would prove nothing.
	isFinal := !r.isBaseline && !r.expects(delivery.ExactlyOnce) && r.checkCommand == "" && r.source.idAdvice == ""
	return isPatient || quiet > quietPeriod+r.baselineDelay && (isFinal || hasOffsets && !now.isBusy)
}

// isLearning reports whether the run has no way to know how many outputs will come.
func (r *seedRun) isLearning() bool { return r.trustsBaseline && r.baseline == nil }

// poll updates the run's snapshot and result.
func (r *seedRun) poll() (p *progress, now activity, err error) {
	if p, err = r.groups.observe(r.session); err != nil {
		return nil, now, err
	}
	ends, err := r.session.Admin.ListEndOffsets(r.session.Ctx)
	if err = cmp.Or(err, ends.Error()); err != nil {
		return nil, now, err
	}
	ends.Each(func(end kadm.ListedOffset) { r.noteTopic(p, end) })
	if err := r.updateResult(p); err != nil {
		return nil, now, err
	}
	now = activity{
		digest: r.found.digest, missing: r.result.missing(), committed: p.total, isBusy: r.unfinishedWork(p) != "",
		processes: int(r.service.processes.Load()), isConnected: r.isConnected(),
	}
	for _, offset := range p.committed {
		now.committedInputs += offset
	}
	r.setStatus(fmt.Sprintf("waiting for the service: %s, %d missing", cli.Pluralize(r.result.Outputs, "output"), now.missing))
	if now.missing > 0 { // a topic may be read without a group
		ends.Each(func(end kadm.ListedOffset) { now.written += end.Offset })
	}
	return p, now, nil
}

// noteTopic rules out a loss if the service writes to an unknown topic only under faults, because
// that is probably its dead-letter topic.
func (r *seedRun) noteTopic(p *progress, end kadm.ListedOffset) {
	if end.Offset == 0 || slices.Contains(slices.Concat(r.usualTopics, r.inputs, r.outputs), end.Topic) {
		return
	}
	if r.isBaseline {
		r.usualTopics = append(r.usualTopics, end.Topic)
		return
	}
	if !slices.Contains(r.newTopics, end.Topic) {
		r.newTopics = append(r.newTopics, end.Topic)
	}
	if !slices.Contains(r.topics, end.Topic) {
		p.unknown = fmt.Sprintf("topic %s has records only under faults; "+
			"name it with --output if they count, or else with --topic", end.Topic)
	}
}

func (r *seedRun) updateResult(p *progress) (err error) {
	if r.found, err = r.takeSnapshot(); err != nil {
		return err
	}
	r.allowReordering(r.found)
	note, err := r.addDeadLetters(r.found)
	if err != nil {
		return err
	}
	r.result = r.evaluate(r.found, p)
	if note != "" {
		r.result.Notes = append(r.result.Notes, note)
	}
	if r.isLearning() {
		r.result.addDoubt("further outputs may follow", r.unfinishedWork(p))
	}
	if r.checkCommand != "" {
		return r.applyCheck(p)
	}
	return nil
}

func (r *seedRun) unfinishedWork(p *progress) string {
	return cmp.Or(p.inputLag, p.backlog, p.unknown, r.found.input.openTransaction, r.found.output.openTransaction)
}

func (r *seedRun) takeSnapshot() (*snapshot, error) {
	found := newSnapshot()
	found.keepsJSON = r.checkCommand != ""
	r.feeder.command.addTo(found)
	listed, err := r.listOutputs()
	if err == nil {
		err = reader{check: &r.check, session: r.session, schemas: r.schemas}.read(found)
	}
	for _, line := range listed {
		found.addOutput(string(line.Key), line, position{topicPartition{topic: outputCommandTopic}, line.Offset})
	}
	return found, err
}
