package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const createHelp = `Copies a running cluster: the records at their offsets, group offsets, topics, configs, users, ACLs,
quotas and schemas. The restore point has every record that was acknowledged with acks=all before
the command began, unless its transaction was still open. It has a transaction whole or not at all.

Only new records are copied, also after the command was killed. Tiered records are copied too. The
commits of transactions wait while the end offsets are read, at most for --max-hold.

The cluster records each completed backup. Its time is the metric
barnabas_last_backup_timestamp_seconds. If its location is empty later, as an unmounted directory
is, the command fails.

The command needs ClusterAction and Describe on the cluster, and Read on all topics. The backup
contains password hashes and is not encrypted. So if the cluster has SCRAM users, only a super user
or an ACL gives ClusterAction, also without an authorizer. To use the backup, see barnabas restore.

Exit codes: 0 the restore point exists, 1 failure, 2 usage error.
`

// maxHoldLimit is the longest lease that brokers grant.
const maxHoldLimit = 5 * time.Second

func prepareCreate(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas backup create"
	var location archive.Location
	f := &client.ClusterFlags{}
	j := &job{cluster: &cluster{flags: f}, chunkBytes: maxChunkBytes}
	flags.StringVar(&location.Path, "to", "", "the backup's `location`: a directory or s3://BUCKET/PREFIX")
	location.RegisterS3(flags)
	rate := flags.String("rate", "", "read at most this `rate` from the cluster, such as 50MB/s")
	flags.BoolVar(&j.isFull, "full", false, "copy all records again, and share none with earlier restore points")
	flags.BoolVar(&j.allowsEmpty, "allow-empty", false, "start over in a location whose earlier backups have disappeared")
	flags.StringVar(&j.schemasTopic, "schemas-topic", "_schemas", "the schema registry's `topic`")
	cli.DurationVar(flags, &j.maxHold, "max-hold", 750*time.Millisecond, "delay a commit by at most this `duration`")
	cli.DurationVar(flags, &j.timeout, "timeout", archive.DefaultTimeout, "give up after this `duration` of retries without progress")
	f.Register(p, flags)
	return func() int {
		if location.Path == "" {
			return p.FailUsage(path, cli.Usagef("specify the target with --to DIRECTORY or --to s3://BUCKET/PREFIX"))
		}
		if err := errors.Join(f.Load(), j.configure(*rate)); err != nil {
			return p.FailUsage(path, err)
		}
		a, err := location.Open(p.Getenv)
		if err != nil {
			return p.FailUsage(path, err)
		}
		defer a.Store.Close()
		ctx, release := untilStopped(p)
		defer release()
		j.progress = archive.NewProgress(p, "copied")
		a.Timeout, a.Stop, a.Progress = j.timeout, ctx.Done(), j.progress
		point, err := j.run(ctx, a)
		copied := j.progress.Finish()
		if err != nil {
			return p.Fail(path, err)
		}
		return p.Print(createdView{newPointView(point), copied, j.held.Milliseconds()}.format(f.JSON()))
	}
}

func (j *job) configure(rate string) (err error) {
	switch {
	case j.maxHold < time.Millisecond || j.maxHold > maxHoldLimit:
		return cli.Usagef("--max-hold: got %v, want 1ms to %v", j.maxHold, maxHoldLimit)
	case j.timeout <= 0:
		return cli.Usagef("--timeout must be positive")
	case rate == "":
		return nil
	}
	j.limiter.bytesPerSecond, err = cli.ParseByteRate(rate)
	if err != nil {
		return cli.Usagef("--rate: %v", err)
	}
	// All workers together fetch at most a second ahead of the limit.
	j.chunkBytes = int(min(max(j.limiter.bytesPerSecond/fetchWorkers, minChunkBytes), maxChunkBytes))
	return nil
}

// untilStopped returns a context that SIGINT and SIGTERM cancel.
func untilStopped(p *cli.Program) (context.Context, func()) {
	ctx, cancel := context.WithCancel(context.Background())
	stopped, release := p.NotifyStop()
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() {
		cancel()
		release()
	}
}

type createdView struct {
	pointView
	CopiedBytes int64 `json:"copied_bytes"`
	HeldMs      int64 `json:"held_ms"`
}

func (v createdView) format(asJSON bool) string {
	if asJSON {
		var b strings.Builder
		cli.WriteJSON(&b, v)
		return b.String()
	}
	return fmt.Sprintf("created restore point %s with %s and %s; copied %s, and held commits for %d ms\n",
		v.Point, cli.Pluralize(len(v.Topics), "topic"), cli.FormatBytes(v.Bytes), cli.FormatBytes(v.CopiedBytes), v.HeldMs)
}
