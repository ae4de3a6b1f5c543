package sim

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/record"
	"barnabas/sim/ledger"
)

// A broker takes corrupt offsets offline, and a follower then replicates them again. So a broker
// that corrupts its own files, or takes intact ones for corrupt, may lose no record in a cluster
// and violate no other invariant. Each report of corruption therefore needs a fault on that disk.

// mayHaveLostBytes reports whether a fault has ever destroyed synced bytes that have no second copy
// on the broker's disk. Such bytes may be found long after the fault, or return with a backup.
func (t *diskFaultState) mayHaveLostBytes() bool {
	return t.corrupted || t.lostSyncedData || t.wasCorrupted
}

// clearCorruption records that the disk was repaired or replaced.
func (t *diskFaultState) clearCorruption() {
	t.wasCorrupted, t.corrupted, t.lostSyncedData = t.mayHaveLostBytes(), false, false
}

// checkCorruptionReport checks a line of the broker's log. Recovery also reports a corrupt commit
// that it repairs from redundant data.
func (b *broker) checkCorruptionReport(line string) {
	switch faults := &b.diskFaults; {
	case b.sim.cluster == nil && faults.corrupted && strings.HasPrefix(line, "groups in ") && strings.Contains(line, "are corrupt and offline"):
		b.sim.ledger.ForgetGroupGenerations()
	case strings.HasPrefix(line, "LOST:"):
		b.acceptTruncatedCorruption(line)
	case !strings.HasPrefix(line, "DAMAGED:"), faults.mayHaveLostBytes():
	case faults.recoverablyCorrupted && !strings.HasPrefix(line, "DAMAGED: offsets"):
	default:
		b.sim.reportViolation("FalseCorruption", fmt.Sprintf("broker %d reports corruption that no fault explains: %s", b.id, line))
	}
}

// tornLargeAppend matches the log line of a truncation at a large append that recovery took for
// torn. Its groups are the log, its new end offset, the file, and the position of the batch.
var tornLargeAppend = regexp.MustCompile(
	`^LOST: (\S+) ends at offset (\d+),.*\((\S+) does not contain the batch that was written at position (\d+)`)

// acceptTruncatedCorruption lowers the guarantee for a log that recovery has truncated at a batch
// with injected corruption. Under durability=replicated, such a batch cannot be told from a torn one
// after a power loss, or if it has a sector of zeros (rule J13).
func (b *broker) acceptTruncatedCorruption(line string) {
	match := tornLargeAppend.FindStringSubmatch(line)
	if match == nil {
		return
	}
	end, _ := strconv.ParseInt(match[2], 10, 64)
	position, _ := strconv.Atoi(match[4])
	stored, _ := b.disk.Bytes(match[3])
	intact, _ := b.disk.UncorruptedBytes(match[3])
	if !corruptionLooksTorn(stored, intact, position, b.lostPower) {
		return
	}
	for _, p := range b.sim.ledger.Partitions() {
		if p.String() == match[1] {
			b.sim.forgetFrom(p, end)
		}
	}
}

// acceptUndeclaredCorruption lowers the guarantee for the records that a starting broker will drop
// with a corrupt journal commit. Under durability=replicated, the commits since the last declared
// sync may be torn by a power loss, so their corruption cannot be detected (rules J3, J6).
func (b *broker) acceptUndeclaredCorruption() {
	if !b.sim.hasCorruption() || b.config.String("durability") != "replicated" {
		return
	}
	stored := b.diskImage(false)
	intact := ledger.Image{Files: stored.Files, Read: func(name string) ([]byte, bool) {
		return b.disk.UncorruptedBytes(dataDir + "/" + name)
	}}
	shortened := ledger.LostToUndeclaredCorruption(stored, intact)
	for _, p := range b.sim.ledger.Partitions() {
		if i := slices.IndexFunc(shortened, func(l *ledger.Log) bool { return l.Name == p.String() }); i >= 0 {
			b.sim.trace(func() string {
				return fmt.Sprintf("%s loses the offsets from %d with a corrupt commit that is not declared synced", p, shortened[i].End)
			})
			b.sim.forgetFrom(p, shortened[i].End)
		}
	}
}

// corruptionLooksTorn reports whether the batch at the position differs between a file's stored and
// intact contents in a way that rule J13 lets recovery take for a torn write.
func corruptionLooksTorn(stored, intact []byte, position int, rebooted bool) bool {
	const sectorBytes = 512
	h, err := record.ParseHeader(intact[min(position, len(intact)):])
	end := position + h.Length
	switch {
	case err != nil:
		return false
	case end > len(stored):
		return true
	case bytes.Equal(stored[position:end], intact[position:end]):
		return false
	}
	for sector := position / sectorBytes * sectorBytes; sector < end; sector += sectorBytes {
		if part := stored[max(sector, position):min(sector+sectorBytes, end)]; bytes.Count(part, []byte{0}) == len(part) {
			return true
		}
	}
	return rebooted
}

// checkOfflineRanges checks that no offsets are offline without a fault. Recovery takes offsets
// offline without naming them in the log.
func (b *broker) checkOfflineRanges() {
	isIntact := !b.diskFaults.mayHaveLostBytes()
	if b.sim.causes.Count("FalseCorruption", isIntact); !isIntact {
		return
	}
	for _, log := range b.process.Directory().Logs().All {
		for _, r := range log.CorruptRanges() {
			b.sim.reportInternalViolation("FalseCorruption", fmt.Sprintf(
				"broker %d has offsets %d to %d of %s offline, which no fault explains", b.id, r[0], r[1]-1, log.Name))
		}
	}
}
