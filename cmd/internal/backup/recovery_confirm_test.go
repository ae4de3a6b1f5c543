package backup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/cluster"
	"barnabas/cmd/internal/doctor"
	"barnabas/net/brokertest"
)

// operate runs a command of a recovery.
func operate(args ...string) result {
	h := clitest.New(doctor.RecoverDirectoryCommand(), cluster.Command())
	h.Dial = cli.DialTCP
	return result{code: h.Run(args), stdout: h.Out.String(), stderr: h.Err.String()}
}

func TestConfirmRecoveryListsWhatItWillDelete(t *testing.T) {
	t.Parallel()
	live, target := brokertest.Start(t, "log.retention.check.interval.ms=3600000", "log.initial.task.delay.ms=3600000"), t.TempDir()
	client := connect(t, live)
	for topic, config := range map[string]string{
		"old": "retention.ms=3600000", "large": "retention.bytes=1", "table": "cleanup.policy=compact", "kept": "retention.ms=-1",
	} {
		run("topic", "create", topic, "--config", config, "-b", live.Address()).expect(t, 0)
		for _, age := range []time.Duration{3 * time.Hour, 2 * time.Hour, 0} {
			record := &kgo.Record{Topic: topic, Key: []byte("key"), Timestamp: time.Now().Add(-age)}
			check(t, client.ProduceSync(t.Context(), record).FirstErr())
		}
	}
	run("backup", "--to", target, "-b", live.Address()).expect(t, 0)
	b := startRestored(t, target, "latest")
	confirm := func(flags ...string) result {
		return operate(append([]string{"cluster", "confirm-recovery", "-b", b.Address()}, flags...)...)
	}
	rows := []string{"retention.ms=3600000    up to 2 of 3 offsets", "retention.bytes=1", "all but the last value of each key"}
	if r := confirm("--dry-run").expect(t, 0, rows...); strings.Contains(r.stdout, "kept") {
		t.Errorf("a topic without retention is listed:\n%s", r.stdout)
	}
	confirm("--dry-run", "--output", "json").expect(t, 0, `{"topic":"old","config":"retention.ms","value":"3600000","offsets":2,"topic_offsets":3}`)
	confirm().expect(t, 2, rows...)
	confirm("--yes").expect(t, 0, rows...)
	confirm("--dry-run").expect(t, 0, "nothing to confirm")
}
