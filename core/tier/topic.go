package tier

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Topic is the content of a topic object, from which a lost cluster's topic can be recreated.
type Topic struct {
	ID                protocol.UUID
	ImageEnd          record.Offset // the end offset of a metadata image that has the topic
	Partitions        int32
	ReplicationFactor int16
	Name              string
	Configs           []TopicConfig // those that are set on the topic, sorted by name
}

// TopicConfig is one config of a Topic.
type TopicConfig struct{ Name, Value string }

// MaxTopicBytes is the size above which a topic object is taken to be corrupt without reading it.
const MaxTopicBytes = 64 << 20

// TopicsPrefix returns the prefix of a cluster's topic objects, which ends with a slash. The rest
// of a name is the topic ID.
func TopicsPrefix(cluster string) string { return cluster + "/topics/" }

// ParseTopicID parses a topic ID as it appears in names.
func ParseTopicID(name string) (id protocol.UUID, ok bool) {
	p, _ := base64.RawURLEncoding.DecodeString(name)
	copy(id[:], p)
	return id, id.String() == name
}

// describeTopic returns the topic as the image has it.
func describeTopic(image *metadata.Image, t *metadata.Topic) Topic {
	d := Topic{ID: t.ID, ImageEnd: image.End, Partitions: int32(t.Partitions.Len()), Name: t.Name}
	if first := t.Partitions.At(0); first != nil {
		d.ReplicationFactor = int16(len(first.Before()))
	}
	if c := image.Configs.At(metadata.ResourceOf(metadata.ResourceTopic, t.Name)); c != nil {
		for name, value := range c.Values.All {
			d.Configs = append(d.Configs, TopicConfig{name, value})
		}
	}
	return d
}

// Encode returns the content of the topic object.
func (t Topic) Encode() []byte {
	be := binary.BigEndian
	p := append(be.AppendUint16(nil, formatVersion), t.ID[:]...)
	p = be.AppendUint32(appendInt64s(p, int64(t.ImageEnd)), uint32(t.Partitions))
	p = appendSized(be.AppendUint16(p, uint16(t.ReplicationFactor)), t.Name)
	p = be.AppendUint32(p, uint32(len(t.Configs)))
	for _, c := range t.Configs {
		p = appendSized(appendSized(p, c.Name), c.Value)
	}
	return be.AppendUint32(p, record.Checksum(p))
}

// DecodeTopic is the inverse of Encode. It accepts any input.
func DecodeTopic(p []byte) (Topic, error) {
	size := len(p) - crc32.Size
	if size < 0 || record.Checksum(p[:size]) != binary.BigEndian.Uint32(p[size:]) {
		return Topic{}, errors.New("the topic object has a checksum mismatch")
	}
	d, t := decoder{rest: p[:size]}, Topic{}
	if version := d.uint16(); version != formatVersion {
		return Topic{}, fmt.Errorf("topic object version: got %d, want %d", version, formatVersion)
	}
	copy(t.ID[:], d.bytes(len(t.ID)))
	t.ImageEnd, t.Partitions, t.ReplicationFactor = record.Offset(d.int64()), int32(d.uint32()), int16(d.uint16())
	t.Name = string(d.sized())
	for range d.count(2 * 4) { // two sizes
		t.Configs = append(t.Configs, TopicConfig{string(d.sized()), string(d.sized())})
	}
	if !d.isComplete() {
		return Topic{}, errors.New("the topic object's fields do not match its size")
	}
	return t, nil
}
