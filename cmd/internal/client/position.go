package client

import (
	"slices"
	"strconv"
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
		if _, err := strconv.ParseInt(word[1:], 10, 64); err != nil {
			ms = max(ms, 0) // ListOffsets gives negative times other meanings
		} else if isTimeInAnotherUnit(ms) {
			return Position{}, cli.Usagef("--offset %s is %s, because the unit is Unix milliseconds; "+
				"append 000 to seconds, or use the form @2006-01-02T15:04:05Z", word, time.UnixMilli(ms).UTC().Format(time.DateOnly))
		}
		return Position{Kind: AtTime, Value: ms}, nil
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

// isTimeInAnotherUnit reports whether n is a time from 2010 to 2099 in Unix seconds, microseconds or
// nanoseconds, or a date such as 20240131. Other numbers may be deliberate: tests use small ones.
func isTimeInAnotherUnit(n int64) bool {
	date, _ := time.Parse("20060102", strconv.FormatInt(n, 10))
	return slices.ContainsFunc([]time.Time{date, time.Unix(n, 0), time.UnixMicro(n), time.Unix(0, n)}, func(t time.Time) bool {
		return t.UTC().Year() >= 2010 && t.UTC().Year() < 2100
	})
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
