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

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

const divergePath = "barnabas sim diverge"

const divergeHelp = `Runs a seed, or a plan that was kept, here and in another process with another number of processors and another pace of
the garbage collector, and compares what was delivered to every node. Of the first delivery that differs both sides are
printed, with the one before.

Exit codes: 0 both ran alike, 6 they did not, 2 wrong usage, 1 anything else.
`

func prepareDiverge(p *runner, flags *pflag.FlagSet) func() int {
	c := campaign{seeds: 1, profile: defaultProfile}
	f := runFlags{set: flags}
	flags.Uint64Var(&c.firstSeed, "seed", 1, "run this seed; or name the FILE of a plan instead")
	flags.Float64Var(&f.minutes, "minutes", 1, "how many virtual minutes it runs")
	flags.StringVar(&c.profile, "profile", defaultProfile, "how its world is drawn")
	flags.StringVar(&c.nondeterminism, "plant", "", "plant a nondeterminism, to see it found")
	record := flags.String("record", "", "write what is delivered into this `file` and compare nothing: what the other process does")
	return func() int {
		err := errors.Join(f.parseMinutes(&c), p.validateProfile(c.profile), cli.OneOf("plant", c.nondeterminism, append([]string{""}, sim.Plants()...)...))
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
			run.args = append(run.args, "--plant", c.nondeterminism)
		}
		if *record != "" {
			return p.recordDeliveries(run, *record)
		}
		return p.diverge(run)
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
		plan: sim.Draw(c.options(c.firstSeed)), nondeterminism: c.nondeterminism,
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
	r := p.runPlan(run.plan, sim.Options{Plant: run.nondeterminism, Event: func(e kernel.Event, _ func() string) {
		row := encodeDelivery(e)
		_, _ = w.Write(row[:]) // Flush returns the error
	}})
	last := encodeDelivery(kernel.Event{At: -1, Payload: r.Digest})
	_, _ = w.Write(last[:])
	if err := errors.Join(w.Flush(), file.Close()); err != nil {
		return p.Fail(divergePath, fmt.Errorf("could not write the record: %w", err))
	}
	return cli.ExitOK
}

// diverge records the run in a child process, then runs it here and compares the events.
func (p *runner) diverge(run divergeRun) int {
	dir, err := os.MkdirTemp("", "barnabas-diverge")
	if err != nil {
		return p.Fail(divergePath, err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "record")
	if err := p.runChild(append([]string{"sim", "diverge", "--record", path}, run.args...)); err != nil {
		return p.Fail(divergePath, fmt.Errorf("the other process: %w", err))
	}
	file, err := os.Open(path)
	if err != nil {
		return p.Fail(divergePath, err)
	}
	defer file.Close()
	c := deliveryComparer{record: bufio.NewReaderSize(file, 1<<20)}
	r := p.runPlan(run.plan, sim.Options{Plant: run.nondeterminism, Event: c.compare})
	c.end(r.Digest)
	if c.difference == "" {
		return p.Print(fmt.Sprintf("seed %d: %d deliveries alike, digest %016x in both processes\n", run.plan.Seed, c.count, r.Digest))
	}
	if code := p.Print(c.difference); code != cli.ExitOK {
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
		other = "nothing more"
	case int64(binary.BigEndian.Uint64(child[0:])) == -1:
		other = "the end of the run"
	}
	before := "no delivery is alike"
	if c.count > 0 {
		before = fmt.Sprintf("%d deliveries are alike; the last one %s", c.count, c.lastMatch)
	}
	c.difference = fmt.Sprintf("%s\nthen here  %s: %s\nand there  %s\n", before, describeDelivery(local), what(), other)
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
		c.difference = "the other process ended too early\n"
	case int64(binary.BigEndian.Uint64(last[0:])) != -1:
		c.difference = fmt.Sprintf("%d deliveries are alike; here the run ends\nand there  %s\n", c.count, describeDelivery(last))
	case binary.BigEndian.Uint64(last[8:]) != digest:
		c.difference = fmt.Sprintf("all %d deliveries are alike, and the states of brokers or disks at the end are not: digest %016x here, %016x there\n",
			c.count, digest, binary.BigEndian.Uint64(last[8:]))
	}
}
