package diskmodel

import (
	"strings"
	"testing"
)

// parseRecords returns a record for each word. A word is a key, "commit" or "abort", with these marks:
// "-" removed, "!" tombstone, "^" past its first pass, "*" transactional.
func parseRecords(text string) (records []*storedRecord, isRemoved []bool) {
	for i, word := range strings.Fields(text) {
		r := &storedRecord{offset: int64(i), key: strings.Trim(word, "-!^*"), isTombstone: strings.Contains(word, "!")}
		if strings.Contains(word, "^") {
			r.attributes |= 0x40
		}
		if strings.Contains(word, "*") {
			r.attributes |= 0x10
		}
		if key, isMarker := map[string]string{"abort": "\x00\x00\x00\x00", "commit": "\x00\x00\x00\x01"}[r.key]; isMarker {
			r.key, r.attributes = key, 0x30
		}
		records, isRemoved = append(records, r), append(isRemoved, strings.Contains(word, "-"))
	}
	return records, isRemoved
}

func TestRemovalsNeedAReason(t *testing.T) {
	for text, want := range map[string]string{
		"-a a":             "",
		"-a -a!^":          "",
		"-a* -abort":       "",
		"-a a* commit":     "",
		"-a a*":            "", // the marker is beyond what the pass has read
		"-a* -commit a":    "",
		"-a b":             "offset 0, which is the latest",
		"-a a* abort":      "offset 0, which is the latest",
		"-a* commit":       "offset 0, which is the latest",
		"a -a!^":           "keeps the value at offset 0",
		"-a -a!":           "has not begun",
		"a* -commit":       "keeps offset 0 of its transaction",
		"a* commit -abort": "",
	} {
		records, isRemoved := parseRecords(text)
		if got := findUnjustified(records, isRemoved, 0); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
	if records, isRemoved := parseRecords("-a b"); findUnjustified(records, isRemoved, 1) != "" {
		t.Error("a record below the log start offset needs no reason")
	}
}

func TestKeptRecordsStayUnchanged(t *testing.T) {
	records, _ := parseRecords("a b c")
	isRemoved, problem := findRemoved(records, 0, 2, []storedRecord{*records[1]})
	if problem != "" || !isRemoved[0] || isRemoved[1] || isRemoved[2] {
		t.Errorf("got %v and %q, want only the first record removed", isRemoved, problem)
	}
	changed := *records[1]
	changed.valueCRC++
	for _, output := range []storedRecord{changed, *records[2]} {
		if _, problem := findRemoved(records, 0, 2, []storedRecord{output}); problem == "" {
			t.Errorf("the output %+v was accepted", output)
		}
	}
}
