package blackbox

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

var rewrite = flag.Bool("rewrite", false, "write what the stories say now into their files")

// The scripts in testdata consist of blocks of commands, a "----" line and the expected output. See
// runCommand for the commands.
func TestStories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts found", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			told := runScript(string(text))
			if *rewrite {
				if err := os.WriteFile(file, []byte(told), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if told != string(text) {
				t.Fatalf("%s: run with -rewrite to accept\n%s", file, difference(string(text), told))
			}
		})
	}
}

// difference returns the first differing line with its context.
func difference(want, got string) string {
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	for i := range min(len(w), len(g)) {
		if w[i] != g[i] {
			return fmt.Sprintf("line %d\nwant: %s\ngot:  %s\n\n%s", i+1, w[i], g[i], strings.Join(g[max(0, i-4):min(len(g), i+6)], "\n"))
		}
	}
	return got
}

// runScript runs a script and returns its text with the actual output.
func runScript(text string) string {
	var s script
	var out []string
	for block := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n\n") {
		commands, _, isCommand := strings.Cut(block, "\n----")
		if !isCommand {
			out = append(out, block)
			continue
		}
		var came []string
		for line := range strings.SplitSeq(commands, "\n") {
			if !strings.HasPrefix(line, "#") {
				came = append(came, s.runCommand(line)...)
			}
		}
		out = append(out, strings.TrimRight(commands+"\n----\n"+strings.Join(came, "\n"), "\n"))
	}
	return strings.Join(out, "\n\n") + "\n"
}

// script is a cluster and the parsed current command.
type script struct {
	*cluster
	words   []string
	options map[string]string
}

// runCommand runs one command, advances time and returns the output. The commands are:
//
//	cluster COUNT [aloud] min=N [CONFIG=V]  start brokers 1 to COUNT with min.insync.replicas=N
//	                                 and topic configs; aloud includes the brokers' partition logs
//	elect N, isr N..., fence N       write metadata
//	replicas N... [adding=N,…] [removing=N,…] [isr=N,…] [leader=N]   write a reassignment
//	rebuild                          skip epochs as recover-quorum does, with all replicas in the ISR
//	produce [at=N] [acks=all|1] [producer=P seq=S] [time=MS] [timeout=D] VALUE...   one batch
//	fetch at=N [offset=O] [epoch=E], latest at=N    as a consumer
//	earliest at=N                    list the log start offset
//	delete [at=N] [offset=O] [timeout=D]   delete records below the offset or the high watermark
//	slow N, fast N                   make new journal commits take three seconds, or undo that
//	cut N M, heal N M                partition two brokers, or reconnect them
//	crash N, power N, start N        kill the process, cut the power, or start the broker
//	tick D                           advance time; every other command takes 20ms
//	state                            print every replica
func (s *script) runCommand(line string) []string {
	s.words, s.options = nil, make(map[string]string)
	for word := range strings.FieldsSeq(line) {
		if name, value, ok := strings.Cut(word, "="); ok {
			s.options[name] = value
		} else {
			s.words = append(s.words, word)
		}
	}
	if s.words[0] == "cluster" {
		count := s.number(1)
		minISR := s.options["min"]
		delete(s.options, "min")
		s.cluster = newCluster(count, minISR, s.options)
		s.verbose = slices.Contains(s.words, "aloud")
		s.advance(100 * time.Millisecond)
	} else {
		s.execute()
	}
	heard := s.events
	s.events = nil
	if s.violation != "" {
		panic(line + ": " + s.violation)
	}
	return heard
}

func (s *script) execute() {
	wait := 20 * time.Millisecond
	switch s.words[0] {
	case "elect":
		s.change(int32(s.number(1)), nil)
	case "isr":
		var isr []int32
		for i := range s.words[1:] {
			isr = append(isr, int32(s.number(i+1)))
		}
		s.change(-2, isr)
	case "replicas":
		s.replicas()
	case "rebuild":
		s.rebuild()
	case "fence":
		s.append(protocol.Record{Message: &protocol.FenceBrokerRecord{Id: int32(s.number(1))}})
	case "produce":
		s.produce()
	case "fetch":
		s.fetch()
	case "latest":
		s.listOffsets(-1)
	case "earliest":
		s.listOffsets(-2)
	case "delete":
		s.delete()
	case "slow":
		s.broker(1).machine.Disk.SlowDown(s.after(time.Hour), 1_000_000)
	case "fast":
		s.broker(1).machine.Disk.SlowDown(0, 1)
	case "cut":
		s.Network.Block(s.broker(1).machine.Node, s.broker(2).machine.Node)
		s.Network.Block(s.broker(2).machine.Node, s.broker(1).machine.Node)
	case "heal":
		s.Network.Unblock(s.broker(1).machine.Node, s.broker(2).machine.Node)
		s.Network.Unblock(s.broker(2).machine.Node, s.broker(1).machine.Node)
	case "crash":
		s.broker(1).crash(false)
	case "power":
		s.broker(1).crash(true)
	case "start":
		s.broker(1).start()
	case "tick":
		wait, _ = time.ParseDuration(s.words[1])
	case "state":
		for _, b := range s.brokers {
			s.logEvent("%s", b.state())
		}
		return
	default:
		panic("no such command: " + s.words[0])
	}
	s.advance(wait)
}

func (s *script) number(word int) int {
	n, err := strconv.Atoi(s.words[word])
	if err != nil {
		panic(err)
	}
	return n
}

func (s *script) broker(word int) *broker { return s.brokers[s.number(word)-1] }

// option returns the value of a numeric option.
func (s *script) option(name string, otherwise int64) int64 {
	n, err := strconv.ParseInt(s.options[name], 10, 64)
	if err != nil {
		return otherwise
	}
	return n
}

// replicas changes the partition's replica assignment.
func (s *script) replicas() {
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Leader = s.topic, 0, int32(s.option("leader", -2))
	for i := range s.words[1:] {
		change.Replicas = append(change.Replicas, int32(s.number(i+1)))
	}
	change.AddingReplicas, change.RemovingReplicas = s.list("adding"), s.list("removing")
	if isr := s.list("isr"); len(isr) > 0 {
		change.Isr = isr
	}
	s.append(protocol.Record{Message: change, Version: 1})
}

// rebuild returns the partition to its first state, in the epochs of a rebuilt quorum.
func (s *script) rebuild() {
	p, all := protocol.NewPartitionRecord(), s.partition().Replicas
	p.TopicId, p.PartitionId, p.Replicas, p.Isr = s.topic, 0, all, all
	p.LeaderEpoch, p.PartitionEpoch = rebuiltEpoch, rebuiltEpoch
	p.Leader = metadata.NoLeader
	s.append(protocol.Record{Message: p})
}

// list returns the values of a list option, or nil if it is absent.
func (s *script) list(name string) []int32 {
	all := []int32{}
	for word := range strings.SplitSeq(s.options[name], ",") {
		if n, err := strconv.Atoi(word); err == nil {
			all = append(all, int32(n))
		}
	}
	return all
}

func (s *script) produce() {
	s.sent++
	name := fmt.Sprintf("P%d", s.sent)
	b := record.NewBuilder(nil, 0, 0)
	if id, ok := s.options["producer"]; ok {
		n, _ := strconv.ParseInt(id, 10, 64)
		b.SetProducer(n, 0, int32(s.option("seq", 0)))
	}
	for _, value := range s.words[1:] {
		b.Append(s.option("time", 1000), []byte("key"), []byte(value))
	}
	m := protocoltest.Produce(s.topic, 0, b.Finish(0), s.timeout())
	m.Acks = int16(s.option("acks", -1))
	said := false
	s.send(int32(s.option("at", int64(s.partition().Leader))), m, 13, func(answer protocol.Message, err error) {
		said = true
		if err != nil {
			s.logEvent("%s: no answer", name)
			return
		}
		row := answer.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
		if row.ErrorCode != protocol.ErrNone {
			s.logEvent("%s: %s", name, row.ErrorMessage.Value)
			return
		}
		s.logEvent("%s is stored at %d", name, row.BaseOffset)
	})
	s.advance(20 * time.Millisecond)
	if !said {
		s.logEvent("%s waits", name)
	}
}

func (s *script) fetch() {
	m := protocoltest.Fetch(s.topic, 0, s.option("offset", 0))
	m.Topics[0].Partitions[0].CurrentLeaderEpoch = int32(s.option("epoch", -1))
	s.send(int32(s.option("at", 0)), m, 17, func(answer protocol.Message, err error) {
		if err != nil {
			s.logEvent("no answer")
			return
		}
		row := answer.(*protocol.FetchResponse).Responses[0].Partitions[0]
		if row.ErrorCode != protocol.ErrNone {
			s.logEvent("%s", row.ErrorCode)
			return
		}
		s.logEvent("up to %d: %s", row.HighWatermark, strings.Join(values(row.Records.Bytes), " "))
	})
}

// listOffsets requests the latest (-1) or the earliest (-2) offset.
func (s *script) listOffsets(timestamp int64) {
	m := protocoltest.ListOffsets(topicName, 0, timestamp)
	m.ReplicaId = 0
	word := s.words[0]
	s.send(int32(s.option("at", 0)), m, 7, func(answer protocol.Message, err error) {
		if err != nil {
			s.logEvent("no answer")
			return
		}
		row := answer.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
		if row.ErrorCode != protocol.ErrNone {
			s.logEvent("%s", row.ErrorCode)
			return
		}
		s.logEvent("%s is %d", word, row.Offset)
	})
}

// timeout returns the request timeout that the command specifies, or 30 s.
func (s *script) timeout() time.Duration {
	if d, err := time.ParseDuration(s.options["timeout"]); err == nil {
		return d
	}
	return 30 * time.Second
}

func (s *script) delete() {
	m := protocoltest.DeleteRecords(topicName, 0, s.option("offset", -1), s.timeout())
	said := false
	s.send(int32(s.option("at", int64(s.partition().Leader))), m, 2, func(answer protocol.Message, err error) {
		said = true
		if err != nil {
			s.logEvent("deletion: no answer")
			return
		}
		row := answer.(*protocol.DeleteRecordsResponse).Topics[0].Partitions[0]
		if row.ErrorCode != protocol.ErrNone {
			s.logEvent("deletion: %s", row.ErrorCode)
			return
		}
		s.logEvent("deleted below %d", row.LowWatermark)
	})
	s.advance(20 * time.Millisecond)
	if !said {
		s.logEvent("the deletion waits")
	}
}

// state describes the replica in one line.
func (b *broker) state() string {
	p := b.partition()
	if p == nil && b.ready {
		return fmt.Sprintf("%d has no replica", b.id)
	}
	if p == nil {
		return fmt.Sprintf("%d is down", b.id)
	}
	leader, epoch := p.Leader()
	does := fmt.Sprintf("follows %d", leader)
	switch {
	case p.IsLeader():
		does = "leads"
	case leader < 0:
		does = "knows no leader"
	}
	var epochs []string
	for _, e := range p.Log.Epochs().All() {
		epochs = append(epochs, fmt.Sprintf("%d@%d", e.Epoch, e.Start))
	}
	if start := p.Log.Start(); start > 0 {
		does = fmt.Sprintf("%s from %d", does, start)
	}
	all := strings.Join(b.contents(p.Log), " ")
	return strings.TrimSpace(fmt.Sprintf("%d %s in epoch %d; stable %d of %d, high watermark %d; epochs [%s]: %s",
		b.id, does, epoch, p.Log.DurableEnd(), p.Log.End(), p.HighWatermark(), strings.Join(epochs, " "), all))
}

// contents returns the log's records, reading from disk if necessary.
func (b *broker) contents(l *storage.Log) (all []string) {
	done := false
	b.machine.Node.Loop().Go("read", func(t *task.Task) {
		for at := l.Start(); at < l.End(); {
			slice := &storage.Slice{}
			err := l.Read(slice, at, l.End(), 1<<20, true)
			if errors.Is(err, storage.ErrNotInMemory) {
				_, err = l.Load(at).Wait(t)
			}
			if err != nil {
				panic(err)
			}
			for _, part := range slice.Parts {
				all = append(all, values(part)...)
			}
			at = max(at, slice.End)
			slice.Release()
		}
		done = true
	})
	b.machine.Node.Poke()
	for !done {
		b.cluster.advance(time.Microsecond)
	}
	return all
}
