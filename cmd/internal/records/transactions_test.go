package records

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/topic"
	"barnabas/net/brokertest"
)

// runCommand runs a command line against the broker, checks its exit code, and returns its output.
func runCommand(t *testing.T, b *brokertest.Broker, wantCode int, stdin, line string, more ...string) (stdout, stderr string) {
	t.Helper()
	p := clitest.New(ProduceCommand(), ConsumeCommand(), topic.Command())
	p.Stdin, p.Dial = strings.NewReader(stdin), cli.DialTCP
	if code := p.Run(append(append(strings.Fields(line), more...), "-b", b.Address())); code != wantCode {
		t.Fatalf("%s: exit code: got %d, want %d: %s", line, code, wantCode, p.Err.String())
	}
	return p.Out.String(), p.Err.String()
}

// startWithTransactions returns a broker whose topic "orders" has one transaction per record: a, b
// and c are committed, and x and y are aborted.
func startWithTransactions(t *testing.T) *brokertest.Broker {
	b := brokertest.Start(t)
	runCommand(t, b, 0, "", "topic create orders -p 1")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.TransactionalID("shop"), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// The last transaction cannot begin before the markers of the others are written.
	for _, value := range []string{"a", "b", "x", "c", "y", "elsewhere"} {
		record := kgo.StringRecord(value)
		if value == "elsewhere" {
			record.Topic = "other"
			runCommand(t, b, 0, "", "topic create other")
		}
		if err := c.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := c.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if err := c.EndTransaction(t.Context(), value < "x"); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

func TestRealPositionCountsRecords(t *testing.T) {
	b := startWithTransactions(t)
	for _, step := range []struct{ before, flags, want string }{
		{"", "-o -2 --read-committed=false", "c\ny\n"},
		{"", "--until -1", "a\nb\n"},
		{"", "-o -2", "b\nc\n"},
		{"", "-o -4 --read-committed", "a\nb\nc\n"},
		{"topic trim orders --to -2 --yes", "--read-committed", "b\nc\n"},
		{"topic trim orders --to -1 --yes", "--read-committed", "c\n"},
		{"topic trim orders --to -0 --yes", "", ""},
	} {
		if step.before != "" {
			runCommand(t, b, 0, "", step.before)
		}
		if got, _ := runCommand(t, b, 0, "", "consume orders -e "+step.flags); got != step.want {
			t.Errorf("%s; consume %s: got %q, want %q", step.before, step.flags, got, step.want)
		}
	}
}

func TestRealIsolationLevelFromFile(t *testing.T) {
	b := startWithTransactions(t)
	file := filepath.Join(t.TempDir(), "client.properties")
	for _, c := range []struct {
		level, flag, want string
		code              int
	}{
		{"read_committed", "", "a\nb\nc\n", 0},
		{"read_committed", "--read-committed=false", "a\nb\nx\nc\ny\n", 0},
		{"read_uncommitted", "", "a\nb\nx\nc\ny\n", 0},
		{"", "", "a\nb\nc\n", 0},
		{"committed", "", "", 2},
	} {
		if err := os.WriteFile(file, []byte("isolation.level="+c.level), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, _ := runCommand(t, b, c.code, "", "consume orders -e "+c.flag, "--command-config", file); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.level, c.flag, got, c.want)
		}
	}
}

func TestRealIgnoredConfigsAreNamed(t *testing.T) {
	b := brokertest.Start(t)
	file := filepath.Join(t.TempDir(), "client.properties")
	text := "acks=1\ngroup.id=billing\nauto.offset.reset=earliest\nsecurity.protocol=PLAINTEXT\nc2VjcmV0\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"produce orders", "acks (use --acks), auto.offset.reset, group.id"},
		{"produce orders --acks 1", "auto.offset.reset, group.id"},
		{"consume orders -e", "acks, group.id (use --group)"},
	} {
		if _, got := runCommand(t, b, 0, "a", c[0], "--command-config", file); !strings.Contains(got, "no effect: "+c[1]+"\n") {
			t.Errorf("%s: got %q, want a warning about %s", c[0], got, c[1])
		}
	}
}

// Offsets do not show how many records remain, so a trim that may not read must not guess.
func TestRealTrimWithoutReadPermission(t *testing.T) {
	b := brokertest.Start(t, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found=true")
	runCommand(t, b, 0, "", "topic create orders -p 1")
	runCommand(t, b, 0, "a\nb\nc\n", "produce orders")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	acl := kadm.NewACLs().Topics("orders").ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:*").AllowHosts("*").Operations(kadm.OpDelete)
	if results, err := kadm.NewClient(c).CreateACLs(t.Context(), acl); err != nil || results[0].Err != nil {
		t.Fatal(results, err)
	}
	if _, got := runCommand(t, b, 1, "", "topic trim orders --to -1 --yes"); !strings.Contains(got, "--count-offsets") {
		t.Errorf("got %q, want the remedy", got)
	}
	got, _ := runCommand(t, b, 0, "", "topic trim orders --to -1 --yes --count-offsets --output json")
	if !strings.Contains(got, `"start":0,"new_start":2`) {
		t.Errorf("got %q, want a trim from 0 to 2", got)
	}
}
