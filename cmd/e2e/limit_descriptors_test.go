//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// startWithFDLimit starts a broker that may open at most limit file descriptors, and waits until it
// is ready.
func startWithFDLimit(t *testing.T, limit int, args ...string) *broker {
	t.Helper()
	under := []string{"-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, limit), binaryPath(t), "start"}
	args = append(args, "--data", t.TempDir(), "--listen", "localhost:0")
	return launch(t, exec.Command("sh", append(under, args...)...)).waitReady(t)
}

// TestRealIdleConnectionsLeaveRoomForFiles opens more connections than the descriptor limit allows.
// An existing connection must still be able to produce, which requires new journal and log
// segments.
func TestRealIdleConnectionsLeaveRoomForFiles(t *testing.T) {
	t.Parallel()
	const limit = 200
	b := startWithFDLimit(t, limit, "--set", "journal.segment.bytes=1048576", "--set", "journal.max.bytes=16777216", "--set", "journal.commit.max.bytes=524288",
		"--set", "journal.checkpoint.bytes=1048576", "--set", "message.max.bytes=500000", "--set", "log.segment.bytes=1048576")
	r := dialRaw(t, b)
	id := r.ensureTopic("topic").TopicID
	for range limit + 20 {
		dialRaw(t, b)
	}
	records := encodeBatch(harness.NoProducer, strings.Repeat("x", 400_000))
	for i := range 40 {
		response := r.roundTrip(13, produceRequest("", id, records)).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if response.ErrorCode != 0 {
			t.Fatalf("batch %d: error %d, %v\n%s", i, response.ErrorCode, response.ErrorMessage, b.stderr())
		}
	}
	if !strings.Contains(b.stderr(), "rejecting a connection: ") {
		t.Errorf("rejected connections are not logged:\n%s", b.stderr())
	}
	b.stop(t)
}

// TestRealManyTopicsNeedFewDescriptors writes to more logs than the broker may have open files. All
// writes and the clean shutdown must succeed.
func TestRealManyTopicsNeedFewDescriptors(t *testing.T) {
	t.Parallel()
	const topics = 100
	b := startWithFDLimit(t, 64, "--set", "journal.checkpoint.bytes=1048576")
	r := dialRaw(t, b)
	records := encodeBatch(harness.NoProducer, strings.Repeat("x", 20_000))
	var ids [topics][16]byte
	for i := range ids {
		ids[i] = r.ensureTopic(fmt.Sprint("topic", i)).TopicID
	}
	for range 5 {
		for i, id := range ids {
			response := r.roundTrip(13, produceRequest("", id, records)).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
			if response.ErrorCode != 0 {
				t.Fatalf("topic %d: error %d\n%s", i, response.ErrorCode, b.stderr())
			}
		}
	}
	b.stop(t)
	if output := b.stderr(); !strings.Contains(output, "open.files.max=1024 is lowered to 16") || strings.Contains(output, "too many open files") {
		t.Errorf("unexpected log:\n%s", output)
	}
}
