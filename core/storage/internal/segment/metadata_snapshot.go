package segment

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/record"
)

// MetadataSnapshot identifies a snapshot of the metadata log, which holds the state after the
// records below End. Epoch is the leader epoch of the last of those records (KIP-630).
type MetadataSnapshot struct {
	End   record.Offset
	Epoch record.LeaderEpoch
}

const (
	metadataSnapshotExtension = ".checkpoint"
	epochDigits               = 10
)

// String returns the file name. End and Epoch must not be negative.
func (s MetadataSnapshot) String() string {
	return fmt.Sprintf("%0*d-%0*d%s", offsetDigits, s.End, epochDigits, s.Epoch, metadataSnapshotExtension)
}

// ParseMetadataSnapshot is the inverse of String. It reports whether the name is valid. Partial
// (.checkpoint.part) and deleted (.checkpoint.deleted) files are not.
func ParseMetadataSnapshot(name string) (MetadataSnapshot, bool) {
	rest, ok := strings.CutSuffix(name, metadataSnapshotExtension)
	if !ok || len(rest) != offsetDigits+1+epochDigits || rest[offsetDigits] != '-' ||
		!isDigits(rest[:offsetDigits]) || !isDigits(rest[offsetDigits+1:]) {
		return MetadataSnapshot{}, false
	}
	end, err := strconv.ParseInt(rest[:offsetDigits], 10, 64)
	if err != nil {
		return MetadataSnapshot{}, false
	}
	epoch, err := strconv.ParseInt(rest[offsetDigits+1:], 10, 32)
	return MetadataSnapshot{record.Offset(end), record.LeaderEpoch(epoch)}, err == nil
}
