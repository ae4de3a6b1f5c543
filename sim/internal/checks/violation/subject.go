package violation

import (
	"cmp"
	"fmt"
)

// This file tracks what a violation is about. Checks build their messages in several layers,
// and pass them on as strings. So a check marks the arguments that are its subject, and the run's
// [Subjects] keeps that subject for the resulting text:
//
//	table.Sprintf("broker %d has offsets up to %d, but lacks offset %d", violation.Node(id), end, violation.Offset(lost))
//
// A message inherits the subject of the texts that are among its arguments. No text is parsed.

// Subject is what a violation is about. Fields that do not apply are zero. Package sim exports the
// type.
type Subject struct {
	Topic     string // only if no single partition is concerned
	Partition string // such as "orders-0"; "__cluster_metadata-0" for the metadata quorum
	Offset    int64
	HasOffset bool
	Group     string
	Node      int32
}

// RecordSubject returns the subject for a record, or for its partition if the offset is negative.
func RecordSubject(partition string, offset int64) Subject {
	return Subject{Partition: partition, Offset: max(offset, 0), HasOffset: offset >= 0}
}

// These types mark the arguments of Table.Sprintf, and are formatted like their underlying types.
type (
	// Topic is the name of a topic.
	Topic string
	// Index is the number of a partition of the preceding Topic.
	Index int32
	// Partition is the name of a partition.
	Partition string
	// Offset is the offset of the offending record.
	Offset int64
	// Group is the ID of a group.
	Group string
	// Node is the ID of the offending broker or controller.
	Node int32
)

// Subjects has the subjects of one run's messages. The zero value is empty, and a nil Table only formats.
type Subjects struct{ subjects map[string]Subject }

// Sprintf is fmt.Sprintf, and records the subject of the result. Of several arguments of one kind,
// the first applies. An argument with a method Subject needs no mark.
func (t *Subjects) Sprintf(format string, arguments ...any) string {
	var s Subject
	for _, argument := range arguments {
		var part Subject
		switch a := argument.(type) {
		case Topic:
			part.Topic = string(a)
		case Index:
			part.Partition = fmt.Sprintf("%s-%d", s.Topic, a)
		case Partition:
			part.Partition = string(a)
		case Offset:
			part.Offset, part.HasOffset = int64(a), true
		case Group:
			part.Group = string(a)
		case Node:
			part.Node = int32(a)
		case interface{ Subject() Subject }:
			part = a.Subject()
		case string:
			part = t.Of(a)
		}
		s = merge(s, part)
	}
	return t.About(s, fmt.Sprintf(format, arguments...))
}

// About adds s to the subject of a text that does not name it, and returns the text.
func (t *Subjects) About(s Subject, text string) string {
	if t == nil || s == (Subject{}) {
		return text
	}
	if t.subjects == nil {
		t.subjects = make(map[string]Subject)
	}
	t.subjects[text] = merge(s, t.subjects[text])
	return text
}

// Of returns the subject of a text, which is zero if none was recorded.
func (t *Subjects) Of(text string) Subject {
	if t == nil {
		return Subject{}
	}
	return t.subjects[text]
}

// merge fills the fields that s lacks from other.
func merge(s, other Subject) Subject {
	s.Topic, s.Partition = cmp.Or(s.Topic, other.Topic), cmp.Or(s.Partition, other.Partition)
	s.Group, s.Node = cmp.Or(s.Group, other.Group), cmp.Or(s.Node, other.Node)
	if !s.HasOffset {
		s.Offset, s.HasOffset = other.Offset, other.HasOffset
	}
	if s.Partition != "" {
		s.Topic = ""
	}
	return s
}
