package ledger

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// The format of objects, deliberately duplicated here. See the documentation of package tier.
var (
	partitionName = regexp.MustCompile(`^[^/]+/([\w-]{22})/(\d+)/(.+)$`)
	objectName    = regexp.MustCompile(`^(\d{20})-(\d+)-(\d+)-(\d+)-(\d+)-([0-9a-f]{8})-([0-9a-f]{8})(?:-[1-9]\d*)?$`)
	markerName    = regexp.MustCompile(`^start/(\d{20})-(\d+)$`)
)

const (
	trailerVersion  = 1
	abortedTxnBytes = 32
)

// Object is a parsed object with batches, or a start marker.
type Object struct {
	Name      string
	Topic     [16]byte
	Partition int32
	Epoch     int32
	Base, End int64 // a marker's offset is its End
	IsMarker  bool
	Runs      []Run
}

// IsTopicObject reports whether the name is that of a topic's description.
func IsTopicObject(name string) bool {
	_, rest, _ := strings.Cut(name, "/")
	return strings.HasPrefix(rest, "topics/")
}

// IsWriterObject reports whether the name is that of a broker process's claim on the store.
func IsWriterObject(name string) bool {
	_, rest, _ := strings.Cut(name, "/")
	return strings.HasPrefix(rest, "writers/")
}

// ParseObject parses an object or a start marker of a partition. It fails unless the name, the
// batches and the trailer agree.
func ParseObject(name string, content []byte) (*Object, error) {
	number := func(text string, base int) int64 {
		n, _ := strconv.ParseInt(text, base, 64)
		return n
	}
	parts := partitionName.FindStringSubmatch(name)
	if parts == nil {
		return nil, errors.New("its name has no topic ID and partition")
	}
	o := &Object{Name: name, Partition: int32(number(parts[2], 10))}
	if _, err := base64.RawURLEncoding.Decode(o.Topic[:], []byte(parts[1])); err != nil {
		return nil, err
	}
	if f := markerName.FindStringSubmatch(parts[3]); f != nil && len(content) == 0 {
		o.IsMarker, o.End, o.Epoch = true, number(f[1], 10), int32(number(f[2], 10))
		return o, nil
	}
	f := objectName.FindStringSubmatch(parts[3])
	if f == nil {
		return nil, errors.New("its name is neither that of an object nor of an empty start marker")
	}
	o.End, o.Base, o.Epoch = number(f[1], 10), number(f[2], 10), int32(number(f[3], 10))
	size := number(f[5], 10)
	if size < batchHeaderBytes || size > int64(len(content)) || int64(checksum(content[size:])) != number(f[7], 16) {
		return nil, errors.New("its trailer does not have the position and checksum in its name")
	}
	if first := number(f[6], 16); first != 0 && first != int64(binary.BigEndian.Uint32(content[17:])) {
		return nil, errors.New("its first batch does not have the CRC in its name")
	}
	newest, err := o.readContent(content[:size], &fieldReader{rest: content[size:]})
	if err == nil && newest >= 0 && newest != number(f[4], 10) {
		err = fmt.Errorf("its greatest timestamp is %d", newest)
	}
	if err != nil {
		return nil, err
	}
	return o, nil
}

// objectChunk is a row of a trailer's chunk table.
type objectChunk struct {
	base, position, maxTimestamp int64
	crc                          uint32
}

// readContent reads the batches, compares them with the trailer, and returns their greatest
// timestamp.
func (o *Object) readContent(batches []byte, trailer *fieldReader) (newest int64, err error) {
	if trailer.uint(2) != trailerVersion || trailer.uuid() != o.Topic || int32(trailer.uint(4)) != o.Partition {
		return 0, errors.New("its trailer has another version, topic ID or partition")
	}
	var chunks []objectChunk
	for n := trailer.uint(4); n > 0 && trailer.err == nil; n-- {
		chunks = append(chunks, objectChunk{int64(trailer.uint(8)), int64(trailer.uint(8)), int64(trailer.uint(8)), uint32(trailer.uint(4))})
	}
	trailer.take(int(trailer.uint(4)) * abortedTxnBytes)
	trailer.take(int(trailer.uint(4))) // the snapshot
	if trailer.err != nil || len(trailer.rest) > 0 || len(chunks) == 0 || chunks[0].base != o.Base || chunks[0].position != 0 {
		return 0, errors.New("its trailer is malformed")
	}
	chunks, newest = append(chunks, objectChunk{base: o.End, position: int64(len(batches))}), -1
	for i, c := range chunks[:len(chunks)-1] {
		next := chunks[i+1]
		if next.position <= c.position || next.position > int64(len(batches)) {
			return 0, fmt.Errorf("chunk %d ends at position %d", i, next.position)
		}
		if err := o.readChunk(batches[c.position:next.position], c, next.base); err != nil {
			return 0, fmt.Errorf("chunk %d: %w", i, err)
		}
		newest = max(newest, c.maxTimestamp)
	}
	return newest, nil
}

// readChunk adds the records of a chunk that must end at the offset.
func (o *Object) readChunk(p []byte, c objectChunk, end int64) error {
	be := binary.BigEndian
	if got, err := checkBatches(p, c.base); err != nil {
		return err
	} else if got != end || checksum(p) != c.crc {
		return fmt.Errorf("its batches end at %d, want %d, or its checksum is wrong", got, end)
	}
	newest := int64(-1)
	for len(p) > 0 {
		length := int(be.Uint32(p[8:])) + 12
		if epoch := int32(be.Uint32(p[12:])); epoch != o.Epoch {
			return fmt.Errorf("a batch has leader epoch %d, want %d", epoch, o.Epoch)
		}
		var err error
		if o.Runs, err = appendRuns(o.Runs, p[:length]); err != nil {
			return err
		}
		newest, p = max(newest, int64(be.Uint64(p[35:]))), p[length:]
	}
	if newest != c.maxTimestamp {
		return fmt.Errorf("greatest timestamp in the trailer: got %d, want %d", c.maxTimestamp, newest)
	}
	return nil
}
