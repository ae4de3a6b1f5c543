package api_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
)

// failingDisk is a disk on which all writes fail once broken is set.
type failingDisk struct {
	env.Disk
	loop   *task.Loop
	broken bool
}

type failingFile struct {
	env.File
	disk *failingDisk
}

func (d *failingDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	p := task.NewPending[env.File](d.loop)
	d.Disk.Open(path, mode).Then(func(f env.File, err error) { p.Complete(failingFile{f, d}, err) })
	return p
}

// fail returns an I/O error after a delay that lets other requests arrive.
func (d *failingDisk) fail() *task.Pending[task.Done] {
	p := task.NewPending[task.Done](d.loop)
	d.loop.At(d.loop.Now().Add(5*time.Millisecond), func() { p.Complete(task.Done{}, env.ErrIO) })
	return p
}

func (f failingFile) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	if f.disk.broken {
		return f.disk.fail()
	}
	return f.File.WriteAt(p, offset)
}

func (f failingFile) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	if f.disk.broken {
		return f.disk.fail()
	}
	return f.File.WriteParts(parts, offset)
}

func (f failingFile) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	if f.disk.broken {
		return f.disk.fail()
	}
	return f.File.WriteCached(p, offset)
}

func (f failingFile) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	if f.disk.broken {
		return f.disk.fail()
	}
	return f.File.WriteSync(p, offset)
}

// A disk error takes the log directory offline. Every request that would modify it fails
// immediately and permanently, with the reason if the response has a field for one. Committed
// records are still served.
func TestAnOfflineDirectoryIsReadOnly(t *testing.T) {
	var disk *failingDisk
	r := &harness{wrap: func(r *harness, d env.Disk) env.Disk {
		disk = &failingDisk{Disk: d, loop: r.machine.Node.Loop()}
		return disk
	}, offline: true}
	r.open(t, nil)
	r.createTopic("led", 1)
	r.mustProduce("led", batch("a"))
	r.mustProduce("led", batch("b"))
	disk.broken = true
	producing := r.send(produce("led", -1, batch("c"), 12), 12)
	deleting := r.send(deleteRecords("led", 1), 2)
	r.advance(20 * time.Millisecond)
	for name, q := range map[string]*call{"produce": producing, "deletion": deleting} {
		if !q.done || q.err != nil || codeIn(q.response) != protocol.ErrKafkaStorageError {
			t.Errorf("pending %s: responded %t, %v", name, q.done, q.err)
		}
	}
	id := r.broker.Image().Topics.At("led").ID
	r.checkEveryVersion("offline", protocol.KeyProduce, 3, protocol.ErrKafkaStorageError, func(version int16) protocol.Message {
		m := produce("led", -1, batch("d"), version)
		if version >= 13 {
			m.TopicData[0].TopicId = id
		}
		return m
	})
	for key, build := range map[int16]func(int16) protocol.Message{
		protocol.KeyDeleteRecords:  func(int16) protocol.Message { return deleteRecords("led", 1) },
		protocol.KeyCreateTopics:   func(version int16) protocol.Message { return minimalRequest(protocol.KeyCreateTopics, version) },
		protocol.KeyInitProducerId: func(version int16) protocol.Message { return minimalRequest(protocol.KeyInitProducerId, version) },
	} {
		r.checkEveryVersion("offline", key, 0, protocol.ErrKafkaStorageError, build)
	}
	row := r.request(produce("led", -1, batch("d"), 12), 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	if !strings.Contains(row.ErrorMessage.Value, env.ErrIO.Error()) {
		t.Errorf("the Produce error message %q lacks the reason", row.ErrorMessage.Value)
	}
	if row := r.request(minimalRequest(protocol.KeyCreateTopics, 7), 7).(*protocol.CreateTopicsResponse).Topics[0]; !strings.Contains(row.ErrorMessage.Value, env.ErrIO.Error()) {
		t.Errorf("the CreateTopics error message %q lacks the reason", row.ErrorMessage.Value)
	}
	if code := codeIn(r.request(protocoltest.DeleteTopic("led", 0), 6)); code != protocol.ErrKafkaStorageError {
		t.Errorf("DeleteTopics: %q", code)
	}
	if got := r.values("led", 1); len(got) != 1 || got[0] != "b" {
		t.Errorf("%q is served", got)
	}
}
