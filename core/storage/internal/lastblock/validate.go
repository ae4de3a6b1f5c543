package lastblock

import (
	"bytes"
	"errors"
	"fmt"
)

// Ends describes where a log's files end.
type Ends struct {
	Written, Synced uint32 // the positions of the file end and the synced end; 0 after their file was deleted
	HasUnsynced     bool   // the file end is beyond the synced end
	IsSyncedClosed  bool   // a segment starts at the synced end, so no write continues in that block
}

// Validate returns an error if the block does not fit the log's files, or if a write could destroy
// synced bytes of which there is no copy (rule J10).
func (b *Block) Validate(e Ends) error {
	hasCopies := len(b.written) > 0 && len(b.synced) > 0
	lacksCopy := len(b.synced) < Length(e.Synced) && !e.IsSyncedClosed
	switch {
	case e.Written > 0 && len(b.written) > 0 && len(b.written) != Length(e.Written):
		return fmt.Errorf("written copy: got %d bytes, want %d", len(b.written), Length(e.Written))
	case e.Synced > 0 && len(b.synced) > 0 && !b.HasSynced(e.Synced):
		return fmt.Errorf("synced copy: got %d bytes, want %d", len(b.synced), Length(e.Synced))
	case hasCopies && !e.HasUnsynced && !bytes.Equal(b.written, b.synced):
		return errors.New("the written copy differs from the synced one, although all writes are synced")
	case lacksCopy && e.HasUnsynced:
		return errors.New("the block at the synced end was rewritten without a copy")
	case lacksCopy && !b.AwaitsCheckpoint() && !b.isReleased:
		return errors.New("the block at the synced end has no copy, but writeback may rewrite it")
	}
	return nil
}
