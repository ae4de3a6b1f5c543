package group

import "testing"

// sharesFolder has a task move to a process whose other thread keeps a copy of the task's state, and takes its time to close it. It says whether
// both threads have the task at once: the process has one folder for it.
func sharesFolder(t *testing.T) bool {
	w := newWorld(t, func(s *Settings) { s.Streams.StandbysOf = func(string) int { return 1 } })
	w.make("lines", 1)
	one, two, three := &thread{w: w, id: "one", process: "p"}, &thread{w: w, id: "two", process: "q"}, &thread{w: w, id: "three", process: "q"}
	one.isTable, two.isTable, three.isTable = true, true, true
	for range 5 {
		for _, c := range []*thread{one, two, three} {
			c.act(false)
		}
	}
	if len(two.has) != 2 || len(three.has) > 0 {
		t.Fatalf("the threads have %v and %v", two.has, three.has)
	}
	two.slow = true
	one.leave()
	for range 3 {
		two.act(false)
		three.act(false)
	}
	at := three.told
	for _, has := range two.has {
		for _, gets := range at {
			if has.spot == gets.spot {
				return true
			}
		}
	}
	two.slow = false
	for range 3 {
		two.act(false)
		three.act(false)
	}
	if len(three.has) != 1 {
		t.Errorf("when the copy is closed, the other thread has %v", three.has)
	}
	return false
}

func TestACopyIsClosedBeforeItsTaskMovesThere(t *testing.T) {
	if sharesFolder(t) {
		t.Error("two threads of a process have a task at once")
	}
}
