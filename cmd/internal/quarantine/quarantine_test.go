package quarantine

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/doctor"
	"barnabas/cmd/internal/text"
	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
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
		{"export " + file, "cannot restore 1 record", 0},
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

// TestProduceReadsExportedRecords covers each command that prints the records of a file.
func TestProduceReadsExportedRecords(t *testing.T) {
	const stray = "old-3.1f-stray"
	dir := t.TempDir()
	path := filepath.Join(dir, stray, "00000000000000000000.log")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	field := rapid.OneOf(rapid.SampledFrom([][]byte{nil, {}, []byte("abcd"), []byte("{\n}")}), rapid.SliceOf(rapid.Byte()))
	rapid.Check(t, func(t *rapid.T) {
		var want []*kgo.Record
		b := record.NewBuilder(nil, 0, 0)
		for _, ms := range rapid.SliceOfN(rapid.Int64Range(0, 1<<41), 1, 4).Draw(t, "timestamps") {
			h := kgo.RecordHeader{Key: string(field.Draw(t, "header key")), Value: field.Draw(t, "header value")}
			r := &kgo.Record{Key: field.Draw(t, "key"), Value: field.Draw(t, "value"), Timestamp: time.UnixMilli(ms)}
			r.Headers, r.Partition = []kgo.RecordHeader{h}, 3
			b.AppendWith(ms, r.Key, r.Value, []record.RecordHeader{record.RecordHeader(h)})
			want = append(want, r)
		}
		if err := os.WriteFile(path, b.Finish(0), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, command := range [][]string{
			{"quarantine", "export", stray, "--data", dir, "--output", "records"},
			{"quarantine", "export", stray, "--data", dir, "--output", "json"},
			{"dump-log", path, "--output", "records"},
		} {
			p := clitest.New(Command(), doctor.DumpLogCommand())
			code := p.Run(command)
			var got []*kgo.Record
			for line := range strings.Lines(p.Out.String()) {
				r, err := text.ParseJSON([]byte(line))
				if err != nil {
					t.Fatalf("%s: %v", line, err)
				}
				got = append(got, r)
			}
			if code != 0 || !reflect.DeepEqual(got, want) {
				t.Fatalf("%q: got exit code %d and %s%s", command, code, p.Out.String(), p.Err.String())
			}
		}
	})
}
