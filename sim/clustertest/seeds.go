package clustertest

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The environment variables that Explore reads.
const (
	seedsVariable  = "CLUSTERTEST_SEEDS"
	timeVariable   = "CLUSTERTEST_TIME"
	shrinkVariable = "CLUSTERTEST_SHRINK"
)

const defaultShrinkBudget = time.Minute

// options are the values of the environment variables.
type options struct {
	first, last  uint64        // the range of seeds, inclusive
	budget       time.Duration // real time after which no further seed starts; 0 means no limit
	shrinkBudget time.Duration
}

// maxRandomSeed keeps a random seed short enough to type.
const maxRandomSeed = 1e9

// readOptions parses the environment variables for a test that asks for the given number of seeds.
func readOptions(seeds int) (o options, err error) {
	if o.budget, err = readDuration(timeVariable, 0); err != nil {
		return o, err
	}
	if o.shrinkBudget, err = readDuration(shrinkVariable, defaultShrinkBudget); err != nil {
		return o, err
	}
	text := strings.TrimSpace(os.Getenv(seedsVariable))
	first, last, isRange := strings.Cut(text, "-")
	switch {
	case text == "":
		first = "1"
	case text == "random":
		first = fmt.Sprint(1 + rand.Uint64N(maxRandomSeed))
	case !isRange:
		last = first
	}
	if o.first, err = strconv.ParseUint(first, 10, 64); err == nil && last != "" {
		o.last, err = strconv.ParseUint(last, 10, 64)
	} else if o.last = math.MaxUint64; o.budget == 0 {
		o.last = o.first + min(uint64(seeds-1), math.MaxUint64-o.first)
	}
	if err != nil || o.last < o.first {
		return o, fmt.Errorf("invalid %s=%q: want a seed (500), a range (100-199), a first seed (100-) or random", seedsVariable, text)
	}
	return o, nil
}

func readDuration(variable string, ifUnset time.Duration) (time.Duration, error) {
	text := strings.TrimSpace(os.Getenv(variable))
	if text == "" {
		return ifUnset, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("invalid %s=%q: want a duration such as 30s or 10m", variable, text)
	}
	return d, nil
}

// runPattern returns the value of go test's -run flag.
func runPattern() string {
	if run := flag.Lookup("test.run"); run != nil {
		return run.Value.String()
	}
	return ""
}

// seedPattern matches seed=500 and seed=(500|501).
var seedPattern = regexp.MustCompile(`seed=(\d+|\([\d|]+\))`)

// requestedSeeds returns the seeds that a -run pattern names for the subtests of a test, in
// ascending order. It also reports whether the pattern filters these subtests by seed at all.
func requestedSeeds(pattern, test string) (seeds []uint64, isFiltered bool) {
	names := strings.Split(test, "/")
	for _, alternative := range splitPattern(pattern, '|') {
		levels := splitPattern(alternative, '/')
		if len(levels) <= len(names) || !strings.Contains(levels[len(names)], "seed=") {
			continue
		}
		if matches, _ := regexp.MatchString(levels[0], names[0]); !matches {
			continue
		}
		isFiltered = true
		for _, match := range seedPattern.FindAllStringSubmatch(levels[len(names)], -1) {
			for text := range strings.SplitSeq(strings.Trim(match[1], "()"), "|") {
				if seed, err := strconv.ParseUint(text, 10, 64); err == nil {
					seeds = append(seeds, seed)
				}
			}
		}
	}
	slices.Sort(seeds)
	return slices.Compact(seeds), isFiltered
}

// splitPattern splits a -run pattern at each separator outside brackets, as go test does.
func splitPattern(pattern string, separator byte) (parts []string) {
	start, depth := 0, 0
	for at := 0; at < len(pattern); at++ {
		switch c := pattern[at]; {
		case c == '\\':
			at++
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			depth--
		case c == separator && depth == 0:
			parts, start = append(parts, pattern[start:at]), at+1
		}
	}
	return append(parts, pattern[start:])
}
