package inspect

import (
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/storage"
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

// lines reports the lines of a text file, without verifying them.
func (in *inspector) lines() error {
	p, err := in.file.readAll()
	for line := range strings.Lines(string(p)) {
		if err == nil {
			err = in.report("line", "", field("text", strings.TrimSuffix(line, "\n")))
		}
	}
	return err
}

func (in *inspector) commitMark() error {
	p, err := in.file.readAll()
	if err != nil {
		return err
	}
	return in.emit(storage.DescribeCommitMark(p))
}

func (in *inspector) producers() error {
	producers, ok, err := decodeFile(in, "snapshot", segment.DecodeProducers)
	if !ok {
		return err
	}
	for _, s := range producers {
		err := in.report("producer", "", field("id", s.ID), field("epoch", s.Epoch), field("last sequence", s.LastSequence),
			field("last", s.LastOffset), field("offset delta", s.OffsetDelta), field("timestamp", s.Timestamp),
			field("coordinator epoch", s.CoordinatorEpoch), field("transaction from", s.TxnFirstOffset))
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
		if err := in.report("epoch", "", field("epoch", e.Epoch), field("start", e.Start)); err != nil {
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
	return in.report("topic", "", field("id", protocol.UUID(id).String()))
}

func (in *inspector) metaProperties() error {
	m, ok, err := decodeFile(in, "properties", segment.DecodeMetaProperties)
	if !ok {
		return err
	}
	return in.report("properties", "", field("version", m.Version), field("cluster", m.ClusterID), field("node", m.NodeID),
		field("directory", protocol.UUID(m.Directory).String()), field("is", storage.DescribeVersion(m.Version)))
}

func (in *inspector) quorumState() error {
	s, ok, err := decodeFile(in, "quorum", segment.DecodeQuorumState)
	if !ok {
		return err
	}
	return in.report("quorum", "", field("leader", s.LeaderID), field("epoch", s.LeaderEpoch), field("voted", s.VotedID),
		field("voted directory", protocol.UUID(s.VotedDirectory).String()))
}

func (in *inspector) offsets() error {
	offsets, ok, err := decodeFile(in, "offsets", func(p []byte) ([]segment.PartitionOffset, error) {
		return segment.DecodeOffsets(in.file.Name, p)
	})
	if !ok {
		return err
	}
	for _, o := range offsets {
		err := in.report("partition", "", field("topic", o.Topic), field("partition", o.Partition),
			field("offset", o.Offset))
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
	return in.report("shutdown", "", field("broker epoch", epoch))
}
