package page

import (
	"fmt"
	"slices"
	"strings"
)

// lossInvariants are those that a missing record violates.
var lossInvariants = []string{
	"LostWrite", "LastCopyRemoved", "AckedOnDisk", "RecoveredCoversPromised", "LeaderHasCommitted", "InSyncHasCommitted",
	"InconsistentOffset", "TieredLost", "lost-write", "inconsistent-offsets",
}

// traceCopies adds a fact for each broker that ever had the record, with the step that removed its copy,
// and marks those steps as evidence.
func (p *Page) traceCopies(on Records) {
	var brokers []string
	for i := range p.Events {
		e := &p.Events[i]
		number, isBroker := strings.CutPrefix(e.Who, "broker ")
		if isBroker && e.Mark == Written && e.overlaps(on) && !slices.Contains(brokers, number) {
			brokers = append(brokers, number)
			fate := p.fateOfCopy(on, i, e.Who, "disk "+number)
			p.Facts = append(p.Facts, Fact{"Copy on " + e.Who, fmt.Sprintf("written at %v; %s", e.At, fate)})
		}
	}
}

// fateOfCopy describes what has happened in the lanes to the copy that the event at the index has written.
func (p *Page) fateOfCopy(on Records, written int, lanes ...string) string {
	describe := func(e *Event) string {
		e.Proof = true
		return fmt.Sprintf("at %v, %s %s", e.At, e.Who, e.Text)
	}
	var removal, cause, lastFault *Event
	isViolated := false
	for i := written + 1; i < len(p.Events); i++ {
		switch e := &p.Events[i]; {
		case e.Mark == Broken:
			isViolated = true
		case !slices.Contains(lanes, e.Who):
		case e.Mark == Fault && !isViolated:
			lastFault = e
		case e.Mark == Written && e.overlaps(on) && e.Whom == "" && strings.HasPrefix(e.Text, "opens "):
			lastFault = nil // a new process has recovered the offset
			if removal != nil && removal.Who != e.Who {
				removal = nil // the interrupted write had reached the disk
			}
		case e.Mark == Lost && e.overlaps(on) && removal == nil:
			removal, cause = e, lastFault
		}
	}
	switch {
	case removal != nil && cause != nil:
		return describe(cause) + "; " + describe(removal)
	case removal != nil:
		return describe(removal)
	case lastFault != nil:
		return "no process has recovered it since this fault: " + describe(lastFault)
	}
	return "no recorded step has removed it"
}
