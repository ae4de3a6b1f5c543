package archive

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
)

// Manifest describes a restore point, or the progress toward one. The latter has no metadata.
type Manifest struct {
	ClusterID    string    `json:"cluster_id"`
	History      string    `json:"history,omitempty"` // see HistoryOf
	Time         time.Time `json:"time,omitzero"`     // of the cut
	SchemaTopics []string  `json:"schema_topics,omitempty"`
	MetadataEnd  int64     `json:"metadata_end,omitempty"`
	Metadata     []byte    `json:"metadata,omitempty"` // one batch of Kafka's metadata records
	Bytes        int64     `json:"bytes,omitempty"`    // of all chunks; a Writer sets it
	Logs         []Log     `json:"-"`
}

type storedManifest struct {
	Manifest
	Logs    []storedLog `json:"logs"`
	Indexes []indexRef  `json:"indexes,omitempty"` // oldest first
	Newest  storedIndex `json:"newest"`            // the chunks that follow those of the indexes

	damage []error // of copies of the manifest and its indexes, for which other copies were read
}

type storedLog struct {
	Log
	Count         int            `json:"chunk_count,omitempty"`
	Format1Chunks []format1Chunk `json:"chunks,omitempty"`
}

// LogID identifies a partition. A topic that is created again has another ID.
type LogID struct {
	TopicID   string `json:"topic_id"`
	Partition int32  `json:"partition"`
}

// Log is the copy of a partition's offsets in [Start, End).
type Log struct {
	LogID
	Start  int64   `json:"start"`
	End    int64   `json:"end"`
	Chunks []Chunk `json:"-"` // without gaps; the first may begin below Start
	Source Source  `json:"source,omitzero"`
}

// Source is what a later backup needs to decide whether it can extend a Log. Except for CleanEnd,
// it describes the leader's log after the last read.
type Source struct {
	Leader        string `json:"leader"` // the broker's incarnation and its leader epoch
	Purges        int64  `json:"purges"`
	CleanEnd      int64  `json:"clean_end"` // the lowest during any read
	HighWatermark int64  `json:"high_watermark"`
	LastEpoch     int32  `json:"last_epoch"`          // of the record before HighWatermark
	LastBatch     Batch  `json:"last_batch,omitzero"` // of the copy
}

// Batch identifies a record batch.
type Batch struct {
	Base          int64  `json:"base"`
	Count         int32  `json:"count"`
	Producer      int64  `json:"producer"`
	DeleteHorizon int64  `json:"delete_horizon,omitempty"`
	Checksum      uint32 `json:"crc32c"`
}

// BatchOf returns the identity of the batch with this header.
func BatchOf(h record.Header) Batch {
	b := Batch{Base: int64(h.BaseOffset), Count: h.Count, Producer: h.ProducerID, Checksum: h.CRC}
	if h.Attributes.HasDeleteHorizon() {
		b.DeleteHorizon = h.BaseTimestamp
	}
	return b
}

// Chunk locates the batches for the offsets in [Base, End).
type Chunk struct {
	Base, End int64
	Bytes     int64

	pack     *pack
	position uint32 // in the pack
	checksum uint32 // CRC-32C
}

// Bytes returns the size of the log's chunks.
func (l *Log) Bytes() (sum int64) {
	for _, c := range l.Chunks {
		sum += c.Bytes
	}
	return sum
}

// checkSpans returns an error unless the spans, each of which has adjacent chunks, cover the log.
func (l *Log) checkSpans(spans [][]Chunk) error {
	end := l.Start
	for i, span := range spans {
		isAdjacent := span[0].Base == end || i == 0 && span[0].Base < end
		if !isAdjacent || span[0].End <= end {
			return fmt.Errorf("a chunk in %q does not continue its log at offset %d", span[0].pack.Name, end)
		}
		end = span[len(span)-1].End
	}
	if l.Start < 0 || end != l.End {
		return fmt.Errorf("partition %d of topic ID %q has no chunks for offsets %d to %d", l.Partition, l.TopicID, end, l.End-1)
	}
	return nil
}

// DecodeImage decodes the metadata that a broker has exported.
func DecodeImage(batch []byte, end int64) (*metadata.Image, error) {
	if _, err := record.Check(batch); err != nil {
		return nil, err
	}
	image := &metadata.Image{}
	return image, image.Restore([][]byte{batch}, record.Offset(end))
}

// encode returns the manifest as a document, which lists the chunks that the indexes do not have.
func (m *Manifest) encode(indexes []indexRef, newest storedIndex) ([]byte, error) {
	m.Bytes = 0
	logs := make([]storedLog, len(m.Logs))
	for i, l := range m.Logs {
		logs[i], m.Bytes = storedLog{Log: l, Count: len(l.Chunks)}, m.Bytes+l.Bytes()
	}
	return encodeDocument(storedManifest{Manifest: *m, Logs: logs, Indexes: indexes, Newest: newest})
}

// readManifest reads a manifest without its indexes, so its logs have no chunks. It returns ErrMissing
// if the manifest has been deleted.
func (a *Archive) readManifest(e Entry, readsAllCopies bool) (*storedManifest, error) {
	m := &storedManifest{}
	damage, err := a.readCopies(e.copies(), e.object.Bytes, readsAllCopies, m)
	isMissing := errors.Is(err, ErrMissing)
	if len(damage) > 0 || isMissing && e.isRedundant() {
		if err := a.checkExists(e); err != nil { // the second copy outlives a pruned restore point
			return nil, err
		}
		if isMissing {
			return nil, fmt.Errorf("object %s: %w: it is missing, and has no other intact copy", e.object.Name, ErrCorrupt)
		}
	}
	if err != nil {
		return nil, err
	}
	if err := m.convertFormat1(); err != nil {
		return nil, fmt.Errorf("object %s: %w: %w", e.object.Name, ErrCorrupt, err)
	}
	m.damage, m.Manifest.Logs = damage, make([]Log, len(m.Logs))
	for i := range m.Logs {
		m.Manifest.Logs[i] = m.Logs[i].Log
	}
	return m, nil
}
