package segment

import (
	"strconv"
	"strings"

	"barnabas/core/record"
)

// Kind is the type of a file that is named after an offset.
type Kind uint8

const (
	Log Kind = iota
	OffsetIndex
	TimeIndex
	TxnIndex
	ProducerSnapshot
	Checksums // placement checksums (rule J44), which Apache Kafka ignores
)

var extensions = [...]string{
	Log: ".log", OffsetIndex: ".index", TimeIndex: ".timeindex", TxnIndex: ".txnindex", ProducerSnapshot: ".snapshot",
	Checksums: ".checksums",
}

// Stage is the suffix of a file that is being added to or removed from a log.
type Stage uint8

const (
	InUse   Stage = iota
	Deleted       // removed from the log and awaiting deletion
	Cleaned       // being written by compaction
	Swap          // written by compaction and about to replace the old segments
)

var stageSuffixes = [...]string{InUse: "", Deleted: ".deleted", Cleaned: ".cleaned", Swap: ".swap"}

// FileName is the name of a partition file that is named after an offset.
type FileName struct {
	Offset record.Offset // a segment's base offset, or the end offset of a snapshot
	Kind   Kind
	Stage  Stage
}

// offsetDigits is the zero-padded width of offsets, which makes names sort by offset.
const offsetDigits = 20

// String returns the file name. The offset must not be negative.
func (n FileName) String() string {
	name := make([]byte, 0, offsetDigits+32)
	digits := strconv.AppendInt(name[offsetDigits:offsetDigits], int64(n.Offset), 10)
	name = append(name, "00000000000000000000"[len(digits):]...)
	name = append(name, digits...)
	return string(append(append(name, extensions[n.Kind]...), stageSuffixes[n.Stage]...))
}

// ParseFileName is the inverse of String. It reports whether the name is valid.
func ParseFileName(name string) (FileName, bool) {
	if len(name) < offsetDigits || !isDigits(name[:offsetDigits]) {
		return FileName{}, false
	}
	offset, err := strconv.ParseInt(name[:offsetDigits], 10, 64)
	if err != nil {
		return FileName{}, false
	}
	for kind, extension := range extensions {
		rest, ok := strings.CutPrefix(name[offsetDigits:], extension)
		if !ok {
			continue
		}
		for stage, text := range stageSuffixes {
			if rest == text {
				return FileName{record.Offset(offset), Kind(kind), Stage(stage)}, true
			}
		}
	}
	return FileName{}, false
}

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return true
}
