package replication

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// field is a named *int32, *int64, *bool, *[]int32 or *[]int64 of a step.
type field struct {
	name  string
	value any
}

func (s *PartitionState) fields() (string, []field) {
	return "partition-state", []field{
		{"epoch", &s.Epoch},
		{"leader", &s.Leader},
		{"leader-epoch", &s.LeaderEpoch},
		{"replicas", &s.Replicas},
		{"adding", &s.Adding},
		{"isr", &s.ISR},
		{"elr", &s.ELR},
		{"unverified", &s.Unverified},
		{"min-isr", &s.MinISR},
		{"recovering", &s.Recovering},
		{"compared", &s.Compared},
	}
}

func (s *ReplicaState) fields() (string, []field) {
	return "replica-state", []field{
		{"broker", &s.Broker},
		{"broker-epoch", &s.BrokerEpoch},
		{"epoch", &s.Epoch},
		{"leader", &s.Leader},
		{"leader-epoch", &s.LeaderEpoch},
		{"start", &s.Start},
		{"end", &s.End},
		{"durable", &s.DurableEnd},
		{"last-epoch", &s.LastEpoch},
		{"hw", &s.HighWatermark},
		{"isr", &s.ISR},
		{"pending", &s.Pending},
		{"corrupt", &s.Corrupt},
	}
}

func (s *AlterPartition) fields() (string, []field) {
	return "alter-partition", []field{
		{"broker", &s.Broker},
		{"broker-epoch", &s.BrokerEpoch},
		{"epoch", &s.Epoch},
		{"leader-epoch", &s.LeaderEpoch},
		{"isr", &s.ISR},
		{"broker-epochs", &s.BrokerEpochs},
	}
}

func (s *AlterResponse) fields() (string, []field) {
	return "alter-response", []field{{"broker", &s.Broker}, {"broker-epoch", &s.BrokerEpoch}, {"accepted", &s.Accepted}}
}

func (s *Registration) fields() (string, []field) {
	return "registration", []field{{"broker", &s.Broker}, {"broker-epoch", &s.BrokerEpoch}}
}

// newStep returns an empty step for the first word of a line, or nil.
func newStep(word string) Step {
	switch word {
	case "partition-state":
		return &PartitionState{}
	case "replica-state":
		return &ReplicaState{}
	case "alter-partition":
		return &AlterPartition{}
	case "alter-response":
		return &AlterResponse{}
	case "registration":
		return &Registration{}
	}
	return nil
}

// IsEvent reports whether a line that begins with the word is an event.
func IsEvent(word string) bool { return newStep(word) != nil }

// String returns the event's line.
func (e Event) String() string { return string(e.AppendLine(nil)) }

// AppendLine appends the event's line, without a line break.
func (e Event) AppendLine(b []byte) []byte {
	word, fields := e.Step.fields()
	b = fmt.Appendf(b, "%s %d %s", word, e.Time, e.Partition)
	for _, f := range fields {
		before := len(b)
		b = append(append(append(b, ' '), f.name...), '=')
		isZero := false
		switch v := f.value.(type) {
		case *int32:
			b, isZero = strconv.AppendInt(b, int64(*v), 10), *v == 0
		case *int64:
			b, isZero = strconv.AppendInt(b, *v, 10), *v == 0
		case *bool:
			b, isZero = strconv.AppendBool(b, *v), !*v
		case *[]int32:
			b, isZero = appendList(b, *v), len(*v) == 0
		case *[]int64:
			b, isZero = appendList(b, *v), len(*v) == 0
		}
		if isZero {
			b = b[:before]
		}
	}
	return b
}

func appendList[T int32 | int64](b []byte, list []T) []byte {
	for i, n := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(n), 10)
	}
	return b
}

// ParseLine parses the line of an event.
func ParseLine(line string) (Event, error) {
	words := strings.Fields(line)
	if len(words) < 3 || !IsEvent(words[0]) {
		return Event{}, errors.New("a replication event is written KIND TIME PARTITION FIELD=VALUE")
	}
	e := Event{Partition: strings.Clone(words[2]), Step: newStep(words[0])}
	if err := parseNumber(words[1], &e.Time); err != nil {
		return Event{}, fmt.Errorf("time: %w", err)
	}
	_, fields := e.Step.fields()
	for _, word := range words[3:] {
		name, text, _ := strings.Cut(word, "=")
		at := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		if at < 0 {
			return Event{}, fmt.Errorf("unknown or repeated field %q of %s", name, words[0])
		}
		if err := fields[at].parse(text); err != nil {
			return Event{}, fmt.Errorf("%s: %w", name, err)
		}
		fields = slices.Delete(fields, at, at+1)
	}
	if a, ok := e.Step.(*AlterPartition); ok && len(a.BrokerEpochs) != len(a.ISR) {
		return Event{}, fmt.Errorf("broker-epochs: got %d, want one for each of the %d in isr", len(a.BrokerEpochs), len(a.ISR))
	}
	return e, nil
}

func (f field) parse(text string) error {
	switch v := f.value.(type) {
	case *int32:
		return parseNumber(text, v)
	case *int64:
		return parseNumber(text, v)
	case *[]int32:
		return parseList(text, v)
	case *[]int64:
		return parseList(text, v)
	case *bool:
		if *v = text == "true"; !*v && text != "false" {
			return fmt.Errorf("got %q, want true or false", text)
		}
	}
	return nil
}

func parseNumber[T int32 | int64](text string, into *T) error {
	n, err := strconv.ParseInt(text, 10, 64)
	if *into = T(n); err != nil || int64(*into) != n || n < None {
		return fmt.Errorf("%q is not a number, or is out of range", text)
	}
	return nil
}

func parseList[T int32 | int64](text string, into *[]T) error {
	if text == "" {
		return nil
	}
	for item := range strings.SplitSeq(text, ",") {
		var n T
		if err := parseNumber(item, &n); err != nil {
			return err
		}
		*into = append(*into, n)
	}
	return nil
}
