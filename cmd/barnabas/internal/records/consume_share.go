package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// shareOptions are those of a client that reads as a member of a share group.
func shareOptions(f *consumeFlags, w *where) ([]kgo.Opt, error) {
	switch {
	case w.patterns != nil:
		return nil, usagef("--pattern: members of a share group name their topics")
	case w.begin.kind != atStart && w.begin.kind != atEnd:
		return nil, usagef("--offset: a share group begins with start or end; with its setting %s=by_duration:PT1H it begins an hour ago", startOfShares)
	}
	options := []kgo.Opt{kgo.ShareGroup(f.share), kgo.ConsumeTopics(w.topics...)}
	if f.count > 0 {
		options = append(options, kgo.ShareMaxRecords(int32(min(f.count, 500))))
	}
	return options, nil
}

// beginShares has a share group begin with the first record there is, unless somebody has said where it begins. Otherwise it would begin with the
// next one that is written, and what is there would never be read.
func (c *consumption) beginShares(begin begin) error {
	all, err := describeGroupConfigs(c.session, []string{c.flags.share})
	if err != nil || begin.kind != atStart {
		return err
	}
	for _, of := range all {
		for _, row := range of.Configs {
			if row.Key == startOfShares && row.Source.String() == "GROUP_CONFIG" {
				return nil
			}
		}
	}
	return c.session.setStartOfShares(c.flags.share, "earliest")
}

// readShared prints records as a member of a share group until there is a reason to end. What it has not printed goes to others.
func (c *consumption) readShared() error {
	defer c.leaveShares()
	exit := c.flags.exit
	flags := *c.flags
	flags.exit = false // with -e a member ends when there is nothing left for it
	c.flags = &flags
	for c.ctx.Err() == nil && c.out.err == nil {
		fetches := c.wait()
		if err := c.fetchError(fetches); err != nil {
			return err
		}
		last := false
		var printed []*kgo.Record
		for iter := fetches.RecordIter(); !iter.Done(); {
			r := iter.Next()
			if last {
				r.Ack(kgo.AckRelease)
				continue
			}
			last = c.take(r)
			printed = append(printed, r)
		}
		c.out.flush()
		if len(printed) > 0 && c.out.err == nil {
			c.MarkAcks(kgo.AckAccept, printed...)
		} else if len(printed) > 0 {
			c.MarkAcks(kgo.AckRelease, printed...)
		}
		if last || exit && c.idle >= c.sharesOver() {
			return nil
		}
		if err := c.judge(); err != nil {
			return err
		}
	}
	return nil
}

// How long a member with -e waits for a record. The first one takes longer: members hear of their partitions with their second heartbeat, which is
// five seconds after the first (group.share.heartbeat.interval.ms).
const (
	firstShareWithin = 12 * time.Second
	nextShareWithin  = 5 * time.Second
)

func (c *consumption) sharesOver() time.Duration {
	if c.shown == 0 {
		return firstShareWithin
	}
	return nextShareWithin
}

// leaveShares has the broker know what was done, and leaves the group.
func (c *consumption) leaveShares() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx), handOverPatience)
	defer cancel()
	err := c.FlushAcks(ctx)
	if err = errors.Join(err, c.LeaveGroupContext(ctx)); err != nil {
		c.meter.end()
		c.p.say("%s: could not say which records are done, so others may get them once more: %v", consumePath, refusal(err, ""))
	}
}
