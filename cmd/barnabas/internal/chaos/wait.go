package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/client"
)

const (
	pollInterval   = 250 * time.Millisecond
	warmUpInterval = time.Second // between the first inputs
)

// awaitFirstOutput feeds single records until one has an output. No fault is injected before, so
// every failure here is one of the setup.
func (r *seedRun) awaitFirstOutput() error {
	r.setStatus("waiting for the service's first output")
	var fedAt time.Time
	for end := time.Now().Add(r.timeout); sleep(r.ctx, pollInterval); {
		isFetching := r.service.hasSent("Fetch", "ShareFetch")
		if isFetching && time.Since(fedAt) >= warmUpInterval { // not earlier, as it may start at the end of the topic
			fedAt = time.Now()
			r.feeder.sendUpTo(r.ctx, int(r.feeder.sent.Load())+1)
		}
		found, err := r.read(r.session, func() {})
		switch {
		case r.service.firstExit() != nil:
			err = fmt.Errorf("the program has exited before any fault: %w", r.service.firstExit())
		case err != nil && time.Now().Before(end):
			continue
		case err != nil:
			return err
		case found.Counts().Matched > 0:
			return nil
		case found.Counts().Outputs > 0 && (found.Counts().Inputs >= maxUnmatchedInputs || time.Now().After(end)):
			return r.describeMismatch(found)
		case time.Now().Before(end):
			continue
		case !r.service.hasSent("ApiVersions", "Metadata"):
			err = fmt.Errorf("the program has not connected within %v; it must read the addresses from %s or KAFKA_BOOTSTRAP_SERVERS",
				r.timeout, client.BootstrapServerEnv)
		case !isFetching:
			err = fmt.Errorf("the program has connected, but has not consumed within %v; does it read topic %q?", r.timeout, r.input)
		default:
			err = fmt.Errorf("the program has committed no record to topic %q within %v; does it read topic %q, and accept its records? "+
				"--file feeds your own", r.output, r.timeout, r.input)
		}
		return fmt.Errorf("%w%s", err, r.service.describeOutput())
	}
	return errInterrupted
}

// maxUnmatchedInputs is the number of inputs after which outputs with other IDs show a wrong --match.
const maxUnmatchedInputs = 5

// How long nothing may change before the service counts as finished. A doubtful state gets longer
// than the default interval of automatic commits. Inputs that are committed and have no output by
// then are lost when the instances are killed. If kills are not among the faults, their outputs also
// get the longest default backoff of a client.
const (
	quietPeriod         = time.Second
	doubtfulQuietPeriod = 6 * time.Second
	maxClientBackoff    = 10 * time.Second
)

// activity is what changes while a service works.
type activity struct {
	matched   int
	committed int64 // the sum of all groups' offsets
	written   int64 // the outputs, or while some are missing, the sum of all end offsets
}

// awaitFinish waits until the service has finished or has stalled, and returns the topics' content.
func (r *seedRun) awaitFinish() (found *snapshot, hasFinished bool, err error) {
	r.setStatus("waiting for the service to finish")
	var last activity
	for changedAt, progressAt := time.Now(), time.Now(); sleep(r.ctx, pollInterval); {
		var now activity
		var isCaughtUp bool
		if found, err = r.read(r.session, func() {}); err == nil {
			now, isCaughtUp, err = r.observe(found)
		}
		if err != nil {
			if time.Since(progressAt) > r.timeout {
				return nil, false, err
			}
			continue
		}
		if now.matched > last.matched || now.committed > last.committed {
			progressAt = time.Now()
		}
		if now != last {
			last, changedAt = now, time.Now()
		}
		counts, quiet := found.Counts(), time.Since(changedAt)
		if counts.Matched < counts.Inputs && !slices.Contains(r.faults, "instances") {
			quiet -= maxClientBackoff
		}
		r.setStatus(fmt.Sprintf("waiting for the service, %d of %d inputs have an output", counts.Matched, counts.Inputs))
		switch isComplete := counts.Matched == counts.Inputs; {
		case found.input.hasOpenTransaction && time.Since(progressAt) <= r.timeout:
		case isComplete && isCaughtUp && quiet > quietPeriod, (isComplete || isCaughtUp) && quiet > doubtfulQuietPeriod:
			return found, true, nil
		case time.Since(progressAt) > r.timeout:
			return found, false, nil
		}
	}
	return nil, false, errInterrupted
}

// observe also reports whether the service has caught up: a group has committed past every input,
// no group has lag there or is rebalancing, and no transaction can still add outputs.
func (r *seedRun) observe(found *snapshot) (now activity, isCaughtUp bool, err error) {
	ctx, admin, counts := r.session.Ctx, r.session.Admin, found.Counts()
	now = activity{matched: counts.Matched, written: int64(counts.Outputs)}
	if counts.Matched < counts.Inputs { // the missing records may be in a topic of the service
		ends, err := admin.ListEndOffsets(ctx)
		if err = cmp.Or(err, ends.Error()); err != nil {
			return now, false, err
		}
		ends.Each(func(end kadm.ListedOffset) { now.written += end.Offset })
	}
	groups, err := admin.ListGroups(ctx)
	isBusy := found.output.hasOpenTransaction
	for name, group := range groups {
		offsets, fetchErr := admin.FetchOffsets(ctx, name)
		offsets.Each(func(o kadm.OffsetResponse) { now.committed += o.At })
		if err = errors.Join(err, fetchErr); len(offsets[r.input]) == 0 {
			continue
		}
		isCaughtUp, isBusy = true, isBusy || !slices.Contains([]string{"Stable", "Empty"}, group.State)
		for partition, last := range found.input.lastOffsets {
			committed, hasCommitted := offsets.Lookup(r.input, partition)
			isBusy = isBusy || !hasCommitted || committed.At <= last
		}
	}
	return now, isCaughtUp && !isBusy, err
}
