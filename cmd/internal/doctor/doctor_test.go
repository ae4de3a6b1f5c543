package doctor

import (
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/config"
)

// tieredKafkaDir returns a data directory of Apache Kafka whose topic "orders" has tiered storage.
func tieredKafkaDir(t *testing.T) string {
	d := newKafkaDir(t)
	d.appendMetadata(configRecord(config.ResourceTopic, "orders", "remote.storage.enable", "true"))
	return d.path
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
