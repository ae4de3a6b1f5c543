package main

import (
	"strconv"
	"time"
)

// begin is where consuming begins.
type begin struct {
	kind beginKind
	n    int64
}

type beginKind int

const (
	atStart beginKind = iota
	atEnd
	atOffset
	beforeEnd
	atTime
)

// parseBegin reads the -o flag.
func parseBegin(word string) (begin, error) {
	switch word {
	case "start", "beginning", "earliest":
		return begin{kind: atStart}, nil
	case "end", "latest":
		return begin{kind: atEnd}, nil
	}
	wrong := usagef("--offset %q is no place to begin: take start, end, N, -N or @MS, or a time as -1h or @2006-01-02T15:04:05Z", word)
	if word == "" {
		return begin{}, wrong
	}
	if word[0] == '@' {
		ms, err := parseTime(word[1:], time.Now())
		if err != nil {
			return begin{}, usagef("--offset %q is no time: write ms since 1970, or as @2006-01-02T15:04:05Z, or -1h for an hour ago", word)
		}
		return begin{kind: atTime, n: ms}, nil
	}
	n, err := strconv.ParseInt(word, 10, 64)
	ago, errAgo := parseSpan(word)
	switch {
	case err != nil && errAgo == nil && word[0] == '-':
		return begin{kind: atTime, n: time.Now().Add(ago).UnixMilli()}, nil
	case err != nil:
		return begin{}, wrong
	case word[0] == '-':
		return begin{kind: beforeEnd, n: -n}, nil
	}
	return begin{kind: atOffset, n: n}, nil
}

// offset picks the offset in a partition that holds start to end, and timed at the time asked for.
func (b begin) offset(start, end, timed int64) int64 {
	switch b.kind {
	case atEnd:
		return end
	case atOffset:
		return b.n
	case beforeEnd:
		return max(start, end-b.n)
	case atTime:
		return max(start, timed)
	}
	return start
}
