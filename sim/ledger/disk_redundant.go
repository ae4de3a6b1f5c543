package ledger

import "fmt"

// Range is a byte range of a file.
type Range struct {
	File     string
	From, To int
}

// RedundantRanges returns the redundant parts of the commits that recovery would replay: each
// commit's header and table, and the copy of that table in the next commit. Corrupting any one of
// them loses nothing.
func RedundantRanges(image Image) (all []Range) {
	j := &journalReader{image: image, segments: make(map[uint32][]byte), logs: make(map[uint64]*Log), checkpointedUpTo: make(map[uint64]journalPosition)}
	if j.read() != nil {
		return nil
	}
	for i := 0; i+1 < len(j.commits); i++ {
		c, next := &j.commits[i], &j.commits[i+1]
		if next.segment != c.segment || next.sequence != c.sequence+1 || next.durableSequence < c.sequence || c.tableBytes == 0 {
			continue
		}
		file := fmt.Sprintf("journal-%010d.segment", c.segment)
		table, copied := c.position+commitHeaderBytes+c.payloadBytes, next.position+commitHeaderBytes+next.payloadBytes+next.tableBytes
		all = append(all, Range{file, c.position, c.position + commitHeaderBytes}, Range{file, table, table + c.tableBytes}, Range{file, copied, copied + c.tableBytes})
	}
	return all
}
