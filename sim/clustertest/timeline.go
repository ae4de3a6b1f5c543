package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"barnabas/sim/page"
)

// The lanes of the clients that use Cluster.Dial, and of the assertions.
const (
	testLane  = "the test"
	checkLane = "the assertions"
)

// faultPrefix starts the log line of an injected fault.
const faultPrefix = "fault injected: "

// timeline collects the main events of every run for the failure page.
type timeline struct {
	marksFailure bool // the log gets a failureMarker

	mu       sync.Mutex
	entries  []timelineEntry
	repeated map[string]map[string]int // the entries that a repetition is added to, by lane and text
	failedAt time.Duration             // 0 until the test has failed
	endedAt  time.Duration             // 0 until the test function has returned
}

// timelineEntry is an event and its repetitions.
type timelineEntry struct {
	page.Event
	repetitions int
	lastAt      time.Duration
	offsets     partitionOffsets // the latest that its commits of offsets had for each partition
}

// partitionOffsets holds offsets by partition name.
type partitionOffsets map[string]int64

func (o partitionOffsets) String() string {
	var items []string
	for _, partition := range slices.Sorted(maps.Keys(o)) {
		items = append(items, fmt.Sprintf("%s at %d", partition, o[partition]))
	}
	return strings.Join(items, ", ")
}

// Logf writes a line with the virtual time to the test's log, and to the failure page.
func (c *Cluster) Logf(format string, arguments ...any) {
	c.log("", page.Logged, fmt.Sprintf(format, arguments...))
}

func (c *Cluster) logEvent(lane, text string)  { c.log(lane, page.Other, text) }
func (c *Cluster) logFault(lane, text string)  { c.log(lane, page.Fault, text) }
func (c *Cluster) logHealed(lane, text string) { c.log(lane, page.Healed, text) }

// recordHealed adds the scheduled end of a fault to the page. The log has the fault's duration.
func (c *Cluster) recordHealed(lane, text string) {
	c.timeline.add(page.Event{At: c.elapsed(), Who: lane, Mark: page.Healed, Text: text})
}

// log writes an event to the test's log and to the timeline. The lane is "" for the whole cluster.
func (c *Cluster) log(lane string, mark page.Mark, text string) {
	if mark == page.Fault {
		text = faultPrefix + text
	}
	now := c.elapsed()
	line := fmt.Sprintf("%10v %s", now.Round(time.Millisecond), strings.TrimSpace(lane+" "+text))
	if !c.isRealTime() {
		c.watchdog.recordLine(line)
	}
	_, _ = fmt.Fprintln(c.t.Output(), line)
	c.timeline.add(page.Event{At: now, Who: lane, Mark: mark, Text: text})
}

// elapsed returns the virtual time since the start of the run.
func (c *Cluster) elapsed() time.Duration { return time.Duration(c.driver.now()) }

// noticeFailure records when the test first fails. The driver calls it after each round.
func (c *Cluster) noticeFailure() {
	if l := &c.timeline; l.failedAt == 0 && c.t.Failed() {
		if l.failedAt = max(c.elapsed(), 1); l.marksFailure {
			_, _ = fmt.Fprintln(c.t.Output(), failureMarker)
		}
	}
}

// endTimeline stops recording, because what clients do while they are closed explains no failure.
func (c *Cluster) endTimeline() {
	c.noticeFailure()
	c.recorder.RecordViolation("", "")
	c.timeline.mu.Lock()
	defer c.timeline.mu.Unlock()
	c.timeline.endedAt = c.elapsed()
}

func (l *timeline) add(e page.Event) { l.addWithOffsets(e, nil) }

// addWithOffsets adds an event, and the offsets that it commits. A client's errors and commits are
// counted instead if they repeat an earlier one. A fault ends all such runs, and any new event of a
// client ends that client's run of commits.
func (l *timeline) addWithOffsets(e page.Event, offsets partitionOffsets) {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.repeated[e.Who]
	at, isRepetition := own[e.Text]
	switch {
	case l.endedAt > 0:
		return
	case isRepetition:
		l.entries[at].repetitions++
		l.entries[at].lastAt = e.At
		maps.Copy(l.entries[at].offsets, offsets)
		return
	case e.Mark == page.Fault || e.Mark == page.Healed:
		clear(l.repeated)
	case e.Mark == page.Lifecycle || e.Mark == page.Rebalanced:
		clear(own)
	case e.Mark == page.Failed || e.Mark == page.Aborted || e.Mark == page.Committed:
		if own == nil {
			own = make(map[string]int)
			l.repeated[e.Who] = own
		}
		for text, at := range own {
			if l.entries[at].Mark == page.Committed && e.Mark != page.Committed {
				delete(own, text)
			}
		}
		own[e.Text] = len(l.entries)
	}
	entry := timelineEntry{Event: e, offsets: partitionOffsets{}}
	maps.Copy(entry.offsets, offsets)
	l.entries = append(l.entries, entry)
}

// collapse makes the last event with this text an ordinary one, which a page shows only on request.
func (l *timeline) collapse(lane, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for at, e := range slices.Backward(l.entries) {
		if e.Who == lane && e.Text == text {
			l.entries[at].Mark = page.Other
			return
		}
	}
}

// finish returns the events, including the failure without its message.
func (l *timeline) finish() (events []page.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.entries {
		if e.repetitions > 0 {
			e.Text += fmt.Sprintf(" (%d times, until %.3f)", e.repetitions+1, e.lastAt.Seconds())
		}
		if e.Mark == page.Committed && len(e.offsets) > 0 {
			e.Text += ": " + e.offsets.String()
		}
		events = append(events, e.Event)
	}
	failedAt := l.failedAt
	if failedAt == 0 { // goroutines have leaked
		failedAt = l.endedAt
	}
	return append(events, page.Event{At: failedAt, Mark: page.Broken})
}
