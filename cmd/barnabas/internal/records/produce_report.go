package records

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

// failureRange are lines one after the other that failed for the same reason.
type failureRange struct {
	first, last int
	reason      string
}

func (x failureRange) String() string {
	if x.first == x.last {
		return fmt.Sprintf("line %d: %s", x.first, x.reason)
	}
	return fmt.Sprintf("lines %d to %d: %s", x.first, x.last, x.reason)
}

// produceReport is what produce tells of the lines it sends.
type produceReport struct {
	p            *cli.Program
	out          *cli.Output
	unreported   failureRange // not told yet
	failed, sent int
}

// reportAcks prints where lines went, and names those that failed. Nothing is held back while it waits.
func reportAcks(p *cli.Program, f *ProduceFlags, inFlight <-chan *pendingRecord) int {
	r := &produceReport{p: p, out: p.NewOutput()}
	progress := p.NewProgress("records acknowledged")
	for pending := r.next(inFlight); pending != nil; pending = r.next(inFlight) {
		select {
		case <-pending.done:
		default:
			r.out.Flush()
			<-pending.done
		}
		if pending.err != nil {
			r.recordFailure(pending)
			continue
		}
		r.sent++
		progress.Count(r.sent)
		if !f.quiet {
			r.out.Add(formatAck(f, pending))
		}
	}
	progress.Clear()
	r.reportFailures()
	r.out.Flush()
	return r.finish()
}

// next returns the next line on its way, or nil after the last. Failures wait a little for others with the same reason.
func (r *produceReport) next(inFlight <-chan *pendingRecord) *pendingRecord {
	select {
	case pending := <-inFlight:
		return pending
	default:
	}
	r.out.Flush()
	if r.unreported.reason == "" {
		return <-inFlight
	}
	select {
	case pending := <-inFlight:
		return pending
	case <-time.After(cli.ProgressInterval):
		r.reportFailures()
		return <-inFlight
	}
}

// recordFailure notes a line that was not acknowledged.
func (r *produceReport) recordFailure(pending *pendingRecord) {
	r.failed++
	reason := DescribeProduceError(pending.err)
	if reason != r.unreported.reason || r.unreported.last+1 != pending.line {
		r.reportFailures()
		r.unreported = failureRange{first: pending.line, reason: reason}
	}
	r.unreported.last = pending.line
}

// reportFailures names the failures that were not told yet.
func (r *produceReport) reportFailures() {
	if r.unreported.reason != "" {
		r.p.Logf("%s: %v", producePath, r.unreported)
	}
	r.unreported = failureRange{}
}

// finish says what came of it all.
func (r *produceReport) finish() int {
	code := cli.ExitOK
	if r.out.Err != nil {
		code = r.p.Fail(producePath, fmt.Errorf("could not show where all went, though %d records were acknowledged: %w", r.sent, r.out.Err))
	}
	if r.failed > 0 {
		code = r.p.Fail(producePath, fmt.Errorf("%d of %d records were not acknowledged", r.failed, r.failed+r.sent))
	}
	return code
}

// formatAck says where a record went. Without acknowledgements nobody knows the offset.
func formatAck(f *ProduceFlags, pending *pendingRecord) string {
	r := pending.record
	known := f.Acks != "0"
	if f.JSON() {
		row := struct {
			Line      int    `json:"line"`
			Topic     string `json:"topic"`
			Partition int32  `json:"partition"`
			Offset    *int64 `json:"offset"`
		}{pending.line, r.Topic, r.Partition, &r.Offset}
		if !known {
			row.Offset = nil
		}
		var b strings.Builder
		cli.WriteJSON(&b, row)
		return b.String()
	}
	if !known {
		return fmt.Sprintf("%s[%d]\n", r.Topic, r.Partition)
	}
	return fmt.Sprintf("%s[%d]@%d\n", r.Topic, r.Partition, r.Offset)
}

// DescribeProduceError says in a line why a record failed, in the broker's words if there are any.
func DescribeProduceError(err error) string {
	if code, found := client.ErrorCode(err); found {
		return code.Error()
	}
	var chosen, available int
	if n, _ := fmt.Sscanf(err.Error(), "invalid record partitioning choice of %d from %d available", &chosen, &available); n == 2 {
		return fmt.Sprintf("the topic has no partition %d: it has 0 to %d", chosen, available-1)
	}
	switch {
	case errors.Is(err, kgo.ErrRecordTimeout):
		// The client tries again after errors that may pass, as that of a full disk, and keeps them to itself.
		return fmt.Sprintf("not acknowledged within %v; the broker's log may say why", client.RetryTimeout)
	case strings.Contains(err.Error(), "context canceled"):
		return "interrupted before it was acknowledged"
	}
	return strings.ReplaceAll(err.Error(), "\n", " ")
}
