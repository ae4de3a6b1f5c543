package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/schemaregistry"
	"barnabas/net/registry/serde"
	"barnabas/sim/clustertest"
	"barnabas/sim/page"
)

const runDirPrefix = "barnabas-chaos-"

// runPlan is what distinguishes the runs of an experiment.
type runPlan struct {
	seed        uint64
	isBaseline  bool    // no fault is injected
	isRerun     bool    // of a violation
	failsSend   bool    // failedSend precedes the other faults
	fixedFaults []fault // if set, they replace the random ones
	label       string  // for the progress line; "" for one of --seeds
}

// seedRun is the run of one seed, or a baseline.
type seedRun struct {
	*experiment
	runPlan

	cluster         *clustertest.Cluster
	ctx             context.Context
	dir             string // temporary
	addresses       []string
	ports           []int                  // of the instances
	registry        *schemaregistry.Server // nil without --schema-registry, like schemas
	schemas         *serde.Client
	session         *client.Session
	feeder          *feeder
	service         *service
	brokerAddresses sync.Map                      // as keys; each process has its own
	status          atomic.Pointer[func() string] // for the progress line

	hasStarted   bool // the faults have begun
	hasDeployed  bool // a deployment has tested what it must
	skipsInputs  bool // the service has consumed the IDs of an earlier run without any output
	found        *snapshot
	longestPause time.Duration // see activityClock
	result       *result       // nil if the topics were not checked
	err          error         // nil if the seed has passed
	injected     map[string]int
	struck       []fault // the faults that took effect
	incidents    []clustertest.Incident
	reproduction reproduction
	windows      map[string]int
	timeline     *page.Page
	took         time.Duration
	untested     []gap // of the whole experiment; only in its last run

	firstInputAt, tailAt time.Time
	exposedIDs           map[string]bool // of the inputs that failedSend may have hit
	sendFailedAt         time.Time       // shortly before failedSend
	otherServer          string          // to which the service was connected then, or ""
	parkingSign          string          // see findParkingSign
	newTopics            []string        // that have records only under faults
	digestWhenHealed     uint64          // of the outputs before the last inputs; only with --check
}

func (r *seedRun) name() string {
	if r.isBaseline {
		return "baseline"
	}
	return fmt.Sprint("seed ", r.seed)
}

func (r *seedRun) run(ctx context.Context) {
	r.ctx = ctx
	if r.dir, r.err = os.MkdirTemp("", runDirPrefix); r.err != nil {
		return
	}
	defer os.RemoveAll(r.dir)
	e, start := r.experiment, time.Now()
	options := clustertest.RunOptions{
		Seed: r.seed, Brokers: e.brokers, Configs: append([]string{fmt.Sprint("num.partitions=", e.partitions)}, e.configs...),
		CommitInterval: e.pace.commitInterval,
	}
	r.setStatus("starting the cluster")
	if e.isVerbose {
		options.Log = e.p.Stderr
	} else {
		options.Log = warningLog{e.p, !e.hasWorked}
		defer r.showProgress(start)()
	}
	r.timeline, r.err = clustertest.Run(ctx, options, r.test)
	r.took = time.Since(start)
	if ctx.Err() != nil {
		r.err = errInterrupted
	}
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
	name := cmp.Or(r.label, fmt.Sprintf("%s (%d of %d)", r.name(), r.seed-r.firstSeed+1, r.seeds))
	var updater sync.WaitGroup
	updater.Go(func() {
		progress := r.p.NewProgress("")
		defer progress.Clear()
		for sleep(ctx, cli.ProgressInterval) {
			progress.Show(fmt.Sprintf("%s, %.0fs: %s", name, time.Since(start).Seconds(), (*r.status.Load())()))
		}
	})
	return func() { cancel(); updater.Wait() }
}

// test runs the service in the cluster, and returns its violations or why it could not be tested.
func (r *seedRun) test(c *clustertest.Cluster) error {
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.inputs, r.outputs, r.topics)))) {
		c.CreateTopic(topic, int32(r.partitions))
	}
	r.cluster, r.addresses = c, c.Addresses()
	cluster, err := client.NewClusterFlags(r.p, r.addresses, "")
	if err == nil {
		r.session, err = cluster.OpenSession(kgo.ClientID("")) // without an ID, it gets no lane on the timeline
	}
	if err != nil {
		return err
	}
	r.session.Admin.Timeout = 0 // the run polls, and must not stall while it has a fault to heal
	defer r.session.Close()
	r.session.Ctx = r.ctx // the session has missed any signal that preceded it
	defer r.closeRegistry()
	if err := r.startRegistry(cluster, func(warning string) { c.Logf("schema registry: %s", warning) }); err != nil {
		return err
	}
	if err := r.resetState(); err != nil {
		return err
	}
	if r.feeder, err = newFeeder(r, cluster); err != nil {
		return err
	}
	defer r.feeder.producer.Close()
	r.service = startService(r, c)
	return r.testService()
}

func (r *seedRun) testService() error {
	if err := r.warmUp(); err != nil {
		return err
	}
	if err := r.feed(); err != nil {
		return err
	}
	if err := r.awaitFinish(); err != nil {
		return err
	}
	if r.isBaseline {
		r.pace = r.measurePace()
		r.hazards = r.findHazards()
	} else if r.rehashesInputs() && r.result.Verdict == holds {
		r.pace.spread = r.measureSpread()
	}
	if err := r.checkSetup(r.found); err != nil {
		return err
	}
	if r.found.output.count == 0 {
		return errors.New(r.explainNoOutput() + r.service.describeOutput())
	}
	if note := r.feeder.command.describeFailures(r.found); note != "" {
		r.result.Notes = append(r.result.Notes, note)
	}
	if r.result.Verdict == holds && !r.isBaseline {
		missed := subtract(r.givenFaults, r.struck)
		doubt := "the service never sent the request of a fault, or its target was down"
		if slices.ContainsFunc(missed, isZombie) {
			doubt = "no other instance took the partitions over, or " + doubt
		}
		r.result.addDoubt(doubt, strings.Join(formatFaults(missed), ", "))
		if r.hasWorked {
			r.result.addDoubt(hiddenLossDoubt, r.findHiddenLoss())
		}
	}
	if r.result.Verdict == holds {
		return nil
	}
	r.incidents = append(r.incidents, r.findIncidents()...)
	r.blameDeployment(r.incidents)
	r.examineFailedSend()
	if len(r.incidents) > 0 {
		r.result.Cause = r.incidents[0].String()
	}
	return r.result
}
