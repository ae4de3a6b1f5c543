// Command groups measures the cost of consumer groups and compaction. It starts a new broker for
// each measurement:
//
//	groups BARNABAS DIR [MEASUREMENT...]
//
// BARNABAS is the binary. DIR is created and removed. The machine should be idle.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var measurements = []struct {
	name    string
	measure func(*broker) error
}{
	{"death", measureMemberFailure}, {"load", measureLoad}, {"crowd", measureLargeGroup}, {"compaction", measureCompaction},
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
		b := &broker{binary: os.Args[1], dir: os.Args[2]}
		err := b.start()
		if err == nil {
			err = f.measure(b)
		}
		b.stop(syscall.SIGTERM)
		if err = errors.Join(err, os.RemoveAll(b.dir)); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", f.name, err)
			os.Exit(1)
		}
	}
}

// broker is the process being measured.
type broker struct {
	binary, dir, address string
	process              *exec.Cmd
}

func (b *broker) start(settings ...string) error {
	ready := b.dir + ".ready"
	_ = os.Remove(ready)
	args := []string{"start", "--listen", "localhost:0", "--data", b.dir, "--ready-file", ready, "--set", "group.initial.rebalance.delay.ms=0"}
	for _, s := range settings {
		args = append(args, "--set", s)
	}
	b.process = exec.Command(b.binary, args...)
	if err := b.process.Start(); err != nil {
		return err
	}
	for {
		if text, err := os.ReadFile(ready); err == nil && len(text) > 0 {
			b.address, _, _ = strings.Cut(string(text), "\n")
			return os.Remove(ready)
		}
		time.Sleep(time.Millisecond)
	}
}

func (b *broker) stop(signal os.Signal) {
	_ = b.process.Process.Signal(signal)
	_ = b.process.Wait()
}

// usage returns the broker's CPU time so far, and its resident memory in MiB.
func (b *broker) usage() (time.Duration, int) {
	dir := filepath.Join("/proc", strconv.Itoa(b.process.Process.Pid))
	stat, _ := os.ReadFile(filepath.Join(dir, "stat"))
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	pages, _ := strconv.Atoi(fields[21])
	return time.Duration(user+system) * 10 * time.Millisecond, pages * os.Getpagesize() >> 20
}

func (b *broker) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.address), kgo.RetryTimeout(time.Minute))...)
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
		child := exec.Command(os.Args[0], "member", b.address, "group")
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
	b.stop(syscall.SIGKILL)
	if err := b.start(); err != nil {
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
	_, memory := b.usage()
	fmt.Printf("load: %d offsets, committed in %v, are there %v after a start, in %d MiB\n", partitions*groups, took.Round(time.Millisecond),
		time.Since(began).Round(time.Millisecond), memory)
	return nil
}

// measureLargeGroup measures the cost of idle groups.
func measureLargeGroup(b *broker) error {
	if err := b.createTopic("topic", 10, nil); err != nil {
		return err
	}
	_, before := b.usage()
	for g := range 100 {
		for range 10 {
			c := b.client(append(groupOptions(fmt.Sprint("group-", g)), kgo.HeartbeatInterval(3*time.Second), kgo.SessionTimeout(45*time.Second), kgo.FetchMaxWait(5*time.Second))...)
			go c.PollFetches(context.Background())
		}
	}
	time.Sleep(30 * time.Second)
	start, _ := b.usage()
	time.Sleep(30 * time.Second)
	used, after := b.usage()
	fmt.Printf("crowd: 100 groups of 10 members, each with a heartbeat every 3 s and a fetch every 5 s, take %.1f %% of a core and %d MiB\n",
		100*(used-start).Seconds()/30, after-before)
	return nil
}
