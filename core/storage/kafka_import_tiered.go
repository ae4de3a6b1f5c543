package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// The older records of a topic with Kafka's tiered storage (KIP-405) exist only in the format of a
// Kafka plugin, and an import would silently drop them. The check for such topics reads Kafka's
// metadata files directly, because it must come before the import, which repairs logs and replaces
// the journal. It applies only to a directory that Kafka used last.

// tieredTopicScan follows remote.storage.enable through the metadata records.
type tieredTopicScan struct {
	names  map[protocol.UUID]string
	tiered ordered.Map[string, bool]
}

// maxTieredTopicNames bounds the topics that the error names.
const maxTieredTopicNames = 20

// checkNotTiered returns an error if Kafka's metadata has topics with tiered storage. It writes
// nothing.
func (d *Directory) checkNotTiered(t *task.Task) error {
	s := &tieredTopicScan{names: make(map[protocol.UUID]string)}
	if err := s.readMetadata(t, d.env.Disk, d.options.Dir+"/"+metadataDir); err != nil || s.tiered.Len() == 0 {
		return err
	}
	var names []string
	for name := range s.tiered.All {
		names = append(names, name)
	}
	if more := len(names) - maxTieredTopicNames; more > 0 {
		names = append(names[:maxTieredTopicNames], fmt.Sprintf("and %d more", more))
	}
	return fmt.Errorf("cannot import %s from Apache Kafka: its remote storage cannot be read, and these topics have "+
		"remote.storage.enable=true: %s. Their records in remote storage would be missing. Nothing was changed. "+
		"In Kafka, copy each to a topic without tiered storage and delete it, or give up its remote records by setting "+
		"remote.storage.enable=false and remote.log.delete.on.disable=true", d.options.Dir, strings.Join(names, ", "))
}

// readMetadata applies the newest intact snapshot and the log after it.
func (s *tieredTopicScan) readMetadata(t *task.Task, disk env.Disk, dir string) error {
	names, err := disk.List(dir).Wait(t)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	from := record.Offset(0)
	for _, name := range slices.Backward(names) { // names sort by offset
		snapshot, ok := segment.ParseMetadataSnapshot(name)
		if !ok {
			continue
		}
		p, err := readFile(t, disk, dir+"/"+name, maxWholeFileBytes)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return err
		}
		if err == nil && s.applyBatches(p, 0) {
			from = snapshot.End
			break
		}
		*s = tieredTopicScan{names: make(map[protocol.UUID]string)}
	}
	for _, name := range names {
		if n, ok := segment.ParseFileName(name); ok && n.Kind == segment.Log && n.Stage == segment.InUse {
			p, err := readFile(t, disk, dir+"/"+name, maxWholeFileBytes)
			if err != nil {
				return err
			}
			s.applyBatches(p, from)
		}
	}
	return nil
}

// applyBatches applies the batches in p that start at or after an offset. It stops at a torn or
// corrupt batch, which the import then truncates or reports. It returns true if p ends with an
// intact control batch, as a complete snapshot does.
func (s *tieredTopicScan) applyBatches(p []byte, from record.Offset) (endsWithControl bool) {
	for len(p) > 0 {
		h, err := record.Check(p)
		if err != nil {
			return false
		}
		if endsWithControl = h.Attributes.IsControl(); h.BaseOffset >= from && !endsWithControl {
			_ = record.Walk(p[record.HeaderBytes:h.Length], h.Count, s.apply) // the import reports unknown records
		}
		p = p[h.Length:]
	}
	return endsWithControl
}

func (s *tieredTopicScan) apply(r *record.Record) error {
	const resourceTopic = 2
	decoded, err := protocol.DecodeRecord(r.Value)
	switch m := decoded.Message.(type) {
	case *protocol.TopicRecord:
		s.names[m.TopicId] = m.Name
	case *protocol.RemoveTopicRecord:
		s.tiered.Delete(s.names[m.TopicId])
	case *protocol.ConfigRecord:
		switch {
		case m.ResourceType != resourceTopic || m.Name != "remote.storage.enable":
		case strings.EqualFold(strings.TrimSpace(m.Value.Value), "true"):
			s.tiered.Set(m.ResourceName, true)
		default:
			s.tiered.Delete(m.ResourceName)
		}
	}
	return err
}
