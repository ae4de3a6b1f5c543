package chaos

import "testing"

func TestOnlyAStoreKeepsARecord(t *testing.T) {
	const id, value = "record-2", `{"n":2}`
	for _, c := range []struct {
		name, content string
		want          bool
	}{
		{"record-2", "", true},
		{"backlog.jsonl", `{"invoice":"record-2"}`, true},
		{"spool", "eyJuIjoyfQ==", true},
		{"000003.log", "\x00\x08record-2\x01", true},
		{"failed.log", value + "\n", true},
		{"spool", "record-20 record-21", false},
		{"service.log.1", "cannot send record-2: " + value, false},
		{"nohup.out", "cannot send record-2", false},
		{"report.xml", "record-2 has no output in topic invoices", false},
	} {
		if got := keepsRecord(c.name, []byte(c.content), id, []byte(value)); got != c.want {
			t.Errorf("%s with %q: got %t, want %t", c.name, c.content, got, c.want)
		}
	}
}
