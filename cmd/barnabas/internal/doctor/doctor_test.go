package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/cli/clitest"
	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// tieredKafkaDir returns a data directory of Apache Kafka whose topic "orders" has tiered storage.
func tieredKafkaDir(t *testing.T) string {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	check(os.CopyFS(dir, os.DirFS("../../../../core/testdata/secured")))
	value, err := protocol.AppendRecord(nil, protocol.Record{Message: &protocol.ConfigRecord{
		ResourceType: config.ResourceTopic, ResourceName: "orders", Name: "remote.storage.enable", Value: protocol.String("true"),
	}})
	check(err)
	path := filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log")
	log, err := os.ReadFile(path)
	check(err)
	const logEnd = 104
	batch := record.NewBuilder(nil, 0, 1)
	batch.Append(0, nil, value)
	check(os.WriteFile(path, append(log, batch.Finish(logEnd)...), 0o600))
	return dir
}

func TestTieredTopicsAreNotCorruption(t *testing.T) {
	dir := tieredKafkaDir(t)
	for _, output := range []string{"table", "json"} {
		p := clitest.New(Command())
		code := p.Run([]string{"doctor", "--data", dir, "--output", output})
		got := p.Out.String()
		if code != cli.ExitViolation || strings.Contains(got, "DAMAGED") || strings.Contains(got, `"damaged"`) ||
			!strings.Contains(got, "does not take over") || !strings.Contains(p.Out.LastLine(), "remote.storage.enable=true: orders.") {
			t.Errorf("%s: exit %d\n%s%s", output, code, got, p.Err.String())
		}
	}
}
