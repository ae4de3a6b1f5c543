package client

import (
	"strconv"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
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

// ParsePosition parses the value of --offset or --to.
func ParsePosition(word string) (Position, error) {
	switch word {
	case "start", "beginning", "earliest":
		return Position{Kind: AtStart}, nil
	case "end", "latest":
		return Position{Kind: AtEnd}, nil
	}
	invalid := cli.Usagef("invalid --offset %q: use start, end, N, -N, @MS, or a time such as -1h or @2006-01-02T15:04:05Z", word)
	if word == "" {
		return Position{}, invalid
	}
	if word[0] == '@' {
		ms, err := cli.ParseTime(word[1:], time.Now())
		if err != nil {
			return Position{}, cli.Usagef("invalid time in --offset %q: use Unix milliseconds, @2006-01-02T15:04:05Z, or -1h for an hour ago", word)
		}
		if _, err := strconv.ParseInt(word[1:], 10, 64); err == nil && !isPlausibleMillis(ms) {
			return Position{}, cli.Usagef("--offset %s is %s, because the unit is Unix milliseconds; "+
				"append 000 to seconds, or use the form @2006-01-02T15:04:05Z", word, time.UnixMilli(ms).UTC().Format(time.DateOnly))
		}
		return Position{Kind: AtTime, Value: max(ms, 0)}, nil // ListOffsets gives negative times other meanings
	}
	n, err := strconv.ParseInt(word, 10, 64)
	ago, errAgo := cli.ParseDuration(word)
	switch {
	case err != nil && errAgo == nil && word[0] == '-':
		return Position{Kind: AtTime, Value: time.Now().Add(ago).UnixMilli()}, nil
	case err != nil:
		return Position{}, invalid
	case word[0] == '-':
		return Position{Kind: BeforeEnd, Value: -n}, nil
	}
	return Position{Kind: AtOffset, Value: n}, nil
}

// isPlausibleMillis reports whether a number is unlikely to be a time in seconds, microseconds or
// nanoseconds, or a date such as 20060102. Tests use small timestamps.
func isPlausibleMillis(n int64) bool { return n >= 0 && n < 1e7 || n >= 1e11 && n < 1e13 }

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
