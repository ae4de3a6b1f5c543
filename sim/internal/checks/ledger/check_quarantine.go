package ledger

import (
	"fmt"
	"slices"
	"strings"
)

// CheckNoExpiry checks the disk of a replica that has just truncated the offsets [base, end), and
// knew that some were committed. It must not have set them aside as an uncommitted tail (rule S13),
// because it would delete that a day later, after the end of any run.
func (l *Ledger) CheckNoExpiry(disk Image, topic [16]byte, partition int32, base, end int64) {
	files := disk.Files()
	find := func(kind string) int {
		prefix := fmt.Sprintf("quarantine-%s-%x-%d-%d-%d-", kind, topic, partition, base, end)
		return slices.IndexFunc(files, func(name string) bool { return strings.HasPrefix(name, prefix) })
	}
	if tail := find("tail"); tail >= 0 && find("committed") < 0 {
		l.Violate("LastCopyRemoved", "a replica has set committed records aside as an uncommitted tail, which expires after a day: "+files[tail])
	}
}
