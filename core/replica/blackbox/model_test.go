package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/replicas"
)

// The reference model runs the same scripts, as far as it supports their commands, and each replica
// must match its state.
func TestReferenceModelMatchesTheScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	judged := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var s script
		var m referenceModel
		for line := range strings.SplitSeq(string(text), "\n") {
			command, _, _ := strings.Cut(line, " ")
			if !slices.Contains(modelCommands, command) {
				if slices.Contains(otherCommands, command) {
					break // not supported by the model
				}
				continue // a comment, or a command's output
			}
			came := s.runCommand(line)
			if !m.applyCommand(&s, line) {
				break
			}
			for i, said := range came {
				if command != "state" {
					break
				}
				judged++
				if want := m.state(i); !strings.HasPrefix(said, want) {
					t.Fatalf("%s: after %q the model has %q, and the broker %q", filepath.Base(file), line, want, said)
				}
			}
		}
	}
	t.Logf("%d replica states matched the model", judged)
	if judged < 40 {
		t.Error("too few states were compared")
	}
}

var (
	modelCommands = []string{"cluster", "elect", "isr", "produce", "slow", "fast", "cut", "heal", "crash", "power", "start", "tick", "state"}
	otherCommands = []string{"replicas", "fence", "delete"}
)

// referenceModel is a cluster of modeled replicas.
type referenceModel struct {
	all      []*replicas.Replica
	isDown   map[int]bool
	isSlow   map[int]bool
	isolated map[[2]int]bool
	minISR   int32
}

// applyCommand applies a script command to the model. It returns false for an unsupported command.
func (m *referenceModel) applyCommand(s *script, line string) bool {
	patient := false
	switch s.words[0] {
	case "cluster":
		*m = referenceModel{isDown: make(map[int]bool), isSlow: make(map[int]bool), isolated: make(map[[2]int]bool), minISR: 1}
		if _, err := fmt.Sscanf(line[strings.Index(line, "min="):], "min=%d", &m.minISR); err != nil || strings.Count(line, "=") > 1 {
			return false
		}
		for i := range s.number(1) {
			m.all = append(m.all, &replicas.Replica{ID: int32(i + 1), Metadata: replicas.Partition{Leader: replicas.NoLeader}})
		}
	case "produce":
		if len(s.options) > 0 {
			return false
		}
		if leader := m.all[s.partition().Leader-1]; len(leader.Metadata.ISR) >= int(m.minISR) {
			for range s.words[1:] {
				leader.Append(0)
			}
		}
	case "slow", "fast":
		m.isSlow[s.number(1)] = s.words[0] == "slow"
	case "cut", "heal":
		m.isolated[[2]int{s.number(1), s.number(2)}] = s.words[0] == "cut"
	case "crash", "power":
		m.isDown[s.number(1)] = true
	case "start": // unsynced records may or may not survive, and high watermarks are not persisted
		r := m.all[s.number(1)-1]
		if int(r.DurableEnd) < len(r.Log) {
			return false
		}
		m.isDown[s.number(1)] = false
		*r = replicas.Replica{ID: r.ID, Log: r.Log, DurableEnd: r.DurableEnd, Metadata: replicas.Partition{Leader: replicas.NoLeader}}
	case "tick":
		d, _ := time.ParseDuration(s.words[1])
		patient = d > 3*time.Second
	case "state":
		return true
	}
	m.converge(s, patient)
	return true
}

// converge lets all replicas apply metadata, sync and fetch. A slow disk syncs only if patient is
// set.
func (m *referenceModel) converge(s *script, patient bool) {
	p := s.partition()
	now := replicas.Partition{
		Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Replicas: p.Replicas, ISR: p.ISR, MinISR: m.minISR,
	}
	for range 5 {
		for i, r := range m.all {
			if m.isDown[i+1] {
				continue
			}
			r.ApplyMetadata(now)
			if leader := int(now.Leader); leader > 0 && !m.isDown[leader] && !m.isolated[[2]int{i + 1, leader}] && !m.isolated[[2]int{leader, i + 1}] {
				r.Fetch(m.all[leader-1], 100)
			}
			if !m.isSlow[i+1] || patient {
				r.Sync()
			}
		}
	}
}

// state formats a replica like broker.state, without its records.
func (m *referenceModel) state(i int) string {
	r := m.all[i]
	does := fmt.Sprintf("follows %d", r.Metadata.Leader)
	switch {
	case m.isDown[i+1]:
		return fmt.Sprintf("%d is down", i+1)
	case r.IsLeader():
		does = "leads"
	case r.Metadata.Leader == replicas.NoLeader:
		does = "knows no leader"
	}
	return fmt.Sprintf("%d %s in epoch %d; stable %d of %d, high watermark %d;", i+1, does, r.Metadata.LeaderEpoch, r.DurableEnd, len(r.Log), r.HighWatermark)
}
