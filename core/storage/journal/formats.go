package journal

import "barnabas/core/assert"

// The formats. A journal is begun with the first. Kinds of entries that came later have formats of their own: a checkpoint says so before
// there is any such entry, and a version that does not know the kind refuses that checkpoint. So a folder in which a kind was never used
// stays readable by versions that do not know it. Nothing else differs, and headers of segments are always of the first format. features
// are the required-feature bits that are known: none yet.
const (
	formatBase     = 1
	formatReplaced = 2
	formatFiled    = 3
	formatWritten  = 4
	formatNewest   = formatWritten
	featuresKnown  = 0
)

// formatOf returns the first format that has the kind.
func formatOf(k Kind) uint16 {
	switch k {
	case Replaced:
		return formatReplaced
	case Filed:
		return formatFiled
	case Written, Synced:
		return formatWritten
	default:
		return formatBase
	}
}

// Allow has the next checkpoint say that the journal may hold entries of the kind.
func (j *Journal) Allow(k Kind) { j.format = max(j.format, formatOf(k)) }

// Allows says whether a durable checkpoint says so: only then such an entry may be appended.
func (j *Journal) Allows(k Kind) bool { return j.lastCheckpoint.format >= formatOf(k) }

// checkKind looks at an entry that is appended.
func (j *Journal) checkKind(k Kind) {
	assert.That(formatOf(k) == formatBase || j.Allows(k),
		"a version that does not know an entry refuses the journal before it meets it")
}

// replayEntry redoes an entry. Where recovery began at the checkpoint before the one that allowed this kind, the journal has its format all
// the same.
func (c *recovery) replayEntry(e Entry, after Moment, at Location, payload []byte) error {
	c.j.Allow(e.Kind)
	return c.redo.Entry(e, after, at, payload)
}
