//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestRealDumpLog dumps every file left by a stopped and by a killed broker. No file may be unknown
// or corrupt, and the directory must not be modified.
func TestRealDumpLog(t *testing.T) {
	t.Parallel()
	for _, kill := range []bool{false, true} {
		dir := populatedDataDir(t, kill)
		before := snapshotDir(t, dir)
		all, asJSON := make(map[string]string), []string{"dump-log", "--entries", "--records", "--output", "json"}
		err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || entry.Name() == ".lock" {
				return err
			}
			out, stderr, code := runCLI(t, "dump-log", path, "--entries", "--records")
			if code != 0 || stderr != "" || !strings.HasSuffix(out, "  damaged 0\n") {
				t.Errorf("%s: exit %d, stderr %q\n%s", path, code, stderr, out)
			}
			name, _ := filepath.Rel(dir, path)
			all[name], asJSON = out, append(asJSON, path)
			return nil
		})
		must(t, err)
		for line := range strings.Lines(requireCLI(t, exitOK, "", asJSON...)) {
			if !json.Valid([]byte(line)) {
				t.Errorf("no JSON: %s", line)
			}
		}
		for name, wants := range map[string][]string{
			firstJournalSegment: {
				`header      format 1  features 0  number 1  bytes 2097152  journal \S{22}  directory \S{22}\n`,
				`commit      position 4096  sequence 1  generation 1  bytes 4096  payload 0  table \d+  copied 0  durable 0  hash [0-9a-f]{16}  previous 0{16}  flags none  checksums good\n`,
				`  entry     kind setting  durability fsync\n`,
				`  entry     kind create  log 2  name orders-0  topic \S{22}\n`,
				`  entry     kind append  log 2  base 0  last 0  epoch 0  at \d+  bytes \d+  begins segment yes  producer \d+  producer epoch 0  first sequence 0  max timestamp 1700000000000\n`,
				`flags closing  checksums good\n`, `unused      position \d+  bytes \d+  is zeros\n`,
			},
			"journal-0.checkpoint": {
				`header      number \d+  generation \d  sequence \d+  hash`, `state       last log \d+  broker epoch \d+  durability fsync`,
				`log         number 2  name orders-0  topic \S{22}  start 0  end \d+  saved \d+`, `  segment   base 0  end \d+  bytes \d+  sealed yes  file yes`,
			},
			ordersLog: {
				`batch       base 0  last 0  position 0  bytes \d+  epoch 0  records 1  codec snappy  crc [0-9a-f]{8}  valid yes  base timestamp 1700000000000  max timestamp 1700000000000  producer \d+  producer epoch 0  sequence 0  kind data\n`,
			},
			"orders-0/partition.metadata":             {`topic       id \S{22}\n`},
			"orders-0/00000000000000000000.timeindex": {`entry       timestamp 17000000\d+  last \d+\n`},
			"meta.properties":                         {`properties  version [12]  cluster \S{22}  node 1`},
			"__cluster_metadata-0/00000000000000000000.log": {
				`  record    offset 0  timestamp \d+  control LeaderChangeMessage  value \{Version:0 LeaderId:1`,
				`metadata TopicRecord  version 0  value \{Name:orders TopicId:\S{22}\}\n`,
			},
		} {
			for _, want := range wants {
				if !regexp.MustCompile(want).MatchString(all[name]) {
					t.Errorf("%s: no match for %s in\n%s", name, want, all[name])
				}
			}
		}
		if after := snapshotDir(t, dir); after != before {
			t.Errorf("dump-log modified the directory:\n%s\nnow\n%s", before, after)
		}
	}
}

// TestRealDumpLogOfDamage corrupts one structure at a time, and checks that dump-log reports it and
// its position.
func TestRealDumpLogOfDamage(t *testing.T) {
	t.Parallel()
	dir := populatedDataDir(t, false)
	sealed := strings.TrimSuffix(ordersLog, ".log")
	for _, c := range []struct {
		name string
		at   func(p []byte) int // offset of the byte to corrupt
		want string
	}{
		{firstJournalSegment, func([]byte) int { return 30 }, `header .* DAMAGED: the header block fails its checksum\n`},
		{firstJournalSegment, func([]byte) int { return 4096 + 60 }, `commit      position 4096  sequence 1  DAMAGED: the commit header is missing or corrupt, and commits up to \d+ were durable\ncommit      position 8192  sequence 2 .*checksums good\n`},
		{firstJournalSegment, func(p []byte) int { return bytes.LastIndex(p, []byte("orders 0003")) }, `DAMAGED: payload of commit \d+ fails its checksum, and commits up to \d+ were durable\n`},
		{"journal-0.checkpoint", func([]byte) int { return 120 }, `header      DAMAGED: the checkpoint fails its checksum or is truncated\n`},
		{ordersLog, func([]byte) int { return 40 }, `\Afile .*\ndamage      position 0  bytes \d+  expected 0  DAMAGED: record batch has a CRC-32C mismatch.*\nbatch       base 1  last 1 .*missing from 0\n`},
		{sealed + ".timeindex", func([]byte) int { return 7 }, `entry       timestamp \d+  last \d+  DAMAGED: time index: invalid format: the batch ending at offset`},
		{"orders-0/partition.metadata", func([]byte) int { return 0 }, `topic       DAMAGED: partition\.metadata, line 1`},
		{"meta.properties", func([]byte) int { return 7 }, `properties  DAMAGED: meta\.properties`},
	} {
		path := filepath.Join(dir, c.name)
		before, err := os.ReadFile(path)
		must(t, err)
		editFile(t, path, func(p []byte) []byte {
			p = bytes.Clone(p)
			p[c.at(p)] ^= 0x10
			return p
		})
		out, stderr, code := runCLI(t, "dump-log", path)
		if code != 6 || !strings.Contains(stderr, path+": DAMAGED in 1 places\n") || !regexp.MustCompile(c.want).MatchString(out) {
			t.Errorf("%s: exit %d, stderr %s no match for %s in\n%s", c.name, code, stderr, c.want, out)
		}
		editFile(t, path, func([]byte) []byte { return before })
	}
}
