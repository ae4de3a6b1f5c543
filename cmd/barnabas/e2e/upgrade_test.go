package e2e

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var upgradeFrom = flag.String("upgrade.from", "", "the binary of a released version, which TestUpgrade upgrades from and downgrades to")

// upgradeLoad is the client load during an upgrade: one producer and one consumer group.
type upgradeLoad struct {
	t       *testing.T
	client  *kgo.Client
	stop    context.CancelFunc
	running sync.WaitGroup

	mutex    sync.Mutex
	next     int            // the value of the next record
	acked    map[int]bool   // by value
	consumed map[string]int // deliveries to the group, by value
	failed   int
}

// start starts the producer, and a consumer that commits after every poll.
func (l *upgradeLoad) start(addresses []string) {
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	l.running.Go(func() {
		var all sync.WaitGroup
		for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
			value := l.next
			l.next++
			all.Add(1)
			l.client.Produce(context.Background(), &kgo.Record{Topic: "orders", Value: []byte(strconv.Itoa(value))}, func(_ *kgo.Record, err error) {
				l.mutex.Lock()
				defer l.mutex.Unlock()
				if err != nil {
					l.failed++
					l.t.Logf("record %d: %v", value, err)
				} else {
					l.acked[value] = true
				}
				all.Done()
			})
		}
		all.Wait()
	})
	l.running.Go(func() {
		member, err := kgo.NewClient(kgo.SeedBrokers(addresses...), kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit())
		if err != nil {
			l.t.Error(err)
			return
		}
		defer member.Close()
		for ctx.Err() == nil {
			member.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				l.mutex.Lock()
				l.consumed[string(r.Value)]++
				l.mutex.Unlock()
			})
			if err := member.CommitUncommittedOffsets(ctx); err != nil && ctx.Err() == nil {
				l.t.Logf("the group's offsets: %v", err)
			}
		}
	})
}

// progress returns how many records were acknowledged, and how many the group has read.
func (l *upgradeLoad) progress() (told, read int) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return len(l.acked), len(l.consumed)
}

// TestUpgrade does a rolling upgrade under load from a release to this version, and a rolling
// downgrade. In each, two brokers are stopped cleanly and one is killed. No acknowledged record may
// be lost or duplicated, and the group must keep consuming. .ci/parts/53-upgrade runs it.
func TestUpgrade(t *testing.T) {
	if *upgradeFrom == "" {
		t.Skip("-upgrade.from is not set; .ci/parts/53-upgrade runs this test")
	}
	files := writeClusterConfigs(t, t.TempDir())
	launch := func(binary, file string) *broker {
		b := &broker{readyFile: filepath.Join(t.TempDir(), "ready")}
		b.process = startProcess(t, exec.Command(binary, "start", "--config", file, "--ready-file", b.readyFile))
		return b
	}
	var nodes []*broker
	for _, file := range files {
		nodes = append(nodes, launch(*upgradeFrom, file))
	}
	var addresses []string
	for _, n := range nodes {
		n.waitReady(t, time.Now())
		addresses = append(addresses, n.address())
	}
	l := &upgradeLoad{t: t, acked: make(map[int]bool), consumed: make(map[string]int)}
	l.client = newClient(t, nodes[0], kgo.SeedBrokers(addresses...))
	admin := kadm.NewClient(l.client)
	if _, err := admin.CreateTopic(testContext(t), 1, 3, nil, "orders"); err != nil {
		t.Fatal(err)
	}
	inSync := func() {
		t.Helper()
		for began := time.Now(); time.Since(began) < 2*waitTimeout; time.Sleep(50 * time.Millisecond) {
			topics, err := admin.ListTopicsWithInternal(testContext(t))
			if err != nil || len(topics) == 0 {
				continue
			}
			behind := 0
			for _, topic := range topics {
				for _, p := range topic.Partitions {
					if len(p.ISR) < 3 || p.Leader < 0 {
						behind++
					}
				}
			}
			if behind == 0 {
				return
			}
		}
		t.Fatalf("the replicas are not all in sync:\n%s\n%s\n%s", nodes[0].stderr(), nodes[1].stderr(), nodes[2].stderr())
	}
	l.start(addresses)
	for _, to := range []struct{ what, binary string }{{"this version", binaryPath(t)}, {"the released version", *upgradeFrom}} {
		for i, file := range files {
			inSync()
			toldBefore, readBefore := l.progress()
			if i == 1 {
				nodes[i].kill()
			} else {
				nodes[i].stop(t)
			}
			nodes[i] = launch(to.binary, file)
			nodes[i].waitReady(t, time.Now())
			for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
				if told, read := l.progress(); told >= toldBefore+100 && read >= readBefore+100 {
					break
				}
				if time.Since(began) > waitTimeout {
					t.Fatalf("broker %d runs %s, and clients are stalled:\n%s", i+1, to.what, nodes[i].stderr())
				}
			}
		}
		inSync()
		t.Logf("all brokers run %s", to.what)
	}
	l.stop()
	l.running.Wait()
	seen := make(map[string]int)
	for _, r := range consumeRecords(t, nodes[0], "orders", kgo.NewOffset().AtStart(), len(l.acked)) {
		seen[string(r.Value)]++
	}
	for value := range l.next {
		if times := seen[fmt.Sprint(value)]; l.acked[value] && times != 1 || times > 1 {
			t.Errorf("record %d, acknowledged: %t, is stored %d times", value, l.acked[value], times)
		}
	}
	if l.failed > 0 {
		t.Errorf("%d of %d records were not acknowledged", l.failed, l.next)
	}
	t.Logf("%d records were acknowledged, and the group has read %d", len(l.acked), len(l.consumed))
	for _, n := range nodes {
		n.stop(t)
	}
}
