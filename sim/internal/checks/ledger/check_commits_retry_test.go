package ledger

import (
	"encoding/binary"
	"testing"
)

func TestRetriedCommitIsSyncedByItsSecondWrite(t *testing.T) {
	for _, succeeds := range []bool{true, false} {
		var c CommitTracker
		write := func(number, sequence uint64) string {
			p := make([]byte, commitHeaderBytes)
			copy(p, "JCMT")
			binary.BigEndian.PutUint64(p[32:], sequence)
			binary.BigEndian.PutUint64(p[80:], sequence-1)
			return c.BeginWrite(number, "journal-1.segment", p)
		}
		write(1, 1)
		write(2, 1)
		if succeeds {
			c.EndWrite(2, true)
		}
		if early := write(3, 2); (early == "") != succeeds {
			t.Errorf("after a retry (successful: %t): got the violation %q", succeeds, early)
		}
	}
}
