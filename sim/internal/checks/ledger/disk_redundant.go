package ledger

import "barnabas/sim/internal/checks/diskformat"

// Range is a byte range of a file.
type Range struct {
	File     string
	From, To int
}

// RedundantRanges returns the redundant parts of the commits that recovery would replay: each
// commit's header and table, and the copy of that table in the next commit. Corrupting any one of
// them loses nothing.
func RedundantRanges(image Image) (all []Range) {
	j := newJournalReader(image)
	if j.read() != nil {
		return nil
	}
	for i := 0; i+1 < len(j.commits); i++ {
		c, next := &j.commits[i], &j.commits[i+1]
		if next.Segment != c.Segment || next.Sequence != c.Sequence+1 || next.DurableSequence < c.Sequence || c.TableBytes == 0 {
			continue
		}
		file := diskformat.SegmentName(c.Segment)
		table, copied := c.Position+commitHeaderBytes+c.PayloadBytes, next.Position+commitHeaderBytes+next.PayloadBytes+next.TableBytes
		all = append(all, Range{file, c.Position, c.Position + commitHeaderBytes}, Range{file, table, table + c.TableBytes}, Range{file, copied, copied + c.TableBytes})
	}
	return all
}
