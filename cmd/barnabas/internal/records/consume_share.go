package records

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/cmd/barnabas/internal/configs"
)

// shareOptions are those of a client that reads as a member of a share group.
func shareOptions(f *consumeFlags, w *client.Selection) ([]kgo.Opt, error) {
	switch {
	case w.Patterns != nil:
		return nil, cli.Usagef("--pattern: members of a share group name their topics")
	case w.From.Kind != client.AtStart && w.From.Kind != client.AtEnd:
		return nil, cli.Usagef("--offset: a share group begins with start or end; with its setting %s=by_duration:PT1H it begins an hour ago", configs.ShareAutoOffsetReset)
	}
	options := []kgo.Opt{kgo.ShareGroup(f.shareGroup), kgo.ConsumeTopics(w.Topics...)}
	if f.count > 0 {
		options = append(options, kgo.ShareMaxRecords(int32(min(f.count, 500))))
	}
	return options, nil
}

// initShareStart has a share group begin with the first record there is, unless somebody has said where it begins. Otherwise it would begin with the
// next one that is written, and what is there would never be read.
func (c *consumer) initShareStart(from client.Position) error {
	all, err := configs.DescribeGroups(c.Session, []string{c.flags.shareGroup})
	if err != nil || from.Kind != client.AtStart {
		return err
	}
	for _, resource := range all {
		for _, row := range resource.Configs {
			if row.Key == configs.ShareAutoOffsetReset && row.Source.String() == "GROUP_CONFIG" {
				return nil
			}
		}
	}
	return configs.SetShareAutoOffsetReset(c.Session, c.flags.shareGroup, "earliest")
}

// runShareGroup prints records as a member of a share group until there is a reason to end. What it has not printed goes to others.
func (c *consumer) runShareGroup() error {
	defer c.leaveShareGroup()
	exit := c.flags.exitAtEnd
	flags := *c.flags
	flags.exitAtEnd = false // with -e a member ends when there is nothing left for it
	c.flags = &flags
	for c.Ctx.Err() == nil && c.out.Err == nil {
		fetches := c.poll()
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
			last = c.printRecord(r)
			printed = append(printed, r)
		}
		c.out.Flush()
		if len(printed) > 0 && c.out.Err == nil {
			c.MarkAcks(kgo.AckAccept, printed...)
		} else if len(printed) > 0 {
			c.MarkAcks(kgo.AckRelease, printed...)
		}
		if last || exit && c.idle >= c.shareIdleTimeout() {
			return nil
		}
		if err := c.checkConnectivity(); err != nil {
			return err
		}
	}
	return nil
}

// How long a member with -e waits for a record. The first one takes longer: members hear of their partitions with their second heartbeat, which is
// five seconds after the first (group.share.heartbeat.interval.ms).
const (
	firstShareRecordTimeout = 12 * time.Second
	nextShareRecordTimeout  = 5 * time.Second
)

func (c *consumer) shareIdleTimeout() time.Duration {
	if c.printed == 0 {
		return firstShareRecordTimeout
	}
	return nextShareRecordTimeout
}

// leaveShareGroup has the broker know what was done, and leaves the group.
func (c *consumer) leaveShareGroup() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Ctx), leaveTimeout)
	defer cancel()
	err := c.FlushAcks(ctx)
	if err = errors.Join(err, c.LeaveGroupContext(ctx)); err != nil {
		c.progress.Clear()
		c.p.Logf("%s: could not say which records are done, so others may get them once more: %v", consumePath, client.BrokerError(err, ""))
	}
}
