package records

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// failureRange is a run of consecutive lines that failed for the same reason.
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

// produceReport prints the outcome of each line.
type produceReport struct {
	p            *cli.Program
	topic        string
	out          *cli.Output
	unreported   failureRange // failures that are not printed yet
	failed, sent int
}

// reportAcks prints the offset or the error of each line. It flushes the output before every wait.
func reportAcks(p *cli.Program, f *ProduceFlags, topic string, inFlight <-chan *pendingRecord) int {
	r := &produceReport{p: p, topic: topic, out: p.NewOutput()}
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

// next returns the next pending record, or nil after the last. It delays unreported failures
// briefly, so that they can merge with the next ones.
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

// recordFailure adds an unacknowledged line to the current failure range, or starts a new one.
func (r *produceReport) recordFailure(pending *pendingRecord) {
	r.failed++
	reason := DescribeProduceError(r.topic, pending.err)
	if reason != r.unreported.reason || r.unreported.last+1 != pending.line {
		r.reportFailures()
		r.unreported = failureRange{first: pending.line, reason: reason}
	}
	r.unreported.last = pending.line
}

// reportFailures prints the current failure range.
func (r *produceReport) reportFailures() {
	if r.unreported.reason != "" {
		r.p.Logf("%s: %v", producePath, r.unreported)
	}
	r.unreported = failureRange{}
}

// finish prints the summary of errors and returns the exit code.
func (r *produceReport) finish() int {
	code := cli.ExitOK
	if r.out.Err != nil {
		code = r.p.Fail(producePath, fmt.Errorf("could not print all offsets, although %d records were acknowledged: %w", r.sent, r.out.Err))
	}
	if r.failed > 0 {
		code = r.p.Fail(producePath, fmt.Errorf("%d of %d records were not acknowledged", r.failed, r.failed+r.sent))
	}
	return code
}

// formatAck formats a record's partition and offset. With acks=0 the offset is unknown.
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

// DescribeProduceError returns a one-line reason for a failed record, using the broker's error if
// there is one.
func DescribeProduceError(topic string, err error) string {
	// An idempotent producer first requests a producer ID. The broker denies that with the error for
	// the cluster resource if the user may not write to any topic.
	if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) {
		code, _ := client.ErrorCode(err)
		return fmt.Sprintf("%s: not authorized to write to topic %s; the user needs an ACL: barnabas acl allow USER produce %s",
			code.Name(), topic, cli.ShellQuoteIfNeeded(topic))
	}
	if code, found := client.ErrorCode(err); found {
		return code.Error()
	}
	var chosen, available int
	if n, _ := fmt.Sscanf(err.Error(), "invalid record partitioning choice of %d from %d available", &chosen, &available); n == 2 {
		return fmt.Sprintf("the topic has no partition %d; its partitions are 0 to %d", chosen, available-1)
	}
	switch {
	case errors.Is(err, kgo.ErrRecordTimeout):
		// franz-go retries retriable errors, such as a full disk, and does not report them.
		return fmt.Sprintf("not acknowledged within %v; the broker's log may say why", client.RetryTimeout)
	case strings.Contains(err.Error(), "context canceled"):
		return "interrupted before it was acknowledged"
	}
	return strings.ReplaceAll(err.Error(), "\n", " ")
}
