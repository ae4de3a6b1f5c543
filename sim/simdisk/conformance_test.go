package simdisk

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

var update = flag.Bool("update", false, "regenerate the expected outcomes of the crash cases")

// testMachine is a simulated disk attached to a single node.
type testMachine struct {
	kernel  *kernel.Kernel
	node    *kernel.Node
	machine *Machine
	disk    *Disk
	loop    *task.Loop
}

func newTestMachine(seed uint64, p Profile) *testMachine {
	k := kernel.New(env.NewRandom(seed, 7))
	r := &testMachine{kernel: k, node: k.Add()}
	r.machine = New(k, r.node, p)
	r.start()
	return r
}

func (r *testMachine) start() {
	r.loop = r.node.Start()
	r.disk = r.machine.Disk(r.node.Incarnation())
}

// run runs a function as a task and stops the simulation as soon as it returns.
func (r *testMachine) run(body func(t *task.Task)) {
	ended := false
	r.loop.Go("story", func(t *task.Task) {
		body(t)
		ended = true
	})
	r.node.Poke()
	for !ended {
		if !r.kernel.Run(r.kernel.Now()+2000) && !ended {
			panic("the task is blocked and no events are pending")
		}
	}
}

func (r *testMachine) diskWorld() *envtest.DiskHarness {
	return &envtest.DiskHarness{
		Disk: r.disk, Run: r.run, Other: func() env.Disk { return r.machine.Disk(r.node.Incarnation()) },
	}
}

func TestConformance(t *testing.T) {
	for seed := range uint64(6) {
		p := RandomProfile(env.NewRandom(seed, 1), seed)
		if seed == 0 {
			p = Plain(Ordered)
		}
		envtest.Disk(t, func(*testing.T) *envtest.DiskHarness { return newTestMachine(seed, p).diskWorld() })
	}
}

// TestCrashStories computes the possible crash states of each conformance case and compares them
// with the states that the case lists.
func TestCrashStories(t *testing.T) {
	kinds := []string{"process", "power ordered", "power posix-min", "power adversarial"}
	for _, c := range envtest.DiskCrashes(t) {
		t.Run(c.Name, func(t *testing.T) {
			outcomes := map[string][]string{}
			for _, strictness := range []Strictness{Ordered, PosixMin, Adversarial} {
				r := newTestMachine(1, Plain(strictness))
				r.run(func(s *task.Task) {
					if err := c.Run(s, r.diskWorld()); err != nil {
						t.Fatal(err)
					}
				})
				power := "power " + strictness.String()
				outcomes["process"] = append(outcomes["process"], crashOutcomes(t, r.machine, ProcessDeath)...)
				outcomes[power] = crashOutcomes(t, r.machine, PowerLoss)
			}
			for _, kind := range kinds {
				slices.Sort(outcomes[kind])
				outcomes[kind] = slices.Compact(outcomes[kind])
				if n := len(outcomes[kind]); n > 64 {
					outcomes[kind] = []string{fmt.Sprintf("%d outcomes", n)}
				}
				if !*update && !slices.Equal(outcomes[kind], c.Outcomes(kind)) {
					t.Errorf("%s: got\n%q\nwant\n%q", kind, outcomes[kind], c.Outcomes(kind))
				}
			}
			if *update {
				file := "../../core/env/envtest/testdata/disk/crashes/" + c.Name + ".txt"
				if err := os.WriteFile(file, []byte(c.Text(kinds, outcomes)), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func crashOutcomes(t *testing.T, m *Machine, kind Crash) (outcomes []string) {
	_, complete := m.CrashStates(kind, 1<<14, func(left *Machine) { outcomes = append(outcomes, render(left)) })
	if !complete {
		t.Errorf("too many outcomes to enumerate")
	}
	return outcomes
}

func render(m *Machine) string {
	paths := m.Files()
	var contents [][]byte
	for _, path := range paths {
		content, _ := m.Bytes(path)
		contents = append(contents, content)
	}
	return envtest.RenderDisk(paths, contents)
}
