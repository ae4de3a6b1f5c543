package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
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
// torn. Its groups are the log, its new end offset, and the file.
var tornLargeAppend = regexp.MustCompile(`^LOST: (\S+) ends at offset (\d+),.*\((\S+) does not contain the batch`)

// acceptTruncatedCorruption lowers the guarantee for a log that recovery has truncated in a file
// with injected corruption. Under durability=replicated, a corrupt batch with a sector of zeros
// cannot be told from one that the file system lost, unless it is known to be synced (rule J13).
func (b *broker) acceptTruncatedCorruption(line string) {
	match := tornLargeAppend.FindStringSubmatch(line)
	if match == nil || !slices.Contains(b.diskFaults.corruptFiles, match[3]) {
		return
	}
	end, _ := strconv.ParseInt(match[2], 10, 64)
	for _, p := range b.sim.ledger.Partitions() {
		if p.String() == match[1] {
			b.sim.forgetFrom(p, end)
		}
	}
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
