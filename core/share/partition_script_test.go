package share

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"

	_ "barnabas/fuzz/seeded"
)

// partitionFixture is a partition with offsets 0 to 99 and named members. Offsets 40 to 42 are
// missing, and offset 50 has no record for consumers.
type partitionFixture struct {
	t         testing.TB
	now       task.Instant
	config    Config
	state     State
	partition *Partition
	members   map[string]*Holder
	log       []LogBatch
}

func newPartitionFixture(t testing.TB) *partitionFixture {
	return &partitionFixture{
		t: t, config: Config{LockDuration: 30 * time.Second, DeliveryLimit: 5, MaxRecordLocks: 20, RenewEnabled: true}, members: map[string]*Holder{},
		log:       []LogBatch{{0, 9, false}, {10, 39, false}, {43, 49, false}, {50, 50, true}, {51, 99, false}},
		partition: NewPartition(&State{}, 0, 100),
	}
}

func (d *partitionFixture) member(name string) *Holder {
	if d.members[name] == nil {
		d.members[name] = &Holder{Member: name}
	}
	return d.members[name]
}

// acquire acquires at most limit records for a member.
func (d *partitionFixture) acquire(name string, limit, waiting int) string {
	at, has := d.partition.NextFetchOffset(d.now, &d.config)
	if !has || at > 99 {
		return "nothing"
	}
	var read []LogBatch
	for _, p := range d.log {
		if p.Last >= at {
			read = append(read, p)
		}
	}
	var all []string
	for _, g := range d.partition.Acquire(d.member(name), d.now, &d.config, at, read, limit, waiting) {
		all = append(all, fmt.Sprintf("%s×%d", offsets(g.First, g.Last), g.DeliveryCount))
	}
	if len(all) == 0 {
		return "nothing"
	}
	return strings.Join(all, " ")
}

func offsets(first, last record.Offset) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d-%d", first, last)
}

// acknowledge acknowledges a range of offsets for a member.
func (d *partitionFixture) acknowledge(name string, ack AckType, first, last record.Offset) string {
	_, err := d.partition.Acknowledge(d.member(name), d.now, &d.config, []AckBatch{{first, last, []int8{int8(ack)}}})
	var code protocol.Error
	if errors.As(err, &code) {
		return code.Name()
	}
	return "fine"
}

// write persists the pending changes.
func (d *partitionFixture) write() string {
	w := d.partition.NextWrite(d.now)
	if w == nil {
		return "nothing"
	}
	d.partition.WriteDone()
	d.state.Start, d.state.Batches = max(d.state.Start, w.Start), mergeBatches(d.state.Batches, w.Batches, w.Start)
	return d.describe()
}

func (d *partitionFixture) describe() string {
	text := fmt.Sprintf("from %d", d.state.Start)
	for _, b := range d.state.Batches {
		text += fmt.Sprintf(" %s:%s×%d", offsets(b.First, b.Last), map[DeliveryState]string{Available: "again", Acknowledged: "done", Archived: "over"}[b.State], b.DeliveryCount)
	}
	return text
}

// runLine runs one line of a test script.
func (d *partitionFixture) runLine(line string) string {
	var name string
	var a, b record.Offset
	acks := map[string]AckType{"accepts": Accept, "releases": Release, "rejects": Reject, "renews": Renew, "misses": Gap}
	words := strings.Fields(line)
	switch {
	case words[0] == "write":
		return d.write()
	case words[0] == "leader": // a new leader starts from the persisted state
		d.partition = NewPartition(&d.state, 0, 100)
		return fmt.Sprintf("from %d", d.partition.Start())
	case words[0] == "lost":
		_, _ = fmt.Sscan(words[1], &a)
		d.partition.AdvanceLogStart(a)
		return fmt.Sprintf("from %d", d.partition.Start())
	case words[0] == "after":
		wait, err := time.ParseDuration(words[1])
		if err != nil {
			d.t.Fatal(err)
		}
		d.now = d.now.Add(wait)
		if d.partition.ExpireLocks(d.now, &d.config) {
			return "some come back"
		}
		return "nothing"
	case words[1] == "leaves":
		d.partition.ReleaseAll(d.member(words[0]), d.now, &d.config)
		return fmt.Sprintf("%d open", d.partition.InFlight())
	case words[1] == "takes":
		_, _ = fmt.Sscan(words[2], &a)
		if len(words) > 3 {
			_, _ = fmt.Sscan(words[4], &b)
		}
		return d.acquire(words[0], int(a), int(b))
	}
	name = words[0]
	if n, _ := fmt.Sscanf(words[2], "%d-%d", &a, &b); n == 1 {
		b = a
	}
	return d.acknowledge(name, acks[words[1]], a, b)
}

func TestStories(t *testing.T) {
	for name, story := range map[string]string{
		"each record goes to one member": `
			a takes 3 | 0-2×1
			b takes 3 | 3-5×1
			a accepts 0-1 | fine
			write | from 2
			b accepts 2 | INVALID_RECORD_STATE
			a releases 2 | fine
			b takes 4 | 2×2 6-8×1
			b accepts 2-8 | fine
			b accepts 2-8 | fine
			write | from 9`,
		"records come back when a member goes, or takes too long": `
			a takes 2 | 0-1×1
			b takes 2 | 2-3×1
			after 29s | nothing
			b renews 2-3 | fine
			a leaves | 4 open
			after 29s | nothing
			c takes 3 | 0-1×2 4×1
			after 1s | some come back
			c takes 9 | 2-3×2 5-11×1
			b accepts 2 | INVALID_RECORD_STATE`,
		"a record that fails is tried alone in the end, and then given up": `
			a takes 8 | 0-7×1
			a releases 0-7 | fine
			a takes 8 | 0-7×2
			a releases 0-7 | fine
			a takes 8 | 0-7×3
			a releases 0-7 | fine
			a takes 8 | 0-3×4
			a releases 0-3 | fine
			a takes 8 | 0×5
			b takes 8 | 1×5
			a releases 0 | fine
			write | from 1 1-3:again×4 4-7:again×3
			b accepts 1 | fine
			b takes 1 | 2×5`,
		"another leader gives nothing out again that was confirmed, and the rest once more": `
			a takes 6 | 0-5×1
			a accepts 1 | fine
			a rejects 3 | fine
			a releases 4 | fine
			write | from 0 1:done×1 3:over×1 4:again×1
			a accepts 5 | fine
			leader | from 0
			b takes 9 | 0×1 2×1 4×2 5-10×1`,
		"offsets without records are passed over": `
			a takes 20 | 0-19×1
			a accepts 0-19 | fine
			a takes 20 | 20-39×1
			a accepts 20-39 | fine
			a takes 9 | 43-49×1 51-52×1
			a misses 44 | fine
			a accepts 43-49 | INVALID_RECORD_STATE
			a accepts 43 | fine
			write | from 45 50:over×0`,
		"one slow record stops nobody": `
			a takes 1 | 0×1
			b takes 30 | 1-19×1
			c takes 1 | nothing
			b accepts 1-19 | fine
			b takes 30 | 20-38×1
			b accepts 20-38 | fine
			write | from 0 1-38:done×1`,
		"who waits gets a part": `
			a takes 500 waiting 3 | 0-4×1
			b takes 500 waiting 2 | 5-9×1
			c takes 500 waiting 1 | 10-14×1
			d takes 500 waiting 0 | 15-19×1`,
		"what the log has lost is over for whoever had it": `
			a takes 5 | 0-4×1
			lost 3 | from 3
			a accepts 0-4 | fine
			write | from 5
			lost 60 | from 60
			a takes 1 | 60×1`,
		"acknowledgements that make no sense": `
			a takes 5 | 0-4×1
			a accepts 4-5 | INVALID_REQUEST
			a accepts 3-2 | INVALID_REQUEST
			a accepts 0-4611686018427387904 | INVALID_REQUEST
			b accepts 0 | INVALID_RECORD_STATE
			a accepts 0-4 | fine`,
	} {
		t.Run(name, func(t *testing.T) {
			d := newPartitionFixture(t)
			for _, line := range strings.Split(strings.TrimSpace(story), "\n") {
				did, want, _ := strings.Cut(strings.TrimSpace(line), " | ")
				if got := d.runLine(did); got != want {
					t.Fatalf("%s: got %s, want %s", did, got, want)
				}
			}
		})
	}
}
