package journal

import "barnabas/core/assert"

// Journal formats. A new journal has the first format. Entry kinds that were added later have their
// own formats: a checkpoint records the format before the first such entry is appended, and older
// versions reject that checkpoint. A directory that never used a kind therefore stays readable by
// versions that do not know it. Nothing else differs, and segment headers always have the first
// format.
//
// features holds the known required-feature bits. There are none yet.
const (
	formatBase     = 1
	formatReplaced = 2
	formatFiled    = 3
	formatWritten  = 4
	formatTiered   = 5
	formatNewest   = formatTiered
	featuresKnown  = 0
)

// formatOf returns the first format that supports the kind.
func formatOf(k Kind) uint16 {
	switch k {
	case Replaced:
		return formatReplaced
	case Filed:
		return formatFiled
	case Written, Synced:
		return formatWritten
	case Evicted, Bootstrapped:
		return formatTiered
	default:
		return formatBase
	}
}

// Allow makes the next checkpoint record a format that supports the kind.
func (j *Journal) Allow(k Kind) { j.format = max(j.format, formatOf(k)) }

// Allows reports whether a durable checkpoint's format supports the kind. Only then may such an
// entry be appended.
func (j *Journal) Allows(k Kind) bool { return j.lastCheckpoint.format >= formatOf(k) }

// checkKind asserts that the format allows an appended entry.
func (j *Journal) checkKind(k Kind) {
	assert.That(formatOf(k) == formatBase || j.Allows(k),
		"a durable checkpoint allows the entry's kind before it is appended")
}

// replayEntry replays an entry. It raises the journal's format to the one that the entry needs,
// because recovery may have started at a checkpoint from before the upgrade.
func (c *recovery) replayEntry(e Entry, after Moment, at Location, payload []byte) error {
	c.j.Allow(e.Kind)
	return c.redo.Entry(e, after, at, payload)
}
