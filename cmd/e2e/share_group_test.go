//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

// startShareBroker starts a broker whose single-partition topic "jobs" has the given number of
// records, each of at least the given size. The share group "workers" starts at the earliest
// offset.
func startShareBroker(t *testing.T, records, bytes int) *brokertest.Broker {
	t.Helper()
	b := brokertest.Start(t, "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
		"group.share.min.heartbeat.interval.ms=200", "group.share.heartbeat.interval.ms=200")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("jobs"))
	must(t, err)
	defer c.Close()
	var all []*kgo.Record
	for i := range records {
		all = append(all, kgo.StringRecord(fmt.Sprintf("%sjob-%d", strings.Repeat("x", bytes), i)))
	}
	must(t, c.ProduceSync(testContext(t), all...).FirstErr())
	m := kmsg.NewPtrIncrementalAlterConfigsRequest()
	earliest := "earliest"
	of := kmsg.NewIncrementalAlterConfigsRequestResource()
	of.ResourceType, of.ResourceName = kmsg.ConfigResourceTypeGroupConfig, "workers"
	row := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	row.Name, row.Value = "share.auto.offset.reset", &earliest
	of.Configs = append(of.Configs, row)
	m.Resources = append(m.Resources, of)
	response, err := m.RequestWith(testContext(t), c)
	if err != nil || response.Resources[0].ErrorCode != 0 {
		t.Fatal(err, response)
	}
	return b
}

// Members of a share group divide one partition, and each record is processed once. A rejected
// record is not redelivered. A released record is, and so are the records that a member held when
// it exited.
func TestRealShareGroup(t *testing.T) {
	t.Parallel()
	const records = 300
	b := startShareBroker(t, records, 0)
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	var mu sync.Mutex
	done, tries := map[string]int{}, map[string]int32{}
	left := records
	over, end := context.WithCancel(ctx)
	defer end()
	work := func(id int, c *kgo.Client) {
		defer c.Close()
		for n := 0; over.Err() == nil; n++ {
			all := c.PollRecords(over, 20)
			if id == 0 && n == 2 && all.NumRecords() > 0 { // exit while holding records
				return
			}
			for _, r := range all.Records() {
				value := string(r.Value)
				mu.Lock()
				if r.DeliveryCount() <= tries[value] {
					t.Errorf("%s has delivery count %d after %d", value, r.DeliveryCount(), tries[value])
				}
				tries[value] = r.DeliveryCount()
				switch {
				case strings.HasSuffix(value, "7") && r.DeliveryCount() == 1:
					r.Ack(kgo.AckRelease)
				case strings.HasSuffix(value, "9"):
					r.Ack(kgo.AckReject)
					done[value]++
					left--
				default:
					r.Ack(kgo.AckAccept)
					done[value]++
					left--
				}
				if left == 0 {
					end()
				}
				mu.Unlock()
			}
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if err := c.FlushAcks(ctx); err != nil {
			t.Error(err)
		}
		_ = c.LeaveGroupContext(ctx)
	}
	var all sync.WaitGroup
	for id := range 4 {
		c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"), kgo.ShareMaxRecords(20))
		must(t, err)
		all.Go(func() { work(id, c) })
	}
	all.Wait()
	for i := range records {
		if value := fmt.Sprintf("job-%d", i); done[value] != 1 {
			t.Errorf("%s was processed %d times", value, done[value])
		}
	}
}

// Ten consume --share processes divide one partition. The records held by a killed process go to
// the others, and each record is processed once.
func TestRealConsumeShared(t *testing.T) {
	t.Parallel()
	const records = 100
	b := startShareBroker(t, records, 1000)
	args := []string{"consume", "jobs", "--share", "workers", "-b", b.Address()}
	killed := exec.Command(binaryPath(t), args...)
	pipe, err := killed.StdoutPipe() // too small for the records, so the process blocks before acknowledging them
	must(t, errors.Join(err, killed.Start()))
	t.Cleanup(func() { _ = killed.Process.Kill() })
	if _, err := pipe.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	var others []*process
	for range 9 {
		others = append(others, startCLI(t, args...))
	}
	// A process that has not joined yet may not handle SIGINT, which is sent below.
	admin, err := kgo.NewClient(kgo.SeedBrokers(b.Address()))
	must(t, err)
	defer admin.Close()
	describe := kmsg.NewPtrShareGroupDescribeRequest()
	describe.GroupIDs = []string{"workers"}
	waitFor(t, others[0], "all members", func() bool {
		response, err := describe.RequestWith(testContext(t), admin)
		return err == nil && len(response.Groups) == 1 && len(response.Groups[0].Members) == len(others)+1
	})
	_ = killed.Process.Kill()
	_ = killed.Wait()
	done := func() (all []string) {
		for _, p := range others {
			all = append(all, strings.Fields(p.stdout())...)
		}
		return all
	}
	waitFor(t, others[0], "all records", func() bool { return len(done()) >= records })
	for _, p := range others {
		p.signal(t, os.Interrupt)
		if code := p.waitExit(t); code != 0 || p.stderr() != "" {
			t.Errorf("exit %d, %s", code, p.stderr())
		}
	}
	if all := done(); len(all) != records || len(slices.Compact(slices.Sorted(slices.Values(all)))) != records {
		t.Errorf("%d records were handled, of %d", len(all), records)
	}
}

// With -e, a share consumer waits for its assignment before it decides that it is done, even with
// the default heartbeat interval.
func TestRealConsumeSharedToEnd(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, "offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("jobs"))
	must(t, err)
	defer c.Close()
	must(t, c.ProduceSync(testContext(t), kgo.StringRecord("one"), kgo.StringRecord("two")).FirstErr())
	p := startCLI(t, "consume", "jobs", "--share", "workers", "-e", "-b", b.Address())
	if code := p.waitExit(t); code != exitOK || strings.Join(strings.Fields(p.stdout()), " ") != "one two" {
		t.Errorf("exit %d with %q: %s", code, p.stdout(), p.stderr())
	}
}
