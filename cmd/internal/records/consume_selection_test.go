package records

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

// consumeCase is a command line, its exit code, its whole output and a part of its messages.
type consumeCase struct {
	flags         string
	code          int
	want, message string
}

func checkConsume(t *testing.T, b *brokertest.Broker, cases []consumeCase) {
	t.Helper()
	for _, c := range cases {
		if got, stderr := runCommand(t, b, c.code, "", "consume "+c.flags); got != c.want || !strings.Contains(stderr, c.message) {
			t.Errorf("%s: got %q and the messages %q, want %q and %q", c.flags, got, stderr, c.want, c.message)
		}
	}
}

func TestRealConsumeSelects(t *testing.T) {
	b := brokertest.Start(t, "log.retention.ms=-1", "group.initial.rebalance.delay.ms=0")
	var input string
	for i, key := range []string{"cup", "pot", "cup", "\\u0000\\u0001", "pot"} {
		input += fmt.Sprintf(`{"key":"%s","value":"%d","timestamp":%d}`+"\n", key, i, 1767225600000+int64(i)*1000)
	}
	runCommand(t, b, 0, input, "produce t --input json")
	checkConsume(t, b, []consumeCase{
		{"t --until 2", 0, "0\n1\n", ""},
		{"t -o 1 --until 99", 0, "1\n2\n3\n4\n", ""},
		{"t -o @2026-01-01T00:00:01Z --until @2026-01-01T00:00:03Z", 0, "1\n2\n", ""},
		{"t -o -3 --until -1", 0, "2\n3\n", ""},
		{"t --until start", 0, "", ""},
		{"t -o 3 --until 2", 2, "", "is before --offset"},
		{"t --until soon", 2, "", "invalid --until"},
		{"t --key cup -e", 0, "0\n2\n", ""},
		{`t --key \x00\x01 --key pot -n 2`, 0, "1\n3\n", ""},
		{"t --key cup --latest", 0, "2\n", ""},
		{"t --key pot --latest --until 4", 0, "1\n", ""},
		{"t --key mug -e", 0, "", `no selected record has the key "mug"`},
		{"t --key mug --key cup --latest", 1, "2\n", `no selected record has the key "mug"`},
		{"t --latest", 2, "", "needs --key"},
		{"t --key cup -g billing", 2, "", "would lose the other records"},
		{"t -o end --timeout 100ms", 0, "", ""},
		{"t -o end -n 1 --timeout 100ms", 1, "", "with 0 of 1 records"},
		{"t --key cup --latest --timeout 1ns", 1, "", "before the end"},
		// A group commits only what it has printed, and resumes there whatever --offset says.
		{"t -g billing --until 2", 0, "0\n1\n", ""},
		{"t -g billing --until 1", 0, "", ""},
		{"t -g billing -o end -e", 0, "2\n3\n4\n", ""},
		{"t -g billing -e", 0, "", ""},
	})
}

func TestRealConsumeFindsEncodedKey(t *testing.T) {
	b := brokertest.Start(t)
	url := b.SchemaRegistry()
	response, err := http.Post(url+"/subjects/t-key/versions", "application/json", strings.NewReader(`{"schema":"\"string\""}`))
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	runCommand(t, b, 0, "\"cup\":1\n\"pot\":2\n", "produce t -K : --key-schema topic --value-schema none --schema-registry "+url)
	checkConsume(t, b, []consumeCase{
		{"t --key cup --latest -K : --decode key --schema-registry " + url, 0, "\"cup\":1\n", ""},
		{"t --key cup --latest", 1, "", "decode them with --schema-registry"},
	})
}

// The last stable offset follows an aborted record, of which a consumer is shown nothing.
func TestRealConsumeEndsBeforeOpenTransaction(t *testing.T) {
	b := brokertest.Start(t, "group.initial.rebalance.delay.ms=0")
	runCommand(t, b, 0, "first\n", "produce t")
	var producers []*kgo.Client
	for _, id := range []string{"aborted", "open"} {
		c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.TransactionalID(id))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		producers = append(producers, c)
	}
	write := func(c *kgo.Client, topic string) {
		if err := c.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("uncommitted")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write(producers[0], "t")
	write(producers[1], "t")
	if err := producers[0].EndTransaction(t.Context(), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
	runCommand(t, b, 0, "", "topic create other")
	write(producers[0], "other") // it cannot begin before the abort marker is written
	const report = "t[0]: offsets 2 to 3 were not read"
	checkConsume(t, b, []consumeCase{
		{"t -e", 0, "first\n", report},
		{"t -e -g billing", 0, "first\n", report},
		{"t -e -g billing", 0, "", report},
		{"t -e -o @2100-01-01", 0, "", ""},
		{"t -e -o 3", 0, "", "offsets 3 to 3"},
		{"t -e -o 5", 1, "", "has no offset 5"},
		{"t -e --read-committed=false", 0, "first\nuncommitted\nuncommitted\n", ""},
	})
}

func TestOnlyLostSessionsAreRejoined(t *testing.T) {
	for err, want := range map[error]bool{
		&kgo.ErrGroupSession{Err: http.ErrServerClosed}:           true,
		&kgo.ErrGroupSession{Err: kerr.NotCoordinator}:            true,
		&kgo.ErrGroupSession{Err: kerr.UnknownMemberID}:           true,
		&kgo.ErrGroupSession{Err: kerr.GroupAuthorizationFailed}:  false,
		&kgo.ErrGroupSession{Err: kerr.InconsistentGroupProtocol}: false,
		kerr.NotCoordinator: false,
	} {
		if got := canRejoinAfter(err); got != want {
			t.Errorf("%v: got %v, want %v", err, got, want)
		}
	}
}
