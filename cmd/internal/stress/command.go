// Package stress implements "barnabas stress", which checks the guarantees of any Kafka-compatible
// cluster. Package workload records the history; this package runs the user's faults, checks the
// history and reports the verdict.
package stress

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/stress/workload"
)

const help = `  barnabas stress -b kafka:9092 --duration 0      watch an upgrade, until Ctrl-C
  barnabas stress -b kafka:9092 --request-faults delay,drop
  barnabas stress -b kafka:9092 --fault 'docker kill "kafka-$STRESS_BROKER_ID"' \
                                --heal 'docker start "kafka-$STRESS_BROKER_ID"'

The command runs workloads, records what their clients observe, and checks that history like
barnabas check. It uses only its own topics and groups, under a fresh prefix, and deletes them.

The workloads are producers, which always runs, classic-groups, consumer-groups, transactions,
compaction, share-groups and exactly-once, which implies transactions. One operation of each is tried
first. Those that the cluster lacks or denies are left out, and named. If --workloads asks for such a
workload, the run is inconclusive.

Beside the workloads, fenced producers and members send requests that the cluster must reject, and
transactions are abandoned until they time out. The result names what the run has not reached.

Each --fault has a --heal, which must be safe to repeat. The pairs take turns, one fault at a time,
and a fault starts only while all replicas of the run's topics are in sync. Both commands run in a
shell, with STRESS_TARGET (the role), STRESS_BROKER_ID, STRESS_BROKER_HOST, STRESS_BROKER_PORT and
STRESS_PREFIX. An active fault is healed on every exit.

After the last fault, every workload must progress again, and all records and committed offsets are
read again. If one of these steps does not advance for --timeout, the verdict is stalled.

Ctrl-C or a hangup ends the faults and starts those steps. Unless --duration is 0, such a run cannot
pass. A second Ctrl-C skips the steps.

Exit codes: 0 the guarantees hold, 6 a violation or a stall, 1 inconclusive or an error, 2 usage error.
`

const commandPath = "barnabas stress"

// Command returns the "stress" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:    "stress",
		Short:   "check the guarantees of any Kafka-compatible cluster under faults",
		Usage:   "[flags]",
		Long:    help,
		Prepare: prepare,
	}
}

const (
	defaultRate = 100
	noFile      = "none"

	maxRate       = 10_000
	maxPartitions = 32
	maxDuration   = 24 * time.Hour
	maxRecords    = 3_600_000 // the history is kept and checked in memory
)

const validPrefix = `^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,149}$`

// invocation is the command line of one run.
type invocation struct {
	p       *cli.Program
	flags   *pflag.FlagSet
	cluster client.ClusterFlags
	options workload.Options

	duration, faultDuration, faultInterval time.Duration
	faultCommands, healCommands, targets   []string
	historyFile, pageFile, junitFile       string
	asJSON, keepsTopics                    bool
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	v := &invocation{p: p, flags: flags}
	o := &v.options
	v.cluster.Register(p, flags)
	flags.BoolVar(&v.asJSON, "json", false, "the same as --output json")
	cli.DurationVar(flags, &v.duration, "duration", 2*time.Minute, "how long the load runs; 0 means until Ctrl-C")
	flags.IntVar(&o.Rate, "rate", defaultRate, "the `number` of records per second, if all workloads run")
	flags.StringSliceVar(&o.Workloads, "workloads", nil, "run only the workloads with these `names`")
	flags.StringArrayVar(&v.faultCommands, "fault", nil, "a `command` that starts a fault (repeatable)")
	flags.StringArrayVar(&v.healCommands, "heal", nil, "the `command` that ends that fault (repeatable)")
	flags.StringSliceVar(&v.targets, "targets", workload.Roles, "the `roles` that faults hit in turn")
	cli.DurationVar(flags, &v.faultDuration, "fault-duration", 15*time.Second, "the time between --fault and --heal")
	cli.DurationVar(flags, &v.faultInterval, "fault-interval", 10*time.Second, "the time before each fault")
	flags.StringSliceVar(&o.RequestFaults, "request-faults", nil, "`kinds` of faults for the run's own requests: delay, drop")
	acks := flags.String("acks", "all", "the `acks` of the workload producers: all or 1")
	flags.BoolVar(&o.LegacyTransactions, "legacy-transactions", false, "use transactions without KIP-890, as older clients do")
	flags.Int32Var(&o.Partitions, "partitions", 3, "the `number` of partitions of each topic")
	flags.Int16VarP(&o.ReplicationFactor, "replication-factor", "r", 0, "the `number` of replicas; if not given, up to 3")
	configs := flags.StringArrayP("config", "c", nil, "topic config as `key=value` (repeatable)")
	flags.StringVar(&o.Prefix, "prefix", "barnabas-stress", "the `text` before the random part of all names")
	flags.BoolVar(&v.keepsTopics, "keep", false, "do not delete the topics and groups")
	cli.DurationVar(flags, &o.Timeout, "timeout", 90*time.Second, "how long a command, a recovery or a stall may last")
	flags.StringVar(&v.historyFile, "history", "barnabas-stress.history", "the `file` for the history")
	flags.StringVar(&v.pageFile, "report", "barnabas-stress.html", "the `file` for the page, or none")
	flags.StringVar(&v.junitFile, "junit", "barnabas-stress.xml", "the `file` for JUnit XML, or none; if not given, only a failure writes it")
	return func() int {
		o.LeaderAcks = *acks == "1"
		if !flags.Changed("workloads") {
			o.Workloads = workload.Names
		}
		err := errors.Join(v.cluster.Load(), cli.OneOf("acks", *acks, "all", "1"), v.parseConfigs(*configs), v.validate(),
			allOf("workloads", o.Workloads, workload.Names...), allOf("targets", v.targets, workload.Roles...),
			allOf("request-faults", o.RequestFaults, workload.Delay, workload.Drop))
		if err != nil {
			return p.FailUsage(commandPath, err)
		}
		v.cluster.WarnIgnoredConfigs(client.FlagConfig{Name: "acks", Flag: "--acks", Value: *acks})
		return v.run()
	}
}

func allOf(flag string, words []string, allowed ...string) (err error) {
	for _, word := range words {
		err = errors.Join(err, cli.OneOf(flag, word, allowed...))
	}
	return err
}

func (v *invocation) parseConfigs(words []string) error {
	v.options.TopicConfigs = map[string]string{}
	for _, word := range words {
		name, value, hasValue := strings.Cut(word, "=")
		if !hasValue || name == "" {
			return cli.Usagef("--config: got %q, want key=value", word)
		}
		if name == workload.CleanupPolicy {
			return cli.Usagef("--config: %s cannot be changed, because deleted records would look lost", name)
		}
		v.options.TopicConfigs[name] = cli.NormalizeConfigValue(name, value)
	}
	return nil
}

func (v *invocation) validate() error {
	o := &v.options
	isBlank := func(text string) bool { return strings.TrimSpace(text) == "" }
	switch {
	case o.Rate < 1 || o.Rate > maxRate:
		return cli.Usagef("--rate: got %d, want 1 to %d", o.Rate, maxRate)
	case v.duration != 0 && (v.duration < time.Second || v.duration > v.longestDuration()):
		return cli.Usagef("--duration: got %v, want 0, or 1s to %v at this --rate", v.duration, v.longestDuration())
	case o.Partitions < 1 || o.Partitions > maxPartitions:
		return cli.Usagef("--partitions: got %d, want 1 to %d", o.Partitions, maxPartitions)
	case v.flags.Changed("replication-factor") && o.ReplicationFactor < 1:
		return cli.Usagef("--replication-factor: got %d, want at least 1", o.ReplicationFactor)
	case o.Timeout < time.Second:
		return cli.Usagef("--timeout: got %v, want at least 1s", o.Timeout)
	case v.faultDuration < 0 || v.faultInterval < 0:
		return cli.Usagef("--fault-duration and --fault-interval cannot be negative")
	case !regexp.MustCompile(validPrefix).MatchString(o.Prefix):
		return cli.Usagef("--prefix: got %q, want the start of a topic name, with at most 150 characters", o.Prefix)
	case len(v.faultCommands) != len(v.healCommands):
		return cli.Usagef("each --fault needs one --heal: got %d and %d", len(v.faultCommands), len(v.healCommands))
	case slices.ContainsFunc(slices.Concat(v.faultCommands, v.healCommands), isBlank):
		return cli.Usagef("a command of --fault or --heal is empty")
	case len(v.targets) == 0:
		return cli.Usagef("--targets is empty")
	case v.historyFile == noFile:
		return cli.Usagef("--history needs a file, because a violation refers to its lines")
	}
	for _, name := range []string{"targets", "fault-duration", "fault-interval"} {
		if v.flags.Changed(name) && len(v.faultCommands) == 0 {
			return cli.Usagef("--%s has no effect without --fault", name)
		}
	}
	return nil
}

func (v *invocation) longestDuration() time.Duration {
	return min(maxDuration, time.Duration(maxRecords/v.options.Rate)*time.Second)
}

// logf prints progress, which may contain text from the cluster.
func (v *invocation) logf(format string, arguments ...any) {
	v.p.Logf("%s", cli.EscapeControls(fmt.Sprintf(format, arguments...)))
}
