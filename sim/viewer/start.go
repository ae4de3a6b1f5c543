package viewer

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/internal/inspect"
	"barnabas/sim/page"
)

// start is where the page opens a run.
type start struct {
	At     time.Duration `json:"at"`
	Show   string        `json:"show"`
	Record *selection    `json:"record"` // the one that the violation names, or nil
}

var namedOffset = regexp.MustCompile(`offsets? (\d+)`)

func (r *run) chooseStart(at time.Duration) start {
	t := r.timeline
	s := start{At: min(at, r.End), Show: cmp.Or(r.lesson.show, r.violatedPartition(), busiestPartition(t, r.plan.Virtual))}
	if len(r.Captions) > 0 {
		s.At = r.Captions[0].At
		return s
	}
	if at == 0 {
		hasRecords := false
		s.At = min(r.End, r.plan.Virtual) / 2
		for _, e := range t.Events {
			hasRecords = hasRecords || e.Batch != 0 && concerns(&e, s.Show)
			if hasRecords && e.Kind == inspect.KindFault && e.At < r.plan.Virtual {
				s.At = e.At
				break
			}
		}
		s.At = min(s.At, r.End)
	}
	if r.Violation != nil && namedOffset.MatchString(r.Violation.Detail) {
		offset, _ := strconv.ParseInt(namedOffset.FindStringSubmatch(r.Violation.Detail)[1], 10, 64)
		holds := func(b *inspect.Batch) bool { return b.Log.Name == s.Show && b.Base <= offset && offset < b.End }
		if i := slices.IndexFunc(t.Batches, holds); i >= 0 {
			s.Record = &selection{Batch: t.Batches[i].ID, Offset: offset}
		}
	}
	return s
}

// violatedPartition returns the partition or else the topic that the violation names, or "".
func (r *run) violatedPartition() string {
	if r.Violation == nil {
		return ""
	}
	if named := r.timeline.PartitionsIn(r.Violation.Detail); len(named) > 0 {
		return named[0]
	}
	for _, l := range r.timeline.Logs {
		if page.Mentions(r.Violation.Detail, l.Topic) {
			return l.Topic
		}
	}
	return ""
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
// internal ones last.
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
	return slices.DeleteFunc(choices, func(name string) bool { return isListed[name+"-0"] && !isListed[name+"-1"] })
}
