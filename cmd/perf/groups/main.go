// Command groups measures the cost of consumer groups and compaction. It starts a new broker for
// each measurement:
//
//	groups BARNABAS DIR [MEASUREMENT...]
//
// BARNABAS is the binary. The brokers use a temporary directory in DIR. The machine should be idle.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/perf/internal/scratch"
	"barnabas/fuzz/harness"
)

var measurements = []struct {
	name    string
	measure func(*broker) error
}{
	{"death", measureMemberFailure},
	{"load", measureLoad},
	{"crowd", measureLargeGroup},
	{"compaction", measureCompaction},
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: groups BARNABAS DIR [MEASUREMENT...]")
		os.Exit(2)
	}
	if os.Args[1] == "member" {
		runMember(os.Args[2], os.Args[3])
		return
	}
	wanted := strings.Join(os.Args[3:], " ")
	for _, f := range measurements {
		if wanted != "" && !strings.Contains(wanted, f.name) {
			continue
		}
		if err := run(os.Args[1], os.Args[2], f.measure); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", f.name, err)
			os.Exit(1)
		}
	}
}

// timeout bounds a start or stop of the broker.
const timeout = time.Minute

// broker is the node being measured.
type broker struct {
	*harness.Broker
	ctx context.Context // ends when the broker logs an alarming line or exits unexpectedly
}

// run measures a new broker, and returns as soon as that fails.
func run(binary, parent string, measure func(*broker) error) error {
	dir, remove, err := scratch.Create(parent)
	if err != nil {
		return err
	}
	defer remove()
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	cluster, err := harness.NewCluster(binary, dir, 1, fail, "group.initial.rebalance.delay.ms=0")
	if err != nil {
		return err
	}
	defer cluster.Kill()
	if err := cluster.Start(ctx, timeout); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- measure(&broker{cluster[0], ctx}) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// restart stops the broker with the signal, and waits until it is ready again.
func (b *broker) restart(signal syscall.Signal) error {
	if err := b.Stop(b.ctx, signal, timeout); err != nil {
		return err
	}
	return harness.Cluster{b.Broker}.Start(b.ctx, timeout)
}

func (b *broker) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Address), kgo.RetryTimeout(time.Minute))...)
	if err != nil {
		panic(err)
	}
	return c
}

func (b *broker) createTopic(name string, partitions int32, configs map[string]*string) error {
	c := b.client()
	defer c.Close()
	_, err := kadm.NewClient(c).CreateTopic(context.Background(), partitions, 1, configs, name)
	return err
}

const sessionTimeout = 6 * time.Second

func groupOptions(group string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics("topic"), kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(500 * time.Millisecond),
	}
}

// runMember consumes in the group until it is killed, and prints the size of each assignment.
func runMember(address, group string) {
	c, err := kgo.NewClient(append(groupOptions(group), kgo.SeedBrokers(address), kgo.OnPartitionsAssigned(
		func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			fmt.Println(len(partitions["topic"]))
		}))...)
	if err != nil {
		panic(err)
	}
	for {
		c.PollFetches(context.Background())
	}
}

// measureMemberFailure measures the delay between a member's session expiry and the resumption of
// its partitions.
func measureMemberFailure(b *broker) error {
	if err := b.createTopic("topic", 4, nil); err != nil {
		return err
	}
	ctx := context.Background()
	for range 3 {
		child := exec.Command(os.Args[0], "member", b.Address, "group")
		child.SysProcAttr = harness.ChildAttributes()
		out, _ := child.StdoutPipe()
		if err := child.Start(); err != nil {
			return err
		}
		lines := bufio.NewScanner(out)
		lines.Scan()
		shared := make(chan struct{}, 9)
		other := b.client(append(groupOptions("group"), kgo.OnPartitionsAssigned(
			func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) { shared <- struct{}{} }))...)
		go func() {
			for lines.Scan() { // drain the child's remaining output
			}
		}()
		<-shared
		time.Sleep(3 * time.Second)
		_ = child.Process.Kill()
		_ = child.Wait()
		died := time.Now()
		producer := b.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		read := make(map[int32]bool)
		for n := int32(0); len(read) < 4; n++ {
			producer.Produce(ctx, &kgo.Record{Topic: "topic", Partition: n % 4, Value: []byte("x")}, nil)
			wait, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
			other.PollFetches(wait).EachRecord(func(r *kgo.Record) { read[r.Partition] = true })
			cancel()
		}
		fmt.Printf("death: all partitions are read again %v after a member's death, with a session timeout of %v and a heartbeat each second\n",
			time.Since(died).Round(10*time.Millisecond), sessionTimeout)
		producer.Close()
		other.Close()
	}
	return nil
}

// measureLoad measures the time after kill -9 until a million committed offsets can be fetched.
func measureLoad(b *broker) error {
	const partitions, groups = 1000, 1000
	if err := b.createTopic("topic", partitions, nil); err != nil {
		return err
	}
	c := b.client()
	admin := kadm.NewClient(c)
	offsets := make(kadm.Offsets)
	for n := range int32(partitions) {
		offsets.AddOffset("topic", n, 0, -1)
	}
	began := time.Now()
	for n := range groups {
		if err := admin.CommitAllOffsets(context.Background(), fmt.Sprint("group-", n), offsets); err != nil {
			return err
		}
	}
	took := time.Since(began)
	c.Close()
	if err := b.restart(syscall.SIGKILL); err != nil {
		return err
	}
	began = time.Now()
	c = b.client()
	defer c.Close()
	for n := 0; n < groups; n += 10 { // covers every partition of __consumer_offsets
		all, err := kadm.NewClient(c).FetchOffsets(context.Background(), fmt.Sprint("group-", n))
		if err != nil {
			return err
		}
		if len(all["topic"]) != partitions {
			return fmt.Errorf("group %d has %d offsets", n, len(all["topic"]))
		}
	}
	fmt.Printf("load: %d offsets, committed in %v, are there %v after a start, in %d MiB\n", partitions*groups, took.Round(time.Millisecond),
		time.Since(began).Round(time.Millisecond), b.Memory("VmRSS")>>20)
	return nil
}

// measureLargeGroup measures the cost of idle groups.
func measureLargeGroup(b *broker) error {
	if err := b.createTopic("topic", 10, nil); err != nil {
		return err
	}
	before := b.Memory("VmRSS")
	for g := range 100 {
		for range 10 {
			c := b.client(append(groupOptions(fmt.Sprint("group-", g)), kgo.HeartbeatInterval(3*time.Second), kgo.SessionTimeout(45*time.Second), kgo.FetchMaxWait(5*time.Second))...)
			go c.PollFetches(context.Background())
		}
	}
	time.Sleep(30 * time.Second)
	start := b.Usage().CPU
	time.Sleep(30 * time.Second)
	fmt.Printf("crowd: 100 groups of 10 members, each with a heartbeat every 3 s and a fetch every 5 s, take %.1f %% of a core and %d MiB\n",
		100*(b.Usage().CPU-start).Seconds()/30, (b.Memory("VmRSS")-before)>>20)
	return nil
}
