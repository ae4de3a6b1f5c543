package segment

import (
	"strconv"
	"strings"
)

// Rewritten is the name of a file that compaction wrote: Apache Kafka's name for it, followed by a
// dot and a generation number. Old and new files can therefore coexist, and Kafka ignores the new
// ones because of their suffix.
type Rewritten struct {
	FileName
	Generation uint32 // unique in the log; never 0
}

// String returns the file name.
func (n Rewritten) String() string {
	return n.FileName.String() + "." + strconv.FormatUint(uint64(n.Generation), 10)
}

// ParseRewritten is the inverse of String. It reports whether the name is valid.
func ParseRewritten(name string) (Rewritten, bool) {
	dot := strings.LastIndexByte(name, '.')
	if dot < 0 {
		return Rewritten{}, false
	}
	f, ok := ParseFileName(name[:dot])
	number, err := strconv.ParseUint(name[dot+1:], 10, 32)
	if !ok || err != nil || number == 0 || f.Stage != InUse || name[dot+1] == '0' || name[dot+1] == '+' {
		return Rewritten{}, false
	}
	return Rewritten{f, uint32(number)}, true
}
