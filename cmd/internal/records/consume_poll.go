package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// consumer polls the assigned partitions and prints their records.
type consumer struct {
	session      *client.Session
	flags        *consumeFlags
	formatRecord func(b []byte, r *kgo.Record) []byte
	out          *cli.Output
	progress     *cli.Progress
	decompressor *batches.Decompressor
	printed      int
	endOffsets   map[string]map[int32]int64 // with --exit: startup end offsets that are not reached yet
	buf          []byte
	decoder      *recordDecoder // nil without --schema-registry
	registryErr  error          // why the command stopped before a record
	// discovery assigns partitions that are created later. It is nil if they are not wanted.
	discovery *partitionDiscovery
	connectivity
}

// setEndOffsets records where --exit stops in each partition.
func (c *consumer) setEndOffsets(found client.OffsetRanges) {
	if !c.flags.exitAtEnd {
		return
	}
	c.endOffsets = make(map[string]map[int32]int64)
	for topic, partitions := range found {
		for n, e := range partitions {
			if e.Start >= e.End {
				continue
			}
			if c.endOffsets[topic] == nil {
				c.endOffsets[topic] = make(map[int32]int64)
			}
			c.endOffsets[topic][n] = e.End
		}
	}
}

// runStandalone prints records without a group until the command ends.
func (c *consumer) runStandalone() error {
	for c.session.Ctx.Err() == nil && c.out.Err == nil && (!c.flags.exitAtEnd || len(c.endOffsets) > 0) {
		fetches := c.poll()
		if err := c.fetchError(fetches); err != nil {
			return err
		}
		for iter := fetches.RecordIter(); !iter.Done(); {
			if _, last := c.printRecord(iter.Next()); last {
				return nil
			}
		}
		c.out.Flush()
		if err := c.checkConnectivity(); err != nil {
			return err
		}
	}
	return nil
}

func (c *consumer) fetchError(fetches kgo.Fetches) error {
	for _, e := range fetches.Errors() {
		if errors.Is(e.Err, context.Canceled) || errors.Is(e.Err, context.DeadlineExceeded) || errors.Is(e.Err, batches.ErrBudget) ||
			c.discovery.handleDeletedTopic(e.Topic, e.Err) {
			continue
		}
		if group := cmp.Or(c.flags.group, c.flags.shareGroup); group != "" && e.Topic == "" {
			return groupError(group, e.Err)
		}
		return fmt.Errorf("%s[%d]: %w", e.Topic, e.Partition, client.BrokerError(e.Err, ""))
	}
	return nil
}

// groupError describes an error of the group itself, which franz-go reports without a topic.
func groupError(group string, err error) error {
	hint := ""
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		hint = "; the user needs an ACL: barnabas acl allow USER consume --group " + cli.ShellQuoteIfNeeded(group)
	}
	return fmt.Errorf("group %s: %w%s", cli.SafeName(group), client.BrokerError(err, ""), hint)
}

// printRecord prints a record. It reports whether the record may be committed, and whether the
// command must stop: --count is reached, or the schema registry does not respond.
func (c *consumer) printRecord(r *kgo.Record) (isConsumed, last bool) {
	end, waiting := c.endOffsets[r.Topic][r.Partition]
	if c.flags.exitAtEnd && (!waiting || r.Offset >= end) {
		return true, false // produced after the command started
	}
	c.idle = 0
	if c.decoder != nil && !r.Attrs.IsControl() {
		var err error
		if r, err = c.decoder.decode(c.session.Ctx, r, c.reportDecodeProblem); err != nil {
			if c.session.Ctx.Err() == nil { // an interrupt is not an error
				c.registryErr = err
			}
			return false, true
		}
	}
	if !r.Attrs.IsControl() {
		c.buf = c.formatRecord(c.buf[:0], r)
		c.out.AddBytes(c.buf)
		c.printed++
		c.progress.Count(c.printed)
	}
	if c.flags.exitAtEnd && r.Offset+1 >= end {
		delete(c.endOffsets[r.Topic], r.Partition)
		if len(c.endOffsets[r.Topic]) == 0 {
			delete(c.endOffsets, r.Topic)
		}
	}
	return true, c.flags.count > 0 && c.printed >= c.flags.count
}
