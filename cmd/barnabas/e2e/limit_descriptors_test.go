package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// startLimited is startBroker for a process that may have only so many descriptors.
func startLimited(t *testing.T, most int, words ...string) *broker {
	t.Helper()
	path := realBinary(t)
	b := &broker{ready: filepath.Join(t.TempDir(), "ready")}
	under := []string{"-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, most), path, "start"}
	words = append(words, "--data", t.TempDir(), "--ready-file", b.ready, "--listen", "localhost:0")
	begun := time.Now()
	b.process = run(t, exec.Command("sh", append(under, words...)...))
	b.await(t, begun)
	return b
}

// TestRealIdleConnectionsLeaveRoomForFiles opens more connections than the process may have descriptors. Who was there before
// goes on to store records, in new segments of the journal and of its log.
func TestRealIdleConnectionsLeaveRoomForFiles(t *testing.T) {
	const most = 200
	b := startLimited(t, most, "--set", "journal.segment.bytes=1048576", "--set", "journal.max.bytes=16777216", "--set", "journal.commit.max.bytes=524288",
		"--set", "journal.checkpoint.bytes=1048576", "--set", "message.max.bytes=500000", "--set", "log.segment.bytes=1048576")
	r := dial(t, b)
	id := r.describe("topic").TopicID
	for range most + 20 {
		dial(t, b)
	}
	records := batch(nobody, strings.Repeat("x", 400_000))
	for i := range 40 {
		answer := r.ask(13, produceRequest("", id, records)).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if answer.ErrorCode != 0 {
			t.Fatalf("batch %d: error %d, %v\n%s", i, answer.ErrorCode, answer.ErrorMessage, b.said())
		}
	}
	if !strings.Contains(b.said(), "refusing a connection: ") {
		t.Errorf("nobody is told of refused connections:\n%s", b.said())
	}
	b.stop(t)
}

// TestRealManyTopicsNeedFewDescriptors has more logs than the process may open files. All of them are filled, and a clean stop is one.
func TestRealManyTopicsNeedFewDescriptors(t *testing.T) {
	const topics = 100
	b := startLimited(t, 64, "--set", "journal.checkpoint.bytes=1048576")
	r := dial(t, b)
	records := batch(nobody, strings.Repeat("x", 20_000))
	var ids [topics][16]byte
	for i := range ids {
		ids[i] = r.describe(fmt.Sprint("topic", i)).TopicID
	}
	for range 5 {
		for i, id := range ids {
			answer := r.ask(13, produceRequest("", id, records)).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
			if answer.ErrorCode != 0 {
				t.Fatalf("topic %d: error %d\n%s", i, answer.ErrorCode, b.said())
			}
		}
	}
	b.stop(t)
	if said := b.said(); !strings.Contains(said, "open.files.max=1024 is lowered to 16") || strings.Contains(said, "too many open files") {
		t.Errorf("it says\n%s", said)
	}
}
