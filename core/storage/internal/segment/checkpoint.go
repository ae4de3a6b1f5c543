package segment

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/record"
)

// EpochStart is a line of leader-epoch-checkpoint: a leader epoch and its start offset.
type EpochStart struct {
	Epoch record.LeaderEpoch
	Start record.Offset
}

// PartitionOffset is a line of an offset checkpoint file.
type PartitionOffset struct {
	Topic     string
	Partition int32
	Offset    record.Offset
}

// EncodeEpochs returns the contents of leader-epoch-checkpoint. The epochs must be in ascending
// order.
func EncodeEpochs(epochs []EpochStart) []byte {
	p := appendCheckpointHeader(nil, len(epochs))
	for _, e := range epochs {
		p = strconv.AppendInt(p, int64(e.Epoch), 10)
		p = append(p, ' ')
		p = strconv.AppendInt(p, int64(e.Start), 10)
		p = append(p, '\n')
	}
	return p
}

// DecodeEpochs reads leader-epoch-checkpoint. Epochs and offsets must ascend. Errors: ErrInvalid,
// ErrVersion.
func DecodeEpochs(p []byte) ([]EpochStart, error) {
	var epochs []EpochStart
	before := EpochStart{-1, -1}
	err := forEachCheckpointLine(LeaderEpochFile, p, 2, func(fields []string) string {
		epoch, err := strconv.ParseInt(fields[0], 10, 32)
		if err != nil {
			return "the epoch is not a number"
		}
		start, err := strconv.ParseInt(fields[1], 10, 64)
		if err != nil {
			return "the offset is not a number"
		}
		e := EpochStart{record.LeaderEpoch(epoch), record.Offset(start)}
		if e.Epoch <= before.Epoch || e.Start <= before.Start {
			return fmt.Sprintf("epochs and offsets do not increase after %d %d", before.Epoch, before.Start)
		}
		before = e
		epochs = append(epochs, e)
		return ""
	})
	if err != nil {
		return nil, err
	}
	return epochs, nil
}

// EncodeOffsets returns the contents of an offset checkpoint file.
func EncodeOffsets(offsets []PartitionOffset) []byte {
	p := appendCheckpointHeader(nil, len(offsets))
	for _, o := range offsets {
		p = append(p, o.Topic...)
		p = append(p, ' ')
		p = strconv.AppendInt(p, int64(o.Partition), 10)
		p = append(p, ' ')
		p = strconv.AppendInt(p, int64(o.Offset), 10)
		p = append(p, '\n')
	}
	return p
}

// DecodeOffsets decodes the named offset checkpoint file. It preserves the file's order and rejects
// duplicate partitions. Errors: ErrInvalid, ErrVersion.
func DecodeOffsets(name string, p []byte) ([]PartitionOffset, error) {
	type partition struct {
		topic  string
		number int32
	}
	var offsets []PartitionOffset
	seen := make(map[partition]bool)
	err := forEachCheckpointLine(name, p, 3, func(fields []string) string {
		number, err := strconv.ParseInt(fields[1], 10, 32)
		if err != nil || number < 0 {
			return "the partition is not a number"
		}
		offset, err := strconv.ParseInt(fields[2], 10, 64)
		if err != nil || offset < 0 {
			return "the offset is not a number"
		}
		if !isValidTopicName(fields[0]) {
			return "invalid topic name"
		}
		o := PartitionOffset{fields[0], int32(number), record.Offset(offset)}
		key := partition{o.Topic, o.Partition}
		if seen[key] {
			return "duplicate partition"
		}
		seen[key] = true
		offsets = append(offsets, o)
		return ""
	})
	if err != nil {
		return nil, err
	}
	return offsets, nil
}

// appendCheckpointHeader appends the version line and the entry count line.
func appendCheckpointHeader(p []byte, lines int) []byte {
	p = append(p, "0\n"...)
	p = strconv.AppendInt(p, int64(lines), 10)
	return append(p, '\n')
}

// forEachCheckpointLine calls visit with the fields of each line after the header, and visit
// reports any problem with them. An empty file, which Kafka creates at startup, has no lines.
func forEachCheckpointLine(name string, p []byte, fields int, visit func(fields []string) string) error {
	if len(p) == 0 {
		return nil
	}
	lines := strings.Split(strings.TrimSuffix(string(p), "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimSuffix(lines[i], "\r")
	}
	if version, err := strconv.ParseInt(lines[0], 10, 32); err != nil {
		return lineError(name, 1, lines[0], "invalid version")
	} else if version != 0 {
		return fmt.Errorf("%s: %w: %d", name, ErrVersion, version)
	}
	if len(lines) < 2 {
		return fmt.Errorf("%s: %w: it ends after line 1", name, ErrInvalid)
	}
	if count, err := strconv.ParseInt(lines[1], 10, 32); err != nil {
		return lineError(name, 2, lines[1], "invalid line count")
	} else if count != int64(len(lines)-2) {
		return lineError(name, 2, lines[1], fmt.Sprintf("%d lines follow", len(lines)-2))
	}
	for i, line := range lines[2:] {
		found := strings.Fields(line)
		if len(found) != fields {
			return lineError(name, i+3, line, fmt.Sprintf("got %d fields, want %d", len(found), fields))
		}
		if problem := visit(found); problem != "" {
			return lineError(name, i+3, line, problem)
		}
	}
	return nil
}

// maxErrorLineBytes limits how much of an invalid line an error quotes.
const maxErrorLineBytes = 80

func lineError(name string, number int, line, problem string) error {
	if len(line) > maxErrorLineBytes {
		line = line[:maxErrorLineBytes] + "…"
	}
	return fmt.Errorf("%s, line %d, %q: %w: %s", name, number, line, ErrInvalid, problem)
}
