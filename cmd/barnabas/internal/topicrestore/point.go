package topicrestore

import (
	"errors"
	"fmt"
	"slices"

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

var newProgress = archive.NewProgress

func isDamage(err error) bool {
	return errors.Is(err, archive.ErrCorrupt) || errors.Is(err, archive.ErrMissing)
}

// findSource returns a topic of the restore point with this ID. For latest, that is the point of the
// unfinished restore, if there is one, or else the newest in which the topic has records. Backups
// continue after a mistake, so the newest point may lack the topic, or have an empty or
// half-restored successor.
func findSource(b *backup, id, topic string, unfinished stamp) (*source, error) {
	entries, err := b.Points()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(entries, func(e archive.Entry) bool { return unfinished.isOfPoint(e.ID) }); id == latest && i >= 0 {
		id = entries[i].ID
	}
	if id != latest {
		return readNamedSource(b, id, topic)
	}
	var empty *source
	for _, e := range slices.Backward(entries) {
		s, err := readSource(b, e, topic)
		switch {
		case errors.Is(err, archive.ErrMissing): // it was just pruned
		case err != nil:
			return nil, fmt.Errorf("%w; choose another restore point with --point", err)
		case s == nil || s.isUnfinishedRestore():
		case s.hasOffsets():
			return s, nil
		case empty == nil:
			empty = s
		}
	}
	if empty == nil {
		return nil, fmt.Errorf("no restore point in %s has the topic %q", b.Name, topic)
	}
	return empty, nil
}

func readNamedSource(b *backup, id, topic string) (*source, error) {
	e, err := b.Find(id)
	if err != nil {
		return nil, err
	}
	s, err := readSource(b, e, topic)
	switch {
	case err != nil:
		return nil, err
	case s == nil:
		return nil, fmt.Errorf("restore point %s has no topic %q; find one with barnabas backup list --topic", e.ID, topic)
	case s.isUnfinishedRestore():
		return nil, fmt.Errorf("topic %q was itself being restored at restore point %s; choose an earlier one", topic, e.ID)
	}
	return s, nil
}

// readSource returns nil if the restore point lacks the topic.
func readSource(b *backup, e archive.Entry, name string) (*source, error) {
	point, err := b.ReadPoint(e)
	if err != nil {
		return nil, err
	}
	topic := point.Image.Topics.At(name)
	if topic == nil {
		return nil, nil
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
	return s, nil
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
