package server

import (
	"fmt"
	"math"

	"barnabas/core/config"
)

// reservedDescriptors covers fixed and transient uses: the standard streams, the lock, listeners,
// the metrics endpoint and its clients, directories being synced, and files reopened in another
// mode.
const reservedDescriptors = 64

// storeDescriptors covers the connections or files of concurrent requests to the object store.
const storeDescriptors = 64

// descriptorBudget divides the open file limit between files and connections. Without it, idle
// connections could use up the descriptors that the journal needs, and all writes would fail.
type descriptorBudget struct {
	total   int
	minimum int // for a full journal, the minimum of partition files and reservedDescriptors

	files       int // for partition files; at most open.files.max
	connections int
}

// divideDescriptors computes the budget. Partition files get a third of what the journal leaves: a
// shortage of those only costs reopening, whereas a shortage for connections rejects clients.
func divideDescriptors(most int, s *config.Settings) descriptorBudget {
	const filesLeast = 16 // the minimum of open.files.max
	journal := int(s.Long("journal.max.bytes")/int64(s.Int("journal.segment.bytes"))) + 2
	reserved := reservedDescriptors
	if s.HasTieredStorage() {
		reserved += storeDescriptors
	}
	left := most - journal - reserved
	files := min(s.Int("open.files.max"), max(left/3, filesLeast))
	return descriptorBudget{
		total: most, minimum: journal + reserved + 2*filesLeast,
		files: files, connections: max(left-files, most/4, 1),
	}
}

// warning describes which configured limits the budget falls short of, or returns "". All brokers
// of a process share its open file limit.
func (d descriptorBudget) warning(s *config.Settings, brokers int) string {
	files, connections := s.Int("open.files.max"), s.Int("max.connections")
	if d.files == files && (connections <= d.connections || connections == math.MaxInt32) {
		return ""
	}
	who := "the process"
	if brokers > 1 {
		who = fmt.Sprintf("each of the %d brokers", brokers)
	}
	line := fmt.Sprintf("%s is limited to %d file descriptors: open.files.max=%d is lowered to %d, and at most %d connections are accepted; ",
		who, d.total, files, d.files, d.connections)
	if d.total < d.minimum {
		line += fmt.Sprintf("that is too few to store records reliably: raise the limit to %d or more", d.minimum*max(brokers, 1))
	} else {
		line += "raise the limit to allow more"
	}
	return line + " (ulimit -n, or LimitNOFILE in systemd)"
}
