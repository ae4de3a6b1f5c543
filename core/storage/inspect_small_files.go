package storage

import (
	"barnabas/core/storage/internal/segment"
)

// decodeFile reads and decodes a whole file. If decoding fails, it reports an item of the given
// kind and ok is false.
func decodeFile[T any](in *inspector, kind string, decode func([]byte) (T, error)) (value T, ok bool, err error) {
	p, err := in.file.readAll()
	if err != nil {
		return value, false, err
	}
	value, problem := decode(p)
	if problem != nil {
		return value, false, in.report(kind, problem.Error())
	}
	return value, true, nil
}

func (in *inspector) commitMark() error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	m := decodeCommitMark(p)
	if m.sequence == 0 && len(p) > 0 {
		return in.report("mark", "no block passes its checksum")
	}
	return in.report("mark", "", Field{"journal", uuidEncoding.EncodeToString(m.journalID[:])}, Field{"sequence", m.sequence})
}

func (in *inspector) producers() error {
	producers, ok, err := decodeFile(in, "snapshot", segment.DecodeProducers)
	if !ok {
		return err
	}
	for _, s := range producers {
		err := in.report("producer", "", Field{"id", s.ID}, Field{"epoch", s.Epoch}, Field{"last sequence", s.LastSequence},
			Field{"last", s.LastOffset}, Field{"offset delta", s.OffsetDelta}, Field{"timestamp", s.Timestamp},
			Field{"coordinator epoch", s.CoordinatorEpoch}, Field{"transaction from", s.TxnFirstOffset})
		if err != nil {
			return err
		}
	}
	return nil
}

func (in *inspector) epochs() error {
	epochs, ok, err := decodeFile(in, "epochs", segment.DecodeEpochs)
	if !ok {
		return err
	}
	for _, e := range epochs {
		if err := in.report("epoch", "", Field{"epoch", e.Epoch}, Field{"start", e.Start}); err != nil {
			return err
		}
	}
	return nil
}

func (in *inspector) partitionMetadata() error {
	id, ok, err := decodeFile(in, "topic", segment.DecodePartitionMetadata)
	if !ok {
		return err
	}
	return in.report("topic", "", Field{"id", uuidEncoding.EncodeToString(id[:])})
}

func (in *inspector) metaProperties() error {
	m, ok, err := decodeFile(in, "properties", segment.DecodeMetaProperties)
	if !ok {
		return err
	}
	return in.report("properties", "", Field{"version", m.Version}, Field{"cluster", m.ClusterID}, Field{"node", m.NodeID},
		Field{"directory", uuidEncoding.EncodeToString(m.Directory[:])}, Field{"is", versionText(m.Version)})
}

// versionText explains a version of meta.properties.
func versionText(version int) string {
	switch version {
	case exclusiveVersion:
		return "a directory in this broker's own format"
	case sharedVersion:
		return "a directory that Apache Kafka can open: written by Kafka, or by this broker at a clean shutdown"
	}
	return "an unknown version"
}

func (in *inspector) quorumState() error {
	s, ok, err := decodeFile(in, "quorum", segment.DecodeQuorumState)
	if !ok {
		return err
	}
	return in.report("quorum", "", Field{"leader", s.LeaderID}, Field{"epoch", s.LeaderEpoch}, Field{"voted", s.VotedID},
		Field{"voted directory", uuidEncoding.EncodeToString(s.VotedDirectory[:])})
}

func (in *inspector) offsets() error {
	offsets, ok, err := decodeFile(in, "offsets", func(p []byte) ([]segment.PartitionOffset, error) {
		return segment.DecodeOffsets(in.file.Name, p)
	})
	if !ok {
		return err
	}
	for _, o := range offsets {
		err := in.report("partition", "", Field{"topic", o.Topic}, Field{"partition", o.Partition},
			Field{"offset", o.Offset})
		if err != nil {
			return err
		}
	}
	return nil
}

func (in *inspector) cleanShutdown() error {
	epoch, ok, err := decodeFile(in, "shutdown", segment.DecodeCleanShutdown)
	if !ok {
		return err
	}
	return in.report("shutdown", "", Field{"broker epoch", epoch})
}
