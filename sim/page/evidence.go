package page

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/internal/checks/violation"
)

// MarkMentionedEvidence calls MarkEvidence with the partition, offset and lanes that Happened
// mentions. A mentioned broker implies the disk with the same number. It also marks the requests
// and log lines that concern the topics, partitions, groups, transactional IDs, requests and error
// codes that Happened mentions, and the disk operations if the check has used them.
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
	p.sortEvents()
	p.horizon = mentionedTime(p.Happened)
	p.subject = p.mentionedSubject()
	_, end := mentionedOffsets(p.Happened)
	if len(p.subject.Groups) > 0 && end == math.MaxInt64 { // about the group's members, not the partition's records
		on, p.subject.Partitions, p.subject.Topics = Records{}, nil, nil
	}
	r := relevance{subject: p.subject, lanes: named, identifiers: identifierPattern.FindAllString(p.Happened, -1), offset: -1, hasSubject: p.subject.String() != ""}
	r.isAboutProgress = violation.FindInvariant(p.Invariant).Class != "safety"
	resources := slices.Concat(r.subject.Topics, r.subject.Partitions, r.subject.Groups, r.subject.TransactionalIDs)
	r.identifiers = slices.DeleteFunc(r.identifiers, func(id string) bool { return slices.Contains(resources, id) })
	if on.End == on.First+1 {
		r.offset, r.isAboutRecords = on.First, len(r.subject.Groups)+len(r.subject.TransactionalIDs) == 0
	}
	p.markMessages(&p.subject)
	var servers []string
	if IsAboutDisk(p.Invariant) || containsName(p.Happened, "synced") {
		p.markDiskOperations(named)
	}
	if !IsAboutDisk(p.Invariant) {
		servers = p.markRequests(&r)
	}
	if len(named) > 0 && on.Partition == "" { // otherwise the records' lanes, or all lanes, are concerned
		named = append(named, servers...)
	}
	p.MarkEvidence(on, named...)
	if r.offset >= 0 && slices.Contains(lossInvariants, p.Invariant) {
		p.traceCopies(on)
	}
	isNamed := func(e *Event) bool { return slices.Contains(named, e.Who) || slices.Contains(named, e.Whom) }
	if containsName(p.Happened, "journal") {
		p.markLastEvents(func(e *Event) bool { return isNamed(e) && strings.Contains(e.Text, "journal-") })
	}
	p.markLastEvents(isNamed)
	p.markLastEvents(func(*Event) bool { return true })
}

// minRows is how many events before the violation a page shows at least, if there are that many.
const minRows = 3

// markLastEvents marks the last matching events as context until the page has minRows. A violation may
// mention nothing that any event concerns.
func (p *Page) markLastEvents(matches func(*Event) bool) {
	missing := minRows
	for i := range p.Events {
		if p.Events[i].standsOut() && p.Events[i].Mark != Broken {
			missing--
		}
	}
	for i := len(p.Events) - 1; i >= 0 && missing > 0; i-- {
		if e := &p.Events[i]; !e.standsOut() && !p.isLate(e) && matches(e) {
			e.isContext, missing = true, missing-1
		}
	}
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

var timePattern = regexp.MustCompile(`\btime (\d{6,15})\b`)

// mentionedTime returns the latest time in the text, or 0. Checks of the client history run at the
// end, and give the times of the offending operations in nanoseconds.
func mentionedTime(text string) (latest time.Duration) {
	for _, match := range timePattern.FindAllStringSubmatch(text, -1) {
		nanos, _ := strconv.ParseInt(match[1], 10, 64)
		latest = max(latest, time.Duration(nanos))
	}
	return latest
}

// isLate reports whether the event follows everything that the violation is about.
func (p *Page) isLate(e *Event) bool { return p.horizon > 0 && e.At > p.horizon+horizonSlack }

// horizonSlack covers the delivery of a request that was sent at the horizon.
const horizonSlack = 10 * time.Millisecond

// An offset is mentioned either explicitly, or as the end of a range.
var offsetPattern, endOffsetPattern = regexp.MustCompile(`(?:\boffset|^\S+-\d+ at) (\d+)`), regexp.MustCompile(`\b(?:up to|ends at|is at|has) (\d+)\b`)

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
