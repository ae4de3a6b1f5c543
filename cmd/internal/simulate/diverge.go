package simulate

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/sim"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

const divergePath = "barnabas sim diverge"

const divergeHelp = `Runs a seed or a saved plan twice: in this process, and in a child process with different
GOMAXPROCS and GOGC values. It compares the events delivered to every node, and prints both sides
of the first difference, with the event before it.

Exit codes: 0 the runs are identical, 6 they differ, 2 usage error, 1 other failure.
`

func prepareDiverge(p *runner, flags *pflag.FlagSet) func() int {
	c := campaign{seeds: 1, profile: defaultProfile}
	f := runFlags{set: flags}
	flags.Uint64Var(&c.firstSeed, "seed", 1, "seed to run, unless a plan FILE is given")
	flags.Float64Var(&f.minutes, "minutes", 1, "virtual minutes to run")
	flags.StringVar(&c.profile, "profile", defaultProfile, "`name` of the profile that generates the run")
	flags.StringVar(&c.nondeterminism, "nondeterminism", "", "inject this `kind` of nondeterminism, to test the comparison")
	record := flags.String("record", "", "only write the events to this `file`, as the child process does")
	output := cli.OutputFlag(flags)
	return func() int {
		err := errors.Join(f.parseMinutes(&c), p.validateProfile(c.profile), cli.OneOf("nondeterminism", c.nondeterminism, append([]string{""}, sim.NondeterminismSources()...)...))
		if err != nil {
			return p.FailUsage(divergePath, err)
		}
		run := newDivergeRun(&c)
		if flags.NArg() > 0 {
			loaded, code := p.loadPlan(divergePath, flags.Args(), false)
			if loaded == nil {
				return code
			}
			run.plan, run.args = loaded, []string{flags.Arg(0)}
		}
		if c.nondeterminism != "" {
			run.args = append(run.args, "--nondeterminism", c.nondeterminism)
		}
		if *record != "" {
			return p.recordDeliveries(run, *record)
		}
		return p.diverge(run, output)
	}
}

// divergeRun is a run to execute in two processes and compare.
type divergeRun struct {
	plan           *plan.Plan
	nondeterminism string
	args           []string // the arguments of "sim diverge" that reproduce it
}

func newDivergeRun(c *campaign) divergeRun {
	return divergeRun{
		plan: sim.Generate(c.options(c.firstSeed)), nondeterminism: c.nondeterminism,
		args: []string{"--seed", strconv.FormatUint(c.firstSeed, 10), "--minutes", formatMinutes(c.virtual), "--profile", c.profile},
	}
}

// deliveryBytes is the size of an encoded event: time, payload, node and kind.
const deliveryBytes = 8 + 8 + 4 + 1

func encodeDelivery(e kernel.Event) (row [deliveryBytes]byte) {
	binary.BigEndian.PutUint64(row[0:], uint64(e.At))
	binary.BigEndian.PutUint64(row[8:], e.Payload)
	binary.BigEndian.PutUint32(row[16:], uint32(e.Node))
	row[20] = byte(e.Kind)
	return row
}

func describeDelivery(row [deliveryBytes]byte) string {
	at := time.Duration(binary.BigEndian.Uint64(row[0:]))
	return fmt.Sprintf("at %.6f s, node %d, %v, payload %016x",
		at.Seconds(), int32(binary.BigEndian.Uint32(row[16:])), kernel.Kind(row[20]), binary.BigEndian.Uint64(row[8:]))
}

// recordDeliveries runs the plan and writes every delivered event to path, followed by the digest.
func (p *runner) recordDeliveries(run divergeRun, path string) int {
	file, err := os.Create(path)
	if err != nil {
		return p.Fail(divergePath, err)
	}
	w := bufio.NewWriterSize(file, 1<<20)
	r := p.runPlan(run.plan, sim.Options{Nondeterminism: run.nondeterminism, Event: func(e kernel.Event, _ func() string) {
		row := encodeDelivery(e)
		_, _ = w.Write(row[:]) // Flush returns the error
	}})
	last := encodeDelivery(kernel.Event{At: -1, Payload: r.Digest})
	_, _ = w.Write(last[:])
	if err := errors.Join(w.Flush(), file.Close()); err != nil {
		return p.Fail(divergePath, fmt.Errorf("could not write the recording: %w", err))
	}
	return cli.ExitOK
}

// diverge records the run in a child process, then runs it here and compares the events.
func (p *runner) diverge(run divergeRun, output *cli.OutputFormat) int {
	dir, err := os.MkdirTemp("", "barnabas-diverge")
	if err != nil {
		return p.Fail(divergePath, err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "record")
	if err := p.runChild(append([]string{"sim", "diverge", "--record", path}, run.args...)); err != nil {
		return p.Fail(divergePath, fmt.Errorf("child process: %w", err))
	}
	file, err := os.Open(path)
	if err != nil {
		return p.Fail(divergePath, err)
	}
	defer file.Close()
	c := deliveryComparer{record: bufio.NewReaderSize(file, 1<<20)}
	r := p.runPlan(run.plan, sim.Options{Nondeterminism: run.nondeterminism, Event: c.compare})
	c.end(r.Digest)
	view := map[string]any{
		"seed": run.plan.Seed, "identical": c.difference == "", "identical_events": c.count,
		"digest": fmt.Sprintf("%016x", r.Digest), "difference": c.difference,
	}
	if c.difference == "" {
		text := fmt.Sprintf("seed %d: %d identical events, digest %016x in both processes\n", run.plan.Seed, c.count, r.Digest)
		return p.Print(output.Choose(text, view))
	}
	if code := p.Print(output.Choose(c.difference, view)); code != cli.ExitOK {
		return code
	}
	words := []string{p.Invocation, "sim diverge"}
	for _, word := range run.args {
		words = append(words, cli.ShellQuoteIfNeeded(word))
	}
	p.Logf("%s", strings.Join(words, " "))
	return cli.ExitViolation
}

// runChildProcess runs this program with different GOMAXPROCS and GOGC values, which must not
// affect a simulation.
func runChildProcess(args []string) error {
	binary, err := os.Executable()
	if err != nil {
		return err
	}
	processors := 1
	if runtime.GOMAXPROCS(0) == 1 {
		processors = 2
	}
	command := exec.Command(binary, args...)
	command.Env = append(os.Environ(), fmt.Sprintf("GOMAXPROCS=%d", processors), "GOGC=25")
	command.Stderr = os.Stderr
	return command.Run()
}

// deliveryComparer compares events with a recording until the first difference.
type deliveryComparer struct {
	record     *bufio.Reader
	count      int
	lastMatch  string
	difference string // "" while the runs match
}

func (c *deliveryComparer) next() (row [deliveryBytes]byte, ok bool) {
	_, err := io.ReadFull(c.record, row[:])
	return row, err == nil
}

func (c *deliveryComparer) compare(e kernel.Event, what func() string) {
	if c.difference != "" {
		return
	}
	local := encodeDelivery(e)
	child, ok := c.next()
	if ok && local == child {
		c.count++
		c.lastMatch = describeDelivery(local)
		return
	}
	other := describeDelivery(child)
	switch {
	case !ok:
		other = "no more events"
	case int64(binary.BigEndian.Uint64(child[0:])) == -1:
		other = "the end of the run"
	}
	before := "the first event differs"
	if c.count > 0 {
		before = fmt.Sprintf("%d events are identical; the last one is %s", c.count, c.lastMatch)
	}
	c.difference = fmt.Sprintf("%s\nthis process:  %s: %s\nchild process: %s\n", before, describeDelivery(local), what(), other)
}

// end checks that the recording ends here too, with the same digest. The digest covers the final
// state of brokers and disks.
func (c *deliveryComparer) end(digest uint64) {
	if c.difference != "" {
		return
	}
	last, ok := c.next()
	switch {
	case !ok:
		c.difference = "the child process's recording ends too early\n"
	case int64(binary.BigEndian.Uint64(last[0:])) != -1:
		c.difference = fmt.Sprintf("%d events are identical; then the run ends in this process\nchild process: %s\n", c.count, describeDelivery(last))
	case binary.BigEndian.Uint64(last[8:]) != digest:
		c.difference = fmt.Sprintf("all %d events are identical, but the final state of brokers or disks differs: digest %016x in this process, %016x in the child\n",
			c.count, digest, binary.BigEndian.Uint64(last[8:]))
	}
}
