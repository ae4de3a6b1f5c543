//go:build unix

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/linearizability/replication"
)

// committedMetadata returns the committed batches of the metadata log. The brokers must have shut
// down cleanly, so that their segments are complete.
func (c *cluster) committedMetadata() ([]byte, error) {
	logs := make([][]byte, len(c.brokers))
	for i, b := range c.brokers {
		dir := filepath.Join(b.DataDir, "__cluster_metadata-0")
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ".log" {
				segment, err := os.ReadFile(filepath.Join(dir, entry.Name()))
				if err != nil {
					return nil, err
				}
				logs[i] = append(logs[i], segment...)
			}
		}
	}
	return majorityPrefix(logs), nil
}

// majorityPrefix returns the longest sequence of batches with which a majority of the logs begins.
func majorityPrefix(logs [][]byte) (longest []byte) {
	for _, log := range logs {
		holders, end := slices.Clone(logs), 0
		for {
			h, err := record.ParseHeader(log[end:])
			if err != nil || int(h.Length) > len(log)-end {
				break
			}
			batch := log[end:][:h.Length]
			holders = slices.DeleteFunc(holders, func(other []byte) bool { return !bytes.HasPrefix(other[end:], batch) })
			if len(holders) <= len(logs)/2 {
				break
			}
			end += len(batch)
		}
		if end > len(longest) {
			longest = log[:end]
		}
	}
	return longest
}

// partitionStates replays a metadata log, and returns each state of each partition. Times are the
// batches' timestamps, in nanoseconds since originMs.
func partitionStates(log []byte, originMs int64) (events []replication.Event, _ error) {
	var image metadata.Image
	for len(log) > 0 {
		h, err := record.ParseHeader(log)
		if err != nil {
			return nil, err
		}
		batch := log[:h.Length]
		if log = log[h.Length:]; h.Attributes.IsControl() {
			continue
		}
		err = record.Walk(batch[record.HeaderBytes:], h.Count, func(r *record.Record) error {
			m, err := protocol.DecodeRecord(r.Value)
			if err == nil {
				err = image.Apply(m, h.BaseOffset+record.Offset(r.OffsetDelta))
			}
			if err != nil {
				return err
			}
			if p := changedPartition(&image, m); p != nil {
				events = append(events, replication.Event{
					Time: max(h.MaxTimestamp-originMs, 0) * 1e6, Partition: fmt.Sprintf("%s-%d", p.Topic, p.ID), Step: partitionState(p),
				})
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("metadata batch at offset %d: %w", h.BaseOffset, err)
		}
	}
	return events, nil
}

// changedPartition returns the partition that an applied record created or changed, or nil.
func changedPartition(image *metadata.Image, m protocol.Record) *metadata.Partition {
	switch m := m.Message.(type) {
	case *protocol.PartitionRecord:
		return image.Partition(m.TopicId, m.PartitionId)
	case *protocol.PartitionChangeRecord:
		return image.Partition(m.TopicId, m.PartitionId)
	}
	return nil
}

func partitionState(p *metadata.Partition) *replication.PartitionState {
	return &replication.PartitionState{
		Epoch: p.PartitionEpoch, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Recovering: p.Recovering,
		Replicas: slices.Clone(p.Replicas), Adding: slices.Clone(p.Adding), ISR: slices.Clone(p.ISR), ELR: slices.Clone(p.ELR),
		Unverified: p.Unverified(),
	}
}
