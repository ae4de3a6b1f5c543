package netcontract

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
	"barnabas/sim/simworld"
)

// The two processes of a scenario.
const (
	serverSide = 0
	clientSide = 1
)

const (
	contractPort = 9092
	windowFrames = 512 // that fillWindow sends
)

// contractWorld is a real or simulated network with two processes.
type contractWorld interface {
	// run runs f in a step of the process.
	run(side int, f func(env.Network))
	wait(d time.Duration)
	// drop starts or stops dropping the packets that a side sends.
	drop(side int, isDropped bool)
	// restart kills the process, and starts another.
	restart(side int)
	serverHost() string
}

// contractRun is one run of a scenario.
type contractRun struct {
	contractWorld
	server, client contractEnd
	notes          []string
}

// contractEnd is one end of the connection. Only its process may access it.
type contractEnd struct {
	options   env.ConnOptions
	conn      env.Conn
	dialErr   error
	hold      bool // frames are not released
	held      []*env.Frame
	frames    int
	completed int // sends
	isClosed  bool
}

func (e *contractEnd) OnFrame(f *env.Frame) {
	e.frames++
	if e.hold {
		e.held = append(e.held, f)
	} else {
		f.Release()
	}
}

func (e *contractEnd) OnClose(error) { e.isClosed = true }

func (*contractEnd) OnMemoryPressure() {}

type contractScenario struct {
	name  string
	run   func(r *contractRun)
	linux string
	// simulated is set for a known difference, and is then the simulator's only outcome.
	simulated string
}

var contractScenarios = []contractScenario{
	{name: "close", linux: "server: 3 frames, closed", run: func(r *contractRun) {
		r.connect()
		r.send(clientSide, 3, 100)
		r.closeClient()
		r.noteAfter(time.Second, serverSide)
	}},
	{name: "close-in-an-outage", linux: "server: 0 frames, open; server: 1 frames, closed", run: func(r *contractRun) {
		r.sendInOutage(r.closeClient)
	}},
	{name: "death-in-an-outage", linux: "server: 0 frames, open; server: 1 frames, closed", run: func(r *contractRun) {
		r.sendInOutage(func() { r.restart(clientSide) })
	}},
	{
		name: "reset-in-an-outage", linux: "server: 0 frames, open; server: 0 frames, open; server: 0 frames, closed",
		run: func(r *contractRun) {
			r.client.options.ResetOnClose = true
			r.sendInOutage(r.closeClient)
			r.send(serverSide, 1, 100)
			r.noteAfter(time.Second, serverSide)
		},
	},
	{name: "reset-behind-unread-data", linux: "server: 1 frames, open; server: 3 frames, closed", run: func(r *contractRun) {
		r.client.options.ResetOnClose, r.server.options.FramesHeldMax, r.server.hold = true, 1, true
		r.connect()
		for range 3 {
			r.send(clientSide, 1, 100)
			r.wait(200 * time.Millisecond)
		}
		r.closeClient()
		r.noteAfter(time.Second, serverSide)
		r.resumeServer()
		r.noteAfter(time.Second, serverSide)
	}},
	{name: "half-close", linux: "server: 1 frames, open; server: 1 frames, closed", run: func(r *contractRun) {
		r.server.hold = true
		r.connect()
		r.send(clientSide, 1, 100)
		r.closeClient()
		r.noteAfter(time.Second, serverSide)
		r.noteAfter(4*time.Second, serverSide)
	}},
	{name: "full-window", linux: "all sent: false; all sent: true; server: 512 frames, open", run: func(r *contractRun) {
		r.fillWindow()
		r.resumeServer()
		r.wait(3 * time.Second)
		r.noteSent()
		r.noteAfter(0, serverSide)
	}},
	{
		name: "close-with-a-full-window", linux: "all sent: false; client: 0 frames, closed; a part arrived, then the close",
		run: func(r *contractRun) {
			r.fillWindow()
			r.closeClient()
			r.noteAfter(8*time.Second, clientSide)
			r.resumeServer()
			r.wait(3 * time.Second)
			r.run(serverSide, func(env.Network) {
				n := r.server.frames
				if n > len(r.server.held) && n < windowFrames && r.server.isClosed {
					r.notes = append(r.notes, "a part arrived, then the close")
				} else {
					r.notes = append(r.notes, fmt.Sprintf("server: %d frames, closed: %t", n, r.server.isClosed))
				}
			})
		},
	},
	{name: "lost-syn", linux: "client: dialing; client: 0 frames, open", run: func(r *contractRun) {
		r.listen()
		r.outage(true)
		r.dial()
		r.noteAfter(1500*time.Millisecond, clientSide)
		r.outage(false)
		r.noteAfter(3*time.Second, clientSide)
	}},
	{name: "all-syns-lost", linux: "client: dialing; client: no response", run: func(r *contractRun) {
		r.listen()
		r.outage(true)
		r.dial()
		r.noteAfter(8*time.Second, clientSide)
		r.noteAfter(4*time.Second, clientSide)
	}},
	{name: "rebooted-peer", linux: "client: 0 frames, open; client: 0 frames, closed", run: func(r *contractRun) {
		r.server.options.ResetOnClose = true // so that its kernel forgets the connection, as in a reboot
		r.connect()
		r.outage(true)
		r.restart(serverSide)
		r.listen()
		r.outage(false)
		r.noteAfter(2*time.Second, clientSide)
		r.send(clientSide, 1, 100)
		r.noteAfter(time.Second, clientSide)
	}},
	{
		name: "one-way-outage", linux: "client: 1 frames, open", simulated: "client: 2 frames, open",
		run: func(r *contractRun) {
			r.connect()
			r.drop(clientSide, true)
			r.send(serverSide, 1, 100)
			r.wait(2 * time.Second)
			r.send(serverSide, 1, 100)
			r.noteAfter(time.Second, clientSide)
		},
	},
}

func (s contractScenario) outcome(w contractWorld) string {
	r := &contractRun{contractWorld: w}
	options := env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: 16}
	r.server.options, r.client.options = options, options
	s.run(r)
	return strings.Join(r.notes, "; ")
}

func (r *contractRun) end(side int) *contractEnd { return []*contractEnd{&r.server, &r.client}[side] }

func (r *contractRun) address() string { return fmt.Sprint(r.serverHost(), ":", contractPort) }

func (r *contractRun) listen() {
	r.run(serverSide, func(n env.Network) {
		n.Listen(r.address(), r.server.options, func(c env.Conn) env.ConnHandler {
			r.server.conn = c
			return &r.server
		})
	})
	r.wait(500 * time.Millisecond)
}

func (r *contractRun) dial() {
	r.run(clientSide, func(n env.Network) {
		n.Dial(r.address(), r.client.options, &r.client).Then(func(c env.Conn, err error) {
			r.client.conn, r.client.dialErr = c, err
		})
	})
}

func (r *contractRun) connect() {
	r.listen()
	r.dial()
	r.wait(500 * time.Millisecond)
}

func (r *contractRun) send(side, frames, size int) {
	e, data := r.end(side), append(binary.BigEndian.AppendUint32(nil, uint32(size)), make([]byte, size)...)
	r.run(side, func(env.Network) {
		for range frames {
			e.conn.Send([][]byte{data}, func() { e.completed++ })
		}
	})
}

func (r *contractRun) closeClient() { r.run(clientSide, func(env.Network) { r.client.conn.Close() }) }

func (r *contractRun) outage(isOn bool) {
	r.drop(serverSide, isOn)
	r.drop(clientSide, isOn)
}

// sendInOutage sends a frame at the start of an outage of four seconds, and then abandons the
// connection. Linux retransmits the frame after about 3.3 seconds, and again after 6.6.
func (r *contractRun) sendInOutage(abandon func()) {
	r.connect()
	r.outage(true)
	r.send(clientSide, 1, 100)
	r.wait(500 * time.Millisecond)
	abandon()
	r.wait(3500 * time.Millisecond)
	r.outage(false)
	r.noteAfter(time.Second, serverSide)
	r.noteAfter(5*time.Second, serverSide)
}

// fillWindow sends more than the kernels buffer to a server that does not read.
func (r *contractRun) fillWindow() {
	r.server.options.FramesHeldMax, r.server.hold = 1, true
	r.connect()
	r.send(clientSide, windowFrames, 16<<10)
	r.wait(time.Second)
	r.noteSent()
}

func (r *contractRun) resumeServer() {
	r.run(serverSide, func(env.Network) {
		r.server.hold = false
		for _, f := range r.server.held {
			f.Release()
		}
	})
}

func (r *contractRun) noteSent() {
	r.run(clientSide, func(env.Network) {
		r.notes = append(r.notes, fmt.Sprint("all sent: ", r.client.completed == windowFrames))
	})
}

// noteAfter waits, and then notes the state of one end.
func (r *contractRun) noteAfter(d time.Duration, side int) {
	r.wait(d)
	r.run(side, func(env.Network) {
		e := r.end(side)
		state := fmt.Sprintf("%d frames, open", e.frames)
		switch {
		case e.dialErr != nil:
			state, _, _ = strings.Cut(e.dialErr.Error(), ":")
		case e.conn == nil:
			state = "dialing"
		case e.isClosed:
			state = fmt.Sprintf("%d frames, closed", e.frames)
		}
		r.notes = append(r.notes, []string{"server: ", "client: "}[side]+state)
	})
}

// simulatedWorld is the contractWorld of the simulator.
type simulatedWorld struct {
	*simworld.World
	machines [2]*simworld.Machine
	networks [2]env.Network
}

func newSimulatedWorld(seed uint64, faults simnet.Faults) *simulatedWorld {
	w := &simulatedWorld{World: simworld.New(env.NewRandom(seed, 0))}
	w.Network.SetFaults(faults)
	for side := range w.machines {
		w.machines[side] = w.Add(simdisk.Plain(simdisk.Ordered))
		w.networks[side] = w.machines[side].Start().Network
	}
	return w
}

func (w *simulatedWorld) run(side int, f func(env.Network)) {
	w.machines[side].Do(func() { f(w.networks[side]) })
}

func (w *simulatedWorld) wait(d time.Duration) { w.Kernel.Run(w.Kernel.Now().Add(d)) }
func (w *simulatedWorld) serverHost() string   { return "n0" }

func (w *simulatedWorld) drop(side int, isDropped bool) {
	from, to := w.machines[side].Node, w.machines[1-side].Node
	if isDropped {
		w.Network.Block(from, to)
	} else {
		w.Network.Unblock(from, to)
	}
}

func (w *simulatedWorld) restart(side int) {
	w.machines[side].Crash(false)
	w.networks[side] = w.machines[side].Start().Network
}

// The simulator may have further outcomes, which stand for other kernels, proxies and lost machines.
func TestContract(t *testing.T) {
	for _, s := range contractScenarios {
		var outcomes []string
		for seed := range uint64(24) {
			outcomes = append(outcomes, s.outcome(newSimulatedWorld(seed, simnet.Faults{HalfOpenPercent: 50})))
		}
		slices.Sort(outcomes)
		outcomes = slices.Compact(outcomes)
		t.Logf("%s: %q", s.name, outcomes)
		if s.simulated == "" && !slices.Contains(outcomes, s.linux) {
			t.Errorf("%s: got the outcomes %q, want %q among them", s.name, outcomes, s.linux)
		}
		if s.simulated != "" && !slices.Equal(outcomes, []string{s.simulated}) {
			t.Errorf("%s: got the outcomes %q, want the known difference %q", s.name, outcomes, s.simulated)
		}
	}
}

func TestProxyDeliversAfterAReset(t *testing.T) {
	got := contractScenario{run: func(r *contractRun) {
		r.client.options.ResetOnClose = true
		r.sendInOutage(r.closeClient)
	}}.outcome(newSimulatedWorld(1, simnet.Faults{ProxyPercent: 100}))
	if want := "server: 1 frames, closed"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
