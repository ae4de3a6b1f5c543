package viewer

import (
	"os"
	"strings"
	"testing"
	"time"

	"barnabas/sim"
)

func readPlan(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestAnEditedLessonHasItsOwnTotalsAndOnlyItsOwnCaptions(t *testing.T) {
	var v Viewer
	text := readPlan(t, lessonPath("acks"))
	r := mustOpen(t, &v, text+"# Only a comment is new.\n")
	if len(r.Captions) != len(claims["acks"]) || r.Totals.LostRecords == 0 {
		t.Errorf("acks=1: got %d captions and %+v, want all captions and lost records", len(r.Captions), r.Totals)
	}
	r = mustOpen(t, &v, strings.Replace(text, "acks 1 version", "acks all version", 1)+"# When: is elected\n#   Mine.\n")
	if len(r.Captions) != 1 || r.Captions[0].Text != "Mine." || !strings.HasPrefix(r.Title, "Edited") || len(r.Notes) != 1 {
		t.Errorf("acks=all: got the title %q, the notes %q and the captions %+v", r.Title, r.Notes, r.Captions)
	}
	if got := r.Totals; got.AckedRecords == 0 || got.LostRecords != 0 || got.LongestWait < time.Second {
		t.Errorf("acks=all: got %+v, want no loss, but a wait for the failover", got)
	}
}

func TestIncompleteRunIsReported(t *testing.T) {
	r := mustOpen(t, new(Viewer), readPlan(t, "../testdata/cases/unreadable-journal.plan"))
	if r.Verdict != sim.VerdictIncomplete || r.Badge.Text != "Incomplete" || len(r.Notes) != 1 || r.Totals.UnverifiedRecords == 0 {
		t.Errorf("got %+v and the notes %q", r.outcome, r.Notes)
	}
}

func TestAnImpossiblePlanIsAnError(t *testing.T) {
	valid := oneBroker + producer + member
	const transactor = "client 2 fetch-version 13\n transactor 0 timeout 5s\n  deal 1 1s commit\n"
	for want, text := range map[string]string{
		"factor=2 exceeds the number of brokers, 1": valid + "set default.replication.factor 2\n",
		"message.max.bytes is 100":                  valid + "set message.max.bytes 100\n",
		"compacted topic":                           valid + "set log.cleanup.policy compact\n",
		"have no keys":                              oneBroker + transactor + "set log.cleanup.policy compact\n",
		"can crash":                                 valid + " deletion topic orders\n crash at 1s down 1s\n",
		"Produce version: got 99":                   strings.Replace(valid, " version 9", " version 99", 1),
		"for zstd":                                  strings.Replace(valid, " version 9", " version 3 codec zstd", 1),
		"Fetch version: got 2":                      strings.ReplaceAll(valid, "version 13", "version 2"),
		"group.max.session.timeout.ms":              strings.Replace(valid, "session 1s", "session 2h", 1),
		"rebalance timeout":                         strings.Replace(valid, "rebalance 1s", "rebalance 0s", 1),
		"topic":                                     strings.ReplaceAll(valid, "orders", ".."),
	} {
		_, err := new(Viewer).open(source{Plan: text})
		requireError(t, err, want)
	}
}
