package group

import "testing"

// sharesStateDir moves a task to a process in which another thread has its standby and is slow to
// close it. It reports whether both threads owned the task at once, although they share its state
// directory.
func sharesStateDir(t *testing.T) bool {
	w := newHarness(t, func(s *Config) { s.Streams.StandbyReplicasOf = func(string) int { return 1 } })
	w.setPartitions("lines", 1)
	one, two, three := &streamThread{h: w, id: "one", process: "p"}, &streamThread{h: w, id: "two", process: "q"}, &streamThread{h: w, id: "three", process: "q"}
	one.isTable, two.isTable, three.isTable = true, true, true
	for range 5 {
		for _, c := range []*streamThread{one, two, three} {
			c.poll(false)
		}
	}
	if len(two.assigned) != 2 || len(three.assigned) > 0 {
		t.Fatalf("unexpected assignments %v and %v", two.assigned, three.assigned)
	}
	two.slow = true
	one.leave()
	for range 3 {
		two.poll(false)
		three.poll(false)
	}
	at := three.target
	for _, has := range two.assigned {
		for _, gets := range at {
			if has.taskID == gets.taskID {
				return true
			}
		}
	}
	two.slow = false
	for range 3 {
		two.poll(false)
		three.poll(false)
	}
	if len(three.assigned) != 1 {
		t.Errorf("assignment of the other thread after the standby was closed: got %v", three.assigned)
	}
	return false
}

func TestACopyIsClosedBeforeItsTaskMovesThere(t *testing.T) {
	if sharesStateDir(t) {
		t.Error("two threads of a process own the same task")
	}
}
