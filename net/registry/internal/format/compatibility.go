package format

import (
	"fmt"
	"slices"
	"time"
)

// maxIncompatibilities bounds the messages of one check.
const maxIncompatibilities = 20

// incompatibility is one reason why a reader cannot read a writer's data.
type incompatibility struct {
	code   string // Confluent's or Apache Avro's name for the kind of change, where they have one
	where  string // empty at the top level
	detail string
}

func incompatible(code, where, format string, args ...any) []incompatibility {
	return []incompatibility{{code, where, abbreviate(fmt.Sprintf(format, args...))}}
}

// merge appends the new entries of more to found, up to maxIncompatibilities.
func merge(found, more []incompatibility) []incompatibility {
	for _, m := range more {
		if len(found) < maxIncompatibilities && !slices.Contains(found, m) {
			found = append(found, m)
		}
	}
	return found
}

// Incompatibilities returns the reasons why a consumer with the reader schema cannot read data
// that was written with the writer schema, or nil if it can. BACKWARD compatibility has the new
// schema as the reader, and FORWARD as the writer. A pair that is too expensive to compare is
// incompatible.
func Incompatibilities(reader, writer *Schema) (messages []string) {
	defer func() {
		if p := recover(); p != nil {
			messages = []string{fmt.Sprintf("%s: %v", internalError, p)}
		}
	}()
	if reader.typ != writer.typ {
		return []string{fmt.Sprintf("SCHEMA_TYPE_CHANGED: the reader is %s, and the writer is %s", reader.typ, writer.typ)}
	}
	b := budget{deadline: time.Now().Add(maxCheckTime)}
	found := reader.parsed.checkReads(writer.parsed, &b)
	if b.exhausted {
		return []string{fmt.Sprintf("TOO_COMPLEX: comparing the schemas takes more than %d steps, %d levels or %v",
			maxSteps, maxCheckDepth, maxCheckTime)}
	}
	for _, f := range found {
		if f.where != "" {
			f.code += " at " + abbreviate(f.where)
		}
		messages = append(messages, f.code+": "+f.detail)
	}
	return messages
}
