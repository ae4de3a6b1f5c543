package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// consumption reads records from the partitions that its client was given, and prints them.
type consumption struct {
	*session
	flags *consumeFlags
	show  func(b []byte, r *kgo.Record) []byte
	out   *output
	meter *meter
	shown int
	ends  map[string]map[int32]int64 // with -e: of partitions that are not read yet up to their end as it was
	piece []byte
	// following adds partitions that come later; nil: none are wanted.
	following *following
	contact
}

// expect notes with -e where the partitions end, so that reading ends there.
func (c *consumption) expect(found extents) {
	if !c.flags.exit {
		return
	}
	c.ends = make(map[string]map[int32]int64)
	for topic, partitions := range found {
		for n, e := range partitions {
			if e.begin >= e.end {
				continue
			}
			if c.ends[topic] == nil {
				c.ends[topic] = make(map[int32]int64)
			}
			c.ends[topic][n] = e.end
		}
	}
}

// read prints records until there is a reason to end.
func (c *consumption) read() error {
	for c.ctx.Err() == nil && c.out.err == nil && (!c.flags.exit || len(c.ends) > 0) {
		fetches := c.wait()
		if err := c.fetchError(fetches); err != nil {
			return err
		}
		for iter := fetches.RecordIter(); !iter.Done(); {
			if c.take(iter.Next()) {
				return nil
			}
		}
		c.out.flush()
		if err := c.judge(); err != nil {
			return err
		}
	}
	return nil
}

func (c *consumption) fetchError(fetches kgo.Fetches) error {
	for _, e := range fetches.Errors() {
		if errors.Is(e.Err, context.Canceled) || errors.Is(e.Err, context.DeadlineExceeded) || c.following.forgives(e.Topic, e.Err) {
			continue
		}
		return fmt.Errorf("%s[%d]: %w", e.Topic, e.Partition, refusal(e.Err, ""))
	}
	return nil
}

// take prints a record and says whether that was the last one wanted.
func (c *consumption) take(r *kgo.Record) (last bool) {
	end, waiting := c.ends[r.Topic][r.Partition]
	if c.flags.exit && (!waiting || r.Offset >= end) {
		return false // it came after the beginning
	}
	c.idle = 0
	if !r.Attrs.IsControl() {
		c.piece = c.show(c.piece[:0], r)
		c.out.addBytes(c.piece)
		c.shown++
		c.meter.count(c.shown)
	}
	if c.flags.exit && r.Offset+1 >= end {
		delete(c.ends[r.Topic], r.Partition)
		if len(c.ends[r.Topic]) == 0 {
			delete(c.ends, r.Topic)
		}
	}
	return c.flags.count > 0 && c.shown >= c.flags.count
}
