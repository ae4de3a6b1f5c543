package plan

import (
	"strconv"
	"strings"
	"time"
)

// These bounds keep the expansion of a plan's repeat lines below MaxBytes.
const (
	maxRepeatedLines = 1 << 16 // of all repeat lines together
	maxRepeatedBytes = 512     // of one line
)

// parseRepeat parses the rest of a line that stands for several:
//
//	repeat COUNT scenario NAME SEED    with consecutive seeds
//	repeat COUNT disaster SEED         likewise
//	repeat COUNT every INTERVAL LINE   with consecutive IDs and later times
func (r *parser) parseRepeat(l *lineScanner) {
	count := int(l.unsigned(maxRepeatedLines))
	if len(strings.Join(l.words, " ")) > maxRepeatedBytes {
		l.failf("a repeated line may have at most %d bytes", maxRepeatedBytes)
	}
	r.repeatedLines += count
	if count == 0 || r.repeatedLines > maxRepeatedLines {
		l.failf("a repeat count must be at least 1, and all of them together at most %d", maxRepeatedLines)
	}
	if l.accept("disaster") {
		first := l.unsigned(1 << 32)
		for i := range uint64(count) {
			r.plan.Disasters = append(r.plan.Disasters, first+i)
		}
		return
	}
	if !l.accept("scenario") {
		r.repeatTimedLine(l, count)
		return
	}
	one := l.scenario()
	for range count {
		r.plan.Scenarios = append(r.plan.Scenarios, one)
		one.Seed++
	}
}

// repeatTimedLine repeats a fault, a send or an actor's action. A word of the form a|b|c takes its
// alternatives in turn.
func (r *parser) repeatTimedLine(l *lineScanner, count int) {
	l.expect("every")
	interval := l.duration()
	keyword := l.word()
	actor, isActor := findActorSyntax(keyword)
	isAction := isActor && keyword == actor.actionKeyword
	if !isAction && keyword != "send" && keyword != "fault" {
		l.failf("%q cannot be repeated; only faults, sends and the actions of actors can", keyword)
	}
	id := l.unsigned(1 << 32)
	if keyword == "fault" {
		l.expect("at")
	}
	start := l.duration()

	var alternatives [][]string
	for len(l.words) > 0 {
		alternatives = append(alternatives, strings.Split(l.word(), "|"))
	}
	for i := 0; i < count && l.err == nil; i++ {
		words := []string{keyword, strconv.FormatUint(id+uint64(i), 10)}
		if keyword == "fault" {
			words = append(words, "at")
		}
		words = append(words, (start + time.Duration(i)*interval).String())
		for _, choices := range alternatives {
			words = append(words, choices[i%len(choices)])
		}
		l.words = words
		r.parseLine(l)
	}
}
