package viewer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/report/inspect"
)

// start is where the page opens a run.
type start struct {
	At   time.Duration `json:"at"`
	Show string        `json:"show"`
	// The other fields are the subject of the violation, as far as it has one.
	Record *selection `json:"record"`
	Offset *int64     `json:"offset"` // also if no record has it
	Group  string     `json:"group"`
	Node   int32      `json:"node"`
}

func (r *run) chooseStart(at time.Duration) start {
	t, about := r.timeline, r.subject()
	s := start{At: min(at, r.End), Group: about.Group, Node: about.Node}
	s.Show = cmp.Or(r.lesson.show, r.choiceFor(about), busiestPartition(t, r.plan.Virtual))
	if len(r.Captions) > 0 {
		return start{At: r.Captions[0].At, Show: s.Show}
	}
	if at == 0 {
		hasRecords, begin := false, time.Duration(0)
		if r.plan.Load != nil {
			begin = r.plan.Load.From
		}
		s.At = (begin + min(r.End, r.plan.Virtual)) / 2
		for _, e := range t.Events {
			hasRecords = hasRecords || e.Batch != 0 && concerns(&e, s.Show)
			if hasRecords && e.Kind == inspect.KindFault && e.At >= begin && e.At < r.plan.Virtual {
				s.At = e.At
				break
			}
		}
		s.At = min(s.At, r.End)
	}
	if about.HasOffset && s.Show == r.choiceFor(about) {
		s.Offset, s.Record = &about.Offset, r.recordAt(s.Show, about.Offset)
	}
	return s
}

// findLoss returns the moment at which the first lost record disappears, or else at which it is
// acknowledged. It returns nil if the recording has no such record.
func (r *run) findLoss() *start {
	lost := r.firstLost
	if lost == nil || r.Scenario != "" {
		return nil
	}
	name := fmt.Sprintf("%s-%d", lost.Topic, lost.Partition)
	for _, b := range slices.Backward(r.timeline.Batches) { // later leaders may have used the offset again
		if b.Log.Name != name || lost.Offset < b.Base || lost.Offset >= b.End {
			continue
		}
		life := b.Life(lost.Offset)
		if !slices.ContainsFunc(life, func(s inspect.Stage) bool { return s.Name == "appended" && s.At <= lost.Acked }) {
			continue
		}
		at := lost.Acked
		if i := slices.IndexFunc(life, func(s inspect.Stage) bool { return s.Name == "lost" }); i >= 0 {
			at = life[i].At
		}
		return &start{At: min(at, r.End), Show: name, Record: &selection{Batch: b.ID, Offset: lost.Offset}, Offset: &lost.Offset}
	}
	return nil
}

// subject returns the subject of the violation. If the check names none, it is that of the response
// that was being checked: one that has just arrived, or the last one of a scenario, which is sequential.
func (r *run) subject() sim.Subject {
	v := r.Violation
	if v == nil {
		return sim.Subject{}
	}
	if v.subject != (sim.Subject{}) {
		return v.subject
	}
	for _, e := range slices.Backward(r.timeline.Events) {
		isChecked := e.At == v.At || e.At < v.At && r.Scenario != ""
		if isChecked && e.Message != nil && e.Message.Subject != nil {
			return *e.Message.Subject
		}
	}
	return sim.Subject{}
}

// choiceFor returns the one of r.Choices that shows the subject, or "".
func (r *run) choiceFor(about sim.Subject) string {
	topic := about.Topic
	if topic == "" && about.Group != "" {
		logs := r.timeline.Logs
		if i := slices.IndexFunc(logs, func(l *inspect.Log) bool { return len(l.ClientsOf(about.Group)) > 0 }); i >= 0 {
			topic = logs[i].Topic
		}
	}
	for _, name := range []string{about.Partition, topic, topic + "-0"} {
		if slices.Contains(r.Choices, name) {
			return name
		}
	}
	return ""
}

// recordAt returns the record that the violation means by an offset, or nil. Several leaders may have
// used the offset. Guarantees are then about the record that was committed first, and otherwise the
// latest is chosen. Of a recreated topic, the latest incarnation applies.
func (r *run) recordAt(partition string, offset int64) *selection {
	isCommit := func(s inspect.Stage) bool { return s.Name == "committed" }
	var chosen *inspect.Batch
	for _, b := range r.timeline.Batches {
		if b.Log.Name != partition || b.Log.CreatedAt > r.Violation.At || offset < b.Base || offset >= b.End {
			continue
		}
		if chosen == nil || chosen.Log != b.Log || !slices.ContainsFunc(chosen.Life(offset), isCommit) {
			chosen = b
		}
	}
	if chosen == nil {
		return nil
	}
	return &selection{Batch: chosen.ID, Offset: offset}
}

// busiestPartition returns the clients' partition to which the most happens until the given time.
func busiestPartition(t *inspect.Timeline, until time.Duration) (best string) {
	weights := map[inspect.Kind]int{inspect.KindLoss: 100, inspect.KindElection: 20, inspect.KindReplica: 1}
	scores := make(map[string]int)
	for _, e := range t.Events {
		if len(e.Partitions) == 1 && !strings.HasPrefix(e.Partitions[0], "__") && (e.At <= until || best == "") {
			name := e.Partitions[0]
			scores[name] += weights[e.Kind]
			if scores[name] > scores[best] {
				best = name
			}
		}
	}
	return best
}

// choicesOf returns the partitions up to the given time and the topics that have several, with the
// internal ones and the metadata log last.
func choicesOf(t *inspect.Timeline, end time.Duration) []string {
	choices, isListed := []string{}, make(map[string]bool)
	for _, isInternal := range []bool{false, true} {
		for _, l := range t.Logs {
			for _, name := range []string{l.Topic, l.Name} {
				if l.IsInternal() == isInternal && l.CreatedAt <= end && !isListed[name] {
					choices, isListed[name] = append(choices, name), true
				}
			}
		}
	}
	choices = append(choices, view.MetadataLogName)
	return slices.DeleteFunc(choices, func(name string) bool { return isListed[name+"-0"] && !isListed[name+"-1"] })
}
