package linearizability

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"
)

// withoutLines returns the history without its line numbers.
func (h *History) withoutLines() History {
	return History{
		Clients: h.Clients, Partitions: h.Partitions, Operations: h.Operations,
		Replication: h.Replication, Transactions: h.Transactions, Shares: h.Shares,
	}
}

func TestWhatIsWrittenIsRead(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 7))
		h := randomHistory(r)
		if seed%2 == 0 {
			h = randomRegister(r, true)
		}
		lieFree := h.withoutLines()
		var text bytes.Buffer
		if n, err := h.WriteTo(&text); err != nil || n != int64(text.Len()) {
			t.Fatalf("%d of %d bytes: %v", n, text.Len(), err)
		}
		again, err := Read(bytes.NewReader(text.Bytes()))
		if err != nil {
			t.Fatalf("seed %d: %v in\n%s", seed, err, &text)
		}
		if got := again.withoutLines(); !sameHistory(&got, &lieFree) {
			t.Fatalf("seed %d: read\n%+v\nwant\n%+v\n%s", seed, got, lieFree, &text)
		}
		for at := range again.Operations {
			if line := again.Line(at); line != 2+len(h.Partitions)+len(h.Clients)+at {
				t.Fatalf("seed %d: operation %d is reported on line %d", seed, at, line)
			}
		}
	}
}

// sameHistory compares histories, treating nil and empty runs as equal.
func sameHistory(a, b *History) bool {
	if !reflect.DeepEqual(a.Clients, b.Clients) || !reflect.DeepEqual(a.Partitions, b.Partitions) || len(a.Operations) != len(b.Operations) {
		return false
	}
	if !reflect.DeepEqual([]any{a.Replication, a.Transactions, a.Shares}, []any{b.Replication, b.Transactions, b.Shares}) {
		return false
	}
	for i := range a.Operations {
		x, y := a.Operations[i], b.Operations[i]
		for _, o := range []*Operation{&x, &y} {
			if o.Outcome != OK || o.Kind == Earliest || o.Kind == Poll {
				o.Epoch = NoEpoch // meaningless here, and not written
			}
			if len(o.Runs) == 0 {
				o.Runs = nil
			}
		}
		if !reflect.DeepEqual(x, y) {
			return false
		}
	}
	return true
}

func TestUnparsableHistoryIsRejectedWithItsLine(t *testing.T) {
	const head = "barnabas-history 1\npartition 0 t-0\nclient 0 consumer\nclient 1 plain\n"
	const txn = "barnabas-history 1\ntxn-producer 0 a 5\ntxn 0 0 6\ntxn-reader 0 t-0 0 read_committed\n"
	const share = "barnabas-history 1\nshare-group 100 5 read_committed\nshare-close 5 1\n"
	for _, c := range []struct {
		text string
		line int
		want string
	}{
		{"", 1, `empty input: want the header "barnabas-history 1"`},
		{"barnabas-history 2\n", 1, `invalid header: want "barnabas-history 1", got "barnabas-history 2"`},
		{head + "\n# talk\nsand 1 0 1 2 ok 1.0@0", 7, `unknown operation "sand": want one of [send poll`},
		{head + "partition 2 t-2", 5, "partition 2 follows 1 others"},
		{head + "partition 1", 5, "partition 1 has no name"},
		{head + "client 3 plain", 5, "client 3 follows 2 others"},
		{head + "client 2 pushy", 5, `unknown client class "pushy": want one of [consumer plain retrying idempotent]`},
		{head + "client 2 plain lossy twice", 5, `unexpected "twice"`},
		{head + "send 2 0 1 2 ok 2.0@0", 5, "there is no client 2"},
		{head + "send 1 1 1 2 ok 1.0@0", 5, "there is no partition 1"},
		{head + "send 1 0 3 2 ok 1.0@0", 5, "the operation returns at 2, before its call at 3"},
		{head + "send 1 0 1 2 fine 1.0@0", 5, `unknown outcome "fine": want one of [ok failed unknown conflict]`},
		{head + "send 1 0 1 2 conflict 1.0", 5, `a send has no outcome "conflict"`},
		{head + "send 1 0 1 2 ok 1.0", 5, "values are written VALUES@OFFSET"},
		{head + "send 1 0 1 2 ok 1.0@-1", 5, `a number is missing at "-1"`},
		{head + "send 1 0 1 2 ok 10", 5, "a value is written CLIENT.NUMBER"},
		{head + "send 1 0 1 2 ok 0.1@0", 5, "client 1 sends value 0.1, which is not its own"},
		{head + "send 1 0 1 2 ok !@0", 5, "client 1 sends value !, which is not its own"},
		{head + "send 0 0 1 2 ok 0.1@0", 5, "client 0 is a consumer and cannot send"},
		{head + "send 1 0 1 2 ok 1.1+0@0", 5, "0 values from 1.1: the count is out of range"},
		{head + "send 1 0 1 2 ok 1.4294967295+2@0", 5, "2 values from 1.4294967295: the count is out of range"},
		{head + "send 1 0 1 2 ok 1.4294967296@0", 5, "4294967296 is too large: at most 4294967295"},
		{head + "send 1 0 1 99999999999999999999 ok 1.0@0", 5, "a number is too large"},
		{head + "send 1 0 1x 2 ok 1.0@0", 5, `"x" after a number`},
		{head + "send 1 0 1 2 ok 1.0@0x e1", 5, `"x" after values`},
		{head + "send 1 0 1 2 failed 1.0@0", 5, `"@0" after values`},
		{head + "send 1 0 1 2 ok 1.0@0 e1 e2", 5, `unexpected "e2"`},
		{head + "poll 0 0 1 2 unknown from=0 1.0@0", 5, "a poll that is not ok cannot return records"},
		{head + "poll 0 0 1 2 ok from=0 final 1.0@0", 5, `unexpected "1.0@0"`},
		{head + "latest 0 0 1 2 ok", 5, "a number is missing"},
		{head + "create 0 1 2 ok", 5, "a register is written KEY=VALUE"},
		{head + "create 0 1 2 ok t=A n5", 5, `unexpected "n5"`},
		{head + "set 0 1 2 conflict t=A m5", 5, `a set has no outcome "conflict"`},
		{head + "partition-state 1 t-0 isr=x", 5, `isr: "x" is not a number`},
		{txn + "txn-end", 5, `unknown transaction line "txn-end"`},
		{txn + "txn-producer 2 a 7", 5, "producer 2 follows 1 others: producers are numbered from 0"},
		{txn + "txn-producer 1 a 4", 5, "the producer is ready at 4, before its predecessor at 5"},
		{txn + "txn 1 1 7", 5, "there is no producer 1"},
		{txn + "txn 1 0 7 commit 6 ok", 5, "the transaction ends at 6, before it begins at 7"},
		{txn + "txn 1 0 7 commit 8 conflict", 5, `unknown outcome "conflict": want one of [ok failed unknown]`},
		{txn + "txn-write 1.0 t-0", 5, "there is no transaction 1"},
		{txn + "txn-write 0.1 t-0", 5, "record 1 follows 0 others"},
		{txn + "txn-write 0.0@3", 5, "the partition is missing"},
		{txn + "txn-write 0.0 t-0 input=0.0@1", 5, "an input is written without its offset"},
		{txn + "txn-reader 1 t-0 0 all", 5, `unknown isolation level "all"`},
		{txn + "txn-read 1 9 0.0@0", 5, "there is no reader 1"},
		{txn + "txn-read 0 9 0.0", 5, "a record that was read is written TRANSACTION.RECORD@OFFSET"},
		{txn + "txn-reader 1 t-0 0 read_committed\ntxn-read 0 9 0.0@0 final\ntxn-read 1 9 0.0@0 final", 7, "reader 0 already has"},
		{txn + "txn-loss t-0 9 8", 5, "the loss ends at 8, before it begins at 9"},
		{head + "share-close 5 1", 5, "share-close precedes the share-group line"},
		{share + "share-group 100 5 read_committed", 4, "a history has only one share group"},
		{share + "share-open 6 1", 4, `unknown share group line "share-open"`},
		{share + "share-close 4 1", 4, "time 4 follows time 5"},
		{share + "share-acquire 6 1 t-0 0 7 1", 4, "the event at 6 refers to the later time 7"},
		{share + "share-acquire 6 1 t-0 0 5 1 t3 e1", 4, `unexpected "e1"`},
		{share + "share-ack 6 1 t-0 0 gap", 4, `unknown acknowledgement type "gap"`},
	} {
		h, err := Read(strings.NewReader(c.text))
		var invalid *InvalidError
		if !errors.As(err, &invalid) || invalid.Line != c.line || !strings.HasPrefix(invalid.Text, c.want) || h != nil {
			t.Errorf("%q: %v, want line %d: %s", c.text, err, c.line, c.want)
		}
	}
}

// released.history was written by the first release of the format.
func TestReleasedHistoryStillLoads(t *testing.T) {
	text, err := os.ReadFile("testdata/released.history")
	if err != nil {
		t.Fatal(err)
	}
	h, err := Read(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if report, err := CheckAll(h, Windows{}); err != nil || !report.Clean() || report.Checked.Batches == 0 {
		t.Errorf("report: %+v, error: %v", report, err)
	}
	var again bytes.Buffer
	if _, err := h.WriteTo(&again); err != nil || !bytes.Equal(again.Bytes(), text) {
		t.Errorf("written again, with error %v:\n%s", err, &again)
	}
}

type broken struct{}

func (broken) Read([]byte) (int, error)  { return 0, errors.New("no disk") }
func (broken) Write([]byte) (int, error) { return 0, errors.New("no disk") }

// Some editors write a byte order mark.
func TestAHistoryMayBeginWithAByteOrderMark(t *testing.T) {
	if _, err := Read(strings.NewReader("\uFEFF" + header + "\r\n")); err != nil {
		t.Error(err)
	}
	wide := strings.Join(strings.Split(header+"\r\n", ""), "\x00") + "\x00"
	if _, err := Read(strings.NewReader("\xFF\xFE" + wide)); err != nil {
		t.Errorf("UTF-16: %v", err)
	}
	if _, err := Read(strings.NewReader(wide)); err == nil || !strings.Contains(err.Error(), "UTF-16 without a byte-order mark") {
		t.Errorf("UTF-16 without a mark: got %v", err)
	}
}

func TestFilesFail(t *testing.T) {
	if _, err := Read(broken{}); err == nil || err.Error() != "no disk" {
		t.Error(err)
	}
	h := &History{}
	if _, err := h.WriteTo(broken{}); err == nil || err.Error() != "no disk" {
		t.Error(err)
	}
}

// Any history that parses can be checked without a panic, and survives a round trip through WriteTo
// and Read.
func FuzzRead(f *testing.F) {
	for _, file := range storyFiles {
		for _, s := range readStories(f, file) {
			f.Add([]byte(s.text))
		}
	}
	f.Add([]byte(header + "\npartition-state 1 t-0 leader=1 replicas=1,2 isr=1,2\nregistration 2 - broker=1 broker-epoch=4"))
	f.Fuzz(func(t *testing.T, text []byte) {
		h, err := Read(bytes.NewReader(text))
		if err != nil {
			return
		}
		var out bytes.Buffer
		if _, err := h.WriteTo(&out); err != nil {
			t.Fatal(err)
		}
		again, err := Read(&out)
		if err != nil {
			t.Fatalf("%v of what was written of %q", err, text)
		}
		a, b := h.withoutLines(), again.withoutLines()
		if !sameHistory(&a, &b) {
			t.Fatalf("%q parses differently the second time", text)
		}
		_, _ = Check(h)
	})
}
