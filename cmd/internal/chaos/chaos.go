package chaos

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
)

const chaosHelp = `  barnabas chaos --input orders --output invoices --expect exactly-once -- python service.py
  barnabas chaos --input orders --output invoices --file orders.txt -K : -- java -jar service.jar

For each seed, the command starts a temporary cluster and instances of the program, feeds the input,
and injects faults. Then it heals them, waits for the service to finish, and checks the outputs. It
stops at the first seed that does not pass, and names the likely cause. Then it drops the faults
that were not needed, and prints a command with the remaining ones.

A run without faults, the baseline, comes first and must meet the expectation. For a filter or a
fan-out, --trust-baseline expects as many outputs of each input as the baseline had. If the baseline
shows hazards, such as early commits, a short run with faults aimed at them precedes the seeds.
The baseline also measures how fast the service starts and commits, and a slow service gets longer
runs. A pass requires that each hazard, window and selected kind of fault was hit. With the kind
instances, it also requires a zombie, which is paused until another instance has its partitions; a
send that is delayed until a kill; and a deployment: a rolling restart under load, with 30 s after each
SIGTERM. A pass ends with what was tested, and what was not.

The program gets the brokers' addresses in BARNABAS_BOOTSTRAP_SERVER and KAFKA_BOOTSTRAP_SERVERS.
BARNABAS_INSTANCE has its instance's name, which suits transactional.id. If the program exits once
the faults have begun, it is restarted. Other topics are created on first use, or with --topic.
BARNABAS_INSTANCE_PORT is a free port, and BARNABAS_INSTANCE_DIR a directory, for that instance alone.
BARNABAS_STATE_DIR is shared. Both directories start each run empty. With --schema-registry,
SCHEMA_REGISTRY_URL is set. These commands run in a shell, with the same addresses and directory:
  --setup           runs before the program starts; it may also register the schemas of the inputs
  --input-command   gets the value on stdin, BARNABAS_ID and BARNABAS_KEY; exit code 0 means accepted
  --output-command  prints all outputs so far, one on a line: the ID, and optionally a tab and more
  --check           reads the files BARNABAS_INPUTS and BARNABAS_OUTPUTS, which have lines as from
                    consume --output json; exit code 0 means correct, and 1 a violation

--faults is all, or selects among these:
  brokers       kill, stop, pause or partition a broker, cut its power, or slow, fill or fail its disk
  instances     kill, stop, pause, partition, evict or replace an instance, right before or after a
                write or commit; its group rebalances without waiting for the session timeout
  requests      lost responses and retriable errors
  sends         one send fails for good, as after a long outage; then the instances are restarted;
                unless --faults names it, a service that seems to keep the record gets a warning
  aborts        aborted transactions in the input topic; only with --expect exactly-once
  rejects       sends that fail because the broker calls their records invalid
  redeliveries  inputs that arrive twice, but count once

--inject replaces the aimed and random faults. It takes deployment, aborts, redeliveries, or these:
  'kill after=OffsetCommit'          'instance=2 pause at=3s for=1s'
  'Produce lose=response times=1'    'broker=1 disk=slow delay=200ms for=2s'
  'PauseAndEvict after=Fetch'        'DelayAndKill before=Produce'

A generated input has the key record-N, a header id, and the value {"id":"record-N","number":N}.
Unless --match is key, the keys repeat, and the header or field that --match names has the ID.

` + checkHelp + `
Exit codes: 0 all seeds passed, 6 a violation or a stall, 1 inconclusive or an error, 2 usage error.
`

const chaosPath = "barnabas chaos"

// Command returns the "chaos" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:        "chaos",
		Short:       "run a service in any language under faults, and check its output",
		Usage:       "--input TOPIC --output TOPIC [flags] -- PROGRAM [ARGUMENT...]",
		Long:        chaosHelp,
		AcceptsArgs: true,
		Prepare:     prepareChaos,
	}
}

// experiment is one invocation of barnabas chaos.
type experiment struct {
	check
	source  inputSource
	p       *cli.Program
	flags   *pflag.FlagSet
	program []string

	seeds, firstSeed               uint64
	instances, brokers, partitions int
	maxReruns                      int
	givenFaults                    []fault // of --inject
	duration, timeout, maxDelay    time.Duration
	faults, configs, topics        []string
	pageFile, junitFile            string
	setupCommand, logDir           string
	isVerbose, hasRegistry         bool

	groups        groupWatcher
	hasWorked     bool                 // a baseline has passed
	hazards       []clustertest.Hazard // of that baseline
	hasFedFile    bool                 // a seed has preceded the baseline
	needsNewIDs   bool                 // the service remembers the IDs of earlier runs
	pace          pace
	allStruck     []fault       // of all runs
	hasRevoked    bool          // a deployment has taken a partition from a live member
	baselineDelay time.Duration // how long an output took there, after all input was committed
	initialLines  []string      // of --output-command, before the first baseline
	sendsWarning  string        // why failed sends were deselected, or ""
	usualTopics   []string      // that have records without faults
}

// The limits of the flags. Each instance is a process, and the brokers keep all records in memory.
const (
	maxInstances  = 16
	maxBrokers    = 9
	maxPartitions = 1000
	maxDuration   = time.Hour
)

const (
	defaultSeeds   = 3
	defaultTimeout = 90 * time.Second
)

var (
	defaultFaults = []string{"brokers", "instances", "requests", "sends", "aborts"}
	faultNames    = slices.Concat(defaultFaults, []string{"rejects", "redeliveries"})
)

func prepareChaos(p *cli.Program, flags *pflag.FlagSet) func() int {
	e := &experiment{p: p, flags: flags}
	flags.SetInterspersed(false) // the program's flags are its own
	validateCheck := e.check.register(flags)
	flags.Uint64Var(&e.seeds, "seeds", defaultSeeds, "the `number` of seeds")
	flags.Uint64Var(&e.firstSeed, "first-seed", 1, "the first `seed`")
	seed := flags.Uint64("seed", 0, "run only this `seed`")
	cli.DurationVar(flags, &e.duration, "duration", 15*time.Second, "how long each seed injects faults; if not given, longer for a slow service")
	cli.DurationVar(flags, &e.timeout, "timeout", defaultTimeout, "how long the service may go without progress")
	flags.StringSliceVar(&e.faults, "faults", defaultFaults, "the `kinds` of faults")
	injected := flags.StringArray("inject", nil, "inject only this `fault` (repeatable)")
	flags.IntVar(&e.maxReruns, "reruns", 8, "the largest `number` of reruns that look for the faults behind a violation")
	cli.DurationVar(flags, &e.maxDelay, "max-delay", 0,
		"how long the service may hold a committed or accepted input; if not given, 12s to --timeout")
	flags.IntVar(&e.instances, "instances", 2, "the `number` of instances of the program")
	flags.IntVar(&e.brokers, "brokers", 3, "the `number` of brokers")
	flags.IntVar(&e.partitions, "partitions", 4, "the `number` of partitions of each topic")
	flags.StringArrayVar(&e.topics, "topic", nil, "also create this `topic` (repeatable)")
	flags.StringArrayVar(&e.configs, "set", nil, "a broker config: `key=value` (repeatable)")
	flags.BoolVar(&e.trustsBaseline, "trust-baseline", false, "expect as many outputs of each input as without faults")
	flags.StringVar(&e.inputCommand, "input-command", "", "run this `command` for each input, instead of writing an --input")
	flags.StringVar(&e.outputCommand, "output-command", "", "a `command` that prints the ID of each output on a line")
	flags.StringVar(&e.checkCommand, "check", "", "a `command` that checks the outputs, instead of or besides --expect")
	flags.StringVar(&e.setupCommand, "setup", "", "a `command` that resets the service's state before each run")
	flags.BoolVar(&e.hasRegistry, "schema-registry", false, "serve a schema registry, and encode and decode records with it")
	e.source.register(flags)
	flags.StringVar(&e.pageFile, "report", "barnabas-chaos.html", "the `file` for a failure's timeline, or none")
	flags.StringVar(&e.junitFile, "junit", "barnabas-chaos.xml", "the `file` for JUnit XML, or none; if not given, only a failure writes it")
	flags.StringVar(&e.logDir, "logs", "", "append the output of each instance to a file in this `directory`")
	flags.BoolVarP(&e.isVerbose, "verbose", "v", false, "print the faults and the program's output")
	return func() int {
		if e.program = flags.Args(); flags.Changed("seed") {
			e.firstSeed, e.seeds = *seed, 1
		}
		err := validateCheck()
		if err == nil {
			err = e.validate()
		}
		if err == nil {
			err = e.parseInjected(*injected)
		}
		if err != nil {
			return p.FailUsage(chaosPath, err)
		}
		if _, err := exec.LookPath(e.program[0]); err != nil {
			return p.Fail(chaosPath, fmt.Errorf("cannot run the program %q: %w", e.program[0], errors.Unwrap(err)))
		}
		if err := e.source.load(p, &e.check); err != nil {
			return p.Fail(chaosPath, err)
		}
		if e.matchesIDs() {
			e.source.checkIDs(p)
		}
		if e.logDir != "" {
			if err := os.MkdirAll(e.logDir, 0o777); err != nil {
				return p.Fail(chaosPath, err)
			}
		}
		return e.run()
	}
}

func (e *experiment) validate() error {
	for _, limit := range []struct {
		flag       string
		value, max int
	}{{"instances", e.instances, maxInstances}, {"brokers", e.brokers, maxBrokers}, {"partitions", e.partitions, maxPartitions}} {
		if limit.value < 1 || limit.value > limit.max {
			return cli.Usagef("--%s: got %d, want 1 to %d", limit.flag, limit.value, limit.max)
		}
	}
	for _, kind := range e.faults {
		if err := cli.OneOf("faults", kind, append([]string{"all"}, faultNames...)...); err != nil {
			return err
		}
	}
	for _, name := range []string{"input-command", "output-command", "check", "setup"} {
		if f := e.flags.Lookup(name); f.Changed && strings.TrimSpace(f.Value.String()) == "" {
			return cli.Usagef("--%s is empty", name)
		}
	}
	switch {
	case e.inputCommand != "" && len(e.inputs) > 0:
		return cli.Usagef("--input-command cannot be combined with --input")
	case e.trustsBaseline && !e.matchesIDs():
		return cli.Usagef("--trust-baseline has no effect on --check; add --expect")
	case len(e.outputs) == 0 && e.flags.Changed("match-output"):
		return cli.Usagef("--match-output does not apply to --output-command, whose lines begin with the ID")
	case len(e.program) == 0:
		return cli.Usagef("no program; put it after --, as in -- python service.py")
	case e.flags.Changed("seed") && (e.flags.Changed("seeds") || e.flags.Changed("first-seed")):
		return cli.Usagef("--seed cannot be combined with --seeds or --first-seed")
	case e.seeds < 1 || e.seeds-1 > math.MaxUint64-e.firstSeed:
		return cli.Usagef("--seeds: got %d, want at least 1, and a last seed below 2^64", e.seeds)
	case e.duration < time.Second || e.duration > maxDuration:
		return cli.Usagef("--duration: got %v, want 1s to 1h", e.duration)
	case e.timeout < time.Second:
		return cli.Usagef("--timeout: got %v, want at least 1s", e.timeout)
	case e.flags.Changed("max-delay") && (e.maxDelay < time.Second || e.maxDelay > e.timeout):
		return cli.Usagef("--max-delay: got %v, want 1s to the --timeout of %v", e.maxDelay, e.timeout)
	case e.maxReruns < 0:
		return cli.Usagef("--reruns: got %d, want at least 0", e.maxReruns)
	case len(e.clusterFaults()) == 0 && !e.abortsInput() && !e.selects("redeliveries") && !e.selects("sends"):
		return cli.Usagef("--faults selects nothing; aborts needs an --input, and --expect exactly-once")
	}
	return e.source.validate(e.flags, e.duration)
}

// repeatCommand returns the command line that repeats a run, with only the faults that matter if
// those are known.
func (r *seedRun) repeatCommand() string {
	omitted, added := []string{"seed", "seeds", "first-seed"}, []string{"--seed", fmt.Sprint(r.seed)}
	if r.reproduction.failures > 0 {
		omitted = append(omitted, "faults", "reruns")
		added = []string{"--first-seed", fmt.Sprint(min(r.seed, math.MaxUint64-defaultSeeds+1))}
		for _, text := range formatFaults(r.reproduction.faults) {
			added = append(added, "--inject", cli.ShellQuoteIfNeeded(text))
		}
	}
	words := []string{r.p.Invocation, "chaos"}
	r.flags.Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, isList := f.Value.(pflag.SliceValue); isList {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch {
			case slices.Contains(omitted, f.Name):
			case f.NoOptDefVal == "":
				words = append(words, "--"+f.Name, cli.ShellQuoteIfNeeded(value))
			case value == "true":
				words = append(words, "--"+f.Name)
			}
		}
	})
	words = append(append(words, added...), "--")
	for _, word := range r.program {
		words = append(words, cli.ShellQuoteIfNeeded(word))
	}
	return strings.Join(words, " ")
}
