package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// A corruption changes one file's bytes at a position. It returns nil if it does not apply there.
// One that leaves the bytes unchanged makes the block unreadable instead.
type corruption struct {
	name  string
	apply func(c *corruptionCampaign, path string, p []byte, at int) []byte
}

var corruptions = []corruption{
	{"bit flip", func(_ *corruptionCampaign, _ string, p []byte, at int) []byte {
		p[at] ^= 1 << (at % 8)
		return p
	}},
	{"zeroed sector", func(_ *corruptionCampaign, _ string, p []byte, at int) []byte {
		clear(p[at&^511 : min(at&^511+512, len(p))])
		return p
	}},
	{"zeroed block", func(_ *corruptionCampaign, _ string, p []byte, at int) []byte {
		clear(p[at&^4095 : min(at&^4095+4096, len(p))])
		return p
	}},
	{"truncation", func(_ *corruptionCampaign, _ string, p []byte, at int) []byte { return p[:at] }},
	{"older version", func(c *corruptionCampaign, path string, _ []byte, _ int) []byte { return c.older[path] }},
	{"unreadable block", nil},
	{"misdirected block", func(c *corruptionCampaign, path string, p []byte, at int) []byte {
		from := slices.Index(c.paths, path) + 1
		other := c.bytes[c.paths[from%len(c.paths)]] // from another file
		if len(p) > 3*env.BlockBytes {
			other = p // or from the same file
		}
		block := make([]byte, env.BlockBytes)
		copy(block, other[(at+2*env.BlockBytes)%max(len(other), 1)&^(env.BlockBytes-1):])
		copy(p[at&^4095:], block)
		return p
	}},
}

// corruptionCampaign corrupts copies of a stopped machine, each in a different way.
type corruptionCampaign struct {
	machine  *simdisk.Machine
	options  Options
	want     directoryState
	clean    bool
	paths    []string
	bytes    map[string][]byte
	older    map[string][]byte
	table    map[string]map[string]*[outcomeCount]int // outcome counts by structure and corruption
	failures []string
}

// The outcomes of a corruption.
const (
	harmless      = iota // everything is served unchanged
	partlyOffline        // some offsets are offline, and the rest is served
	openRejected         // Open fails and names the file
	outcomeCount
)

// newCorruptionCampaign returns a machine whose directory has every kind of file, as left by a
// clean shutdown or a crash.
func newCorruptionCampaign(t *testing.T, clean bool) *corruptionCampaign {
	t.Helper()
	p := newModelHarness(3, simdisk.PosixMin)
	c := &corruptionCampaign{options: p.options, clean: clean, bytes: map[string][]byte{}, older: map[string][]byte{}, table: map[string]map[string]*[outcomeCount]int{}}
	err := p.startAndRun(func(t *task.Task) error {
		if err := setUpFullJournalSegment(p, t); err != nil {
			return err
		}
		p.vote("one", 3)
		if err := p.checkpoints(t); err != nil {
			return err
		}
		for i := range 8 {
			if err := p.append(t, p.log(1+LogNumber(i%2)), 2, 2500, 7); err != nil {
				return err
			}
			if err := p.sleep(t, time.Millisecond); err != nil {
				return err
			}
			if i == 4 {
				for _, path := range p.machine.Files() {
					c.older[path], _ = p.machine.Bytes(path)
				}
				if err := p.checkpoint(t); err != nil {
					return err
				}
			}
		}
		if clean {
			return p.directory.Close(t)
		}
		return p.sleep(t, 15*time.Millisecond) // wait for the witness commit
	})
	if err != nil {
		t.Fatal(err)
	}
	p.crash(simdisk.PowerLoss)
	c.machine, c.want = p.machine, p.history[len(p.history)-1]
	for _, path := range c.machine.Files() {
		if p, ok := c.machine.Bytes(path); ok && len(p) > 0 {
			c.paths = append(c.paths, path)
			c.bytes[path] = p
		}
	}
	return c
}

// structureAt names the structure at a position of the file.
func structureAt(path string, p []byte, at int) string {
	switch class := simdisk.Class(path); class {
	case "journal-#.segment":
		if binary.BigEndian.Uint64(p[16:]) == 0 {
			return "spare"
		}
		if at < env.BlockBytes {
			return "journal segment header"
		}
		return partOfCommit(p, at)
	default:
		return class
	}
}

// partOfCommit names the part of a commit that contains the position.
func partOfCommit(p []byte, at int) string {
	for begin := env.BlockBytes; begin+128 <= len(p); {
		if string(p[begin:begin+4]) != "JCMT" {
			break
		}
		number := func(at int) int { return int(binary.BigEndian.Uint32(p[begin+at:])) }
		end := begin
		for _, part := range []struct {
			name  string
			bytes int
		}{{"commit header", 128}, {"commit payload", number(60)}, {"commit table", number(64)}, {"copy of a table", number(68)}} {
			if end += part.bytes; at < end {
				return part.name
			}
		}
		if begin += number(56); at < begin {
			return "padding of a commit"
		}
	}
	return "behind the commits"
}

// try corrupts a copy of the machine and checks the outcome.
func (c *corruptionCampaign) try(path string, at int, d corruption) {
	before := c.bytes[path]
	var after []byte
	if d.apply != nil {
		if after = d.apply(c, path, slices.Clone(before), at); after == nil || string(after) == string(before) {
			return
		}
	}
	left := c.machine.Clone()
	p := newModelHarnessOn(left, 9, c.options)
	defer p.kernel.End()
	if d.apply == nil {
		if !left.Unreadable(simdisk.Target{Path: path, Block: at / env.BlockBytes}) {
			return
		}
	} else {
		left.Rewrite(path, func([]byte) []byte { return after })
	}
	outcome, err := c.openAndCheck(p)
	part := structureAt(path, before, at)
	if c.table[part] == nil {
		c.table[part] = map[string]*[outcomeCount]int{}
	}
	if c.table[part][d.name] == nil {
		c.table[part][d.name] = &[outcomeCount]int{}
	}
	if err != nil {
		c.failures = append(c.failures, fmt.Sprintf("%s at %d of %s (%s): %v", d.name, at, path, part, err))
		return
	}
	c.table[part][d.name][outcome]++
}

// openAndCheck opens the directory, reads every batch, and runs every lookup.
func (c *corruptionCampaign) openAndCheck(p *modelHarness) (int, error) {
	var found directoryState
	err := p.startAndRun(func(t *task.Task) (err error) {
		if found, err = p.observe(t); err != nil {
			return err
		}
		p.adopt(found)
		return p.verifyTimestamps(t)
	})
	if err != nil && p.directory == nil {
		return openRejected, checkNamesFile(err)
	}
	if err != nil {
		return 0, err
	}
	if !found.matches(&c.want) {
		return 0, fmt.Errorf("silent corruption: got\n%vwant\n%vlogged %q", found, c.want, p.logLines)
	}
	doubted := 0
	for _, l := range found.logs {
		doubted += len(l.corrupt)
		for _, d := range l.corrupt {
			if err := c.checkRejected(p, l, d); err != nil {
				return 0, err
			}
		}
	}
	if doubted > 0 {
		return partlyOffline, nil
	}
	return harmless, nil
}

// checkRejected checks that a read of a corrupt range fails with all the details that an operator
// needs.
func (c *corruptionCampaign) checkRejected(p *modelHarness, l logState, d [2]record.Offset) error {
	err := p.log(l.number).Read(&Slice{}, d[0], l.end, 1<<20, true)
	if !errors.Is(err, protocol.ErrKafkaStorageError) {
		return fmt.Errorf("unexpected error reading a corrupt range: %w", err)
	}
	for _, want := range []string{l.name, fmt.Sprintf("offsets %d to %d", d[0], d[1]-1), "0000"} {
		if !strings.Contains(err.Error(), want) {
			return fmt.Errorf("%w: does not mention %q", err, want)
		}
	}
	return nil
}

// checkNamesFile checks that an error names a file.
func checkNamesFile(err error) error {
	for _, file := range []string{"journal", "meta.properties", "partition.metadata", ".log", ".kafka_cleanshutdown", "by Apache Kafka"} {
		if strings.Contains(err.Error(), file) {
			return nil
		}
	}
	return fmt.Errorf("Open failed without naming a file: %w", err)
}

// TestDamageIsNeverServedNorDroppedInSilence applies every kind of corruption to every on-disk
// structure.
func TestDamageIsNeverServedNorDroppedInSilence(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: every corruption of every on-disk structure")
	}
	for _, clean := range sample.Every(t, 2, []bool{true, false}) {
		t.Run(map[bool]string{true: "after a clean stop", false: "after a crash"}[clean], func(t *testing.T) {
			t.Parallel()
			c := newCorruptionCampaign(t, clean)
			for _, path := range c.paths {
				for at := range c.positions(path) {
					for i, d := range corruptions {
						if (i+at)%samplingInterval(7) == 0 {
							c.try(path, at, d)
						}
					}
				}
			}
			c.report(t)
		})
	}
}

// positions yields a few positions in each structure of the file.
func (c *corruptionCampaign) positions(path string) map[int]bool {
	p := c.bytes[path]
	places := map[int]bool{}
	last, count := "", map[string]int{}
	for at := 0; at < len(p); at += 37 {
		if part := structureAt(path, p, at); part != last || len(p) < 600 {
			last = part
			if count[part]++; count[part] <= 6 {
				places[at] = true
				places[min(at+100, len(p)-1)] = true
			}
		}
	}
	for at := 5; at < len(p); at += max(len(p)/8, 1) {
		places[at] = true
	}
	return places
}

func (c *corruptionCampaign) report(t *testing.T) {
	tries := 0
	var parts []string
	for part := range c.table {
		parts = append(parts, part)
	}
	slices.Sort(parts)
	for _, part := range parts {
		for _, d := range corruptions {
			if n := c.table[part][d.name]; n != nil {
				t.Logf("%-28s %-18s harmless %4d, offline %4d, refused %4d", part, d.name, n[harmless], n[partlyOffline], n[openRejected])
				tries += n[harmless] + n[partlyOffline] + n[openRejected]
				if part == "journal-#.checkpoint" && n[partlyOffline]+n[openRejected] > 0 {
					t.Errorf("%s of one checkpoint was not recovered from the other", d.name)
				}
			}
		}
	}
	t.Logf("%d tries, %d wrong", tries, len(c.failures))
	for _, s := range c.failures[:min(len(c.failures), 25)] {
		t.Errorf("%.2000s", s)
	}
}
