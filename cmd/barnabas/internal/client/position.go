package client

import (
	"strconv"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
)

// Position is where consuming begins.
type Position struct {
	Kind  PositionKind
	Value int64
}

type PositionKind int

const (
	AtStart PositionKind = iota
	AtEnd
	AtOffset
	BeforeEnd
	AtTime
)

// ParsePosition reads the -o flag.
func ParsePosition(word string) (Position, error) {
	switch word {
	case "start", "beginning", "earliest":
		return Position{Kind: AtStart}, nil
	case "end", "latest":
		return Position{Kind: AtEnd}, nil
	}
	invalid := cli.Usagef("--offset %q is no place to begin: take start, end, N, -N or @MS, or a time as -1h or @2006-01-02T15:04:05Z", word)
	if word == "" {
		return Position{}, invalid
	}
	if word[0] == '@' {
		ms, err := cli.ParseTime(word[1:], time.Now())
		if err != nil {
			return Position{}, cli.Usagef("--offset %q is no time: write ms since 1970, or as @2006-01-02T15:04:05Z, or -1h for an hour ago", word)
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

// resolve picks the offset in a partition that holds start to end, and timed at the time asked for.
func (b Position) resolve(start, end, timed int64) int64 {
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
