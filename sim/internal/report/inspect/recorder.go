package inspect

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// maxEntries bounds the events and state changes of a recording, which take about 500 bytes each.
var maxEntries = 600_000

// Recorder builds the Timeline of one cluster.
type Recorder struct {
	*Timeline
	cluster *machine.Cluster
	to      time.Duration
	entries int

	logs        map[view.LogKey]*Log
	logsByName  map[string]*Log // the newest of each name
	brokers     []brokerSample
	destroyedAt map[int32]time.Duration // by broker
	reading     [][]*positionTrack      // by client: the positions that it had at the last sample
	image       *metadata.Image         // the committed metadata, as last sampled
	imageEnd    record.Offset
	reportedEnd record.Offset // of the metadata batches that have events
	partitions  int           // network partitions, as last sampled
	hasNewFault bool          // a fault or a scenario may have changed a machine since the last sample
	messageState
}

// NewRecorder returns a recorder for the virtual times from one instant to another, inclusive.
func NewRecorder(from, to time.Duration) *Recorder {
	return &Recorder{
		Timeline: &Timeline{From: from, transactionalIDs: make(map[int64]string), objects: make(map[string]*track[bool])},
		to:       to,
		logs:     make(map[view.LogKey]*Log), logsByName: make(map[string]*Log),
	}
}

// Attach starts to record a cluster whose machines exist.
func (r *Recorder) Attach(c *machine.Cluster) {
	r.cluster, r.brokers, r.nodes = c, make([]brokerSample, len(c.Brokers)), make([]track[Node], len(c.Brokers))
	r.Seed, r.destroyedAt = c.Plan.Seed, destructionsOf(c.Plan)
	r.observeMessages()
}

// destructionsOf returns when a load destroys each broker. No sample shows that, because the disk remains
// as it was.
func destructionsOf(p *plan.Plan) map[int32]time.Duration {
	if p.Load == nil {
		return nil
	}
	times := make(map[int32]time.Duration)
	for _, f := range p.Load.Faults {
		if earlier, isKnown := times[int32(f.Target)]; f.Action == "destroy" && (!isKnown || f.At < earlier) {
			times[int32(f.Target)] = f.At
		}
	}
	return times
}

// Recording returns the result, once the run has ended.
func (r *Recorder) Recording() *Recording { return &Recording{r.Timeline} }

// Run is kernel.Kernel.Run, with a sample after each instant that has events.
func (r *Recorder) Run(until task.Instant) {
	k := r.cluster.Kernel
	r.sample(true) // the phases of a run change the machines between two calls
	for k.Next() <= until && !r.hasEnded() {
		k.Run(k.Next())
		r.sample(false)
	}
	k.Run(until)
	r.sample(false)
}

func (r *Recorder) now() time.Duration { return time.Duration(r.cluster.Now()) }

func (r *Recorder) hasEnded() bool { return r.IsTruncated || r.now() > r.to }

// sample records what has changed since the last call.
func (r *Recorder) sample(checksFaults bool) {
	if r.IsTruncated {
		return
	}
	r.End, r.IsTruncated = min(r.now(), r.to), r.hasEnded()
	if r.IsTruncated {
		return
	}
	// Metadata comes first, so that an election is listed before the changes that it causes.
	r.sampleMetadata()
	for i, b := range r.cluster.Brokers {
		checksFaults = r.sampleNode(&r.nodes[i], b) || checksFaults
		r.sampleReplicas(&r.brokers[i], b)
	}
	if checksFaults || r.hasNewFault || r.partitions != r.cluster.NetworkPartitions {
		r.sampleFaults()
	}
	if r.cluster.IsScenario && (checksFaults || r.hasNewFault) { // other runs change objects only by requests
		r.sampleStore()
	}
	r.sampleClients()
	r.hasNewFault, r.partitions = false, r.cluster.NetworkPartitions
	r.IsTruncated = r.entries >= maxEntries
}

func (r *Recorder) add(e Event) {
	if e.At = r.now(); e.At >= r.From && !r.hasEnded() {
		r.Events = append(r.Events, e)
		r.entries++
	}
}

func (r *Recorder) addf(kind Kind, format string, arguments ...any) {
	r.add(Event{Kind: kind, Text: fmt.Sprintf(format, arguments...)})
}

var (
	logLine       = regexp.MustCompile(`^broker \d+ log: `)
	partitionName = regexp.MustCompile(`[\w.-]+-\d+\b`)
)

// Trace records a line of the simulation's trace. It does nothing on a nil Recorder.
func (r *Recorder) Trace(line string) {
	if r == nil || r.cluster == nil {
		return
	}
	e := Event{Kind: KindTrace}
	e.Text, e.Detail, _ = strings.Cut(line, "\n")
	switch last := len(r.Events) - 1; {
	case last >= 0 && r.Events[last].Text == line && r.Events[last].Kind == KindFault:
		return
	case strings.HasPrefix(line, "VIOLATED "):
		e.Kind, e.Text, e.Detail = KindViolation, Headline(line), line
	case logLine.MatchString(line):
		e.Kind, e.Partitions = KindLog, r.partitionsIn(e.Text)
	default:
		r.hasNewFault = true
	}
	r.add(e)
}

// Headline returns the detail of a violation without the lists of replicas and operations.
func Headline(detail string) string {
	detail, _, _ = strings.Cut(detail, "\n")
	detail, _, _ = strings.Cut(detail, "; broker ")
	return detail
}

// partitionsIn returns the partitions that a log line names.
func (t *Timeline) partitionsIn(text string) (names []string) {
	for _, name := range partitionName.FindAllString(text, -1) {
		for _, l := range t.Logs {
			if l.Name == name {
				names = append(names, name)
				break
			}
		}
	}
	return names
}

// TraceFault records an injected fault. It does nothing on a nil Recorder.
func (r *Recorder) TraceFault(who, text string) {
	if r != nil && r.cluster != nil {
		r.hasNewFault = true
		r.add(Event{Kind: KindFault, Text: strings.TrimSpace(who + " " + text)})
	}
}
