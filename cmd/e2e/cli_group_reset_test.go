//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These tests run step 4 of docs/MIGRATION.md, where the groups do not exist on the target yet.

func TestGroupResetCreatesAShareGroup(t *testing.T) {
	t.Parallel()
	b := startShareBroker(t, 10, 0) // without a start offset, "workers" would start at 0
	checkGroupCommand(t, b, "reset workers --share --topic jobs --to end --dry-run", exitOK, `jobs +0 +- +10\n$`)
	checkGroupCommand(t, b, "list --output json", exitOK, `^$`)
	checkGroupCommand(t, b, "reset workers --share --topic jobs --to end --yes", exitOK, `jobs +0 +- +10\n$`)
	checkGroupCommand(t, b, "describe workers", exitOK, `protocol share(?s:.*) jobs +0 +10 +10 `)

	// The flag is optional once the group exists.
	checkGroupCommand(t, b, "reset workers --share --to 5 --yes", exitOK, `jobs +0 +10 +5\n$`)
	checkGroupCommand(t, b, "reset workers --to 7 --yes", exitOK, `jobs +0 +5 +7\n$`)
	consumer := connectTo(t, b, kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
	if got := pollRecords(t, testContext(t), consumer)[0].Offset; got != 7 {
		t.Errorf("first offset: got %d, want 7", got)
	}
}

func TestGroupResetShareRejectsOtherGroups(t *testing.T) {
	t.Parallel()
	b := startShareBroker(t, 10, 0)
	checkGroupCommand(t, b, "reset workers --topic jobs --to 3 --yes", exitOK, `jobs +0 +- +3\n$`)
	const reset = "reset workers --share --topic jobs --to end --yes"
	stdout, stderr, code := runCLI(t, strings.Fields("group "+reset+" -b "+b.Address())...)
	if want := "is a classic group, not a share group"; code != exitFailed || stdout != "" || !strings.Contains(stderr, want) {
		t.Errorf("exit %d, want %d and %q\n%s%s", code, exitFailed, want, stdout, stderr)
	}
	checkGroupCommand(t, b, "describe workers", exitOK, `protocol classic(?s:.*) jobs +0 +3 +10 `)

	checkGroupCommand(t, b, "delete workers --yes", exitOK, `^deleted group workers\n$`)
	checkGroupCommand(t, b, reset, exitOK, `jobs +0 +- +10\n$`)
	checkGroupCommand(t, b, "describe workers", exitOK, `protocol share(?s:.*) jobs +0 +10 +10 `)
}

// The reset creates a classic group. Its first streams member converts it, and the offsets remain.
func TestGroupResetPreparesAStreamsGroup(t *testing.T) {
	t.Parallel()
	b := startShareBroker(t, 10, 0)
	checkGroupCommand(t, b, "reset words --topic jobs --to end --yes", exitOK, `jobs +0 +- +10\n$`)
	joinStreamsGroup(t, connectTo(t, b), "words", "jobs")
	checkGroupCommand(t, b, "describe words", exitOK, `protocol streams(?s:.*) jobs +0 +10 +10 `)
}
