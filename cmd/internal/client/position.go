package client

import (
	"fmt"
	"math"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
)

// Position is a place in a partition: its start or end, an offset, a distance from the end, or a
// time.
type Position struct {
	Kind  PositionKind
	Value int64
}

// PositionKind selects the meaning of Position.Value.
type PositionKind int

// The kinds of positions. Value is an offset for AtOffset, a number of records for BeforeEnd, and
// Unix milliseconds for AtTime.
const (
	AtStart PositionKind = iota
	AtEnd
	AtOffset
	BeforeEnd
	AtTime
)

// ParsePosition parses the value of --offset.
func ParsePosition(word string) (Position, error) {
	text := strings.TrimSpace(word)
	switch text {
	case "start", "beginning", "earliest":
		return Position{Kind: AtStart}, nil
	case "end", "latest":
		return Position{Kind: AtEnd}, nil
	}
	n, err := cli.ParseInt(text, -math.MaxInt64, math.MaxInt64)
	switch {
	case err != nil:
	case text[0] == '-':
		return Position{Kind: BeforeEnd, Value: -n}, nil
	case text[0] != '+': // Kafka's tools shift an offset by +N
		return Position{Kind: AtOffset, Value: n}, nil
	}
	// Only a time in Unix milliseconds needs the @ to differ from an offset.
	timeText, isTime := strings.CutPrefix(text, "@")
	if isTime || strings.ContainsAny(text, "-:Z") {
		ms, err := cli.ParseTime(timeText, time.Now())
		if err != nil {
			return Position{}, cli.Usagef("invalid time in --offset %q: %v", word, err)
		}
		return Position{Kind: AtTime, Value: ms}, nil
	}
	return Position{}, cli.Usagef("invalid --offset %q: use start, end, N, -N, @MS, or a time such as -1h or @2006-01-02T15:04:05Z", word)
}

// maxClockSkew is how far the clock that gave a time may be ahead of this one.
const maxClockSkew = time.Minute

// ParseTarget parses the value of --to, the position of a trim or a reset. It rejects a time in the
// future: that would delete or skip all records, and usually has the wrong zone or year.
func ParseTarget(word string) (Position, error) {
	to, err := ParsePosition(word)
	switch {
	case word == "":
		return Position{}, cli.Usagef("specify a position: --to start, end, N, -N or @TIME")
	case err != nil:
		return Position{}, cli.Usagef("%s", strings.Replace(err.Error(), "--offset", "--to", 1))
	case to.Kind == AtTime && to.Value > time.Now().Add(maxClockSkew).UnixMilli():
		return Position{}, cli.Usagef("--to %q is in the future: %s; check its zone, or use end", word, cli.FormatTime(to.Value))
	}
	return to, nil
}

// String describes the position for a user. A time comes with its age, which shows a wrong unit or
// zone.
func (b Position) String() string {
	switch b.Kind {
	case AtEnd:
		return "the end"
	case AtOffset:
		return fmt.Sprintf("offset %d", b.Value)
	case BeforeEnd:
		return cli.Pluralize(int(b.Value), "record") + " before the end"
	case AtTime:
		if age := time.Since(time.UnixMilli(b.Value)).Round(time.Second); age > 0 {
			return fmt.Sprintf("%s (%s ago)", cli.FormatTime(b.Value), cli.FormatDuration(age))
		}
		return cli.FormatTime(b.Value)
	}
	return "the start"
}

// Resolve returns the offset in a partition with the range [start, end). timed is the first offset
// at or after the position's time. For BeforeEnd it counts offsets; Selection counts records.
func (b Position) Resolve(start, end, timed int64) int64 {
	switch b.Kind {
	case AtEnd:
		return end
	case AtOffset:
		return b.Value
	case BeforeEnd:
		return max(start, end-b.Value)
	case AtTime:
		return max(start, timed)
	}
	return start
}
