package archive

import (
	"fmt"
	"regexp"
)

// In format 1, each chunk is an object, and each manifest lists all its chunks in uncompressed JSON:
//
//	data/TOPIC-ID/PARTITION/BASE-RUN-N
//	partial/TIME-RUN
//	points/TIME-RUN
const (
	format1DataPrefix    = "data/"
	format1PartialPrefix = "partial/"
	format1PointsPrefix  = "points/"
)

var format1DataPattern = regexp.MustCompile(`^data/[\w-]{22}/\d+/\d{20}-([a-z0-9]+)-\d+$`)

// Release 0.8 does not see the manifests of format 2. It would prune chunks that they need, and take
// an old restore point for the latest. A guard prevents that: 0.8 takes it for the newest manifest, and
// stops at its version. It never deletes the partial one, which is therefore stored first.
var guardNames = []string{
	format1PartialPrefix + "99991231T235959.999Z-v2",
	format1PointsPrefix + "99991231T235959.999Z-v2",
}

func (a *Archive) putGuards() error {
	for _, name := range guardNames {
		if err := a.put(name, fmt.Appendf(nil, "%s %d\n", formatName, formatVersion)); err != nil {
			return err
		}
	}
	return nil
}

type format1Chunk struct {
	Base     int64  `json:"base"`
	End      int64  `json:"end"`
	Run      string `json:"run"`
	Number   int64  `json:"number"`
	Bytes    int64  `json:"bytes"`
	Checksum uint32 `json:"crc32c"`
}

// convertFormat1 moves the chunks of a manifest of format 1 to its own index, as packs of one chunk.
func (m *storedManifest) convertFormat1() error {
	for i := range m.Logs {
		l := &m.Logs[i]
		if len(l.Format1Chunks) == 0 {
			continue
		}
		listed := storedChunks{LogID: l.LogID, Base: l.Format1Chunks[0].Base}
		end := listed.Base
		for _, c := range l.Format1Chunks {
			name := fmt.Sprintf("%s%s/%d/%020d-%s-%d", format1DataPrefix, l.TopicID, l.Partition, c.Base, c.Run, c.Number)
			if c.Base != end {
				return fmt.Errorf("chunk %q does not continue its log at offset %d", name, end)
			}
			listed.append(Chunk{Base: c.Base, End: c.End, Bytes: c.Bytes, checksum: c.Checksum}, len(m.Newest.Packs))
			m.Newest.Packs = append(m.Newest.Packs, pack{Name: name, Bytes: c.Bytes})
			m.Bytes, end = m.Bytes+c.Bytes, c.End
		}
		m.Newest.Logs = append(m.Newest.Logs, listed)
		l.Count, l.Format1Chunks = len(l.Format1Chunks), nil
	}
	return nil
}
