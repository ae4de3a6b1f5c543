package records

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

// shareOptions returns the client options for a share group member.
func shareOptions(f *consumeFlags, w *client.Selection) ([]kgo.Opt, error) {
	switch {
	case w.Patterns != nil:
		return nil, cli.Usagef("--pattern cannot be used with --share")
	case w.From.Kind != client.AtStart && w.From.Kind != client.AtEnd:
		return nil, cli.Usagef("--offset: a share group supports only start and end; to start an hour ago, set its config %s=by_duration:PT1H", configs.ShareAutoOffsetReset)
	}
	options := []kgo.Opt{kgo.ShareGroup(f.shareGroup), kgo.ConsumeTopics(w.Topics...)}
	if f.count > 0 {
		options = append(options, kgo.ShareMaxRecords(int32(min(f.count, 500))))
	}
	return options, nil
}

// initShareStart sets the group's share.auto.offset.reset to earliest, unless the group has its own
// value. With the default, latest, existing records would never be read.
func (c *consumer) initShareStart(from client.Position) error {
	all, err := configs.DescribeGroups(c.session, []string{c.flags.shareGroup})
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
	return configs.SetShareAutoOffsetReset(c.session, c.flags.shareGroup, "earliest")
}

// runShareGroup prints records as a share group member until the command ends. It accepts printed
// records and releases the rest.
func (c *consumer) runShareGroup() error {
	defer c.leaveShareGroup()
	for c.session.Ctx.Err() == nil && c.out.Err == nil {
		fetches := c.poll()
		fetchErr := c.fetchError(fetches)
		last := false
		var printed []*kgo.Record
		for iter := fetches.RecordIter(); !iter.Done(); {
			r := iter.Next()
			isConsumed := false
			if !last {
				isConsumed, last = c.printRecord(r)
			}
			if isConsumed {
				printed = append(printed, r)
			} else {
				r.Ack(kgo.AckRelease)
			}
		}
		c.out.Flush()
		if len(printed) > 0 && c.out.Err == nil {
			c.session.MarkAcks(kgo.AckAccept, printed...)
		} else if len(printed) > 0 {
			c.session.MarkAcks(kgo.AckRelease, printed...)
		}
		if fetchErr != nil && !last {
			return fetchErr
		}
		c.isAtEnd = c.flags.exitAtEnd && c.idle >= c.shareIdleTimeout()
		if last || c.isAtEnd {
			return nil
		}
		if err := c.checkConnectivity(); err != nil {
			return err
		}
	}
	return nil
}

// Idle timeouts of a share group member with --exit. The first record takes longer, because the
// assignment arrives with the second heartbeat, five seconds after the first
// (group.share.heartbeat.interval.ms).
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

// leaveShareGroup flushes the acknowledgements and leaves the group.
func (c *consumer) leaveShareGroup() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.session.Ctx), leaveTimeout)
	defer cancel()
	err := c.session.FlushAcks(ctx)
	if err = errors.Join(err, c.session.LeaveGroupContext(ctx)); err != nil {
		c.progress.Clear()
		c.p.Logf("%s: could not acknowledge the last records, so they may be redelivered: %v", consumePath, client.BrokerError(err, ""))
	}
}
