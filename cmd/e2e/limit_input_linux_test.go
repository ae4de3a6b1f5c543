//go:build e2e

package e2e

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/text"
	"barnabas/core/compress"
	"barnabas/core/config"
	"barnabas/core/record"
	"barnabas/fuzz/harness"
	"barnabas/linearizability"
	"barnabas/sim/plan"
)

// runCapped runs a shell command line of the binary with 1 GiB of memory. $1 is the argument.
func runCapped(t *testing.T, line, argument string) (stdout, stderr string, code int) {
	t.Helper()
	command := exec.Command("sh", "-c", `ulimit -d 1048576 && exec "$0" `+line, binaryPath(t), argument)
	command.Env = append(os.Environ(), "GOMAXPROCS=2", "GOGC=25") // thread stacks and garbage count too
	return startProcess(t, command, harness.Options{}).result(t)
}

func TestRealOversizedFilesAreRejected(t *testing.T) {
	t.Parallel()
	b, dir := startBroker(t, t.TempDir()), t.TempDir()
	sparse := filepath.Join(dir, "campaign.json")
	must(t, errors.Join(os.WriteFile(sparse, nil, 0o600), os.Truncate(sparse, 8<<30)))
	createUser := "user create shop -b " + b.address()
	for line, want := range map[string]string{
		`config show --config "$1"`:             "the limit is 16777216",
		`config show --config /dev/zero`:        "exceeds the limit of 16777216",
		`topic list --command-config "$1"`:      "the limit is 16777216",
		createUser + ` --password-file "$1"`:    "the limit is 16777216",
		createUser + ` --password-file - <"$1"`: "the limit is 16777216",
		createUser + ` --out "$1"`:              "was not written by this command",
		`sim replay "$1"`:                       "the limit is 268435456",
		`sim report "${1%/*}"`:                  "the limit is 268435456",
		`check "$1"`:                            "the limit is 4294967296",
		`check - </dev/zero`:                    "in one line",
	} {
		if _, stderr, code := runCapped(t, line, sparse); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%s: got exit code %d and %.300q, want an error with %q", line, code, stderr, want)
		}
	}
}

// A batch of 60 KB holds a record with 30 million empty headers.
func TestRealBatchThatExpandsIsRejected(t *testing.T) {
	t.Parallel()
	const headers = 30_000_000
	body := append(binary.AppendVarint([]byte{0, 0, 0, 1, 1}, headers), make([]byte, 2*headers)...) // a null key and value
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(append(binary.AppendVarint(nil, int64(len(body))), body...)); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	b := startBroker(t, t.TempDir())
	r := dialRaw(t, b)
	id := r.ensureTopic("orders").TopicID
	h := record.Header{Attributes: record.Attributes(compress.Gzip), Count: 1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
	for _, batch := range [][]byte{encodeBatch(harness.NoProducer, "first"), h.Append(nil, packed.Bytes())} {
		if code := r.roundTrip(9, produceRequest("orders", id, batch)).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
			t.Fatalf("produce: error code %d", code)
		}
	}
	stdout, stderr, code := runCapped(t, `consume orders -e -b "$1"`, b.address())
	if stdout != "first\n" || code != 1 || !strings.Contains(stderr, "than the limit of 1073741824 bytes\n") {
		t.Errorf("consume: got %q, exit code %d and %.300q, want the first record and the limit", stdout, code, stderr)
	}
	if stdout, stderr, code = runCapped(t, `consume orders -e --until 1 -b "$1"`, b.address()); stdout != "first\n" || code != 0 {
		t.Errorf("consume up to the batch: got %q, exit code %d and %.300q, want the first record", stdout, code, stderr)
	}
	stdout, stderr, _ = runCapped(t, `topic trim orders --to -1 --dry-run --output json -b "$1"`, b.address())
	if !strings.Contains(stdout, `"new_start":1`) {
		t.Errorf("trim: got %q and %.300q, want a trim to offset 1", stdout, stderr)
	}
}

// One fetch returns batches that expand to more than the memory cap.
func TestRealConsumeDecodesAFetchInParts(t *testing.T) {
	t.Parallel()
	const count = 140
	b := startBroker(t, t.TempDir())
	r := dialRaw(t, b)
	id := r.ensureTopic("orders").TopicID
	plain := encodeBatch(harness.NoProducer, string(make([]byte, 8<<20)))[record.HeaderBytes:]
	compressor, err := kgo.DefaultCompressor(kgo.ZstdCompression())
	must(t, err)
	packed, codec := compressor.Compress(new(bytes.Buffer), plain)
	h := record.Header{Attributes: record.Attributes(codec), Count: 1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1}
	h.BaseTimestamp = time.Now().UnixMilli() // so that retention keeps the batches
	h.MaxTimestamp = h.BaseTimestamp
	for range count {
		r.roundTrip(9, produceRequest("orders", id, h.Append(nil, packed)))
	}
	stdout, stderr, code := runCapped(t, `consume orders -e -f '%o\n' -b "$1"`, b.address())
	if got := strings.Count(stdout, "\n"); got != count || code != 0 {
		t.Errorf("got %d records, exit code %d and %.300q, want %d records", got, code, stderr, count)
	}
}

// BenchmarkReadInput measures each parser at N and 10 N lines.
func BenchmarkReadInput(b *testing.B) {
	for _, c := range []struct {
		name, header, line string
		n                  int
		read               func(string) error
	}{
		{"config", "", "vendor.config.%d=1\n", 1000, func(s string) error {
			pairs, err := config.Properties("file", s)
			if err == nil {
				_, _, err = config.Parse(pairs)
			}
			return err
		}},
		{
			"plan", "barnabas plan 1\nseed 5\nvirtual 1s\ntopic t\n" +
				"disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0\n" +
				"client 3 fetch-version 4\n producer 0 topic t acks 1 version 9\n",
			"  send %d 1ms 1x10\n", 10_000, func(s string) error {
				_, err := plan.Parse(s)
				return err
			},
		},
		{
			"history", "barnabas-history 1\npartition 0 t-0\nclient 0 idempotent\n", "send 0 0 %[1]d0 %[1]d1 ok 0.%[1]d@%[1]d\n", 100_000,
			func(s string) error {
				_, err := linearizability.Read(strings.NewReader(s))
				return err
			},
		},
		{"json", "", `{"key":"%d","value":"teapot"}` + "\n", 10_000, func(s string) error {
			for lines := text.NewLineReader(strings.NewReader(s)); ; {
				r, _, err := lines.Next()
				if errors.Is(err, io.EOF) {
					return nil
				} else if err == nil {
					_, err = text.ParseJSON(r.Value)
				}
				if err != nil {
					return err
				}
			}
		}},
	} {
		for _, n := range []int{c.n, 10 * c.n} {
			input := []byte(c.header)
			for i := range n {
				input = fmt.Appendf(input, c.line, i+1)
			}
			b.Run(fmt.Sprint(c.name, "/", n), func(b *testing.B) {
				for b.Loop() {
					must(b, c.read(string(input)))
				}
			})
		}
	}
}
