package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const reassignHelp = `Reassigns partitions to other brokers: after adding brokers, before removing one, or to balance the
cluster. Without TOPIC, it applies to all topics, including internal ones such as
__consumer_offsets. With --pattern, each TOPIC is a regular expression that must match a whole
name.

  barnabas cluster reassign                    balance all topics over the live brokers
  barnabas cluster reassign orders -r 3        give every partition of orders three replicas
  barnabas cluster reassign --drain 3          move all replicas off broker 3
  barnabas cluster reassign orders --to 1,2    place orders on brokers 1 and 2 only
  barnabas cluster reassign orders:4 -r 2      change only partition 4
  barnabas cluster reassign --balance bytes --throttle 50MB/s

The plan copies as few replicas as possible. It first spreads each partition over racks
(broker.rack), then each topic over brokers, then all topics together. An offline or cordoned
broker gets no new replicas, and keeps its own unless --drain or --to excludes it.

--balance bytes evens out the bytes on the brokers' disks instead of the number of replicas. It moves
the replicas that help most, until the brokers differ by at most a tenth of their average or no single
move helps. It keeps each partition on as many racks as before, and fills at most 80% of a broker's
free space. Topics that are not selected count, but stay in place.

--throttle limits what each broker sends and receives for the new replicas. It must exceed the rate
at which their partitions are written. The command removes the throttle when the reassignment is
complete. After --no-wait, an interrupt or --cancel, run --unthrottle, which removes the replication
throttles of all topics and live brokers.

The command prints the plan and asks for confirmation; without a terminal it needs --yes. --dry-run
stops after the plan. Partitions stay available during a reassignment, and old replicas are removed
once the new ones are in sync. The command waits for that. After --no-wait or an interrupt, the
reassignment continues: --status shows its progress, and --cancel reverts it.

Exit codes: 0 success, 1 a partition could not be reassigned, 2 usage error or not confirmed.
`

const reassignPath = "barnabas cluster reassign"

// reassignFlags are the flags of "barnabas cluster reassign".
type reassignFlags struct {
	client.ClusterFlags
	to, drain                    []int32
	replicationFactor            int
	pattern, dryRun, yes, noWait bool
	status, cancel               bool
	unthrottle                   bool
	balance, throttle            string
	throttleRate                 int64 // throttle in bytes per second, or 0
	topics                       []string
	partitions                   map[string][]int32 // topics as parsed, unless they are patterns
}

func prepareReassign(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f reassignFlags
	f.Register(p, flags)
	flags.Int32SliceVar(&f.to, "to", nil, "comma-separated broker `IDS` that may hold replicas (default: all)")
	flags.Int32SliceVar(&f.drain, "drain", nil, "comma-separated broker `IDS` to move all replicas off")
	flags.IntVarP(&f.replicationFactor, "replication-factor", "r", 0, "new number of replicas per partition (default: unchanged)")
	flags.StringVar(&f.balance, "balance", "replicas", "`WHAT` to balance: replicas or bytes")
	flags.StringVar(&f.throttle, "throttle", "", "limit the copying to this `RATE` per broker, such as 50MB/s")
	flags.BoolVar(&f.unthrottle, "unthrottle", false, "remove all replication throttles")
	flags.BoolVar(&f.pattern, "pattern", false, "treat each TOPIC as a regular expression")
	flags.BoolVar(&f.dryRun, "dry-run", false, "print the changes without applying them")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	flags.BoolVar(&f.noWait, "no-wait", false, "do not wait for the reassignments to complete")
	flags.BoolVar(&f.status, "status", false, "show the ongoing reassignments")
	flags.BoolVar(&f.cancel, "cancel", false, "cancel the ongoing reassignments")
	return func() int {
		f.topics = flags.Args()
		if err := errors.Join(f.Load(), f.validate(flags)); err != nil {
			return p.FailUsage(reassignPath, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(reassignPath, err)
		}
		defer s.Close()
		switch {
		case f.status:
			err = printReassignments(p, s, &f)
		case f.unthrottle:
			err = unthrottle(p, s, &f)
		case f.cancel:
			err = cancelReassignments(p, s, &f)
		default:
			err = reassign(p, s, &f)
		}
		if errors.As(err, new(cli.UsageError)) {
			return p.FailUsage(reassignPath, err)
		}
		if err != nil {
			return p.Fail(reassignPath, err)
		}
		return cli.ExitOK
	}
}

// validate rejects invalid and conflicting flags, and parses the arguments.
func (f *reassignFlags) validate(flags *pflag.FlagSet) (err error) {
	if f.status && f.cancel {
		return cli.Usagef("--status and --cancel cannot be used together")
	}
	if f.status || f.cancel {
		for _, name := range []string{"to", "drain", "replication-factor", "no-wait", "balance", "throttle"} {
			if flags.Changed(name) {
				return cli.Usagef("--%s cannot be used with --status or --cancel", name)
			}
		}
	}
	if f.balance != "replicas" && f.balance != "bytes" {
		return cli.Usagef("--balance: got %q, want replicas or bytes", f.balance)
	}
	if err := f.validateThrottle(flags); err != nil {
		return err
	}
	if flags.Changed("replication-factor") && f.replicationFactor < 1 {
		return cli.Usagef("--replication-factor must be at least 1; omit it to keep the current one")
	}
	for _, id := range f.drain {
		if slices.Contains(f.to, id) {
			return cli.Usagef("broker %d cannot be in both --to and --drain", id)
		}
	}
	if !f.pattern && slices.ContainsFunc(f.topics, client.LooksLikePattern) {
		return cli.Usagef("%q contains an invalid topic name; add --pattern to match a regular expression", f.topics)
	}
	if f.pattern && len(f.topics) == 0 {
		return cli.Usagef("--pattern needs a TOPIC, as in: %s 'orders-.*' --pattern", reassignPath)
	}
	if f.pattern {
		_, err = f.matcher()
	} else {
		f.partitions, err = parsePartitionArgs(f.topics)
	}
	return err
}

// reassign plans the reassignments, asks for confirmation, submits them and waits for them to
// complete.
func reassign(p *cli.Program, s *client.Session, f *reassignFlags) error {
	plan, err := planReassignments(s, f, p.Logf)
	if err != nil {
		return err
	}
	if len(plan.partitions) == 0 {
		p.Logf("nothing to reassign: the partitions are already in place")
		return nil
	}
	if code := p.Print(plan.format(f.JSON())); code != cli.ExitOK || f.dryRun {
		return nil
	}
	if err := p.Confirm(f.yes, fmt.Sprintf("reassign %s as shown?", cli.Pluralize(len(plan.partitions), "partition"))); err != nil {
		return err
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, m := range plan.partitions {
		wanted.Assign(m.Topic, m.Partition, m.NewReplicas)
	}
	// The throttle comes first, so that no replica starts to copy without it.
	throttle, err := setThrottle(s, plan, f.throttleRate)
	if err != nil {
		return err
	}
	err = alterAssignments(p, s, wanted)
	if !f.noWait && len(wanted) > 0 {
		err = errors.Join(err, awaitReassignments(p, s, wanted))
	}
	return errors.Join(err, throttle.removeIfDone(p, s, wanted))
}

// maxPartitionsPerRequest keeps a request within what brokers accept at once.
const maxPartitionsPerRequest = 1000

// alterAssignments submits the reassignments and removes the rejected ones from wanted.
func alterAssignments(p *cli.Program, s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) error {
	rejected := 0
	for part := range chunkAssignments(wanted, maxPartitionsPerRequest) {
		response, err := s.Admin.AlterPartitionAssignments(s.Ctx, part)
		if err != nil {
			return client.ExplainUnsupported(err, "AlterPartitionReassignments")
		}
		for _, row := range response.Sorted() {
			if row.Err == nil {
				continue
			}
			p.Logf("%s[%d]: %v", row.Topic, row.Partition, client.BrokerError(row.Err, row.ErrMessage))
			if delete(wanted[row.Topic], row.Partition); len(wanted[row.Topic]) == 0 {
				delete(wanted, row.Topic)
			}
			rejected++
		}
	}
	if rejected > 0 {
		return fmt.Errorf("%s could not be changed", cli.Pluralize(rejected, "partition"))
	}
	return nil
}

// chunkAssignments splits wanted into requests of at most maximum partitions.
func chunkAssignments(wanted kadm.AlterPartitionAssignmentsReq, maximum int) func(func(kadm.AlterPartitionAssignmentsReq) bool) {
	return func(yield func(kadm.AlterPartitionAssignmentsReq) bool) {
		part, n := make(kadm.AlterPartitionAssignmentsReq), 0
		for topic, partitions := range wanted {
			for partition, replicas := range partitions {
				part.Assign(topic, partition, replicas)
				if n++; n == maximum {
					if !yield(part) {
						return
					}
					part, n = make(kadm.AlterPartitionAssignmentsReq), 0
				}
			}
		}
		if n > 0 {
			yield(part)
		}
	}
}
