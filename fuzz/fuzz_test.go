package fuzz

import (
	"errors"
	"testing"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/wire"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// FuzzInspect inspects frames as a connection does before passing them to the event loop. Any input
// must yield either a request or an error.
func FuzzInspect(f *testing.F) {
	batch := record.NewBuilder(nil, 0, -1)
	batch.Append(1, []byte("key"), []byte("value"))
	request := protocoltest.Produce("t", 0, batch.Finish(0), 0)
	request.Acks = 0
	w := protocol.NewWriter(nil)
	if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: 9}, request); err != nil {
		f.Fatal(err)
	}
	f.Add(w.Bytes()[4:])
	f.Add([]byte{0, 18, 0, 99, 0, 0, 0, 1})
	inspect := wire.NewInspect(env.InlineWorkers{}, 1<<20, nil, nil)
	f.Fuzz(func(t *testing.T, frame []byte) {
		facts, ok := inspect(frame, inspect(frame, nil)).(*wire.Facts)
		if !ok {
			t.Fatal("no facts")
		}
		if facts.Err == nil && facts.Message == nil {
			t.Fatal("neither a request nor an error")
		}
	})
}

// FuzzStartOnDamagedFolder starts a broker on a data directory in which part of one file was
// overwritten. The broker must promptly start or return an error, and never panic.
func FuzzStartOnDamagedFolder(f *testing.F) {
	f.Add(uint8(0), uint32(0), []byte("x"))
	f.Add(uint8(1), uint32(4096), []byte{0, 0, 0, 0})
	f.Add(uint8(2), uint32(4096+24), []byte{0xff})
	f.Add(uint8(3), uint32(8192+130), []byte{1, 2, 3})
	f.Fuzz(func(t *testing.T, which uint8, at uint32, corruption []byte) {
		m := simworld.New(env.NewRandom(1, 2)).Add(simdisk.Plain(simdisk.Ordered))
		if err := startBroker(m); err != nil {
			t.Fatalf("first start: %v", err)
		}
		m.Crash(false)

		files := m.Disk.Files()
		overwrite(m, files[int(which)%len(files)], int64(at%(1<<17)), corruption)
		if err := startBroker(m); errors.Is(err, errStartHung) {
			t.Fatal(err) // any other error is acceptable
		}
		m.Kernel.End()
	})
}

var errStartHung = errors.New("the broker neither started nor failed")

// startBroker starts a broker and runs the simulation until it is ready or has failed.
func startBroker(m *simworld.Machine) error {
	settings, _, err := config.Parse([]config.Pair{
		{Name: "journal.segment.bytes", Value: "65536"},
		{Name: "journal.max.bytes", Value: "4194304"},
		{Name: "message.max.bytes", Value: "16384"},
		{Name: "journal.commit.max.bytes", Value: "16384"},
	})
	if err != nil {
		return err
	}
	b := core.Open(m.Start(), core.Options{Settings: settings, Listeners: []config.Listener{{Name: "PLAINTEXT", Address: "n0:9092"}}, Dir: "data"})
	var outcome error
	done := false
	b.Ready().Then(func(_ core.Started, err error) { outcome, done = err, true })
	for deadline := m.Kernel.Now().Add(1e9); !done && m.Kernel.Now() < deadline; {
		m.Kernel.Run(m.Kernel.Now().Add(1e6))
	}
	if !done {
		return errStartHung
	}
	return outcome
}

// overwrite modifies a file while no broker is running.
func overwrite(m *simworld.Machine, path string, at int64, corruption []byte) {
	m.Start().Disk.Open(path, env.OpenExisting).Then(func(file env.File, err error) {
		if err == nil && len(corruption) > 0 {
			file.WriteAt(corruption, at)
		}
	})
	m.Kernel.Run(m.Kernel.Now().Add(1e9))
	m.Crash(false)
}
