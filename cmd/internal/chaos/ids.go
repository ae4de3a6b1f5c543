package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
)

// checkIDs warns if the IDs of the file do not identify its records.
func (s *inputSource) checkIDs(p *cli.Program) {
	if s.id.identifies(s.records) {
		return
	}
	s.idAdvice = "give each line a unique field, and name it with --match"
	candidates := listMatchers(s.records[0])
	if at := slices.IndexFunc(candidates, func(m matcher) bool { return m.identifies(s.records) }); at >= 0 {
		flag := candidates[at].part
		if name := candidates[at].name; name != "" {
			flag += ":" + name
		}
		s.idAdvice = fmt.Sprintf("use --match %s, which is unique", cli.EscapeControls(cli.ShellQuoteIfNeeded(flag)))
	}
	p.Logf("warning: lines of %s have the same %v, so a duplicate can hide a loss, and causes are unknown; %s", s.file, s.id, s.idAdvice)
}

// identifies reports whether each record has an ID of its own.
func (m matcher) identifies(records []*kgo.Record) bool {
	seen := make(map[string]bool)
	for _, r := range records {
		id, hasID := m.id(r)
		if !hasID || seen[shorten(id)] {
			return false
		}
		seen[shorten(id)] = true
	}
	return true
}

// maxSuggestedFields bounds the search for a unique JSON field.
const maxSuggestedFields = 100

// listMatchers returns the parts of a record, beginning with those that an output most likely keeps.
func listMatchers(r *kgo.Record) []matcher {
	all, visited := []matcher{{part: "key"}}, 0
	var addFields func(prefix string, value []byte) (isObject bool)
	addFields = func(prefix string, value []byte) bool {
		var fields map[string]json.RawMessage
		err := json.Unmarshal(value, &fields)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			visited++
			if visited <= maxSuggestedFields && !addFields(prefix+name+".", fields[name]) {
				all = append(all, matcher{"json", prefix + name})
			}
		}
		return err == nil
	}
	addFields("", r.Value)
	for _, h := range r.Headers {
		all = append(all, matcher{"header", h.Key})
	}
	return append(all, matcher{part: "value"})
}

const hiddenLossDoubt = "duplicates may hide a loss"

// findHiddenLoss describes a shared ID that has enough outputs, but perhaps not those of all its
// inputs, or returns "". The contents decide if they are all different and the same in every run.
func (r *seedRun) findHiddenLoss() string {
	if r.source.idAdvice == "" {
		return ""
	}
	for _, e := range r.found.entries {
		if len(e.inputs) < 2 {
			continue
		}
		isDoubtful := len(e.outputs) > len(e.inputs)
		if r.baseline != nil && r.baseline.byID[e.id] != nil {
			base := r.baseline.byID[e.id]
			got, want := countBy(e, digestOf), countBy(base, digestOf)
			isComplete := len(want) == len(base.outputs) && isSubset(want, got)
			lacksContent := isSubset(got, want) && len(got) < len(want)
			isDoubtful = !isComplete && (lacksContent || len(e.outputs) > len(base.outputs))
		}
		if isDoubtful {
			return fmt.Sprintf("%d inputs and %d outputs have the ID %q; %s", len(e.inputs), len(e.outputs), e.id, r.source.idAdvice)
		}
	}
	return ""
}
