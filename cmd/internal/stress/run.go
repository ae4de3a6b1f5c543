package stress

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/stress/workload"
)

func (v *invocation) run() int {
	if err := v.checkFiles(); err != nil {
		return v.p.Fail(commandPath, err)
	}
	hangups, release := outliveTerminal()
	defer release()
	v.options.Prefix += "-" + strings.ToLower(rand.Text()[:10])
	r := newResult(v.options.Prefix)
	if err := v.record(r, hangups); err != nil {
		r.addDoubt("%v", err)
		if v.flags.Changed("junit") {
			err = errors.Join(err, v.writeJUnit(r))
		}
		return v.p.Fail(commandPath, err)
	}
	if err := r.check(v.historyFile); err != nil {
		r.addDoubt("the history was not checked: %v", err)
	}
	return v.report(r)
}

// record runs the workloads and the faults, writes the history file, and cleans up.
func (v *invocation) record(r *result, hangups <-chan os.Signal) error {
	session, err := v.cluster.OpenSession() // explains why a cluster cannot be reached
	if err != nil {
		return err
	}
	session.Close()
	conn, err := v.cluster.Connect()
	if err != nil {
		return err
	}
	conn.Close()
	highest, isListed := conn.MaxVersions[kmsg.ApiVersions.Int16()]
	v.options.HasOldHandshake = isListed && highest < 3
	recorder, err := workload.New(&v.cluster, v.options)
	if err != nil {
		return err
	}
	defer recorder.Close()
	ctx, release := v.untilInterrupt(hangups)
	defer release()
	defer v.cleanUp(recorder, r)
	if err := recorder.Prepare(ctx); err != nil {
		return err
	}
	r.Workloads, r.Omitted, r.OmittedChecks = recorder.Workloads, recorder.Omitted, recorder.OmittedChecks
	r.setup = setup{recorder.Options, recorder.Configs}
	for _, name := range slices.Sorted(maps.Keys(r.Omitted)) {
		v.logf("leaving out %s: %s", name, r.Omitted[name])
		if v.flags.Changed("workloads") {
			r.addDoubt("the workload %s was requested, but has not run", name)
		}
	}
	for name, reason := range r.OmittedChecks {
		v.logf("leaving out %s: %s", name, reason)
	}

	recorder.Start(context.Background())
	r.Began = recorder.Began
	v.logf("running %s as %s-*", strings.Join(r.Workloads, ", "), r.Prefix)
	load, stopLoad := context.WithTimeout(ctx, cmp.Or(v.duration, v.longestDuration()))
	defer stopLoad()
	faults := make(chan error, 1)
	go func() {
		faults <- v.injectFaults(load, recorder, r)
		stopLoad()
	}()
	<-load.Done()
	wasInterrupted := ctx.Err() != nil
	// Catch the next Ctrl-C before the last fault is healed, so that it does not end the process.
	// A hangup skips nothing, and may arrive twice: from the shell and from the kernel.
	final, releaseFinal := v.untilInterrupt(nil)
	defer releaseFinal()
	if err := <-faults; err != nil {
		r.addDoubt("%v", err)
	} else if wasInterrupted && v.duration > 0 {
		r.addDoubt("interrupted before the end of --duration")
	} else if !wasInterrupted && v.duration == 0 {
		r.addDoubt("the history was full after %v; lower --rate", v.longestDuration())
	}
	return v.finish(final, recorder, r)
}

func (v *invocation) finish(ctx context.Context, recorder *workload.Recorder, r *result) error {
	if len(r.Timeline) > 0 {
		// The load continues meanwhile, because a replica's return is part of its fault.
		if err := recorder.AwaitRecovery(ctx); err != nil {
			r.addDoubt("the cluster has not recovered from the last fault: %v", err)
		}
	}
	v.logf("%.0fs: waiting for every workload to progress, and reading all records again", time.Since(r.Began).Seconds())
	recording := recorder.Finish(ctx)
	r.addRecording(recording)
	if err := writeHistory(v.historyFile, recording.History); err != nil {
		return fmt.Errorf("writing the history: %w", err)
	}
	return nil
}

// cleanUp does not change the verdict, which is about the history.
func (v *invocation) cleanUp(recorder *workload.Recorder, r *result) {
	if v.keepsTopics {
		return
	}
	if err := recorder.Cleanup(context.Background()); err != nil {
		r.Leftovers = strings.Split(err.Error(), "\n")
		for _, line := range r.Leftovers {
			v.logf("warning: %s", line)
		}
	}
}
