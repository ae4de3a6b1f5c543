package plan

import (
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/core/simhook"
)

// The broker states that a fault can wait for; see Fault.When.
const (
	// ISRChangePending means that the broker has an AlterPartition request queued or in flight.
	ISRChangePending = "isr-change-pending"
	// HighWatermarkBehind means that the broker leads a partition whose high watermark is below the
	// offset at which its leader epoch began.
	HighWatermarkBehind = "high-watermark-behind"
	// Reassigning means that the broker leads a partition that is being reassigned.
	Reassigning = "reassigning"
	// FollowerTruncated means that the broker has just truncated a divergent log.
	FollowerTruncated = "follower-truncated"
	// TransactionDecided means that the broker has just appended the outcome of a transaction, and
	// has written none of its markers.
	TransactionDecided = "transaction-decided"
	// VoterChangeUncommitted means that the broker leads the metadata quorum with a voter set that
	// is not committed.
	VoterChangeUncommitted = "voter-change-uncommitted"
)

// States returns the values of Fault.When that name a state.
func States() []string {
	return []string{ISRChangePending, HighWatermarkBehind, Reassigning, FollowerTruncated, TransactionDecided, VoterChangeUncommitted}
}

// trigger parses one of States, a coverage probe of core, or an event that brokers log by default.
func (l *lineScanner) trigger() string {
	word, all := l.word(), append(States(), simhook.ProbeNames()...)
	all = append(all, "call-site-delay") // CallSites or Stretch has just delayed something
	all = append(all, "rare-probe")      // any probe or event that has been rare in the run
	for _, e := range event.All() {
		if e.Level >= event.Info {
			all = append(all, e.Name)
		}
	}
	if !slices.Contains(all, word) {
		l.failf("unknown state %q; valid values: %s, a coverage probe of the broker, or a log event", word, strings.Join(States(), ", "))
	}
	return word
}
