package linearizability

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"barnabas/linearizability/replication"
)

// replicationHistory returns a legal history in which broker 2 joins the ISR and then replaces
// broker 1, which truncates a record. edits are pairs of a regular expression and its replacement.
func replicationHistory(t *testing.T, edits ...string) string {
	t.Helper()
	return editedHistory(t, "testdata/replication.txt", edits...)
}

func editedHistory(t *testing.T, path string, edits ...string) string {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(file)
	for i := 0; i < len(edits); i += 2 {
		edited := regexp.MustCompile(edits[i]).ReplaceAllString(text, edits[i+1])
		if edited == text {
			t.Fatalf("%q changes nothing", edits[i])
		}
		text = edited
	}
	return text
}

func examineText(text string) (*Report, error) {
	h, err := Read(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	return CheckAll(h, Windows{})
}

func TestReplicationEventsRoundTrip(t *testing.T) {
	text := replicationHistory(t)
	h, err := Read(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	var written strings.Builder
	if _, err := h.WriteTo(&written); err != nil {
		t.Fatal(err)
	}
	_, got, _ := strings.Cut(written.String(), "\n")
	if _, want, _ := strings.Cut(text, "\n"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestReplicationRules(t *testing.T) {
	const onlyMetadata = `(?m)^(replica-state|alter-|registration).*\n`
	for _, c := range []struct {
		edits     []string
		want      replication.Rule
		porcupine bool // the ISR register is illegal too
	}{
		{nil, replication.Legal, false},
		{[]string{onlyMetadata, ""}, replication.Legal, false},
		{[]string{onlyMetadata, "", `partition-state 9 .*\n`, ""}, replication.Legal, false},
		{[]string{onlyMetadata, "", `t-0( epoch=\d)?`, "t-0 epoch=-1"}, replication.Legal, false},
		{[]string{onlyMetadata, "", `isr=2 min`, "isr=1 min"}, replication.LeaderInISR, false},
		{[]string{onlyMetadata, "", `leader=2 leader-epoch=1`, "leader=2"}, replication.NewLeaderEpoch, false},
		{[]string{`isr=2 min`, "isr=2,3 min"}, replication.WellFormed, true},
		{[]string{`isr=2 min`, "isr=2 elr=1 unverified=1 min"}, replication.ELROnlyBelowMin, false},
		{[]string{`replicas=1,2 isr=2 min-isr=1`, "replicas=1,2,3 isr=2 elr=3 min-isr=2"}, replication.ELRFromMembers, false},
		{[]string{`leader=2 leader-epoch=1 replicas=1,2 isr=2`, "leader=-1 leader-epoch=2 replicas=1"}, replication.KeepComplete, false},
		{[]string{`(?m)^alter-.*\n`, ""}, replication.JoinByProposal, true},
		{[]string{`isr=2 min`, "isr=1,2 min"}, replication.CompareAndSet, false},
		{[]string{`(partition-state 9)`, "registration 8 - broker=2 broker-epoch=21\n$1"}, replication.CurrentProcesses, false},
		{[]string{`end=4 durable=4\n`, "end=1 durable=1\n", ` unverified=1`, ""}, replication.DistrustAfterLoss, false},
		{[]string{`hw=3 isr=1,2`, "hw=3 isr=1"}, replication.ApplyMetadata, false},
		{[]string{`(registration 14)`, "registration 13 - broker=2 broker-epoch=20\n$1"}, replication.LeadNewEpoch, false},
		{[]string{`end=4 durable=4 hw=3`, "end=4 durable=5 hw=3"}, replication.OffsetsInOrder, false},
		{[]string{`end=4 durable=4 hw=3`, "end=2 durable=2 hw=2"}, replication.LeaderAppends, false},
		{[]string{`replica-state 17 .*\n`, ""}, replication.CopyLeader, false},
		{[]string{`end=3 durable=3\n`, "end=2 durable=2\n"}, replication.KeepShared, false},
		{[]string{`isr=1 min-isr=1`, "isr=1 min-isr=2"}, replication.CommitOnMinISR, false},
		{[]string{`hw=3`, "hw=4"}, replication.CommitOnISR, true},
		{[]string{`hw=2 isr=1 pending`, "hw=3 isr=1 pending"}, replication.CommitOnISR, true},
		{[]string{`end=3 durable=3 hw=2\n`, "end=3 durable=3 hw=3\n"}, replication.FollowCommitted, false},
		{[]string{`end=2 durable=2 hw=2\n`, "end=2 durable=1\n"}, replication.JoinCaughtUp, true},
		{[]string{` pending=2`, ""}, replication.KeepPending, false},
		{[]string{`10 isr=1,2`, "10 epoch=5 isr=1,2"}, replication.LeaderProposes, true},
	} {
		report, err := examineText(replicationHistory(t, c.edits...))
		if err != nil {
			t.Fatalf("%q: %v", c.edits, err)
		}
		isRule := report.Has(IllegalReplicationStep) && strings.Contains(report.Findings[0].Detail, string(c.want))
		if isRule != (c.want != replication.Legal) || report.Has(ISRNotLinearizable) != c.porcupine || report.Has(LinearizabilityUnknown) {
			t.Errorf("%q: got %v, want the rule %q and an illegal register: %t", c.edits, report.Findings, c.want, c.porcupine)
		}
	}
}

// In the history, broker 2 commits a record of epoch 0 in epoch 2, and loses its disk. Broker 3 has
// another record there, of epoch 1, and wins a log comparison against the intact member, broker 4.
func TestElectionMustKeepCommittedRecords(t *testing.T) {
	const election, member = `(t-0 epoch=8 .*)`, `(broker-epoch=33 .*) end=2 durable=2`
	// Broker 2 stays a member with its empty disk.
	twoMembers := []string{`elr=4 min`, "elr=4,2 unverified=2 min", `elr=4 unverified=4`, "elr=4,2 unverified=4,2"}
	for name, c := range map[string]struct {
		edits   []string
		isLegal bool
	}{
		"as recorded":                       {nil, false},
		"the winner is shorter":             {[]string{`(broker-epoch=29 .*) end=2 .*`, "$1 end=1 durable=1"}, false},
		"the member wins":                   {[]string{`leader=3( leader-epoch=5 \S+) .*`, "leader=4$1 isr=4"}, true},
		"the election is unclean":           {[]string{`isr=3 elr=4 unverified=4`, "isr=3 recovering=true"}, true},
		"the member lost the record":        {[]string{member, "$1 end=1 durable=1"}, true},
		"the member is corrupt":             {[]string{member, "$0 corrupt=true"}, true},
		"either member may have been alone": {twoMembers, true},
		"the empty member was alone":        {append([]string{election, "$1 compared=2"}, twoMembers...), false},
		"both members took part":            {append([]string{election, "$1 compared=4,2"}, twoMembers...), false},
	} {
		report, err := examineText(editedHistory(t, "testdata/stale_election.txt", c.edits...))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		isRejected := report.Has(ISRNotLinearizable) && strings.Contains(report.Findings[0].Detail, string(replication.ElectComplete))
		if c.isLegal && len(report.Findings) > 0 || !c.isLegal && !isRejected {
			t.Errorf("%s: got %v, want legal: %t", name, report.Findings, c.isLegal)
		}
	}
}

func TestInvalidReplicationEvents(t *testing.T) {
	for _, c := range [][3]string{
		{`hw=3`, "hw=x", `line 15: hw: "x" is not a number`},
		{`hw=3`, "hw=3 hw=3", `line 15: unknown or repeated field "hw"`},
		{`isr=2 min`, "isr=4294967298 min", `line 22: isr: "4294967298" is not a number, or is out of range`},
		{`accepted=true`, "accepted", `line 13: accepted: got "", want true or false`},
		{`epochs=10,20`, "epochs=10", "line 10: broker-epochs: got 1, want one for each of the 2 in isr"},
		{`registration 14 .*`, "registration 14", "line 17: a replication event is written"},
		{`partition-state 1 .*\n`, "", "the partition has no earlier partition-state"},
		{`replica-state 3 .*\n`, "", "the process has no earlier replica-state with epoch=-1"},
	} {
		if _, err := examineText(replicationHistory(t, c[0], c[1])); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: got %v, want %s", c[1], err, c[2])
		}
	}
}
