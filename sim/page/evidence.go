package page

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

// MarkMentionedEvidence calls MarkEvidence with the partition, offset and lanes that Happened
// mentions. A mentioned broker implies the disk with the same number.
func (p *Page) MarkMentionedEvidence() {
	on, lanes := Records{}, make(map[string]bool)
	for i := range p.Events {
		e := &p.Events[i]
		for _, r := range e.Of {
			if len(r.Partition) > len(on.Partition) && containsName(p.Happened, r.Partition) {
				on.Partition = r.Partition
			}
		}
		if e.Who != "" && !lanes[e.Who] {
			lanes[e.Who] = containsName(p.Happened, e.Who)
		}
	}
	var named []string
	for lane, isNamed := range lanes {
		if number, ok := strings.CutPrefix(lane, "disk "); isNamed || ok && lanes["broker "+number] {
			named = append(named, lane)
		}
	}
	if on.Partition != "" {
		on.First, on.End = mentionedOffsets(p.Happened)
	}
	p.MarkEvidence(on, named...)
}

// containsName reports whether the text contains the name as a whole word.
func containsName(text, name string) bool {
	for at := 0; ; at++ {
		next := strings.Index(text[at:], name)
		if next < 0 {
			return false
		}
		at += next
		before, after := at == 0 || !isNameChar(text[at-1]), at+len(name) == len(text) || !isNameChar(text[at+len(name)])
		if before && after {
			return true
		}
	}
}

func isNameChar(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == '-'
}

// An offset is mentioned either explicitly, or as the end of a range.
var offsetPattern, endOffsetPattern = regexp.MustCompile(`\boffset (\d+)`), regexp.MustCompile(`\b(?:up to|ends at|is at|has) (\d+)\b`)

// mentionedOffsets returns the last offset that the text mentions, or all offsets if there is none.
// Violation messages state the observed state first and the offending offset last.
func mentionedOffsets(text string) (first, end int64) {
	for _, pattern := range []*regexp.Regexp{offsetPattern, endOffsetPattern} {
		if found := pattern.FindAllStringSubmatch(text, -1); found != nil {
			if offset, err := strconv.ParseInt(found[len(found)-1][1], 10, 64); err == nil && offset < math.MaxInt64 {
				return offset, offset + 1
			}
		}
	}
	return 0, math.MaxInt64
}
