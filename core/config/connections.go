package config

import (
	"fmt"
	"strings"
)

const perIPOverrides = "max.connections.per.ip.overrides"

// ConnectionsPerIP returns the entries of max.connections.per.ip.overrides.
func (s *Settings) ConnectionsPerIP() (map[string]int, error) {
	most, err := connectionsPerIP(s.List(perIPOverrides))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.describe(perIPOverrides), err)
	}
	return most, nil
}

// connectionsPerIP parses ADDRESS:NUMBER entries.
func connectionsPerIP(words []string) (map[string]int, error) {
	most := map[string]int{}
	for _, word := range words {
		word = strings.TrimSpace(word)
		colon := strings.LastIndexByte(word, ':')
		switch {
		case word == "":
			continue
		case colon < 1:
			return nil, fmt.Errorf("invalid entry %q; want ADDRESS:NUMBER", word)
		}
		v, err := atLeast(Int, 0).parse(word[colon+1:])
		if err != nil {
			return nil, fmt.Errorf("the number in %q %w", word, err)
		}
		most[strings.Trim(word[:colon], "[]")] = int(v.number)
	}
	return most, nil
}

// minRequestMemory holds a few hundred small requests at once. A larger request is admitted on its
// own.
const minRequestMemory = 64 << 10

// checkRequestMemory rejects a queued.max.request.bytes so small that it would serialize requests.
// Kafka requires room for the largest request, and also treats 0 as unlimited.
func (s *Settings) checkRequestMemory() error {
	most, least := s.Long("queued.max.request.bytes"), int64(min(minRequestMemory, s.Int("socket.request.max.bytes")))
	if most <= 0 || most >= least {
		return nil
	}
	return fmt.Errorf("%s is too small: use %d or more, or -1 for no limit", s.describe("queued.max.request.bytes"), least)
}
