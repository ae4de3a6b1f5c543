package quarantine

import (
	"errors"
	"fmt"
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
	const displaced = "quarantine-committed-000102030405060708090a0b0c0d0e0f-4-30-32-0000abcd-my-orders.batches"
	b := record.NewBuilder(nil, 0, 0)
	b.Append(1, nil, []byte("first"))
	b.Append(2, []byte("k"), []byte("second"))
	dir, batch := t.TempDir(), b.Finish(7)
	for name, p := range map[string][]byte{
		file: batch, stray + "/00000000000000000000.log": slices.Concat([]byte("bad"), batch), "live-0/note": nil,
		displaced: batch,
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
		{"export " + displaced, "^first\nsecond\n$", 0},
		{"discard -y " + displaced, "discarded 1 item", 0},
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
		for _, ms := range rapid.SliceOfN(rapid.Int64Min(-1), 1, 4).Draw(t, "timestamps") {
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

// writeLog writes one batch per word: a value and its producer as in "a1", or "-" for no producer, or a
// marker as in "+1" (commit) and "!1" (abort). "_" skips an offset, "#" is a corrupt batch, and "|"
// starts a segment. It returns the paths of the segments.
func writeLog(t *testing.T, dir, words string) (paths []string) {
	t.Helper()
	offset := record.Offset(0)
	for segment := range strings.SplitSeq(words, "|") {
		paths = append(paths, filepath.Join(dir, fmt.Sprintf("%020d.log", offset)))
		var data []byte
		for word := range strings.FieldsSeq(segment) {
			var batch []byte
			switch producer := int64(word[len(word)-1]); {
			case word == "_":
			case word == "#":
				data = append(data, "not a batch"...)
			case word[0] == '+' || word[0] == '!':
				batch = record.AppendMarker(nil, record.Marker{Committed: word[0] == '+'}, producer, 0, 1)
				record.Patch(batch, offset, 0)
			default:
				b := record.NewBuilder(nil, 0, 0)
				if producer != '-' {
					b = record.NewBuilder(nil, record.TransactionalBatch, 0)
					b.SetProducer(producer, 0, 0)
				}
				b.Append(1, nil, []byte(word[:1]))
				batch = b.Finish(offset)
			}
			data, offset = append(data, batch...), offset+1
		}
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(paths[len(paths)-1], data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

func TestExportsHoldOnlyCommittedRecords(t *testing.T) {
	const stray = "old-0.1f-stray"
	for _, c := range []struct {
		log, flags, want, message string
		code                      int
	}{
		{"a1 x2 b- +1 !2 y1 !1 c2 +2", "", "abc", "2 records of aborted", 0},
		{"a1 x2 b- +1 !2", "--include-aborted", "axb", "", 0},
		{"a1 x2 | b- | +1 !2", "", "ab", "1 record of aborted", 0},
		{"a1 _ _ | _ +1", "", "a", "", 0},
		{"a1 +1 u1 b-", "", "ab", "1 record of undecided", 6},
		{"x1 !1 u1 b-", "--include-undecided", "ub", "1 record of aborted", 0},
		// The marker of u is lost, and the next one belongs to another transaction.
		{"u1 # a1 +1", "", "a", "1 record of undecided", 6},
		{"u1 # | a1 +1", "", "a", "1 record of undecided", 6},
		{"u1 | # a1 +1", "", "a", "1 record of undecided", 6},
		{"u1 | # | a1 +1", "", "a", "1 record of undecided", 6},
	} {
		dir := t.TempDir()
		paths := writeLog(t, filepath.Join(dir, stray), c.log)
		for _, command := range [][]string{{"quarantine", "export", stray, "--data", dir}, append([]string{"dump-log"}, paths...)} {
			p := clitest.New(Command(), doctor.DumpLogCommand())
			code, got := p.Run(append(command, strings.Fields("--output records "+c.flags)...)), ""
			for line := range strings.Lines(p.Out.String()) {
				r, err := text.ParseJSON([]byte(line))
				if err != nil {
					t.Fatal(err)
				}
				got += string(r.Value)
			}
			if code != c.code || got != c.want || !strings.Contains(p.Err.String(), c.message) {
				t.Errorf("%s of %+v: got exit code %d, %q and %q", command[0], c, code, got, p.Err.String())
			}
		}
	}
}

func TestDumpLogFindsMarkerInLaterSegment(t *testing.T) {
	paths := writeLog(t, filepath.Join(t.TempDir(), "orders-0"), "a1 x2 | !2 +1")
	p := clitest.New(doctor.DumpLogCommand())
	code := p.Run([]string{"dump-log", paths[0], "--output", "records"})
	if got := p.Out.String(); code != 0 || strings.Count(got, "\n") != 1 || !strings.Contains(got, `"value":"a"`) {
		t.Errorf("got exit code %d and %s%s", code, got, p.Err.String())
	}
}
