package clustertest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// failureMarker is the line that a child process logs as soon as its test has failed.
const failureMarker = "clustertest: the test has failed"

// failure is how a test failed.
type failure struct {
	logEntry
	log string // everything that the test passed to t.Log, t.Error and the like
}

// logEntry is the output of one call of t.Log, t.Error or the like.
type logEntry struct {
	location string // FILE:LINE; two failures are the same if they have the same location
	message  string
}

var entryPattern = regexp.MustCompile(`^( +)(\S+\.go:\d+): (.*)`)

// parseFailure finds the failure of a seed of the named test in the output of a test binary. It
// returns nil if there is none.
func parseFailure(output, test string) *failure {
	_, output, _ = strings.Cut(output, "--- FAIL: "+test+"/seed=")
	var entries []logEntry
	var log strings.Builder
	beforeFailure, continuation := -1, "" // continuation is the indentation of a message's further lines
	for line := range strings.SplitSeq(output, "\n") {
		if rest, ok := strings.CutPrefix(line, continuation); ok && continuation != "" && !timedLinePattern.MatchString(line) {
			entries[len(entries)-1].message += "\n" + rest
			log.WriteString("    " + rest + "\n")
		} else if match := entryPattern.FindStringSubmatch(line); match != nil {
			entries, continuation = append(entries, logEntry{match[2], match[3]}), match[1]+"    "
			log.WriteString(line[len(match[1]):] + "\n")
		} else if continuation = ""; strings.TrimSpace(line) == failureMarker {
			beforeFailure = len(entries)
		}
	}
	if beforeFailure > 0 {
		entries = entries[:beforeFailure]
	}
	if len(entries) == 0 {
		return nil
	}
	return &failure{firstError(entries), log.String()}
}

// timedLinePattern matches the lines of Cluster.log, whose padding resembles a continuation line.
var timedLinePattern = regexp.MustCompile(`^ +\d[\dhm.]*m?s `)

// firstError picks the failure from the entries up to the instant of the failure. The output does
// not distinguish t.Log from t.Error, so it is the last entry whose source line does not call
// t.Log. If that line failed repeatedly, it is the first repetition.
func firstError(entries []logEntry) logEntry {
	at := len(entries) - 1
	for i, e := range slices.Backward(entries) {
		if !callsLog(e.location) {
			at = i
			break
		}
	}
	for at > 0 && entries[at-1].location == entries[at].location {
		at--
	}
	return entries[at]
}

// callsLog reports whether a line of the package's source calls Log or Logf.
func callsLog(location string) bool {
	file, number, _ := strings.Cut(location, ":")
	source, _ := os.ReadFile(filepath.Join(startDirectory, filepath.Base(file)))
	lines := strings.Split(string(source), "\n")
	n, _ := strconv.Atoi(number)
	return n >= 1 && n <= len(lines) && (strings.Contains(lines[n-1], ".Log(") || strings.Contains(lines[n-1], ".Logf("))
}
