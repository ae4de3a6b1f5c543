package migrate

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
)

// spill holds the keys that exceed the memory, in a temporary file. It has runs that are sorted by key,
// so it can be read once, one range of keys after another.
type spill struct {
	file *os.File // nil until the first run
	keys int64    // in all runs; a key may be in several
	runs []*bufio.Reader
}

// A row has the key, and then an entry without its key for each cluster.
const (
	digestBytes = len(digest{})
	entryBytes  = 8 + 8 + digestBytes + 1
	rowBytes    = digestBytes + 2*entryBytes
)

// write appends a run. Its entries supersede those of earlier runs.
func (s *spill) write(all map[digest]*latest) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "barnabas-verify-"); err != nil {
			return explainSpill(err)
		}
		_ = os.Remove(s.file.Name()) // so that a kill leaves nothing behind; it fails on Windows
	}
	w := bufio.NewWriter(s.file)
	for _, key := range slices.SortedFunc(maps.Keys(all), func(a, b digest) int { return bytes.Compare(a[:], b[:]) }) {
		row := append(w.AvailableBuffer(), key[:]...)
		_, _ = w.Write(appendEntry(appendEntry(row, all[key].source), all[key].target)) // Flush returns the error
	}
	run := io.NewSectionReader(s.file, s.keys*int64(rowBytes), int64(len(all)*rowBytes))
	s.runs, s.keys = append(s.runs, bufio.NewReader(run)), s.keys+int64(len(all))
	return explainSpill(w.Flush())
}

// readUpTo adds the unread keys to all, up to and including those whose first eight bytes are last.
func (s *spill) readUpTo(last uint64, all map[digest]*latest) error {
	for _, run := range s.runs {
		for {
			row, err := run.Peek(rowBytes)
			if err != nil && (err != io.EOF || len(row) > 0) {
				return explainSpill(err)
			}
			if len(row) == 0 || binary.BigEndian.Uint64(row) > last {
				break
			}
			key := digest(row)
			l := latestOf(all, key)
			if e := parseEntry(key, row[digestBytes:]); e.offset >= 0 {
				l.source = e
			}
			if e := parseEntry(key, row[digestBytes+entryBytes:]); e.offset >= 0 {
				l.target = e
			}
			_, _ = run.Discard(rowBytes) // they are buffered
		}
	}
	return nil
}

func (s *spill) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}

func appendEntry(p []byte, e entry) []byte {
	p = binary.BigEndian.AppendUint64(p, uint64(e.offset))
	p = binary.BigEndian.AppendUint64(p, uint64(e.timestamp))
	p = append(p, e.content[:]...)
	if e.isTombstone {
		return append(p, 1)
	}
	return append(p, 0)
}

func parseEntry(key digest, p []byte) entry {
	return entry{
		offset: int64(binary.BigEndian.Uint64(p)), timestamp: int64(binary.BigEndian.Uint64(p[8:])),
		key: key, content: digest(p[16:]), isTombstone: p[entryBytes-1] == 1,
	}
}

func explainSpill(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot keep the keys in a temporary file: %w; set TMPDIR to a directory with free space", err)
}
