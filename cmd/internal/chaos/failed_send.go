package chaos

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// failedSend stands for an outage that outlasts the client's retries, which would take minutes.
// Clients report this error at once. Unlike INVALID_RECORD, it gives no reason to drop the record.
var failedSend = fault{Instance: clustertest.AnyInstance, Action: "Produce error=UNKNOWN_SERVER_ERROR times=1"}

// failSend fails one send, and feeds fewer than count inputs meanwhile. No other fault may strike
// until the service has committed, because a restart or a rebalance would repeat a dropped input.
func (r *seedRun) failSend(count int) error {
	processes, limit := r.service.processes.Load(), briefWait+2*r.pace.commitInterval
	hasExited := func() bool { return r.service.processes.Load() > processes }
	r.showFeeding("failing a send")
	r.sendFailedAt = time.Now()
	stopWatching := r.watchConnections()
	defer stopWatching()
	err := r.feedDuring(r.share(count, 0.4), limit, func() { r.cluster.InjectFaults(limit, failedSend) })
	if err != nil || len(r.cluster.InjectedFaults()) == 0 {
		return err
	}
	ends, err := r.session.Admin.ListEndOffsets(r.session.Ctx, r.inputs...)
	if err != nil {
		return err
	}
	endOf := func(at topicPartition) int64 { return ends[at.topic][at.partition].Offset }
	if !r.pace.commits() {
		limit = 2 * quietPeriod
	}
	r.showFeeding("waiting for a commit after the failed send")
	err = r.feedDuring(r.share(count, 0.2), limit, func() {
		r.await(limit, func() bool { return hasExited() || r.pace.commits() && r.hasCommitted(endOf) })
		if !hasExited() && r.selects("instances") { // as a liveness probe restarts a service that has stopped
			r.cluster.InjectFaults(defaultFaultDuration, r.killAll(0)...)
		}
	})
	r.exposedIDs = make(map[string]bool)
	for index := range int(r.feeder.sent.Load()) {
		id, _ := r.inputID.id(r.source.record(index))
		r.exposedIDs[shorten(id)] = true
	}
	r.await(3*r.pace.startTime, r.hasRecovered) // further faults would not test a service that is down
	return err
}

func (e *experiment) killAll(at time.Duration) (kills []fault) {
	for n := 1; n <= e.instances; n++ {
		kills = append(kills, fault{At: at, For: defaultFaultDuration, Instance: instanceName(n), Action: "Kill"})
	}
	return kills
}

// hasCommitted reports whether each input partition is committed at least up to an offset.
func (r *seedRun) hasCommitted(offsetOf func(topicPartition) int64) bool {
	p, err := r.groups.observe(r.session)
	if err != nil {
		return false
	}
	for at, committed := range p.committed {
		if committed < offsetOf(at) {
			return false
		}
	}
	return len(p.committed) > 0
}

// addDeadLetters accepts a record in one of newTopics as the output of an input whose send may have
// failed. It returns a note if there is such a record.
func (r *seedRun) addDeadLetters(found *snapshot) (note string, err error) {
	topics := slices.DeleteFunc(slices.Clone(r.newTopics), r.groups.isConsumed)
	if len(topics) == 0 || !r.matchesIDs() {
		return "", nil
	}
	missing := make(map[*entry]*regexp.Regexp) // finds the ID inside an envelope
	for _, e := range found.entries {
		if kind, _ := r.compare(e); kind == delivery.Lost && r.exposedIDs[e.id] {
			missing[e], _ = regexp.Compile(`\b` + regexp.QuoteMeta(e.id) + `\b`) // nil for a binary ID
		}
	}
	ranges, err := listStableRanges(r.session, topics)
	if err != nil || len(missing) == 0 {
		return "", err
	}
	count := 0
	letters := reader{check: &r.check, session: r.session, schemas: r.schemas}
	err = letters.readSide(&side{}, ranges, func(letter *kgo.Record, at position) error {
		owner := r.findInput(found, letter)
		for e, pattern := range missing {
			kind, _ := r.compare(e)
			if kind == delivery.Lost && (e == owner || owner == nil && pattern != nil && pattern.Match(letter.Value)) {
				e.outputs, count = append(e.outputs, output{position: at}), count+1
				note = fmt.Sprintf("after the failed send, topic %s got %s", at.topic, cli.Pluralize(count, "dead letter"))
			}
		}
		return nil
	})
	return note, err
}

// allowReordering exempts the inputs around the failed send from the order. That fault fails only
// one of the batches in flight, whereas an outage would also have failed the later ones.
func (r *seedRun) allowReordering(found *snapshot) {
	for id := range r.exposedIDs {
		if e := found.byID[id]; e != nil {
			e.isUnordered = true
		}
	}
}
