package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// This file, point_until.go and chunks.go have all uses of package archive.

type (
	location = archive.Location
	backup   = archive.Archive
	progress = archive.Progress
)

const latest = archive.Latest

// maxPredecessors limits the search for earlier topics, for a name that is reused routinely.
const maxPredecessors = 5

var (
	newProgress = archive.NewProgress
	isDamage    = archive.IsDamage
)

// catalog finds a topic in the restore points of a backup.
type catalog struct {
	*backup
	topic   string
	entries []archive.Entry // oldest first
}

// findSource returns a topic of the restore point with this ID. For latest, that is the point of the
// unfinished restore, if there is one.
func findSource(ctx context.Context, b *backup, id, topic string, until int64, unfinished stamp) (*source, error) {
	entries, err := b.Points()
	if err != nil {
		return nil, err
	}
	c := catalog{b, topic, entries}
	i := slices.IndexFunc(entries, func(e archive.Entry) bool { return e.ID == id || id == latest && unfinished.isOfPoint(e.ID) })
	isNewest := i < 0 && id == latest
	if isNewest && until != noLimit {
		i, err = c.findAt(ctx, until)
	} else if isNewest {
		i, err = c.findNewest(ctx)
	} else if i < 0 {
		err = fmt.Errorf("%s has no restore point %q; see barnabas backup list", b.Name, id)
	}
	if err != nil {
		return nil, err
	}
	s, err := c.read(b.ReadPoint, i)
	switch {
	case err != nil:
		return nil, err
	case s == nil:
		return nil, fmt.Errorf("restore point %s has no topic %q; find one with barnabas backup list --topic", entries[i].ID, topic)
	case s.isUnfinishedRestore():
		return nil, fmt.Errorf("topic %q was itself being restored at restore point %s; choose an earlier one", topic, s.point)
	case isNewest:
		s.predecessorPoints = c.findPredecessors(ctx, i, s.topicID)
	}
	if until != noLimit {
		s.gaps = c.findGaps(ctx, i, s, until)
	}
	return s, nil
}

// findNewest returns the newest point in which the topic has committed records, or else the newest that
// has it. Backups continue after a mistake, so the last points may lack the topic, or have a trimmed,
// empty or half-restored one.
func (c catalog) findNewest(ctx context.Context) (int, error) {
	i, err := c.findWithRecords(ctx, len(c.entries), protocol.UUID{})
	if err != nil {
		return 0, fmt.Errorf("%w; choose another restore point with --point", err)
	}
	if i >= 0 {
		return i, nil
	}
	for i := range slices.Backward(c.entries) {
		if s, _ := c.read(c.ReadSummary, i); s != nil && !s.isUnfinishedRestore() {
			return i, nil
		}
	}
	return 0, fmt.Errorf("no restore point in %s has the topic %q", c.Name, c.topic)
}

// findWithRecords returns the newest point before an index in which the topic has committed records and
// an ID other than except, or -1. With an error, it returns the point that it could not read.
func (c catalog) findWithRecords(ctx context.Context, before int, except protocol.UUID) (int, error) {
	var rejected *source
	for i := before - 1; i >= 0; i-- {
		s, err := c.read(c.ReadSummary, i)
		switch {
		case errors.Is(err, archive.ErrMissing): // it was just pruned
		case err != nil:
			return i, err
		case s == nil || s.topicID == except || s.isUnfinishedRestore() || !s.hasOffsets() || s.hasSameOffsets(rejected):
		default:
			if found, err := c.mayHaveRecords(ctx, i, noLimit); found || err != nil {
				return i, err
			}
			rejected = s
		}
	}
	return -1, nil
}

// mayHaveRecords reads records, because offsets may belong to markers, or to aborted or open
// transactions. Damage counts as records, so that it is reported instead of passed over.
func (c catalog) mayHaveRecords(ctx context.Context, i int, until int64) (bool, error) {
	s, err := c.read(c.ReadPoint, i)
	if err != nil || s == nil {
		return false, err
	}
	d := &decoder{}
	for _, l := range s.logs {
		if found, err := mayHaveRecords(ctx, l, until, d); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// findPredecessors returns the newest point with records of each earlier topic with the same name, as
// when a producer has recreated a deleted topic. It only serves a warning, so it skips damaged points.
func (c catalog) findPredecessors(ctx context.Context, chosen int, id protocol.UUID) (points []string) {
	for len(points) < maxPredecessors {
		first := sort.Search(chosen, func(i int) bool {
			s, _ := c.read(c.ReadSummary, i)
			return s != nil && s.topicID == id
		})
		i, err := c.findWithRecords(ctx, first, id)
		for isDamage(err) {
			i, err = c.findWithRecords(ctx, i, id)
		}
		if i < 0 || err != nil {
			break
		}
		s, _ := c.read(c.ReadSummary, i)
		if s == nil {
			break
		}
		points, chosen, id = append(points, s.point), i, s.topicID
	}
	return points
}

// read returns nil if the restore point lacks the topic.
func (c catalog) read(readPoint func(archive.Entry) (*archive.Point, error), i int) (*source, error) {
	point, err := readPoint(c.entries[i])
	if err != nil {
		return nil, err
	}
	return sourceOf(c.backup, point, c.topic), nil
}

func sourceOf(b *backup, point *archive.Point, name string) *source {
	topic := point.Image.Topics.At(name)
	if topic == nil {
		return nil
	}
	s := &source{
		point: point.ID, topic: name, topicID: topic.ID, configs: map[string]string{}, logs: logsOf(b, point, name),
		offsetLogs: logsOf(b, point, protocol.ConsumerOffsets.String()), shareLogs: logsOf(b, point, protocol.ShareGroupState.String()),
	}
	for _, p := range topic.Partitions.All {
		s.replicas = max(s.replicas, int16(len(p.Target())))
	}
	if c := point.Image.Configs.At(metadata.ResourceOf(metadata.ResourceTopic, name)); c != nil {
		for key, value := range c.Values.All {
			s.configs[key] = value
		}
	}
	return s
}

func logsOf(b *backup, point *archive.Point, name string) (logs []sourceLog) {
	topic := point.Image.Topics.At(name)
	if topic == nil {
		return nil
	}
	w := &window{backup: b}
	for index, p := range topic.Partitions.All {
		stored := point.Log(p)
		l := sourceLog{name: fmt.Sprintf("%s-%d", name, index), offsetRange: offsetRange{stored.Start, stored.End}}
		for _, c := range stored.Chunks {
			l.chunks = append(l.chunks, chunk{offsetRange{max(c.Base, stored.Start), c.End}, c.Bytes})
		}
		l.open, w = openLog(w, stored)
		logs = append(logs, l)
	}
	return logs
}
