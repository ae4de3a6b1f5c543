package archive

import (
	"fmt"

	"barnabas/core/metadata"
)

// Latest stands for the ID of the newest restore point.
const Latest = "latest"

// Point is a restore point.
type Point struct {
	ID string
	*Manifest
	Image *metadata.Image

	logs map[LogID]*Log
}

// IDOf returns the LogID of a partition.
func IDOf(p *metadata.Partition) LogID { return LogID{p.TopicID.String(), p.ID} }

// Log returns the copy of a partition of the point's image.
func (p *Point) Log(partition *metadata.Partition) *Log { return p.logs[IDOf(partition)] }

// Points lists the restore points, oldest first. It is an error if there are none.
func (a *Archive) Points() ([]Entry, error) {
	entries, _, err := a.listManifests(pointPrefixes)
	if err == nil && len(entries) == 0 {
		err = fmt.Errorf("%s has no restore points", a.Name)
	}
	return entries, err
}

// Find returns the restore point with an ID, or the Latest.
func (a *Archive) Find(id string) (Entry, error) {
	entries, err := a.Points()
	if err != nil {
		return Entry{}, err
	}
	for i, e := range entries {
		if e.ID == id || id == Latest && i == len(entries)-1 {
			return e, nil
		}
	}
	return Entry{}, fmt.Errorf("%s has no restore point %q; see barnabas backup list", a.Name, id)
}

// ReadPoint reads and validates the manifest and the indexes of a restore point.
func (a *Archive) ReadPoint(e Entry) (*Point, error) {
	m, err := a.newScanner().scan(e)
	if err != nil {
		return nil, err
	}
	for _, err := range m.damage {
		a.warnf("%v; its other copy is intact", err)
	}
	return m.point(e)
}

// ReadSummary is like ReadPoint, but reads only the manifest. The logs have no chunks.
func (a *Archive) ReadSummary(e Entry) (*Point, error) {
	m, err := a.readManifest(e, false)
	if err != nil {
		return nil, err
	}
	return m.point(e)
}

func (m *storedManifest) point(e Entry) (*Point, error) {
	manifest := m.Manifest // a copy, so that the stored form can be freed
	p, err := newPoint(e.ID, &manifest)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w: %w", e.object.Name, ErrCorrupt, err)
	}
	return p, nil
}

func newPoint(id string, m *Manifest) (*Point, error) {
	image, err := DecodeImage(m.Metadata, m.MetadataEnd)
	if err != nil {
		return nil, err
	}
	p := &Point{ID: id, Manifest: m, Image: image, logs: map[LogID]*Log{}}
	for i := range m.Logs {
		p.logs[m.Logs[i].LogID] = &m.Logs[i]
	}
	for name, topic := range image.Topics.All {
		if err := metadata.CheckTopicName(name); err != nil { // the name becomes part of a path
			return nil, err
		}
		for index, partition := range topic.Partitions.All {
			if p.Log(partition) == nil {
				return nil, fmt.Errorf("partition %s-%d has no log", name, index)
			}
		}
	}
	return p, nil
}
