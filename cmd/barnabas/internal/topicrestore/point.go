package topicrestore

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// This file has all uses of package archive.

type (
	location = archive.Location
	backup   = archive.Archive
	progress = archive.Progress
)

const latest = archive.Latest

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
func findSource(b *backup, id, topic string, unfinished stamp) (*source, error) {
	entries, err := b.Points()
	if err != nil {
		return nil, err
	}
	c := catalog{b, topic, entries}
	i := slices.IndexFunc(entries, func(e archive.Entry) bool { return e.ID == id || id == latest && unfinished.isOfPoint(e.ID) })
	isNewest := i < 0 && id == latest
	if isNewest {
		i, err = c.findNewest()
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
		s.predecessorPoint = c.findPredecessor(i, s.topicID)
	}
	return s, nil
}

// findNewest returns the newest point in which the topic has records, or else the newest that has it.
// Backups continue after a mistake, so the last point may lack the topic, or have an empty or
// half-restored successor.
func (c catalog) findNewest() (int, error) {
	empty := -1
	for i := range slices.Backward(c.entries) {
		s, err := c.read(c.ReadSummary, i)
		switch {
		case errors.Is(err, archive.ErrMissing): // it was just pruned
		case err != nil:
			return 0, fmt.Errorf("%w; choose another restore point with --point", err)
		case s == nil || s.isUnfinishedRestore():
		case s.hasOffsets():
			return i, nil
		default:
			empty = max(empty, i)
		}
	}
	if empty < 0 {
		return 0, fmt.Errorf("no restore point in %s has the topic %q", c.Name, c.topic)
	}
	return empty, nil
}

// findPredecessor returns the ID of the last point before the topic was created, if that has another
// topic with the same name and with records, as when a producer has recreated a deleted topic. It only
// serves a warning, so it ignores errors.
func (c catalog) findPredecessor(chosen int, id protocol.UUID) string {
	first := sort.Search(chosen, func(i int) bool {
		s, _ := c.read(c.ReadSummary, i)
		return s != nil && s.topicID == id
	})
	if first == 0 {
		return ""
	}
	if s, _ := c.read(c.ReadSummary, first-1); s != nil && s.hasOffsets() {
		return s.point
	}
	return ""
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
	for index, p := range topic.Partitions.All {
		stored := point.Log(p)
		l := sourceLog{name: fmt.Sprintf("%s-%d", name, index), offsetRange: offsetRange{stored.Start, stored.End}}
		for _, c := range stored.Chunks {
			read := func() ([]byte, error) { return b.ReadChunk(stored.LogID, c) }
			l.chunks = append(l.chunks, chunk{offsetRange{max(c.Base, stored.Start), c.End}, c.Bytes, read})
		}
		logs = append(logs, l)
	}
	return logs
}
