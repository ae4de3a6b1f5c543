package start

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"

	"barnabas/core/env"
	"barnabas/net/textfile"
)

// After a move by copy, the original cannot tell that its node has continued elsewhere. A start on it
// would lack the newer records, and reuse their offsets without a recovery.

// isSuperseded reports whether successor is a directory of the same node as dir, and has had a start
// or a recovery since dir had its last one. Each of those writes env.LocationFile.
//
// A copy of successor has the same location, whatever times it has preserved. The broker recognizes
// such a copy itself (rule S64), so it does not count.
func isSuperseded(dir, successor string) bool {
	own, isKnown := readLastStart(dir)
	other, isOtherKnown := readLastStart(successor)
	isSameNode := isKnown && isOtherKnown && own.identity == other.identity
	return isSameNode && !bytes.Equal(own.location, other.location) && own.file.ModTime().Before(other.file.ModTime())
}

// lastStart is what a data directory shows of its last start.
type lastStart struct {
	identity string      // the cluster and node IDs in meta.properties, whose version differs after a crash
	location []byte      // the contents of env.LocationFile
	file     os.FileInfo // of env.LocationFile
}

// readLastStart takes the first broker of a directory that was started with --brokers.
func readLastStart(dir string) (s lastStart, isKnown bool) {
	if cluster, err := ReadClusterDir(dir); err == nil {
		dir = cluster.BrokerDir(1)
	}
	meta, err := textfile.ReadBytes(filepath.Join(dir, "meta.properties"), textfile.MaxBytes)
	if err != nil {
		return s, false
	}
	for line := range strings.Lines(string(meta)) {
		if strings.HasPrefix(line, "cluster.id=") || strings.HasPrefix(line, "node.id=") {
			s.identity += line
		}
	}
	path := filepath.Join(dir, env.LocationFile)
	if s.location, err = textfile.ReadBytes(path, textfile.MaxBytes); err != nil {
		return s, false
	}
	s.file, err = os.Stat(path)
	return s, err == nil
}
