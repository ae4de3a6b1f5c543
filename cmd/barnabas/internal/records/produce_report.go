package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// failures are lines one after the other that failed for the same reason.
type failures struct {
	first, last int
	why         string
}

func (x failures) String() string {
	if x.first == x.last {
		return fmt.Sprintf("line %d: %s", x.first, x.why)
	}
	return fmt.Sprintf("lines %d to %d: %s", x.first, x.last, x.why)
}

// sentReport is what produce tells of the lines it sends.
type sentReport struct {
	p            *program
	out          *output
	run          failures // not told yet
	failed, sent int
}

// showSent prints where lines went, and names those that failed. Nothing is held back while it waits.
func (p *program) showSent(f *produceFlags, order <-chan *sending) int {
	r := &sentReport{p: p, out: p.newOutput()}
	meter := p.newMeter("records acknowledged")
	for on := r.next(order); on != nil; on = r.next(order) {
		select {
		case <-on.done:
		default:
			r.out.flush()
			<-on.done
		}
		if on.err != nil {
			r.fail(on)
			continue
		}
		r.sent++
		meter.count(r.sent)
		if !f.quiet {
			r.out.add(sentLine(f, on))
		}
	}
	meter.end()
	r.tell()
	r.out.flush()
	return r.end()
}

// next returns the next line on its way, or nil after the last. Failures wait a little for others with the same reason.
func (r *sentReport) next(order <-chan *sending) *sending {
	select {
	case on := <-order:
		return on
	default:
	}
	r.out.flush()
	if r.run.why == "" {
		return <-order
	}
	select {
	case on := <-order:
		return on
	case <-time.After(meterPause):
		r.tell()
		return <-order
	}
}

// fail notes a line that was not acknowledged.
func (r *sentReport) fail(on *sending) {
	r.failed++
	why := produceError(on.err)
	if why != r.run.why || r.run.last+1 != on.number {
		r.tell()
		r.run = failures{first: on.number, why: why}
	}
	r.run.last = on.number
}

// tell names the failures that were not told yet.
func (r *sentReport) tell() {
	if r.run.why != "" {
		r.p.say("%s: %v", producePath, r.run)
	}
	r.run = failures{}
}

// end says what came of it all.
func (r *sentReport) end() int {
	code := exitDone
	if r.out.err != nil {
		code = r.p.failed(producePath, fmt.Errorf("could not show where all went, though %d records were acknowledged: %w", r.sent, r.out.err))
	}
	if r.failed > 0 {
		code = r.p.failed(producePath, fmt.Errorf("%d of %d records were not acknowledged", r.failed, r.failed+r.sent))
	}
	return code
}

// sentLine says where a record went. Without acknowledgements nobody knows the offset.
func sentLine(f *produceFlags, on *sending) string {
	r := on.record
	known := f.acks != "0"
	if f.json() {
		row := struct {
			Line      int    `json:"line"`
			Topic     string `json:"topic"`
			Partition int32  `json:"partition"`
			Offset    *int64 `json:"offset"`
		}{on.number, r.Topic, r.Partition, &r.Offset}
		if !known {
			row.Offset = nil
		}
		var b strings.Builder
		writeJSON(&b, row)
		return b.String()
	}
	if !known {
		return fmt.Sprintf("%s[%d]\n", r.Topic, r.Partition)
	}
	return fmt.Sprintf("%s[%d]@%d\n", r.Topic, r.Partition, r.Offset)
}

// produceError says in a line why a record failed, in the broker's words if there are any.
func produceError(err error) string {
	if code, found := codeOf(err); found {
		return code.Error()
	}
	var chosen, there int
	if n, _ := fmt.Sscanf(err.Error(), "invalid record partitioning choice of %d from %d available", &chosen, &there); n == 2 {
		return fmt.Sprintf("the topic has no partition %d: it has 0 to %d", chosen, there-1)
	}
	switch {
	case errors.Is(err, kgo.ErrRecordTimeout):
		// The client tries again after errors that may pass, as that of a full disk, and keeps them to itself.
		return fmt.Sprintf("not acknowledged within %v; the broker's log may say why", clientPatience)
	case strings.Contains(err.Error(), "context canceled"):
		return "interrupted before it was acknowledged"
	}
	return strings.ReplaceAll(err.Error(), "\n", " ")
}
