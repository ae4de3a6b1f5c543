package sim

import (
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/record"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// plan.DamageReplica flips a bit in a file of any replica, truncates or removes the file, or removes
// the partition's directory. The replica may be a leader or in sync, and other replicas may be
// damaged at other offsets. fault_budget_copies.go keeps one intact copy of each batch, and
// check_repair.go requires the repair.

// A fault that the budget does not allow is retried with another target.
const (
	damageAttempts      = 8
	damageRetryInterval = 100 * time.Millisecond
)

// damageReplica injects plan.DamageReplica. Bits flip under a running process. Files are truncated
// or removed between two processes.
func (c *cluster) damageReplica(b *broker, f *plan.Fault) {
	s := c.sim
	switch {
	case f.Flag && b.node.Alive():
		s.crash(b, false, f.Down)
	case f.How != plan.FlipBit && !b.stopping:
		s.stop(b, &plan.Fault{ID: f.ID, Down: f.Down})
	}
	c.attemptDamage(b, f, 0)
}

func (c *cluster) attemptDamage(b *broker, f *plan.Fault, attempt uint64) {
	s := c.sim
	s.whenAllowed(f, func() bool { return f.How == plan.FlipBit || !b.node.Alive() }, func() {
		switch {
		case b.isZombie || c.damageRandomFile(b, f, attempt):
		case attempt+1 < damageAttempts:
			s.kernel.At(s.kernel.Now().Add(damageRetryInterval), func() { c.attemptDamage(b, f, attempt+1) })
		default:
			s.veto(f.Kind)
		}
	})
}

// damageRandomFile chooses a replica, a file and a position, and reports whether it damaged them.
func (c *cluster) damageRandomFile(b *broker, f *plan.Fault, attempt uint64) bool {
	s := c.sim
	choose := func(n int, which uint64) int { return int(s.faultRandom(uint64(n), f, attempt<<8|which)) }
	byDir := b.replicaFiles(f)
	if len(byDir) == 0 || b.diskFaults.corrupted || b.diskFaults.lostSyncedData {
		return false // the ledger cannot parse a corrupt journal, so the affected offsets are unknown
	}
	dir := slices.Sorted(maps.Keys(byDir))[choose(len(byDir), 0)]
	file := byDir[dir][choose(len(byDir[dir]), 1)]
	content, _ := b.disk.Bytes(file)
	if len(content) == 0 {
		return false
	}
	position := choose(len(content), 2)
	var damage *replicaDamage
	if from, to, hasBatches := b.affectedOffsets(f.How, file, content, position); hasBatches {
		if damage = c.budgetDamage(b, dir, from, to); damage == nil {
			return false
		}
	}
	if !b.damageFile(f.How, file, position) {
		return false
	}
	if path.Base(file) == "partition.metadata" {
		b.diskFaults.damagedTopicIDs = append(b.diskFaults.damagedTopicIDs, dir)
	}
	s.probe("replica-damage-" + f.How)
	s.trace(func() string {
		return fmt.Sprintf("broker %d: damage (%s) to %s at position %d of %d", b.id, f.How, file, position, len(content))
	})
	if damage != nil {
		c.trackDamage(damage)
	}
	return true
}

// replicaFiles returns the paths of the files that the fault may hit, by partition directory. It
// spares metadata snapshots, whose copies the budget does not track.
func (b *broker) replicaFiles(f *plan.Fault) map[string][]string {
	byDir := make(map[string][]string)
	for _, file := range b.disk.Files() {
		dir := path.Base(path.Dir(file))
		hitsSnapshot := dir == metadataLogName && (f.How == plan.RemoveDirectory || isCheckpoint(file))
		if dir != dataDir && !hitsSnapshot && simdisk.Match(f.Files, file) {
			byDir[dir] = append(byDir[dir], file)
		}
	}
	return byDir
}

// segmentFile matches the name of a segment file, which has a generation if it was rewritten.
var segmentFile = regexp.MustCompile(`^(\d{20})\.log(\.\d+)?$`)

// segmentBase returns the base offset of a segment file. ok is false for other files.
func segmentBase(file string) (base record.Offset, ok bool) {
	if !strings.Contains(file, ".log") { // much faster than the expression
		return 0, false
	}
	match := segmentFile.FindStringSubmatch(path.Base(file))
	if match == nil {
		return 0, false
	}
	offset, err := strconv.ParseInt(match[1], 10, 64)
	return record.Offset(offset), err == nil
}

// affectedOffsets returns a range that includes every batch that the damage would destroy.
func (b *broker) affectedOffsets(how, file string, content []byte, position int) (from, to record.Offset, hasBatches bool) {
	if to = math.MaxInt64; how == plan.RemoveDirectory {
		return 0, to, true
	}
	if from, hasBatches = segmentBase(file); !hasBatches {
		return 0, 0, false
	}
	for _, other := range b.disk.Names(path.Dir(file)) {
		if base, ok := segmentBase(other); ok && base > from {
			to = min(to, base)
		}
	}
	for batch := range ledger.IntactBatches(content) {
		if how == plan.RemoveFile || record.Offset(batch.Base) != from {
			break
		}
		if position < batch.Position+batch.Size {
			if how == plan.FlipBit {
				to = record.Offset(batch.End)
			}
			break
		}
		from = record.Offset(batch.End)
	}
	return from, to, true
}

// damageFile applies the damage, and reports whether it could. Only synced bits flip.
func (b *broker) damageFile(how, file string, position int) bool {
	switch how {
	case plan.FlipBit:
		return b.disk.Flip(file, int64(position))
	case plan.TruncateFile:
		return b.disk.Rewrite(file, func(p []byte) []byte { return p[:position] })
	case plan.RemoveDirectory:
		file = path.Dir(file)
		for _, name := range b.disk.Names(file) {
			b.disk.Remove(path.Join(file, name))
		}
	}
	b.sim.countFault("FileRemoved")
	return b.disk.Remove(file)
}
