package diskmodel

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"path"
	"testing"

	"barnabas/sim/internal/checks/diskformat"
	"barnabas/sim/simdisk"
)

func TestARetriedCheckpointIsNew(t *testing.T) {
	known := &checkpoint{Checkpoint: diskformat.Checkpoint{Number: 5, Sequence: 9, State: []byte("a")}}
	for name, c := range map[string]struct {
		written   diskformat.Checkpoint
		isCovered bool
	}{
		"older":                     {diskformat.Checkpoint{Number: 3, Sequence: 2}, true},
		"the same":                  {known.Checkpoint, true},
		"retried with more commits": {diskformat.Checkpoint{Number: 5, Sequence: 10, State: []byte("a")}, false},
		"retried with more state":   {diskformat.Checkpoint{Number: 5, Sequence: 9, State: []byte("ab")}, false},
		"newer":                     {diskformat.Checkpoint{Number: 6, Sequence: 9, State: []byte("a")}, false},
	} {
		if got := known.covers(&c.written); got != c.isCovered {
			t.Errorf("%s: covered: got %t, want %t", name, got, c.isCovered)
		}
	}
}

// checkpointDisk holds the contents of files, as reads see them and as a power loss would leave them.
type checkpointDisk struct{ live, durable map[string][]byte }

func (d checkpointDisk) PeekFiles() []string { return nil }

func (d checkpointDisk) PeekFile(name string, isDurable bool) *io.SectionReader {
	p := d.live[path.Base(name)]
	if isDurable {
		p = d.durable[path.Base(name)]
	}
	return io.NewSectionReader(bytes.NewReader(p), 0, int64(len(p)))
}

func emptyCheckpoint(number uint64) []byte {
	p := make([]byte, diskformat.CheckpointHeaderBytes)
	copy(p, "BARNJCHK")
	binary.BigEndian.PutUint64(p[16:], number)
	binary.BigEndian.PutUint32(p[104:], crc32.Checksum(p[:104], crc32.MakeTable(crc32.Castagnoli)))
	return p
}

func TestTheNewestCheckpointMayBeOverwrittenOnlyIfItIsTorn(t *testing.T) {
	newest, other := diskformat.CheckpointName(0), diskformat.CheckpointName(1)
	for name, c := range map[string]struct {
		liveNewest, durableOther []byte
		isViolation              bool
	}{
		"intact":                  {emptyCheckpoint(4), emptyCheckpoint(3), true},
		"torn":                    {[]byte("torn"), emptyCheckpoint(3), false},
		"torn, and the only copy": {[]byte("torn"), nil, true},
	} {
		disk := checkpointDisk{
			live:    map[string][]byte{newest: c.liveNewest},
			durable: map[string][]byte{newest: emptyCheckpoint(4), other: c.durableOther},
		}
		isReported := false
		m := &Monitor{Options: Options{Disk: disk, Report: func(Breach, string) { isReported = true }}}
		m.checkCheckpointOverwrite(newest, &simdisk.Progress{Memory: emptyCheckpoint(6)})
		if isReported != c.isViolation {
			t.Errorf("%s: reported: got %t, want %t", name, isReported, c.isViolation)
		}
	}
}
