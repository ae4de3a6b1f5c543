package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/report/inspect"
)

// A missed deadline names only the work that is unfinished, which is the same for many causes. So its
// report also has the faults that are in effect, and what each broker is waiting for.

// deadlineInvariants are those that a missed deadline violates.
var deadlineInvariants = []string{
	"Liveness", "GoesOnWithout", "NotInTime", "Standstill", "TaskIdle", "QueueStands", "CompactionUndone",
	"ShutdownFailed", "TieringStalled", "UnsettledAtRest",
}

const faultsPrefix = "; faults in effect: "

// minReportedWait omits the operations that are merely in flight, such as a follower's long poll.
const minReportedWait = time.Second

// withWaits returns the detail of a missed deadline with describeWaits after its message, unless it
// has that already. It returns any other detail unchanged.
func (s *simulation) withWaits(invariant, detail string) string {
	if !slices.Contains(deadlineInvariants, invariant) || strings.Contains(detail, faultsPrefix) {
		return detail
	}
	at := len(detail)
	if context := appendedContext.FindStringIndex(detail); context != nil && detail[context[0]] == ';' {
		at = context[0]
	}
	return detail[:at] + s.describeWaits() + detail[at:]
}

// describeWaits describes the faults in effect and the waits of the running brokers.
func (s *simulation) describeWaits() string {
	text := faultsPrefix + cmp.Or(strings.Join(inspect.DescribeFaults(s.machines), ", "), "none")
	for _, b := range s.machines.Brokers {
		if b.Process == nil {
			continue
		}
		if waits := slices.Concat(blockedStatesOf(b), s.taskWaitsOf(b)); len(waits) > 0 {
			text += fmt.Sprintf("; broker %d waits: %s", b.ID, strings.Join(waits, ", "))
		}
	}
	return text
}

// blockedStatesOf describes the first occurrence of each state in which the broker protects data.
func blockedStatesOf(b *machine.Broker) (all []string) {
	if waits := b.Process.Readiness().Waits; !b.Up && waits != "" {
		return []string{"in its startup (" + waits + ")"}
	}
	var seen []string
	for _, x := range b.Process.Blocked(nil) {
		if slices.Contains(seen, x.State) {
			continue
		}
		seen = append(seen, x.State)
		where := ""
		if x.Topic != "" {
			where = fmt.Sprintf(" of %s-%d", x.Topic, x.Partition)
		}
		all = append(all, fmt.Sprintf("in the state %s%s (%s)", x.State, where, x.Cause))
	}
	return all
}

// taskWaitsOf describes the oldest task of each name that has long been waiting for an operation.
func (s *simulation) taskWaitsOf(b *machine.Broker) (all []string) {
	var seen []string
	for _, t := range b.Node.Loop().Tasks() {
		since, isAwaiting := t.Awaiting()
		waited := s.Now().Sub(since)
		if isAwaiting && waited >= minReportedWait && !slices.Contains(seen, t.Name()) {
			seen = append(seen, t.Name())
			all = append(all, fmt.Sprintf("in the task %q for %v", t.Name(), waited.Round(time.Millisecond)))
		}
	}
	return all
}
