package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/compare"
	engine "barnabas/sim/campaign"
)

const compareHelp = `Runs the same load and faults on each arm, and prints each arm's difference from the first, with a
95% confidence interval over the seeds. DIR gets report.html, report.json, seeds.csv, plots.svg, and
the plan of each arm's worst seed for barnabas sim view. CPU time is not modeled.

An arm is a list of KEY=VALUE. A key is a flag from --rate to --request-timeout, a config, name, or in
a research program, variant and its parameters. An arm's fault= has commas for spaces,
and replaces --fault.

  --arm durability=fsync --arm 'name=cheap durability=replicated disk-iops=500'
  --arm fault=none --arm fault=broker=2,kill,for=3s
  --sweep rate=1000,2000,4000   names the highest rate that keeps up and meets --deadline at the p99

A config is one of the brokers that the load can use, or one of these, by its Java name: linger.ms,
batch.size, buffer.memory, delivery.timeout.ms, max.in.flight.requests.per.connection,
enable.idempotence, retry.backoff.ms, retry.backoff.max.ms, fetch.min.bytes, fetch.max.wait.ms,
max.poll.records, auto.commit.interval.ms, heartbeat.interval.ms and session.timeout.ms.
min.insync.replicas is 2 unless it is set. Brokers and consumers have their zone as their rack.

A fault has a target, an action and optional times:

  broker=, controller=, zone= or member=  a number, random, each (in turn) or all
  kill, restart, stop, pause, isolate, disk=slow delay=200ms  as in barnabas fault add
  isolate=peers  the node is partitioned from the other nodes, but not from clients
  power-loss     the machine loses unsynced data, and responds to nothing
  destroy        the machine and its disk never return
  join           the member first starts now; its other actions are kill, restart and stop
  at=2s          since the load began (default: random, in its first half or first interval)
  for=3s         its length (default: until the load ends; a member stays away)
  every=5s       repeats it; with a random target, this is the mean interval

  --fault 'broker=each stop for=1s'             a rolling restart
  --fault 'zone=2 destroy' --duration 120s      a lost zone
  --fault 'broker=random kill every=4s for=1s'  random crashes
  --fault 'member=each stop for=2s'             a deployment, with --members and a longer --duration

Faults count the brokers from 1, but plans and the viewer number dedicated controllers first.

The same command resumes, also after kill -9 or with more --seeds. Shards may share DIR; otherwise
copy their directories into one. The command without --shard then reports on all of them.

The exit code is 6 if a broker failed or a record was lost against the guarantees, and 1 if the
command was interrupted. A shard that has finished exits with 0, whatever it found.
`

const (
	defaultComparedSeeds = 30
	defaultSweepSeeds    = 6
	maxComparedSeeds     = 100_000
)

// compareFlags are the raw flags of "barnabas sim compare".
type compareFlags struct {
	base          compare.Arm
	arms          []string
	job           compare.Job
	sweep         string
	shard, output string
}

func prepareCompare(p *runner, flags *pflag.FlagSet) func() int {
	f := compareFlags{base: compare.DefaultArm(), job: compare.Job{Extensions: p.extensions, RunPlan: p.runPlan}}
	flags.StringArrayVar(&f.arms, "arm", nil, "add an arm with these `settings`; may be repeated")
	flags.StringVar(&f.sweep, "sweep", "", "run each arm with each of these values: `key=a,b,c`")
	f.base.Load.Register(flags)
	f.base.Register(flags)
	flags.StringArrayVar(&f.base.Configs, "set", nil, "set a broker or client config of all arms with `key=value`; may be repeated")
	flags.Uint64Var(&f.job.Seeds, "seeds", 0, "number of seeds, in all shards together (default: 30, or 6 with --sweep)")
	flags.Uint64Var(&f.job.FirstSeed, "first-seed", 1, "first seed")
	flags.IntVar(&f.job.Workers, "jobs", 0, "seeds to run at once (default: one per CPU)")
	flags.StringVar(&f.shard, "shard", "", "run only shard `I/N`, from 0/N to N-1/N")
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
	return func() int {
		path := p.path("compare")
		study, err := f.study(flags)
		if err := cmp.Or(err, cli.OneOf("output", f.output, "table", "json")); err != nil {
			return p.FailUsage(path, cli.Usagef("%v", err))
		}
		info, _ := debug.ReadBuildInfo()
		build, err := engine.ThisBuild(cli.Version(info, p.HasMutants))
		if err != nil {
			return p.Fail(path, err)
		}
		dir, err := compare.Open(flags.Arg(0), build, study)
		switch {
		case errors.Is(err, compare.ErrConflict):
			return p.FailUsage(path, cli.Usagef("%v", err))
		case err != nil:
			return p.Fail(path, err)
		}
		return p.runComparison(dir, &f)
	}
}

// study validates the flags, and completes f.job.
func (f *compareFlags) study(flags *pflag.FlagSet) (_ *compare.Study, err error) {
	job := &f.job
	if !flags.Changed("seeds") {
		job.Seeds = defaultComparedSeeds
		if f.sweep != "" {
			job.Seeds = defaultSweepSeeds
		}
	}
	job.Workers = cmp.Or(job.Workers, runtime.GOMAXPROCS(0))
	job.Shard, err = engine.ParseShard(cmp.Or(f.shard, "0/1"))
	switch {
	case flags.NArg() != 1 || flags.Arg(0) == "":
		return nil, errors.New("specify exactly one DIR for the results, and quote an arm or a fault of several words")
	case err != nil:
		return nil, fmt.Errorf("--shard %w", err)
	case job.Seeds < 1 || job.Seeds > maxComparedSeeds:
		return nil, fmt.Errorf("--seeds %d is out of range: must be 1 to %d", job.Seeds, maxComparedSeeds)
	case job.FirstSeed > math.MaxUint64-job.Seeds:
		return nil, fmt.Errorf("--first-seed %d is too large for %d seeds", job.FirstSeed, job.Seeds)
	case job.Workers < 1:
		return nil, fmt.Errorf("--jobs %d is out of range: must be positive", job.Workers)
	}
	return compare.NewStudy(f.base, f.arms, f.sweep, &job.Extensions)
}

func (p *runner) runComparison(dir *compare.Directory, f *compareFlags) int {
	path := p.path("compare")
	ctx, release := p.contextUntilStop()
	defer release()
	progress := p.showComparisonProgress(&f.job)
	err := dir.Run(ctx, &f.job)
	progress.Clear()
	if err != nil {
		return p.Fail(path, err)
	}
	report, err := dir.Report(&f.job, p.simInvocation()+" view")
	if err != nil {
		return p.Fail(path, err)
	}
	code := cli.ExitOK
	if report != nil {
		var b strings.Builder
		if f.output == "json" {
			cli.WriteJSON(&b, report)
		} else {
			b.WriteString(report.Text())
		}
		code = p.Print(b.String())
		p.Logf("%s: wrote %s", path, filepath.Join(dir.Path, compare.PageFile))
	}
	switch {
	case ctx.Err() != nil:
		return p.Fail(path, errors.New("stopped; the same command resumes"))
	case f.shard == "" && report != nil && report.HasViolation():
		return cmp.Or(code, cli.ExitViolation)
	}
	return code
}

func (p *runner) showComparisonProgress(job *compare.Job) *cli.Progress {
	progress, start := p.NewProgress("seeds"), time.Now()
	show := p.newStatusLine(progress)
	job.OnProgress = func(resumed, finished, left int) {
		line := fmt.Sprintf("%d/%d seeds", resumed+finished, resumed+finished+left)
		if finished > 0 {
			perSeed := time.Since(start) / time.Duration(finished)
			line += fmt.Sprintf(", %v left", (perSeed * time.Duration(left)).Round(time.Second))
		}
		show(line)
	}
	return progress
}
