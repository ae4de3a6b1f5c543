//go:build e2e

package e2e

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

const firstJournalSegment = "journal-0000000001.segment"

// ordersLog is the first segment of the topic that the tests write to.
const ordersLog = "orders-0/00000000000000000000.log"

// populatedDataDir returns a data directory with this history: 30 records in small segments, a
// clean shutdown, 5 more records, and then a clean shutdown or a kill.
func populatedDataDir(t *testing.T, kill bool) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	b := startBroker(t, dir, "--set", smallJournal)
	createTopic(t, b, "orders", 1, 1, "internal.segment.bytes=500")
	produceRecords(t, b, "orders", 30)
	b.stop(t)
	b = startBroker(t, dir, "--set", smallJournal)
	produceRecords(t, b, "orders", 5, kgo.ProducerBatchCompression(kgo.NoCompression()))
	if kill {
		b.Kill()
	} else {
		b.stop(t)
	}
	return dir
}

// editFile rewrites a file with the result of change.
func editFile(t *testing.T, path string, change func([]byte) []byte) {
	t.Helper()
	p, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, change(p), 0o600)
	}
	must(t, err)
}

// snapshotDir returns the names, modes, sizes, modification times and checksums of everything below
// dir.
func snapshotDir(t *testing.T, dir string) string {
	t.Helper()
	var text strings.Builder
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Lstat(path)
		if err != nil {
			return err
		}
		fmt.Fprintf(&text, "%s %v %d %d", path, info.Mode(), info.Size(), info.ModTime().UnixNano())
		if info.Mode().IsRegular() {
			p, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			fmt.Fprintf(&text, " %08x", crc32.ChecksumIEEE(p))
		}
		text.WriteByte('\n')
		return nil
	})
	must(t, err)
	return text.String()
}

// runReadOnly runs a command that must not modify dir, and returns its output and exit code.
func runReadOnly(t *testing.T, dir string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	before := snapshotDir(t, dir)
	stdout, stderr, code = runCLI(t, args...)
	if after := snapshotDir(t, dir); after != before {
		t.Errorf("%v modified the directory:\n%s\nnow\n%s", args, before, after)
	}
	return stdout, stderr, code
}

// TestRealDoctor checks the doctor's report on healthy and corrupt data directories, and that it
// modifies nothing.
func TestRealDoctor(t *testing.T) {
	t.Parallel()
	const anyLine = `(.*\n)*`
	for _, c := range []struct {
		name    string
		kill    bool
		corrupt func(t *testing.T, dir string)
		args    string
		code    int
		want    []string // regular expressions that the output must match
		last    string   // the verdict
	}{
		{
			name: "clean stop", args: "--deep", code: 0,
			want: []string{
				`lock        is free\n`, `identity    version [12]  cluster \S{22}  node 1  directory \S{22}  is a directory `,
				`newest yes\n`, `newest no\n`, `journal     after a clean stop  commits to redo [12]  bytes to redo \d+  unfinished tail no`,
				`log         name orders-0  number 2  start 0  end 35  bytes \d+  segments \d+  only in the journal 0\n`,
				`batches     good \d+  bytes \d+\n`,
			},
			last: `replay [12] commits \(\d+ bytes\) after a clean stop, and serve everything`,
		},
		{
			name: "kill", kill: true, args: "--deep", code: 0,
			want: []string{`journal     after a crash  commits to redo \d+`, `name orders-0  number 2  start 0  end 35  bytes \d+  segments \d+  only in the journal [1-9]`},
			last: `replay \d+ commits \(\d+ bytes\) after a crash, and serve everything`,
		},
		{
			name: "damaged commit", kill: true, code: 6,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, firstJournalSegment), func(p []byte) []byte {
					p[bytes.LastIndex(p, []byte("orders 0003"))] ^= 1
					return p
				})
			},
			want: []string{`commit      DAMAGED: .*` + firstJournalSegment + `, position \d+: commit \d+ was durable and is corrupt\n`, `doubt       log orders-0  base 33  last 33  DAMAGED: `},
			last: `replay \d+ commits .* after a crash, and serve everything except the corrupt data: 1 offset ranges offline`,
		},
		{
			name: "damaged metadata commit", kill: true, code: 6,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, firstJournalSegment), func(p []byte) []byte {
					p[bytes.LastIndex(p, []byte("metadata.version"))] ^= 1
					return p
				})
			},
			want: []string{`name orders-0  number 2 .* only in the journal [1-9]`, `doubt       log __cluster_metadata-0 `},
			last: `.*metadata.*`,
		},
		{
			name: "damaged segment", args: "--deep", code: 6,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, ordersLog), func(p []byte) []byte { p[70] ^= 1; return p })
			},
			want: []string{`doubt       log orders-0  base 0  last 0  DAMAGED: .*` + ordersLog + `, position 0: record batch has a CRC-32C mismatch`},
			last: `replay [12] commits .* everything except the corrupt data: 1 offset ranges offline`,
		},
		{
			name: "missing segment", code: 6,
			corrupt: func(t *testing.T, dir string) { must(t, os.Remove(filepath.Join(dir, ordersLog))) },
			want:    []string{`segment     file ` + ordersLog + `  base 0  last \d+  DAMAGED: the file is missing`},
			last:    `.* everything except the corrupt data: 1 segment files missing or of the wrong size.*`,
		},
		{
			name: "short segment", code: 6,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, ordersLog), func(p []byte) []byte { return p[:len(p)-1] })
			},
			want: []string{`segment     file ` + ordersLog + `  base 0  last \d+  DAMAGED: file size: got \d+ bytes, want at least \d+`},
			last: `.* 1 segment files missing or of the wrong size.*`,
		},
		{
			name: "lost checkpoint", code: 0,
			corrupt: func(t *testing.T, dir string) {
				for _, name := range []string{"journal-0.checkpoint", "journal-1.checkpoint"} {
					if p := readFile(filepath.Join(dir, name)); binary.BigEndian.Uint64([]byte(p[16:]))%2 == 0 {
						editFile(t, filepath.Join(dir, name), func(p []byte) []byte { p[100] ^= 1; return p })
					}
				}
			},
			want: []string{
				`checkpoint  name journal-0.checkpoint  is not whole \(the checkpoint fails its checksum or is truncated\)\n`,
				`fallback    is journal-0.checkpoint is invalid: .*; recovering from journal-1.checkpoint \(checkpoint \d+\) and`,
			},
			last: `replay \d+ commits \(\d+ bytes\) after a clean stop, and serve everything`,
		},
		{
			name: "strangers", code: 0,
			corrupt: func(t *testing.T, dir string) {
				must(t, os.MkdirAll(filepath.Join(dir, "lost-7", "below"), 0o700))
				for _, name := range []string{"note", "orders-0/note", "quarantine-commit-00000000000000000007"} {
					must(t, os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600))
				}
			},
			want: []string{`stranger    folder lost-7\nstranger    file note\n`, `stranger    file orders-0/note\n`, `quarantine  file quarantine-commit-00000000000000000007`},
			last: `replay [12] commits .*, and serve everything`,
		},
		{
			name: "another node", code: 0,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, "meta.properties"), func(p []byte) []byte {
					return bytes.Replace(p, []byte("node.id=1"), []byte("node.id=7"), 1)
				})
			},
			last: `replay [12] commits .*, and serve everything`,
		},
		{
			name: "newer format", code: 6,
			corrupt: func(t *testing.T, dir string) {
				editFile(t, filepath.Join(dir, "meta.properties"), func(p []byte) []byte {
					return regexp.MustCompile("version=[12]").ReplaceAll(p, []byte("version=9"))
				})
			},
			want: []string{`is an unknown version\n`},
			last: `fail: .*meta\.properties: unsupported version 9: use a newer version with this directory\. If the file is corrupt, .*`,
		},
		{
			name: "journal lost", code: 6,
			corrupt: func(t *testing.T, dir string) { must(t, os.Remove(filepath.Join(dir, firstJournalSegment))) },
			last:    `fail: .*files were removed from the directory.*|fail: .*does not continue this journal.*`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := populatedDataDir(t, c.kill)
			if c.corrupt != nil {
				c.corrupt(t, dir)
			}
			out, stderr, code := runReadOnly(t, dir, append([]string{"doctor", "--data", dir}, strings.Fields(c.args)...)...)
			if code != c.code || stderr != "" {
				t.Errorf("exit %d, want %d; stderr %q\n%s", code, c.code, stderr, out)
			}
			for _, want := range append(c.want, `\A`+anyLine+`verdict     a start would: (`+c.last+`)\n\z`) {
				if !regexp.MustCompile(want).MatchString(out) {
					t.Errorf("no match for %s in\n%s", want, out)
				}
			}
		})
	}
}

// A data directory that is in use is not reported as corrupt, although a second broker could not
// start on it.
func TestRealDoctorKnowsTheFilesOfEmptyLogs(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	b := startBroker(t, dir, "--set", smallJournal)
	createTopic(t, b, "orders", 1, 1)
	b.stop(t)
	_, err := os.Stat(filepath.Join(dir, ordersLog))
	must(t, err)
	if stdout, stderr, code := runCLI(t, "doctor", "--data", dir); code != exitOK || strings.Contains(stdout, "stranger") {
		t.Errorf("exit %d\n%s%s", code, stdout, stderr)
	}
}

func TestRealDoctorBesideBroker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startBroker(t, dir)
	for _, output := range []string{"table", "json"} {
		p := startCLI(t, "doctor", "--data", dir, "--output", output)
		code, out := p.waitExit(t), p.stdout()
		if code != 6 || !strings.Contains(out, "in use: process ") || strings.Contains(strings.ToLower(out), "damaged") ||
			strings.Contains(strings.ToLower(out), "corrupt") {
			t.Errorf("exit %d:\n%s", code, out)
		}
	}
}

// TestRealDoctorOfOtherDirectories runs the doctor on an empty, an in-use and a missing directory.
func TestRealDoctorOfOtherDirectories(t *testing.T) {
	t.Parallel()
	empty, used := t.TempDir(), filepath.Join(t.TempDir(), "data")
	out, _, code := runReadOnly(t, empty, "doctor", "--data", empty)
	if code != 0 || !strings.HasSuffix(out, "verdict     a start would: initialize a new data directory\n") {
		t.Errorf("exit %d:\n%s", code, out)
	}
	b := startBroker(t, used)
	p := startCLI(t, "doctor", "--data", used, "--output", "json")
	want := fmt.Sprintf("process %d: locked by another process", b.Cmd.Process.Pid)
	if code := p.waitExit(t); code != 6 || strings.Count(p.stdout(), want) < 2 || !strings.Contains(p.stdout(), `{"item":"verdict","a_start_would":"fail: `) {
		t.Errorf("exit %d, no %q:\n%s", code, want, p.stdout())
	}
	checkProduceOffset(t, b, createDefaultTopic(t, b), 0)
	p = startCLI(t, "doctor", "--data", filepath.Join(empty, "absent"))
	if code := p.waitExit(t); code != 1 || !strings.Contains(p.stderr(), "specify the data directory with --data") {
		t.Errorf("exit %d: %s", code, p.stderr())
	}
}
