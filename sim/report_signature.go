package sim

import (
	"regexp"
	"runtime"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
)

// A signature identifies a finding across seeds. It keeps the wording of a violation, its request
// names and its error codes, and drops whatever differs between two occurrences of one bug.

// signatureWords is how many words of a message a signature keeps. Later words tend to describe the
// state of the run, not the failure.
const signatureWords = 14

var (
	// appendedContext matches what follows the message: a proof, the faults, the replicas, unsynced files
	// or a scenario's step.
	appendedContext = regexp.MustCompile(`(?s)(\n|; faults in effect: |; broker \d+[: ]|; that is what would survive | \(last step: ).*`)
	// enclosedValue matches a quoted string, or an innermost list or struct.
	enclosedValue = regexp.MustCompile(`"(\\.|[^"\\])*"|(map)?\[[^][]*\]|&?\{[^{}]*\}`)
	// fixedWord matches words, identifiers and config names, but no generated name or number.
	fixedWord = regexp.MustCompile(`^[A-Za-z_]+(['.-][A-Za-z]+)*$`)
	errorName = regexp.MustCompile(`^[A-Z]+(_[A-Z]+)+$`)
	// hexWord matches bytes in hexadecimal that happen to have no digit.
	hexWord = regexp.MustCompile(`^([a-f]{2}){3,}$`)
	// reporterFunc matches the functions that only pass a violation on.
	reporterFunc = regexp.MustCompile(`\.((report|new|add)\w*Violation|report\w*f|Violate|reportUnjustifiedError|failf|wrong)$|^sim/scenario\.Run\.`)
	// funcDecoration matches the parts of a function's symbol that are not its name.
	funcDecoration = regexp.MustCompile(`\(\*|\)|\[\.\.\.\]|(\.func\d+|\.\d+|-range\d+|-fm|\.(defer|go)wrap\d+)`)
)

// signature returns the signature of a violation. names are the run's own topic and group names.
func signature(invariant, detail string, names []string) string {
	var kept []string
	for i, word := range normalizedWords(detail, names) {
		if i < signatureWords || isProtocolName(word) && !slices.Contains(kept, word) {
			kept = append(kept, word)
		}
	}
	return strings.TrimSpace(invariant + ": " + strings.Join(kept, " "))
}

// normalizedWords returns the words of a message, with one "*" for each sequence of values.
func normalizedWords(detail string, names []string) (words []string) {
	text := appendedContext.ReplaceAllString(detail, "")
	if subject, _, hasFields := strings.Cut(text, violation.MismatchPrefix); hasFields {
		text = subject + "got 0, want 0"
	}
	for enclosedValue.MatchString(text) {
		text = enclosedValue.ReplaceAllString(text, "0")
	}
	for code := protocol.ErrUnknownServerError; code.Known(); code++ {
		text = strings.ReplaceAll(text, code.Error(), code.Name())
	}
	for word := range strings.FieldsSeq(text) {
		word = strings.Trim(word, ".,:;()")
		if !fixedWord.MatchString(word) || hexWord.MatchString(word) || word == "true" || word == "false" || slices.Contains(names, word) {
			word = "*"
		}
		if word != "*" || len(words) > 0 && words[len(words)-1] != "*" {
			words = append(words, word)
		}
	}
	return words
}

// isProtocolName reports whether the word names an error code or a request.
func isProtocolName(word string) bool {
	for api := range protocol.APIs {
		if api.Name == word {
			return true
		}
	}
	return errorName.MatchString(word)
}

// modulePrefix begins the symbol of every function in this module.
const modulePrefix = "barnabas/"

// funcName shortens a symbol such as "barnabas/core/api.(*Server).fetch.func1" to
// "core/api.Server.fetch".
func funcName(symbol string) string {
	return funcDecoration.ReplaceAllString(strings.TrimPrefix(symbol, modulePrefix), "")
}

// reportingCheck returns the function that is reporting a violation.
func reportingCheck() string {
	callers := make([]uintptr, 16)
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers)])
	for {
		frame, more := frames.Next()
		if name := funcName(frame.Function); !more || !reporterFunc.MatchString(name) {
			return name
		}
	}
}

// panickingFunc returns the innermost function of this module below the original panic in a stack
// trace, or "" if there is none.
func panickingFunc(stack string) string {
	for line := range strings.Lines(stack[strings.LastIndex(stack, "\npanic(")+1:]) {
		if arguments := strings.LastIndexByte(line, '('); strings.HasPrefix(line, modulePrefix) && arguments > 0 {
			return funcName(line[:arguments])
		}
	}
	return ""
}

// planNames returns the topic and group names of the plan.
func (s *simulation) planNames() []string {
	names := slices.Clone(s.Plan.Topics)
	for i := range s.Plan.Clients {
		for _, m := range s.Plan.Clients[i].Members {
			names = append(names, m.Group)
		}
	}
	return names
}
