package server

import (
	"fmt"
	"math"

	"barnabas/core/config"
)

// reservedDescriptors is how many descriptors are kept for what comes and goes: the standard streams, the lock, listeners, the
// monitor and who reads it, folders that are synced, files that are opened in a second way.
const reservedDescriptors = 64

// descriptorBudget is who gets the files and sockets that the process may have open. Without it, idle connections would take what the
// journal needs, and no record would be stored any more.
type descriptorBudget struct {
	total   int // in all
	minimum int // for the journal when it is full, the fewest partition files, and what comes and goes

	files       int // of partitions, open.files.max at most
	connections int
}

// divideDescriptors divides them. Partition files get a third of what the journal leaves: one too few is opened again and again, which
// costs a little time; a connection too few is refused.
func divideDescriptors(most int, s *config.Settings) descriptorBudget {
	const filesLeast = 16 // as of open.files.max
	journal := int(s.Long("journal.max.bytes")/int64(s.Int("journal.segment.bytes"))) + 2
	left := most - journal - reservedDescriptors
	files := min(s.Int("open.files.max"), max(left/3, filesLeast))
	return descriptorBudget{
		total: most, minimum: journal + reservedDescriptors + 2*filesLeast,
		files: files, connections: max(left-files, most/4, 1),
	}
}

// warning says what is less than was asked for, or "". The limit is of the process, which brokers divide among themselves.
func (d descriptorBudget) warning(s *config.Settings, brokers int) string {
	files, connections := s.Int("open.files.max"), s.Int("max.connections")
	if d.files == files && (connections <= d.connections || connections == math.MaxInt32) {
		return ""
	}
	who := "the process"
	if brokers > 1 {
		who = fmt.Sprintf("each of the %d brokers", brokers)
	}
	line := fmt.Sprintf("%s may have only %d files and connections open: open.files.max=%d is lowered to %d, and at most %d connections are taken; ",
		who, d.total, files, d.files, d.connections)
	if d.total < d.minimum {
		line += fmt.Sprintf("that is too few to store records whatever comes: raise the limit to %d or more", d.minimum*max(brokers, 1))
	} else {
		line += "raise the limit for more"
	}
	return line + " (ulimit -n, LimitNOFILE of systemd)"
}
