package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
	"barnabas/sim/page"
)

// seedRun is the run of one seed.
type seedRun struct {
	*experiment
	seed uint64

	ctx     context.Context
	session *client.Session
	feeder  *feeder
	service *service
	status  atomic.Pointer[func() string] // for the progress line

	hasStarted bool    // the service has processed an input
	result     *result // nil if the topics were not checked
	err        error   // nil if the seed has passed
	injected   map[string]int
	timeline   *page.Page
	took       time.Duration
}

func (e *experiment) runSeed(ctx context.Context, seed uint64) *seedRun {
	r, start := &seedRun{experiment: e, seed: seed, ctx: ctx}, time.Now()
	options := clustertest.RunOptions{
		Seed: seed, Brokers: e.brokers, Configs: append([]string{fmt.Sprint("num.partitions=", e.partitions)}, e.configs...),
	}
	r.setStatus("starting the cluster")
	if e.isVerbose {
		options.Log = e.p.Stderr
	} else {
		options.Log = warningLog{e.p, seed == e.firstSeed}
		defer r.showProgress(start)()
	}
	r.timeline, r.err = clustertest.Run(ctx, options, r.test)
	r.took = time.Since(start)
	return r
}

// warningLog prints only the warnings about configs, which every seed repeats.
type warningLog struct {
	p         *cli.Program
	isEnabled bool
}

func (l warningLog) Write(line []byte) (int, error) {
	if warning, found := strings.CutPrefix(string(line), "barnabas: "); found && l.isEnabled {
		l.p.Logf("%s", strings.TrimSpace(warning))
	}
	return len(line), nil
}

func (r *seedRun) setStatus(text string) { r.setStatusFunc(func() string { return text }) }

func (r *seedRun) setStatusFunc(status func() string) { r.status.Store(&status) }

// showProgress updates the progress line until the returned function is called.
func (r *seedRun) showProgress(start time.Time) (stop func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	var updater sync.WaitGroup
	updater.Go(func() {
		progress := r.p.NewProgress("")
		defer progress.Clear()
		for sleep(ctx, cli.ProgressInterval) {
			progress.Show(fmt.Sprintf("seed %d (%d of %d), %.0fs: %s",
				r.seed, r.seed-r.firstSeed+1, r.seeds, time.Since(start).Seconds(), (*r.status.Load())()))
		}
	})
	return func() { cancel(); updater.Wait() }
}

// test runs the service in the cluster, and returns its violations or why it could not be tested.
func (r *seedRun) test(c *clustertest.Cluster) error {
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(append([]string{r.input, r.output}, r.topics...)))) {
		c.CreateTopic(topic, int32(r.partitions))
	}
	cluster, err := client.NewClusterFlags(r.p, c.Addresses(), "")
	if err == nil {
		r.session, err = cluster.OpenSession(kgo.ClientID("")) // without an ID, it gets no lane on the timeline
	}
	if err != nil {
		return err
	}
	defer r.session.Close()
	if r.feeder, err = newFeeder(r.experiment, cluster); err != nil {
		return err
	}
	defer r.feeder.producer.Close()
	r.service = startService(r.experiment, c)
	if err := r.awaitFirstOutput(); err != nil {
		return err
	}
	r.hasStarted = true
	if err := r.injectFaults(c); err != nil {
		return err
	}
	found, hasFinished, err := r.awaitFinish()
	if err == nil {
		r.result, err = r.evaluate(found)
	}
	if err != nil || len(r.result.Violations) == 0 {
		return err
	}
	r.addNotes(hasFinished)
	return r.result
}

func (e *experiment) abortsInput() bool {
	return slices.Contains(e.faults, "aborts") && e.expects(delivery.ExactlyOnce)
}

func (e *experiment) clusterFaults() (selected []clustertest.FaultKind) {
	for at, kind := range []clustertest.FaultKind{clustertest.BrokerFaults, clustertest.InstanceFaults, clustertest.RequestFaults} {
		if slices.Contains(e.faults, faultNames[at]) {
			selected = append(selected, kind)
		}
	}
	return selected
}

// injectFaults feeds the input under faults, and returns when all of both has ended.
func (r *seedRun) injectFaults(c *clustertest.Cluster) error {
	r.setStatusFunc(func() string {
		return fmt.Sprintf("%d of %d inputs, %s", r.feeder.sent.Load(), r.source.total(r.duration), cli.Pluralize(sum(c.Faults()), "fault"))
	})
	ctx, cancel := context.WithTimeout(r.ctx, r.duration+max(r.timeout, client.RetryTimeout))
	defer cancel()
	var writers sync.WaitGroup
	var feedErr, abortErr error
	writers.Go(func() { feedErr = r.feeder.run(ctx) })
	if r.abortsInput() {
		writers.Go(func() { abortErr = r.feeder.runAborts(ctx) })
	}
	if kinds := r.clusterFaults(); len(kinds) > 0 {
		c.RandomFaults(r.duration, kinds...)
	}
	writers.Wait()
	if r.injected = c.Faults(); r.abortsInput() && r.injected != nil {
		r.injected["AbortedInput"] = len(r.feeder.aborted)
	}
	return errors.Join(feedErr, abortErr)
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}

// addNotes adds the likely causes of the violations.
func (r *seedRun) addNotes(hasFinished bool) {
	found := r.result
	onlyAborted := !slices.ContainsFunc(found.Violations, func(v delivery.Violation) bool {
		return v.Kind != delivery.Duplicated || !r.feeder.aborted[v.ID]
	})
	lostFirst := slices.ContainsFunc(found.Violations, func(v delivery.Violation) bool {
		return v.Kind == delivery.Lost && strings.Contains(v.Message, " at offset 0 of "+r.input+"-")
	})
	switch {
	case onlyAborted:
		found.Notes = append(found.Notes, "each of these inputs also has an aborted copy; is the consumer's isolation.level read_committed?")
	case !hasFinished && found.count(delivery.Lost) > 0:
		found.Notes = append(found.Notes, fmt.Sprintf(
			"the service has made no progress for %v without faults, so it may be stuck; see --timeout%s",
			r.timeout, r.service.describeOutput()))
	case lostFirst:
		found.Notes = append(found.Notes, "the first record of a partition is lost; is the consumer's auto.offset.reset earliest?")
	}
}
