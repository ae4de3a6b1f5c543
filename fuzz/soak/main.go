//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
)

const (
	exitFailed      = 1
	exitUsage       = 2
	exitInterrupted = 130
)

// configuration is a cluster size and a durability mode.
type configuration struct {
	brokers    int
	durability string
}

func (c configuration) String() string { return fmt.Sprintf("%d-%s", c.brokers, c.durability) }

var configurations = []configuration{{1, "fsync"}, {1, "replicated"}, {3, "fsync"}, {3, "replicated"}}

type options struct {
	binary         string
	stressBinary   string // "" means binary
	dir            string
	historyDir     string // "" if the history files of a run that passes are not kept
	duration       time.Duration
	auditInterval  time.Duration // 0 means no audits
	seed           uint64
	configurations []configuration
	tiered         []string // names of the configurations that use tiered storage
	widePartitions int      // of the wide topic on a single broker; 0 means no such topic
	rate           int64    // bytes per second of all producers together; 0 is unlimited
	diskLimit      int64    // bytes; 0 selects defaultDiskLimit
}

func main() {
	o, err := parseOptions(os.Args[1:], os.Stdout)
	if errors.Is(err, pflag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(exitUsage)
	}
	debug.SetMemoryLimit(memoryLimit / 2)
	// The handler stays installed until the exit, so a second Ctrl-C cannot interrupt the cleanup.
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	os.Exit(run(ctx, o, os.Stdout))
}

func parseOptions(args []string, help io.Writer) (options, error) {
	var o options
	var all []string
	for _, c := range configurations {
		all = append(all, c.String())
	}
	flags := pflag.NewFlagSet("soak", pflag.ContinueOnError)
	flags.SetOutput(help)
	flags.StringVar(&o.binary, "binary", "./barnabas", "the broker binary")
	flags.StringVar(&o.stressBinary, "stress-binary", "", "the binary that runs barnabas stress, if the broker's is too old")
	flags.StringVar(&o.dir, "dir", os.TempDir(), "where to create the directory for data and logs")
	flags.StringVar(&o.historyDir, "histories", "", "keep the history file of each configuration in this directory")
	flags.DurationVar(&o.duration, "duration", 3*time.Minute, "how long to inject faults, in all configurations together")
	flags.DurationVar(&o.auditInterval, "audit-interval", 2*time.Second, "how often each broker audits its state; 0 for a binary without audits")
	flags.Uint64Var(&o.seed, "seed", 0, "seed of the fault schedule (default: random)")
	names := flags.StringSlice("configurations", all, "the configurations to run, as BROKERS-DURABILITY")
	flags.StringSliceVar(&o.tiered, "tiered", nil, "use tiered storage, in all configurations or in the listed ones")
	flags.Lookup("tiered").NoOptDefVal = strings.Join(all, ",")
	rate := flags.Uint32("rate", 0, "limit the producers to this many MiB/s in total (default: full speed)")
	disk := flags.Uint32("disk-limit", 0, "fail above this many GiB of data (default: half the free space, at most 64)")
	wide := flags.Uint16("wide-partitions", 0, "on a single broker, also use a topic with this many partitions")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if o.duration <= 0 {
		return o, fmt.Errorf("--duration must be positive, got %v", o.duration)
	}
	for _, name := range slices.Concat(*names, o.tiered) {
		if !slices.Contains(all, name) {
			return o, fmt.Errorf("unknown configuration %q, want one of %v", name, all)
		}
	}
	for _, name := range *names {
		o.configurations = append(o.configurations, configurations[slices.Index(all, name)])
	}
	if len(o.configurations) == 0 {
		return o, errors.New("--configurations is empty")
	}
	if !flags.Changed("seed") {
		o.seed = uint64(rand.Uint32())
	}
	o.rate, o.diskLimit = int64(*rate)<<20, int64(*disk)<<30
	o.widePartitions = int(*wide)
	_, err := exec.LookPath(o.binary)
	return o, err
}

// run runs the configurations in turn, stops at the first failure, and returns the exit code.
func run(ctx context.Context, o options, out io.Writer) int {
	var err error
	if o.diskLimit == 0 {
		o.diskLimit, err = defaultDiskLimit(o.dir)
	}
	if err == nil && o.historyDir != "" {
		err = os.MkdirAll(o.historyDir, 0o755)
	}
	if err == nil {
		o.dir, err = os.MkdirTemp(o.dir, "barnabas-soak-")
	}
	if err != nil {
		fmt.Fprintln(out, "soak:", err)
		return exitUsage
	}
	fmt.Fprintf(out, "seed %d, duration %v, disk limit %s, directory %s\n", o.seed, o.duration, mib(o.diskLimit), o.dir)
	var summaries []string
	for _, c := range o.configurations {
		dir := filepath.Join(o.dir, c.String())
		summary, err := soak(ctx, o, c, dir, out)
		if ctx.Err() != nil {
			fmt.Fprintln(out, "interrupted")
			os.RemoveAll(o.dir)
			return exitInterrupted
		}
		if err == nil {
			err = os.RemoveAll(dir)
		}
		if err != nil {
			fmt.Fprintf(out, "FAILED %v: %v\nlogs and data directories are kept in %s\n", c, err, dir)
			again := fmt.Sprintf("--seed %d --configurations %v", o.seed, c)
			if o.isTiered(c) {
				again += " --tiered"
			}
			fmt.Fprintln(out, "the same faults again:", again)
			return exitFailed
		}
		summaries = append(summaries, fmt.Sprintf("%v: %s", c, summary))
	}
	os.Remove(o.dir)
	for _, s := range summaries {
		fmt.Fprintln(out, s)
	}
	fmt.Fprintf(out, "passed, seed %d\n", o.seed)
	return 0
}

func mib(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }
