package nemesis

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
)

// Some injected corruption cannot be told from a torn write, or takes state that nothing can
// restore. The guarantee is then lowered by exactly what the broker may drop.

// acceptLoggedCorruption lowers the guarantee after a line of the broker's log.
func (n *Nemesis) acceptLoggedCorruption(b *machine.Broker, line string) {
	switch {
	case n.HasCorruption() && strings.HasPrefix(line, "groups in ") && strings.Contains(line, "are corrupt and offline"):
		n.checks.Ledger.RewindGroups()
	case strings.HasPrefix(line, "LOST:"):
		n.acceptTruncatedCorruption(b, line)
	}
}

// tornLargeAppend matches the log line of a truncation at a large append that recovery took for
// torn. Its groups are the log, its new end offset, the file, and the position of the batch.
var tornLargeAppend = regexp.MustCompile(
	`^LOST: (\S+) ends at offset (\d+),.*\((\S+) does not contain the batch that was written at position (\d+)`)

// acceptTruncatedCorruption lowers the guarantee for a log that recovery has truncated at a batch
// with injected corruption. Under durability=replicated, such a batch cannot be told from a torn one
// after a power loss or a fatal I/O error, or if it has a sector of zeros (rule J13).
func (n *Nemesis) acceptTruncatedCorruption(b *machine.Broker, line string) {
	match := tornLargeAppend.FindStringSubmatch(line)
	if match == nil {
		return
	}
	end, _ := strconv.ParseInt(match[2], 10, 64)
	position, _ := strconv.Atoi(match[4])
	stored, _ := b.Disk.Bytes(match[3])
	intact, _ := b.Disk.UncorruptedBytes(match[3])
	if !corruptionLooksTorn(stored, intact, position, n.states[b].mayHaveLostCache) {
		return
	}
	for _, p := range n.checks.Ledger.Partitions() {
		if p.String() == match[1] {
			n.RecordsLost(p, end)
		}
	}
}

// acceptUndeclaredCorruption lowers the guarantee for the records that a starting broker will drop
// with a corrupt journal commit. Under durability=replicated, the commits since the last declared
// sync may be torn by a power loss, so their corruption cannot be detected (rules J3, J6).
func (n *Nemesis) acceptUndeclaredCorruption(b *machine.Broker) {
	if !n.HasCorruption() || b.Config.String("durability") != "replicated" {
		return
	}
	stored := b.DiskImage(false)
	intact := ledger.Image{Files: stored.Files, Read: func(name string) ([]byte, bool) {
		return b.Disk.UncorruptedBytes(view.DataDir + "/" + name)
	}}
	shortened := ledger.LostToUndeclaredCorruption(stored, intact)
	for _, p := range n.checks.Ledger.Partitions() {
		if i := slices.IndexFunc(shortened, func(l *ledger.Log) bool { return l.Name == p.String() }); i >= 0 {
			n.Trace(func() string {
				return fmt.Sprintf("%s loses the offsets from %d with a corrupt commit that is not declared synced", p, shortened[i].End)
			})
			n.RecordsLost(p, shortened[i].End)
		}
	}
}

// corruptionLooksTorn reports whether the batch at the position differs between a file's stored and
// intact contents in a way that rule J13 lets recovery take for a torn write.
func corruptionLooksTorn(stored, intact []byte, position int, mayHaveLostCache bool) bool {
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
	return mayHaveLostCache
}
