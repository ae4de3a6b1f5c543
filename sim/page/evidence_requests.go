package page

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Limits of the evidence that is chosen by subject.
const (
	maxEvidenceRequests     = 10
	maxRequestsWithRecords  = 5 // if the violation names an offset, whose writes are the main evidence
	maxEvidenceMessages     = 3
	maxEvidenceCoordinators = 2
)

// relevance ranks requests by how much of a violation they match.
type relevance struct {
	subject         Subject
	hasSubject      bool
	isAboutRecords  bool // the violation names an offset, but no group or transaction
	isAboutProgress bool // its check observes clients, even if it names none
	lanes           []string
	identifiers     []string // words of the violation that look generated, such as member IDs
	offset          int64    // -1 if the violation names none
}

var identifierPattern = regexp.MustCompile(`[A-Za-z][\w.-]{2,}\d[\w-]*`)

// mentionedSubject returns the names in the events that the text mentions. If it mentions no
// resource, the resources are those of the requests that are already evidence.
func (p *Page) mentionedSubject() (found Subject) {
	var marked Subject
	seen := make(map[[2]string]bool)
	consider := func(list *[]string, kinds string, names ...string) {
		for _, name := range names {
			if key := [2]string{kinds, name}; !seen[key] {
				if seen[key] = true; namesResource(p.Happened, name, kinds) {
					*list = append(*list, name)
				}
			}
		}
	}
	for i := range p.Events {
		e := &p.Events[i]
		s := e.subject()
		consider(&found.Requests, "", s.Requests...)
		consider(&found.Errors, "", s.Errors...)
		consider(&found.Partitions, "partition", s.Partitions...)
		consider(&found.Topics, "topic", s.Topics...)
		consider(&found.Groups, "group application", s.Groups...)
		consider(&found.TransactionalIDs, "ID transaction producer", s.TransactionalIDs...)
		if e.Proof && e.Subject != nil {
			marked.Merge(e.Subject)
		}
	}
	if len(found.Groups)+len(found.TransactionalIDs)+len(found.Partitions)+len(found.Topics) == 0 {
		found.Partitions, found.Topics = marked.Partitions, marked.Topics
	}
	if len(found.Groups)+len(found.TransactionalIDs) == 0 {
		found.Groups, found.TransactionalIDs = marked.Groups, marked.TransactionalIDs
	}
	return found
}

// namesResource reports whether the text mentions the name. A name that could be an ordinary word,
// such as "orders", must be quoted, follow one of the words in kinds, or be the value of a field.
func namesResource(text, name, kinds string) bool {
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz") != "" {
		return Mentions(text, name)
	}
	return strings.Contains(text, strconv.Quote(name)) || strings.HasPrefix(text, name+":") ||
		slices.ContainsFunc(strings.Fields(kinds+" Name: Topic: GroupId:"), func(kind string) bool {
			return Mentions(text, strings.Replace(kind+" ", ": ", ":", 1)+name)
		})
}

func intersects(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}

// ownerScore is the score for the violation's group or transactional ID. A request with less is
// evidence only if it has more than half of the best score.
const ownerScore = 4

// score returns how relevant a request is, or 0 if it is unrelated. Lanes alone relate a request
// only to a violation without a subject, which must name the sender unless that is a node.
func (r *relevance) score(e *Event) (score int) {
	add := func(points int, matches bool) {
		if matches {
			score += points
		}
	}
	add(ownerScore, intersects(e.Subject.Groups, r.subject.Groups))
	add(ownerScore, intersects(e.Subject.TransactionalIDs, r.subject.TransactionalIDs))
	add(3, intersects(e.Subject.Partitions, r.subject.Partitions))
	add(2, intersects(e.Subject.Topics, r.subject.Topics))
	add(3, intersects(e.Subject.Requests, r.subject.Requests))
	add(3, intersects(e.Subject.Errors, r.subject.Errors))
	isOfUnnamedClient := !strings.HasPrefix(e.Who, "broker ") && !slices.Contains(r.lanes, e.Who)
	isLookup := slices.Contains(e.Subject.Requests, "Metadata") && !slices.Contains(r.subject.Requests, "Metadata")
	if score == 0 && (r.hasSubject || isOfUnnamedClient && !r.isAboutProgress) || r.isAboutRecords && isLookup {
		return 0
	}
	add(1, slices.Contains(r.lanes, e.Who) || slices.Contains(r.lanes, e.Whom))
	if score > 0 {
		add(2, slices.ContainsFunc(r.identifiers, func(id string) bool { return Mentions(e.Request, id) || Mentions(e.Response, id) }))
		add(4, r.offset >= 0 && intersects(e.Subject.Partitions, r.subject.Partitions) && coversOffset(e.Request+" "+e.Response, r.offset))
	}
	return score
}

var offsetFieldPattern = regexp.MustCompile(`(?:FirstOffset=|offsets |BaseOffset=|CommittedOffset=| Offset=)(\d+)(?:(?: LastOffset=| to )(\d+))?`)

// coversOffset reports whether decoded fields have the offset, or a range that includes it.
func coversOffset(fields string, offset int64) bool {
	return slices.ContainsFunc(offsetFieldPattern.FindAllStringSubmatch(fields, -1), func(match []string) bool {
		first, _ := strconv.ParseInt(match[1], 10, 64)
		last, _ := strconv.ParseInt(cmp.Or(match[2], match[1]), 10, 64)
		return first <= offset && offset <= last
	})
}

// markRequests marks the most relevant requests, preferring recent ones. A client's repetitions of
// a request with the same outcome are marked once; for a violation about records, so are those of
// all clients. It returns the lanes that served them.
func (p *Page) markRequests(r *relevance) (servers []string) {
	limit := maxEvidenceRequests
	if r.isAboutRecords {
		limit = maxRequestsWithRecords
	}
	type candidate struct{ at, score int }
	var candidates []candidate
	for i := len(p.Events) - 1; i >= 0; i-- {
		if e := &p.Events[i]; e.Subject != nil && !p.isLate(e) {
			if score := r.score(e); score > 0 {
				e.isRelated, candidates = true, append(candidates, candidate{i, score})
			}
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return b.score - a.score })
	isMarked := make(map[string]bool)
	for _, c := range candidates {
		if limit == 0 || 2*c.score <= candidates[0].score && c.score < ownerScore {
			break
		}
		e := &p.Events[c.at]
		key := strings.Join(slices.Concat([]string{e.Who}, e.Subject.Requests, e.Subject.Errors), " ")
		if r.isAboutRecords {
			key = strings.TrimPrefix(key, e.Who)
		}
		if !isMarked[key] {
			isMarked[key] = true
			e.Proof, limit, servers = true, limit-1, append(servers, e.Whom)
		}
	}
	return servers
}

// markMessages marks the last broker log lines that mention a resource of the subject, except
// lists of partitions, which repeat the leader changes. If the subject has a coordinator's error
// code, it also marks the last elections of coordinators.
func (p *Page) markMessages(s *Subject) {
	names := slices.Concat(s.Partitions, s.Topics, s.Groups, s.TransactionalIDs)
	messages, elections := maxEvidenceMessages, 0
	if strings.Contains(strings.Join(s.Errors, " "), "COORDINATOR") {
		elections = maxEvidenceCoordinators
	}
	stateTopic := "__consumer_offsets-"
	if len(s.Groups) == 0 && len(s.TransactionalIDs) > 0 {
		stateTopic = "__transaction_state-"
	}
	for i := len(p.Events) - 1; i >= 0; i-- {
		switch e := &p.Events[i]; {
		case p.isLate(e):
		case e.Mark == Led && elections > 0 && len(e.Of) > 0 && strings.HasPrefix(e.Of[0].Partition, stateTopic):
			e.Proof, elections = true, elections-1
		case e.Of != nil:
			e.isRelated = slices.ContainsFunc(e.Of, func(r Records) bool { return slices.Contains(s.Partitions, r.Partition) })
		case e.Mark == Other && messages > 0 && strings.Contains(e.Text, " log: ") && !strings.Contains(e.Text, " log: partitions ") &&
			slices.ContainsFunc(names, func(name string) bool { return namesResource(e.Text, name, "topic group") }):
			e.Proof, messages = true, messages-1
		}
	}
}
