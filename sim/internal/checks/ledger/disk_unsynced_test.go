package ledger

import (
	"encoding/binary"
	"slices"
	"testing"
)

// Recovery may be killed when it has rewritten a block with zeros in place of a journaled batch.
func TestUnsyncedBatchIsFoundBehindZeros(t *testing.T) {
	const zeros = 100
	batch := buildBatch(1, payload(testValue(1)))
	for _, isTorn := range []bool{false, true} {
		file, want := append(make([]byte, zeros), batch...), []Run{{1, testValue(1), 1}}
		if isTorn {
			file, want = file[:len(file)-1], nil
		}
		l := &Log{Name: "t-0", End: 2, unsyncedBatches: []unsyncedBatch{
			{base: 1, end: 2, position: zeros, size: len(batch), crc: binary.BigEndian.Uint32(batch[17:]), epoch: binary.BigEndian.Uint32(batch[12:])},
		}}
		l.readUnsyncedBatches(fakeDir{"t-0/00000000000000000000.log": file}.image())
		if !slices.Equal(l.Runs, want) {
			t.Errorf("torn %t: got records %v, want %v", isTorn, l.Runs, want)
		}
	}
}
