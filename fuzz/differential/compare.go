package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// A broker is one of the two brokers under test.
type broker struct {
	address      string
	timeout      time.Duration // time limit of one request or one await
	sharedPrefix string        // prefix of the names of shared topics

	mu     sync.Mutex
	shared map[string]topic
}

// A pair executes sequences on both brokers.
type pair struct {
	brokers  [2]*broker // Kafka, then Barnabas
	intended []intendedDifference
}

// uniquePrefix returns a name prefix that no earlier run on the same brokers has used.
func uniquePrefix() string { return strings.ToLower(rand.Text()[:12]) + "-" }

// connect returns when both brokers are ready for sequences.
func connect(kafka, barnabas string, timeout time.Duration) (*pair, error) {
	p := &pair{intended: intendedDifferences}
	prefix := uniquePrefix()
	var errs []error
	for i, address := range []string{kafka, barnabas} {
		p.brokers[i] = &broker{address: address, timeout: timeout, sharedPrefix: prefix, shared: map[string]topic{}}
		s := newSession(p.brokers[i], uniquePrefix())
		failure := s.result(func() string {
			s.awaitCoordinators()
			return ""
		})
		s.close()
		if failure != "" {
			errs = append(errs, fmt.Errorf("broker %s: %s", address, strings.TrimPrefix(failure, failedPrefix)))
		}
	}
	return p, errors.Join(errs...)
}

// A difference is a step with its result on each broker. Traces also use it for equal results.
type difference struct {
	workload        string
	index           int // index of the step in its sequence, or setupIndex
	step            string
	kafka, barnabas string
}

const setupIndex = -1

func (d difference) failed() bool {
	return strings.HasPrefix(d.kafka, failedPrefix) || strings.HasPrefix(d.barnabas, failedPrefix)
}

// lines returns the lines that only Kafka's result has, and those that only Barnabas's has.
func (d difference) lines() (kafka, barnabas []string) {
	barnabas = strings.Split(d.barnabas, "\n")
	for line := range strings.SplitSeq(d.kafka, "\n") {
		if i := slices.Index(barnabas, line); i >= 0 {
			barnabas = slices.Delete(barnabas, i, i+1)
		} else {
			kafka = append(kafka, line)
		}
	}
	return kafka, barnabas
}

var signatureWord = regexp.MustCompile(`[A-Za-z_]{3,}`)

// signature is equal for differences that probably have the same cause: it has the kind of the step
// and the words of the first differing lines.
func (d difference) signature() string {
	kind, _, _ := strings.Cut(d.step, " ")
	words := func(lines []string) []string {
		return signatureWord.FindAllString(strings.Join(lines[:min(1, len(lines))], ""), -1)
	}
	kafka, barnabas := d.lines()
	return fmt.Sprint(d.workload, " ", kind, words(kafka), words(barnabas))
}

// An execution is the outcome of running steps on both brokers.
type execution struct {
	trace   []difference // every step that ran
	differs bool         // the last step of the trace differs or failed, and is not excused
	excused []string     // the names of the intended differences that occurred
}

func (e execution) last() difference { return e.trace[len(e.trace)-1] }

// execute runs the steps with the given indexes in lockstep, up to the first difference.
func (p *pair) execute(workload string, q sequence, indexes []int) execution {
	var sessions [2]*session
	var run [2]func(int) string
	prefix := uniquePrefix()
	for i, b := range p.brokers {
		sessions[i] = newSession(b, prefix)
		defer sessions[i].close()
	}
	both := func(f func(side int) string) (kafka, barnabas string) {
		var wg sync.WaitGroup
		wg.Go(func() { kafka = sessions[0].result(func() string { return f(0) }) })
		barnabas = sessions[1].result(func() string { return f(1) })
		wg.Wait()
		return kafka, barnabas
	}

	d := difference{workload: workload, index: setupIndex, step: "setup"}
	d.kafka, d.barnabas = both(func(side int) string {
		run[side] = q.start(sessions[side])
		return ""
	})
	if d.failed() {
		return execution{trace: []difference{d}, differs: true}
	}
	var e execution
	for _, index := range indexes {
		d.index, d.step = index, q.texts[index]
		d.kafka, d.barnabas = both(func(side int) string { return run[side](index) })
		e.trace = append(e.trace, d)
		if d.kafka == d.barnabas && !d.failed() {
			continue
		}
		row := slices.IndexFunc(p.intended, func(row intendedDifference) bool { return row.matches(d) })
		if row < 0 {
			e.differs = true
			break
		}
		e.excused = append(e.excused, p.intended[row].name)
		if p.intended[row].diverges || d.failed() {
			break
		}
	}
	return e
}
