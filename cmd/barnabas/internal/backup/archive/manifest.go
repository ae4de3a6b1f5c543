package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
)

const (
	formatName    = "barnabas-backup"
	formatVersion = 1

	// These bound what a corrupt archive can make a command allocate.
	maxChunkBytes    = 256 << 20
	maxManifestBytes = 1<<31 - 1
)

// ErrCorrupt means that an object is not what was stored.
var ErrCorrupt = errors.New("corrupt")

// Manifest describes a restore point, or the progress toward one. The latter has no metadata.
type Manifest struct {
	ClusterID    string    `json:"cluster_id"`
	History      string    `json:"history,omitempty"` // see HistoryOf
	Time         time.Time `json:"time,omitzero"` // of the cut
	SchemaTopics []string  `json:"schema_topics,omitempty"`
	MetadataEnd  int64     `json:"metadata_end,omitempty"`
	Metadata     []byte    `json:"metadata,omitempty"` // one batch of Kafka's metadata records
	Logs         []Log     `json:"logs"`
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
	Chunks []Chunk `json:"chunks,omitempty"` // without gaps; the first may begin below Start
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

// Chunk is an object with the batches for the offsets in [Base, End).
type Chunk struct {
	Base     int64  `json:"base"`
	End      int64  `json:"end"`
	Run      string `json:"run"`
	Number   int64  `json:"number"`
	Bytes    int64  `json:"bytes"`
	Checksum uint32 `json:"crc32c"`
}

func (id LogID) chunkName(c Chunk) string {
	return fmt.Sprintf("%s%s/%d/%020d-%s-%d", dataPrefix, id.TopicID, id.Partition, c.Base, c.Run, c.Number)
}

// chunkPattern matches the name of a chunk, and captures its run.
var chunkPattern = regexp.MustCompile(`^data/[\w-]{22}/\d+/\d{20}-([a-z0-9]+)-\d+$`)

// Bytes returns the size of the log's chunks.
func (l *Log) Bytes() (sum int64) {
	for _, c := range l.Chunks {
		sum += c.Bytes
	}
	return sum
}

func (l *Log) validate() error {
	end := l.Start
	for i, c := range l.Chunks {
		isAdjacent := c.Base == end || i == 0 && c.Base < end
		hasValidSize := c.End > end && c.Bytes > 0 && c.Bytes <= maxChunkBytes
		if !isAdjacent || !hasValidSize || !chunkPattern.MatchString(l.chunkName(c)) {
			return fmt.Errorf("chunk %q does not continue its log at offset %d", l.chunkName(c), end)
		}
		end = c.End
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

func (m *Manifest) encode() ([]byte, error) {
	body, err := json.Marshal(m)
	if len(body) > maxManifestBytes-100 { // the first line is shorter than that
		return nil, fmt.Errorf("the manifest would exceed %d bytes; add --full to store fewer chunks", maxManifestBytes)
	}
	return append(fmt.Appendf(nil, "%s %d %x\n", formatName, formatVersion, sha256.Sum256(body)), body...), err
}

func decodeManifest(data []byte) (*Manifest, error) {
	line, body, _ := bytes.Cut(data, []byte("\n"))
	var version int
	var checksum string
	_, _ = fmt.Sscanf(string(line), formatName+" %d %s", &version, &checksum) // both are checked below
	if version > formatVersion {
		return nil, fmt.Errorf("it has format version %d, which needs a later release of Barnabas", version)
	}
	if version != formatVersion || checksum != fmt.Sprintf("%x", sha256.Sum256(body)) {
		return nil, fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	}
	m := &Manifest{}
	if err := json.Unmarshal(body, m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	for i := range m.Logs {
		if err := m.Logs[i].validate(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
	return m, nil
}
