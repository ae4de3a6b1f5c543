package quarantine

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"barnabas/cmd/barnabas/internal/cli/clitest"
	"barnabas/core/record"
)

func TestListExportAndDiscard(t *testing.T) {
	const file, stray = "quarantine-committed-000102030405060708090a0b0c0d0e0f-3-8-9-0000abcd-my-orders.batches", "old-0.1f-stray"
	b := record.NewBuilder(nil, 0, 0)
	b.Append(1, nil, []byte("first"))
	b.Append(2, []byte("k"), []byte("second"))
	dir, batch := t.TempDir(), b.Finish(7)
	for name, p := range map[string][]byte{
		file: batch, stray + "/00000000000000000000.log": slices.Concat([]byte("bad"), batch), "live-0/note": nil,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, p, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		command, want string
		code          int
	}{
		{"list", "committed  my-orders[3]  8      9", 0},
		{"list --output json", `"kind":"stray","topic":"old"`, 0},
		{"export -K : " + file, "^k:second\n$", 0},
		{"export --output json " + file, `^{"offset":8,"timestamp":2,"producer_id":-1,"transactional":false,"key":"aw=="`, 0},
		{"export " + stray, "^first\nsecond\n$", 6},
		{"export", "specify at least one NAME", 2},
		{"discard " + file, "add --yes", 2},
		{"discard -y " + file + " live-0", "is not a NAME", 1},
		{"discard -y " + file + " " + stray, "discarded 2 items", 0},
		{"list --output json", "^$", 0},
	} {
		p := clitest.New(Command())
		code := p.Run(append(strings.Fields("quarantine "+c.command), "--data", dir))
		if got := "^" + p.Out.String() + "$" + p.Err.String(); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("%s: got exit code %d and %q, want %d and %q", c.command, code, got, c.code, c.want)
		}
	}
}
