package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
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

--balance bytes evens out how full the brokers' disks are, instead of the number of replicas. It moves
the replicas that help most, until the disks differ by at most a tenth of what the replicas fill on
average, or no single move helps. Topics that are not selected count, but stay in place. Old replicas
free their space after file.delete.delay.ms, so wait that long before you balance again.

Every plan is checked for these risks, also by --dry-run. It is rejected if it has one, or if a broker
does not report what rules it out, unless --allow names the risk:

  racks     A partition would span fewer racks than before, with several replicas in one.
  space     A broker's copies, with those already running and the growth of its journal, would fill
            over 80% of its free space.
  min-isr   A partition's replicas or in-sync replicas would drop to below min.insync.replicas.
  stall     The change could not complete until an offline broker returns.
  replace   The change would replace a running reassignment.

--throttle limits what each broker sends and receives for the new replicas. It must exceed the rate
at which their partitions are written. The command removes the throttle when the reassignment is
complete, and also one that an earlier reassignment has left. After --no-wait, an interrupt or
--cancel, you can instead run --unthrottle, which removes the throttles of all topics and brokers.

The command prints the plan and asks for confirmation; without a terminal it needs --yes. --dry-run
stops after the plan. Partitions stay available during a reassignment, and old replicas are removed
once the new ones are in sync. The command waits for that. After --no-wait or an interrupt, the
reassignment continues: --status shows its progress, and --cancel reverts it. Repeat the command to
wait for it again, or to change its --throttle.

Exit codes: 0 the partitions are in place, or with --no-wait or --dry-run the plan is accepted, 1 the
plan is unsafe, a partition could not be reassigned, or the command was interrupted, 2 usage error or
not confirmed.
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
	throttleRate                 int64    // throttle in bytes per second, or 0
	allow                        []string // riskKinds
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
	flags.StringSliceVar(&f.allow, "allow", nil, "accept a plan with these comma-separated `RISKS`: racks, space, min-isr, stall, replace")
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
		err = awaitAgreement(s)
		switch {
		case err != nil:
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
		for _, name := range []string{"to", "drain", "replication-factor", "no-wait", "balance", "throttle", "allow"} {
			if flags.Changed(name) {
				return cli.Usagef("--%s cannot be used with --status or --cancel", name)
			}
		}
	}
	if f.balance != "replicas" && f.balance != "bytes" {
		return cli.Usagef("--balance: got %q, want replicas or bytes", f.balance)
	}
	for _, kind := range f.allow {
		if !slices.Contains(riskKinds, riskKind(kind)) {
			return cli.Usagef("--allow: got %q, want some of %v", kind, riskKinds)
		}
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
		_, err = f.selector()
	} else {
		f.partitions, err = parsePartitionArgs(f.topics)
	}
	return err
}

// reassign plans the reassignments, validates them, asks for confirmation, submits them and waits
// for them to complete.
func reassign(p *cli.Program, s *client.Session, f *reassignFlags) error {
	c, err := describeCluster(s)
	if err != nil {
		return err
	}
	plan, err := f.plan(c, p.Logf)
	if err != nil {
		return err
	}
	if len(plan.partitions)+len(plan.running) == 0 {
		if err := f.checkHiddenTopics(s); err != nil {
			return err
		}
		p.Logf("nothing to reassign: the partitions are already in place")
		return f.removeObsoleteThrottle(p, s, c)
	}
	if len(plan.partitions) > 0 && p.Print(plan.format(f.JSON())) != cli.ExitOK {
		return errors.New("the plan could not be printed, and nothing was changed")
	}
	if len(plan.running) > 0 {
		p.Logf("already being reassigned: %s", cli.Pluralize(len(plan.running), "partition"))
	}
	c.describeMinISR(s, plan)
	if err := rejectRisks(c.validate(plan), f.allow, p.Logf); err != nil || f.dryRun {
		return err
	}
	throttle, err := planThrottle(p, s, c, plan, f.throttleRate)
	if err != nil {
		return err
	}
	if err := f.confirm(s, c, plan); err != nil {
		return err
	}
	return f.execute(p, s, plan, throttle)
}

// confirm asks for confirmation, unless the command only waits. The prompt may stay open for hours,
// so the plan is validated again afterward.
func (f *reassignFlags) confirm(s *client.Session, planned *clusterSnapshot, plan *reassignmentPlan) error {
	if len(plan.partitions) == 0 && f.throttleRate == 0 {
		return nil
	}
	rate := cli.FormatByteRate(float64(f.throttleRate))
	if len(plan.partitions) == 0 {
		return s.Confirm(f.yes, "throttle the running reassignments to "+rate+"?")
	}
	action := fmt.Sprintf("reassign %s as shown", cli.Pluralize(len(plan.partitions), "partition"))
	if f.throttleRate > 0 {
		action += ", at " + rate
	}
	if err := s.Confirm(f.yes, action+"?"); err != nil || f.yes {
		return err
	}
	c, err := describeCluster(s)
	if err != nil {
		return err
	}
	for _, m := range plan.partitions {
		now := c.partition(m.Topic, m.Partition)
		hasUnknownBroker := slices.ContainsFunc(m.NewReplicas, func(id int32) bool { return c.brokers[id] == nil })
		if now == nil || hasUnknownBroker || !slices.Equal(now.target, planned.partition(m.Topic, m.Partition).target) {
			return fmt.Errorf("the plan for %s[%d] is out of date, and nothing was changed; repeat the command", m.Topic, m.Partition)
		}
	}
	c.describeMinISR(s, plan)
	return rejectRisks(c.validate(plan), f.allow, func(string, ...any) {})
}

// execute submits a plan, and unless --no-wait is set, returns nil only if the goal is reached.
func (f *reassignFlags) execute(p *cli.Program, s *client.Session, plan *reassignmentPlan, throttles throttlePlan) error {
	// The obsolete throttle goes first, because the new lists overwrite those that name its brokers.
	// The new one precedes the reassignments, so that no replica starts to copy without it.
	if err := throttles.obsolete.remove(s); err != nil {
		return err
	}
	t := throttles.wanted
	if err := t.set(s); err != nil {
		return errors.Join(err, t.removeIfDone(p, s, plan.targets()))
	}
	awaited := (&reassignmentPlan{partitions: plan.partitions}).targets()
	err := alterAssignments(p, s, awaited)
	if err != nil && !errors.Is(err, errRejected) {
		// The last request may have taken effect, so the throttle stays.
		t.logKept(p)
		return err
	}
	for _, x := range plan.running {
		awaited[x.topicPartition] = x.target
	}
	if len(awaited) == 0 {
		return errors.Join(err, t.removeIfDone(p, s, awaited))
	}
	if f.noWait {
		t.logKept(p)
		return err
	}
	c, awaitErr := awaitReassignments(p, s, awaited)
	if err := errors.Join(err, awaitErr, t.removeIfDone(p, s, awaited)); err != nil {
		return err
	}
	warnOfThrottles(p, s, c, slices.Concat(t, throttles.obsolete)...)
	return errors.Join(f.checkGoal(c), f.checkHiddenTopics(s))
}

// maxPartitionsPerRequest keeps a request within what brokers accept at once.
const maxPartitionsPerRequest = 1000

var errRejected = errors.New("could not be changed")

// alterAssignments submits the reassignments, and removes the rejected ones from wanted. Nil replicas
// cancel a reassignment.
func alterAssignments(p *cli.Program, s *client.Session, wanted assignments) error {
	rejected := 0
	for part := range slices.Chunk(slices.Collect(maps.Keys(wanted)), maxPartitionsPerRequest) {
		var request kadm.AlterPartitionAssignmentsReq
		for _, x := range part {
			request.Assign(x.topic, x.index, wanted[x])
		}
		response, err := s.Admin.AlterPartitionAssignments(s.Ctx, request)
		if s.Ctx.Err() != nil {
			return errReassignInterrupted
		}
		if err != nil {
			return client.ExplainUnsupported(err, "AlterPartitionReassignments")
		}
		for _, row := range response.Sorted() {
			if row.Err != nil {
				p.Logf("%s[%d]: %v", row.Topic, row.Partition, client.BrokerError(row.Err, row.ErrMessage))
				delete(wanted, topicPartition{row.Topic, row.Partition})
				rejected++
			}
		}
	}
	if rejected > 0 {
		return fmt.Errorf("%s %w", cli.Pluralize(rejected, "partition"), errRejected)
	}
	return nil
}
