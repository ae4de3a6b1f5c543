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

const reassignHelp = `Moves partitions to other brokers: after the cluster has grown, before it shrinks, or to spread it evenly. Without TOPIC it looks at all
topics, also at internal ones such as __consumer_offsets. With --pattern, each TOPIC is a regular expression for a whole name.

  barnabas cluster reassign                    spread all topics over the brokers that are there
  barnabas cluster reassign orders -r 3        give every partition of orders three replicas
  barnabas cluster reassign --drain 3          move everything away from broker 3, before it is taken out of the cluster
  barnabas cluster reassign orders --to 1,2    have orders on brokers 1 and 2 alone

It copies as few replicas as possible. First it spreads each partition over racks (broker.rack), then each topic over brokers, then all
topics together. Replicas on a broker that is away stay there, unless --drain or --to says otherwise.

It first shows what would change. Then it asks on a terminal; elsewhere it wants --yes. With --dry-run it ends there. Clients can use the
partitions while they move. When the new replicas have everything, the old ones are removed. The command waits for that. If you interrupt
it, or with --no-wait, the partitions go on moving: --status shows how far they are, and --cancel brings them back.

Exit codes: 0 done, 1 something could not be moved, 2 wrong usage, or not confirmed.
`

const reassignPath = "barnabas cluster reassign"

// reassignFlags are the flags of "barnabas cluster reassign".
type reassignFlags struct {
	client.ClusterFlags
	to, drain                    []int32
	replicationFactor            int
	pattern, dryRun, yes, noWait bool
	status, cancel               bool
	topics                       []string
}

func prepareReassign(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f reassignFlags
	f.Register(p, flags)
	flags.Int32SliceVar(&f.to, "to", nil, "the `BROKER`,... that may have replicas afterwards (default: all that are there)")
	flags.Int32SliceVar(&f.drain, "drain", nil, "a `BROKER`,... that shall have none afterwards")
	flags.IntVarP(&f.replicationFactor, "replication-factor", "r", 0, "how many `replicas` each partition has afterwards (default: as many as before)")
	flags.BoolVar(&f.pattern, "pattern", false, "move every topic whose name matches, see below")
	flags.BoolVar(&f.dryRun, "dry-run", false, "show what would change, and change nothing")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	flags.BoolVar(&f.noWait, "no-wait", false, "do not wait until the partitions have moved")
	flags.BoolVar(&f.status, "status", false, "show which partitions are being moved")
	flags.BoolVar(&f.cancel, "cancel", false, "have partitions that are being moved stay where they were")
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

// validate rejects invalid and conflicting flags.
func (f *reassignFlags) validate(flags *pflag.FlagSet) error {
	if f.status && f.cancel {
		return cli.Usagef("--status shows moves and --cancel ends them: choose one")
	}
	if f.status || f.cancel {
		for _, name := range []string{"to", "drain", "replication-factor", "no-wait"} {
			if flags.Changed(name) {
				return cli.Usagef("--%s is for moving partitions, and goes neither with --status nor with --cancel", name)
			}
		}
	}
	if flags.Changed("replication-factor") && f.replicationFactor < 1 {
		return cli.Usagef("--replication-factor is 1 or more; leave it away for as many as before")
	}
	for _, id := range f.drain {
		if slices.Contains(f.to, id) {
			return cli.Usagef("broker %d can't be both in --to and in --drain", id)
		}
	}
	if !f.pattern && slices.ContainsFunc(f.topics, client.LooksLikePattern) {
		return cli.Usagef("no topic has a name as one of %q; for every topic whose name matches add --pattern", f.topics)
	}
	if f.pattern && len(f.topics) == 0 {
		return cli.Usagef("--pattern needs a TOPIC, as in: %s 'orders-.*' --pattern", reassignPath)
	}
	_, err := f.matcher()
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
		p.Logf("nothing to move: the partitions are where they should be")
		return nil
	}
	if code := p.Print(plan.format(f.JSON())); code != cli.ExitOK || f.dryRun {
		return nil
	}
	if err := p.Confirm(f.yes, fmt.Sprintf("move %s as shown?", cli.Pluralize(len(plan.partitions), "partition"))); err != nil {
		return err
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, m := range plan.partitions {
		wanted.Assign(m.Topic, m.Partition, m.NewReplicas)
	}
	failed := alterAssignments(p, s, wanted)
	if f.noWait || len(wanted) == 0 {
		return failed
	}
	return errors.Join(failed, awaitReassignments(p, s, wanted))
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
