package page

import (
	"slices"
	"strconv"
	"strings"
)

// Subject lists what an event concerns. Filters and the choice of evidence use it.
type Subject struct {
	Requests         []string // API names, such as "Fetch"
	Topics           []string
	Partitions       []string // such as "orders-0"
	Groups           []string
	TransactionalIDs []string
	Errors           []string // names of error codes, such as "NOT_COORDINATOR"
}

// Merge adds the names of other that s does not have yet.
func (s *Subject) Merge(other *Subject) {
	others := other.lists()
	for i, list := range s.lists() {
		for _, name := range *others[i] {
			if !slices.Contains(*list, name) {
				*list = append(slices.Clip(*list), name)
			}
		}
	}
}

// String lists the first names of each kind, such as "group a, b; request Heartbeat".
func (s *Subject) String() string {
	const maxNames = 4
	var parts []string
	kinds := [...]string{"request", "topic", "partition", "group", "transactional ID", "error"}
	for i, list := range s.lists() {
		if names := *list; len(names) > maxNames {
			parts = append(parts, kinds[i]+" "+strings.Join(names[:maxNames], ", ")+" and others")
		} else if len(names) > 0 {
			parts = append(parts, kinds[i]+" "+strings.Join(names, ", "))
		}
	}
	return strings.Join(parts, "; ")
}

func (s *Subject) lists() [6]*[]string {
	return [...]*[]string{&s.Requests, &s.Topics, &s.Partitions, &s.Groups, &s.TransactionalIDs, &s.Errors}
}

// Mentions reports whether the text contains the name as a whole word.
func Mentions(text, name string) bool { return name != "" && containsName(text, name) }

// MentionsPartitionOf reports whether the text names a partition of the topic.
func MentionsPartitionOf(text, topic string) bool {
	return topic != "" && strings.Contains(text, topic+"-") && slices.ContainsFunc(
		strings.FieldsFunc(text, func(r rune) bool { return r != '.' && (r > '~' || !isNameChar(byte(r))) }),
		func(word string) bool { return TopicOf(strings.TrimRight(word, ".")) == topic })
}

// TopicOf returns the topic of a partition name such as "orders-0", or "" for any other text.
func TopicOf(partition string) string {
	at := strings.LastIndexByte(partition, '-')
	if _, err := strconv.ParseUint(partition[at+1:], 10, 31); at < 0 || err != nil {
		return ""
	}
	return partition[:at]
}
