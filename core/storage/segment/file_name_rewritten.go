package segment

import (
	"strconv"
	"strings"
)

// Rewritten is the name of a file that compaction wrote in the place of others: the name that Apache Kafka would give it, a dot
// and a number. So old and new can stand side by side, and Kafka, which looks at how a name ends, passes it over.
type Rewritten struct {
	FileName
	Generation uint32 // unique in the log; never 0
}

// String returns the name.
func (n Rewritten) String() string {
	return n.FileName.String() + "." + strconv.FormatUint(uint64(n.Generation), 10)
}

// ParseRewritten reads a name that String has written; it says whether this is one.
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
