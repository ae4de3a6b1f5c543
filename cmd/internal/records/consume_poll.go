package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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
	buf          []byte
	selection    *client.Selection
	ends         *endTracker         // nil without --exit, and in a share group
	isAtEnd      bool                // the command has read all that --exit asks for
	undecided    client.OffsetRanges // what open transactions hid at startup, unless it was reported
	filter       *keyFilter          // nil without --key
	timestamps   *timestampReader    // nil if the format has no timestamp
	decoder      *recordDecoder      // nil without --schema-registry
	printErr     error               // why the command stopped before a record
	isGroupLost  bool                // the loss of the group session was reported, and no record has arrived since
	// discovery assigns partitions that are created later. It is nil if they are not wanted.
	discovery *partitionDiscovery
	connectivity
}

// runStandalone prints records without a group until the command ends.
func (c *consumer) runStandalone() error {
	for c.session.Ctx.Err() == nil && c.out.Err == nil {
		if c.ends != nil && len(c.ends.unfinished) == 0 {
			c.isAtEnd = true
			c.reportOpenTransactions()
			return nil
		}
		fetches := c.poll()
		fetchErr := c.fetchError(fetches)
		for iter := fetches.RecordIter(); !iter.Done(); {
			if _, last := c.printRecord(iter.Next()); last {
				return nil
			}
		}
		c.out.Flush()
		if fetchErr != nil {
			return fetchErr
		}
		if err := c.afterPoll(); err != nil {
			return err
		}
	}
	return nil
}

// afterPoll says why no records arrive, if that is so, and fails if a command with --exit is stuck.
func (c *consumer) afterPoll() error {
	if c.ends != nil {
		c.updateEnds()
	} else if c.idle >= idleNoticeDelay {
		c.reportOpenTransactions()
	}
	return c.checkConnectivity()
}

// notify prints a message to stderr, after the records that precede it.
func (c *consumer) notify(format string, args ...any) {
	c.progress.Clear()
	c.out.Flush()
	c.p.Logf("%s: %s", consumePath, fmt.Sprintf(format, args...))
}

// skipAdvice ends franz-go's error for a batch that it cannot decode. It addresses programmers.
const skipAdvice = "; use SetOffsets to move past it"

// fetchError returns the error that ends the command. The poll's records precede it, so the caller
// prints them first.
func (c *consumer) fetchError(fetches kgo.Fetches) error {
	group := cmp.Or(c.flags.group, c.flags.shareGroup)
	for _, e := range fetches.Errors() {
		switch {
		case errors.Is(e.Err, context.Canceled), errors.Is(e.Err, context.DeadlineExceeded), errors.Is(e.Err, batches.ErrBudget):
		case c.discovery.handleDeletedTopic(e.Topic, e.Err):
		case canRejoinAfter(e.Err):
			if !c.isGroupLost {
				c.notify("lost the session of %v; joining again", groupError(group, errors.Unwrap(e.Err)))
			}
			c.isGroupLost = true
		case group != "" && e.Topic == "":
			return groupError(group, e.Err)
		case strings.HasSuffix(e.Err.Error(), skipAdvice): // the text names the partition and offset
			id := partitionID{e.Topic, e.Partition}
			if c.ends == nil || !c.ends.isFinishedBy(fetches, id) {
				return errors.New(strings.TrimSuffix(e.Err.Error(), skipAdvice))
			}
			c.ends.overrun[id] = true
		default:
			return fmt.Errorf("%s[%d]: %w", e.Topic, e.Partition, client.BrokerError(e.Err, ""))
		}
	}
	return nil
}

// canRejoinAfter reports whether err has only ended a group session, as a broker's restart does.
// franz-go then joins again. It does so after any error, but a denial would just be repeated.
func canRejoinAfter(err error) bool {
	if !errors.As(err, new(*kgo.ErrGroupSession)) {
		return false
	}
	code, isCode := errors.AsType[*kerr.Error](err)
	return !isCode || code.Retriable || slices.Contains([]*kerr.Error{
		kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress, kerr.FencedMemberEpoch, kerr.StaleMemberEpoch,
	}, code)
}

// groupError describes an error of the group itself, which franz-go reports without a topic.
func groupError(group string, err error) error {
	hint := ""
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		hint = "; the user needs an ACL: barnabas acl allow USER consume --group " + cli.ShellQuoteIfNeeded(group)
	}
	return fmt.Errorf("group %s: %w%s", cli.SafeName(group), client.BrokerError(err, ""), hint)
}

// printRecord prints a polled record if it is selected. It reports whether the record may be
// committed, and whether the command must stop: --count is reached, or printErr is set.
func (c *consumer) printRecord(r *kgo.Record) (isConsumed, last bool) {
	if c.ends != nil && !c.ends.admit(r) {
		return false, false
	}
	if len(c.undecided) > 0 && c.undecided[r.Topic][r.Partition].Start <= r.Offset {
		delete(c.undecided[r.Topic], r.Partition)
	}
	c.idle, c.isGroupLost = 0, false
	isWanted, err := !r.Attrs.IsControl(), error(nil)
	if isWanted && c.filter != nil {
		isWanted, err = c.filter.admit(c.session.Ctx, r)
	}
	if isWanted {
		err = c.print(r)
	}
	if err != nil && c.session.Ctx.Err() == nil { // an interrupt is not an error
		c.printErr = err
	}
	return err == nil, err != nil || c.hasCount()
}

// print formats a record. It fails if the record's schema or exact timestamp is unavailable.
func (c *consumer) print(r *kgo.Record) (err error) {
	if c.timestamps != nil {
		err = c.timestamps.correct(r)
	}
	if err == nil && c.decoder != nil {
		r, err = c.decoder.decode(c.session.Ctx, r, c.reportDecodeProblem)
	}
	if err != nil {
		return err
	}
	c.buf = c.formatRecord(c.buf[:0], r)
	c.out.AddBytes(c.buf)
	c.printed++
	c.progress.Count(c.printed)
	return nil
}

// hasCount reports whether --count is reached.
func (c *consumer) hasCount() bool { return c.flags.count > 0 && c.printed >= c.flags.count }
