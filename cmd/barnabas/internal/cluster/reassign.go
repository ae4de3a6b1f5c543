package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
)

const clusterReassignHelp = `Moves partitions to other brokers: after the cluster has grown, before it shrinks, or to spread it evenly. Without TOPIC it looks at all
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

const clusterReassignPath = "barnabas cluster reassign"

// reassignFlags say what is to be moved, and where to.
type reassignFlags struct {
	clusterFlags
	to, drain                 []int32
	factor                    int
	pattern, dry, yes, detach bool
	status, cancel            bool
	topics                    []string
}

func prepareClusterReassign(p *program, flags *pflag.FlagSet) func() int {
	var f reassignFlags
	f.declare(p, flags)
	flags.Int32SliceVar(&f.to, "to", nil, "the `BROKER`,... that may have replicas afterwards (default: all that are there)")
	flags.Int32SliceVar(&f.drain, "drain", nil, "a `BROKER`,... that shall have none afterwards")
	flags.IntVarP(&f.factor, "replication-factor", "r", 0, "how many `replicas` each partition has afterwards (default: as many as before)")
	flags.BoolVar(&f.pattern, "pattern", false, "move every topic whose name matches, see below")
	flags.BoolVar(&f.dry, "dry-run", false, "show what would change, and change nothing")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	flags.BoolVar(&f.detach, "no-wait", false, "do not wait until the partitions have moved")
	flags.BoolVar(&f.status, "status", false, "show which partitions are being moved")
	flags.BoolVar(&f.cancel, "cancel", false, "have partitions that are being moved stay where they were")
	return func() int {
		f.topics = flags.Args()
		if err := errors.Join(f.check(), f.checkWishes(flags)); err != nil {
			return p.misused(clusterReassignPath, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(clusterReassignPath, err)
		}
		defer s.close()
		switch {
		case f.status:
			err = p.showMoves(s, &f)
		case f.cancel:
			err = p.cancelMoves(s, &f)
		default:
			err = p.reassign(s, &f)
		}
		if errors.As(err, new(errUsage)) {
			return p.misused(clusterReassignPath, err)
		}
		if err != nil {
			return p.failed(clusterReassignPath, err)
		}
		return exitDone
	}
}

// checkWishes says what does not fit together.
func (f *reassignFlags) checkWishes(flags *pflag.FlagSet) error {
	if f.status && f.cancel {
		return usagef("--status shows moves and --cancel ends them: choose one")
	}
	if f.status || f.cancel {
		for _, name := range []string{"to", "drain", "replication-factor", "no-wait"} {
			if flags.Changed(name) {
				return usagef("--%s is for moving partitions, and goes neither with --status nor with --cancel", name)
			}
		}
	}
	if flags.Changed("replication-factor") && f.factor < 1 {
		return usagef("--replication-factor is 1 or more; leave it away for as many as before")
	}
	for _, id := range f.drain {
		if slices.Contains(f.to, id) {
			return usagef("broker %d can't be both in --to and in --drain", id)
		}
	}
	if !f.pattern && slices.ContainsFunc(f.topics, isPattern) {
		return usagef("no topic has a name as one of %q; for every topic whose name matches add --pattern", f.topics)
	}
	if f.pattern && len(f.topics) == 0 {
		return usagef("--pattern needs a TOPIC, as in: %s 'orders-.*' --pattern", clusterReassignPath)
	}
	_, err := f.matcher()
	return err
}

// reassign plans, asks, moves, and waits.
func (p *program) reassign(s *session, f *reassignFlags) error {
	plan, err := s.planMoves(f, p.say)
	if err != nil {
		return err
	}
	if len(plan.moves) == 0 {
		p.say("nothing to move: the partitions are where they should be")
		return nil
	}
	if code := p.print(plan.show(f.json())); code != exitDone || f.dry {
		return nil
	}
	if err := p.confirm(f.yes, fmt.Sprintf("move %s as shown?", amount(len(plan.moves), "partition"))); err != nil {
		return err
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, m := range plan.moves {
		wanted.Assign(m.Topic, m.Partition, m.After)
	}
	failed := p.alterAssignments(s, wanted)
	if f.detach || len(wanted) == 0 {
		return failed
	}
	return errors.Join(failed, p.awaitMoves(s, wanted))
}

// assignmentsAtOnce is how many partitions one request moves: brokers take only so much at once.
const assignmentsAtOnce = 1000

// alterAssignments asks for all that is wanted, and takes out what is refused.
func (p *program) alterAssignments(s *session, wanted kadm.AlterPartitionAssignmentsReq) error {
	refused := 0
	for part := range parts(wanted, assignmentsAtOnce) {
		answer, err := s.admin.AlterPartitionAssignments(s.ctx, part)
		if err != nil {
			return unserved(err, "AlterPartitionReassignments")
		}
		for _, row := range answer.Sorted() {
			if row.Err == nil {
				continue
			}
			p.say("%s[%d]: %v", row.Topic, row.Partition, refusal(row.Err, row.ErrMessage))
			if delete(wanted[row.Topic], row.Partition); len(wanted[row.Topic]) == 0 {
				delete(wanted, row.Topic)
			}
			refused++
		}
	}
	if refused > 0 {
		return fmt.Errorf("%s could not be changed", amount(refused, "partition"))
	}
	return nil
}

// parts yields all that is wanted, in requests of so many partitions.
func parts(wanted kadm.AlterPartitionAssignmentsReq, most int) func(func(kadm.AlterPartitionAssignmentsReq) bool) {
	return func(yield func(kadm.AlterPartitionAssignmentsReq) bool) {
		part, n := make(kadm.AlterPartitionAssignmentsReq), 0
		for topic, partitions := range wanted {
			for partition, replicas := range partitions {
				part.Assign(topic, partition, replicas)
				if n++; n == most {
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
