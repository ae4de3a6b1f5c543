package ledger

import "fmt"

// Range is a part of a file.
type Range struct {
	File     string
	From, To int
}

// Twice returns the parts of the journal that say what stands elsewhere too, of the commits that a start would redo: a commit's header and
// its table, whose copy is in the next commit, and that copy. Damage to one of them takes nothing.
func Twice(image Image) (all []Range) {
	j := &journalReader{image: image, segments: make(map[uint32][]byte), logs: make(map[uint64]*Log), taken: make(map[uint64]moment)}
	if j.read() != nil {
		return nil
	}
	for i := 0; i+1 < len(j.passed); i++ {
		c, next := &j.passed[i], &j.passed[i+1]
		if next.segment != c.segment || next.sequence != c.sequence+1 || next.durable < c.sequence || c.table == 0 {
			continue
		}
		file := fmt.Sprintf("journal-%010d.segment", c.segment)
		table, copied := c.at+commitHeader+c.payload, next.at+commitHeader+next.payload+next.table
		all = append(all, Range{file, c.at, c.at + commitHeader}, Range{file, table, table + c.table}, Range{file, copied, copied + c.table})
	}
	return all
}
