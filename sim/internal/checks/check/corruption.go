package check

import (
	"errors"
	"regexp"
	"strings"

	"barnabas/core/env"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// Corruption checks how brokers report corruption. A broker takes corrupt offsets offline, and a
// follower then replicates them again. So a broker that corrupts its own files, or takes intact ones
// for corrupt, may lose no record in a cluster and violate no other invariant. Each report of
// corruption therefore needs a fault on that disk.
type Corruption struct{ env *Env }

// CheckLogLine checks a line of the broker's log. Recovery also reports a corrupt commit that it
// repairs from redundant data.
func (c *Corruption) CheckLogLine(b *view.Broker, line string) {
	switch {
	case !strings.HasPrefix(line, "DAMAGED:"), b.MayHaveLostBytes():
	case b.RecoverablyCorrupted && !strings.HasPrefix(line, "DAMAGED: offsets"):
	default:
		c.env.reportf("FalseCorruption", "broker %d reports corruption that no fault explains: %s",
			violation.Node(b.ID), line)
	}
}

// corruptionLocation matches what an error about corruption must name: the file, or the offset
// range of a log that is known to be corrupt. The last of several starts may instead have hit an
// error on the directory itself.
var corruptionLocation = regexp.MustCompile(`offsets \d+ to \d+ of|journal-[^ ]*(segment|checkpoint)|checkpoint|\.log\b|\.index\b|\.timeindex\b|meta\.properties|repair-blocks|durable-commit|\.kafka_cleanshutdown|\.lock\b|(list|sync folder) \S+:`)

// CheckFailedStarts checks the last error of a broker that no longer starts on its corrupt disk. It
// must start if all its data is recoverable.
func (c *Corruption) CheckFailedStarts(b *view.Broker, reason error) {
	if b.Corrupted {
		c.checkNamesLocation(b, reason)
	} else {
		c.env.reportf("RefusedRecoverable", "broker %d no longer starts, although only redundant or rebuildable data is corrupt: %v",
			violation.Node(b.ID), reason)
	}
}

// CheckRefusal checks the error of a node that refuses to start in a damaged directory.
func (c *Corruption) CheckRefusal(b *view.Broker, refusal error) {
	switch d := c.env.Rewound.Damage; {
	case !d.MayRefuse || d.IsReplaced:
		c.env.reportf("RefusedRecoverable", "broker %d does not start, although it can do without the damaged file: %v",
			violation.Node(b.ID), refusal)
	case !strings.Contains(refusal.Error(), "empty directory"):
		c.env.reportf("RefusalNamesPlace", "broker %d does not start, and does not say what to do: %v",
			violation.Node(b.ID), refusal)
	default:
		c.checkNamesLocation(b, refusal)
	}
}

// checkNamesLocation checks that the error tells the operator where the corruption is, unless the
// last start failed on a full or read-only disk, or on a port in use.
func (c *Corruption) checkNamesLocation(b *view.Broker, reason error) {
	hasOtherCause := errors.Is(reason, env.ErrReadOnly) || errors.Is(reason, env.ErrNoSpace) || errors.Is(reason, env.ErrAddressInUse)
	if !hasOtherCause && !corruptionLocation.MatchString(reason.Error()) {
		c.env.reportf("RefusalNamesPlace", "broker %d failed without naming the corrupt location: %v",
			violation.Node(b.ID), reason)
	}
}
