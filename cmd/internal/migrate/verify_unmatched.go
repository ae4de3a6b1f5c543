package migrate

import "slices"

const (
	defaultExcludedTopics = `__.*|mm2-.*\.internal`
	defaultExcludedGroups = `__.*|console-consumer-.*`
)

// reportUnmatched reports the alternatives of a filter that match none of the names, as a
// misspelled name or a list with commas does. An inclusion then leaves out what the user meant to
// compare, which is inconclusive. An exclusion only makes the comparison stricter, and may name a
// topic that the user cannot list.
func (v *verifier) reportUnmatched(resource string, f nameFilter, names []string) {
	for _, pattern := range unmatched(f.include, names) {
		level := levelInconclusive
		if resource == "topic" && slices.Contains(v.accepted, kindHidden) {
			level = levelWarning
		}
		v.add(finding{level, resource, "is in --" + resource + "s, but matches nothing; separate names with |", ""}, pattern)
	}
	if f.exclude == defaultExcludedTopics || f.exclude == defaultExcludedGroups {
		return
	}
	for _, pattern := range unmatched(f.exclude, names) {
		v.warnf(resource, pattern, "is in --exclude-%ss, but matches nothing; separate names with |", resource)
	}
}

// unmatched returns the alternatives of a valid pattern that match no name. The patterns for all
// names and for none are not reported.
func unmatched(pattern string, names []string) []string {
	return slices.DeleteFunc(alternativesOf(pattern), func(alternative string) bool {
		matches, _ := nameFilter{include: alternative}.compile("") // the flag has been validated
		return alternative == ".*" || alternative == "" || slices.ContainsFunc(names, matches)
	})
}
