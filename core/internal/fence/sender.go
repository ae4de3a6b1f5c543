package fence

import (
	"slices"
	"strconv"
)

// Sender holds the connections of one process to one address.
type Sender struct {
	ID string // unique among all processes and addresses, and without spaces

	clock       uint64 // counts the connections that were opened or abandoned
	abandonedAt uint64 // the clock at the latest abandonment
	open        []uint64
}

// Connection is the sender's state of one connection. The zero value is closed.
type Connection struct {
	number     uint64
	reportedAt uint64 // the clock of the last report that it has carried
}

// Report returns the report that the next request on c must carry, or "" if the receiver needs none.
// It opens c if that is closed. Reported must follow once the request is certain to be sent.
func (s *Sender) Report(c *Connection) string {
	if c.number == 0 {
		s.clock++
		c.number, s.open = s.clock, append(s.open, s.clock)
	}
	if c.reportedAt > 0 && c.reportedAt >= s.abandonedAt {
		return ""
	}
	report := []byte(s.ID)
	for _, n := range slices.Concat([]uint64{c.number, s.clock}, s.open) {
		report = strconv.AppendUint(append(report, ' '), n, 10)
	}
	return string(report)
}

// Reported records that c has carried the result of Report.
func (s *Sender) Reported(c *Connection) { c.reportedAt = s.clock }

// Close closes c. If it has requests without a response, the next request on each connection reports
// that.
func (s *Sender) Close(c *Connection, abandonsRequests bool) {
	if c.number == 0 {
		return
	}
	s.open = slices.DeleteFunc(s.open, func(n uint64) bool { return n == c.number })
	if abandonsRequests {
		s.clock++
		s.abandonedAt = s.clock
	}
	*c = Connection{}
}
