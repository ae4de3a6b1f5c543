// Package simworld assembles a simulated environment: a kernel, a network, and machines that run
// processes.
//
//	w := simworld.New(env.NewRandom(seed, 0))
//	m := w.Add(simdisk.Plain(simdisk.PosixMin))
//	b := core.Open(m.Start(), options) // the machine's first process
//	w.Kernel.Run(w.Kernel.Now().Add(time.Second))
//	m.Crash(true)                     // power loss
//	b = core.Open(m.Start(), options) // recovers from the disk
//
// It neither starts brokers nor schedules faults. To replace part of the environment, modify the
// Env that Start returns.
package simworld

import (
	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
	"barnabas/sim/simstore"
)

// World is a kernel with a network and an object store.
type World struct {
	Kernel  *kernel.Kernel
	Network *simnet.Network
	Store   *simstore.Store // a process that needs it gets Store.Client as its Env.Store
}

// New returns a world without machines.
func New(random env.Random) *World {
	k := kernel.New(random)
	return &World{Kernel: k, Network: simnet.New(k), Store: simstore.New(k)}
}

// Machine is a simulated machine. Its disk outlives its processes.
type Machine struct {
	*World
	Node *kernel.Node
	Disk *simdisk.Machine

	starts      uint64
	secretBytes uint64 // generated so far
}

// Add adds a machine with an empty disk and no process.
func (w *World) Add(disk simdisk.Profile) *Machine {
	m := &Machine{World: w, Node: w.Kernel.Add()}
	m.Node.EndOfStep = func() { w.Network.Flush(m.Node) }
	m.ReplaceDisk(disk)
	return m
}

// AddWith adds a machine with a disk from another World. No process may be using the disk.
func (w *World) AddWith(disk *simdisk.Machine) *Machine {
	m := w.Add(disk.Profile())
	m.Disk = disk
	disk.Attach(w.Kernel, m.Node)
	return m
}

// ReplaceDisk gives the machine an empty disk. No process may be running.
func (m *Machine) ReplaceDisk(disk simdisk.Profile) {
	m.Disk = simdisk.New(m.Kernel, m.Node, disk)
}

// Start starts a process and returns its environment, with buggify points disabled and log output
// discarded. No process may be running.
func (m *Machine) Start() env.Env {
	m.starts++
	loop := m.Node.Start()
	return env.Env{
		Loop: loop, Clock: clock{loop}, Disk: m.Disk.Disk(m.Node.Incarnation()), Network: m.Network.Endpoint(m.Node), Work: m.Node.Work(),
		Random:  m.Kernel.Random.Sub(streamProcess, m.randomKey(), m.starts),
		Secrets: secretSource{m}, Probe: env.NoProbe{}, Fail: func(error) {},
	}
}

// Crash kills the process. If power is set, the machine also loses power, and with it unsynced
// data.
func (m *Machine) Crash(power bool) {
	if power {
		m.Disk.PowerLost()
	} else {
		m.Disk.ProcessDied()
	}
	m.Network.ProcessDied(m.Node)
	m.Node.Kill()
}

// Do runs f in a step of the process and waits for it. A process must be running and not paused.
func (m *Machine) Do(f func()) {
	done := false
	m.Node.Deliver(m.Kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() { f(); done = true }))
	for !done {
		assert.That(m.Node.Alive(), "the process died before it could run the function")
		m.Kernel.Run(m.Kernel.Now() + 100)
	}
}

// streamProcess is the stream from which each process gets its randomness.
const streamProcess env.Stream = kernel.StreamWorkload + 9

func (m *Machine) randomKey() uint64 { return uint64(m.Node.ID + 1) }

// clock starts about 17 minutes after the Unix epoch, so that retention keeps test records with
// timestamp 0.
type clock struct{ loop *task.Loop }

func (c clock) Wall() env.Timestamp { return 1_000_000 + env.Timestamp(c.loop.Now()/1e6) }

type secretSource struct{ m *Machine }

func (s secretSource) Fill(p []byte) {
	for i := range p {
		s.m.secretBytes++
		p[i] = byte(s.m.Kernel.Random.Uint64(kernel.StreamSecret, s.m.randomKey(), s.m.secretBytes))
	}
}
