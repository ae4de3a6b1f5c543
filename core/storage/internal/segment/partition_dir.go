package segment

import (
	"fmt"
	"strconv"
	"strings"
)

// DirState is the state of a partition directory, as encoded in its name.
type DirState uint8

const (
	Live           DirState = iota
	Deleting                // belongs to a deleted topic and awaits deletion
	FutureReplica           // being copied, to replace the replica in another log directory
	StrayPartition          // found at startup, but not assigned to this broker
)

var dirSuffixes = [...]string{Live: "", Deleting: "-delete", FutureReplica: "-future", StrayPartition: "-stray"}

// PartitionDir is the name of a partition directory: TOPIC-PARTITION, TOPIC-PARTITION.ID-delete,
// and so on.
type PartitionDir struct {
	Topic     string // may be truncated in a directory that awaits deletion, to keep the name short enough
	Partition int32
	State     DirState
	ID        string // makes the name unique unless the directory is live; Kafka uses 32 hex digits
}

const (
	maxDirNameBytes   = 255 // the file system's limit
	maxTopicNameBytes = 249
)

// String returns the directory name. ID must be set if and only if the directory is not live.
func (f PartitionDir) String() string {
	rest := fmt.Sprintf("-%d", f.Partition)
	if f.State != Live {
		rest += "." + f.ID + dirSuffixes[f.State]
	}
	topic := f.Topic
	// A future replica's topic is recovered from the name, so that name is never shortened.
	if f.State == Deleting || f.State == StrayPartition {
		topic = topic[:max(0, min(len(topic), maxDirNameBytes-len(rest)))]
	}
	return topic + rest
}

// ParsePartitionDir parses the name of a partition directory. Errors: ErrInvalid.
func ParsePartitionDir(name string) (PartitionDir, error) {
	var f PartitionDir
	rest := name
	for state := Deleting; int(state) < len(dirSuffixes); state++ {
		before, ok := strings.CutSuffix(name, dirSuffixes[state])
		if !ok {
			continue
		}
		dot := strings.LastIndexByte(before, '.')
		if dot < 0 || !hasOnlyLegalChars(before[dot+1:]) {
			return f, fmt.Errorf("directory %q: %w: no ID before %s", name, ErrInvalid, dirSuffixes[state])
		}
		rest, f.ID, f.State = before[:dot], before[dot+1:], state
	}
	dash := strings.LastIndexByte(rest, '-')
	if dash < 0 {
		return f, fmt.Errorf("directory %q: %w: not TOPIC-PARTITION", name, ErrInvalid)
	}
	partition, err := strconv.ParseInt(rest[dash+1:], 10, 32)
	if err != nil || partition < 0 || strconv.FormatInt(partition, 10) != rest[dash+1:] {
		return f, fmt.Errorf("directory %q: %w: %q is not a partition number", name, ErrInvalid, rest[dash+1:])
	}
	f.Topic, f.Partition = rest[:dash], int32(partition)
	if !isValidTopicName(f.Topic) {
		return f, fmt.Errorf("directory %q: %w: %q is not a topic name", name, ErrInvalid, f.Topic)
	}
	return f, nil
}

// isValidTopicName reports whether Kafka accepts the name for a topic.
func isValidTopicName(name string) bool {
	return hasOnlyLegalChars(name) && name != "." && name != ".." && len(name) <= maxTopicNameBytes
}

func hasOnlyLegalChars(name string) bool {
	for i := range len(name) {
		c := name[i]
		letter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
		if !letter && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-' {
			return false
		}
	}
	return name != ""
}
