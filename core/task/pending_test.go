package task

import "testing"

func TestContinuationsOfAnOutcomeRunInOrder(t *testing.T) {
	var n eventLog
	l := NewLoop(0, nil)
	p := NewPending[string](l)
	for _, name := range []string{"first", "second", "third"} {
		p.Then(func(value string, _ error) {
			n.add(name + " " + value)
			l.Later(func() { n.add("after " + name) })
		})
	}
	l.Step(1, inputs(func() { p.Complete("is there", nil) }), nil)
	n.want(t, "first is there", "second is there", "third is there", "after first", "after second", "after third")
}

// pooledPending is a Pending whose memory is reused.
type pooledPending struct {
	Pending[int]
	recycled int
}

func (k *pooledPending) TakeBack() { k.recycled++ }

func TestAReleasedOutcomeIsUsedAgain(t *testing.T) {
	l := NewLoop(0, nil)
	k := &pooledPending{}
	sum := 0
	once := func(value int, _ error) {
		sum += value
		k.Release()
		k.Begin(l, k) // immediate reuse must not mix up the callbacks
	}
	k.Begin(l, k)
	complete := []Input{input(func() { k.Complete(2, nil) })}
	now := Instant(0)
	allocations := testing.AllocsPerRun(100, func() {
		now++
		k.Then(once)
		l.Step(now, complete, nil)
	})
	if sum != 202 || k.recycled != 101 || allocations != 0 {
		t.Errorf("sum of results %d, recycled %d times, %v allocations each", sum, k.recycled, allocations)
	}
}

func TestReleasedOutcomeIsNotRead(t *testing.T) {
	l := NewLoop(0, nil)
	p := Completed(l, 1, nil)
	p.Release()
	expectAssertion(t, "after its release", func() { p.Then(func(int, error) {}) })
	expectAssertion(t, "after its release", func() { p.IsDone() })
	expectAssertion(t, "released once", p.Release)
	l.Go("task", func(t *Task) { _, _ = p.Wait(t) })
	expectAssertion(t, "after its release", func() { l.Step(1, nil, nil) })
	l = NewLoop(0, nil)
	l.Go("task", func(t *Task) {
		taken := Completed(l, 5, nil)
		if value, _ := taken.Take(t); value != 5 {
			panic(value)
		}
		taken.IsDone()
	})
	expectAssertion(t, "after its release", func() { l.Step(1, nil, nil) })
	var open pooledPending
	open.Begin(l, &open)
	expectAssertion(t, "after it completes", open.Release)
	expectAssertion(t, "released before it is reused", func() { open.Begin(l, &open) })
}

func TestSleepingTakesNoMemory(t *testing.T) {
	l := NewLoop(0, nil)
	naps := 0
	l.Go("task", func(t *Task) {
		for {
			t.Sleep(l.Now().Add(1))
			naps++
		}
	})
	now := Instant(0)
	allocations := testing.AllocsPerRun(100, func() {
		now++
		l.Step(now, nil, nil)
	})
	if naps != 100 || allocations != 0 {
		t.Errorf("%d sleeps, %v allocations each", naps, allocations)
	}
	l.Kill()
}

func TestKillEndsATasksSleep(t *testing.T) {
	var n eventLog
	l := NewLoop(0, nil)
	l.Go("task", func(t *Task) {
		defer n.add("unwound")
		defer t.Sleep(5)
		t.Sleep(3)
	})
	l.Step(1, nil, nil)
	l.Kill()
	n.want(t, "unwound")
}

func TestAStoryAfterAnotherTakesNoMemory(t *testing.T) {
	const most = 8
	l := NewLoop(0, nil)
	l.KeepTasks(most)
	told := 0
	story := func(t *Task) {
		t.Sleep(l.Now()) // in the next step
		told++
	}
	now := Instant(0)
	tell := func() {
		for range most {
			l.Go("task", story)
		}
		now += 2
		l.Step(now-1, nil, nil)
		l.Step(now, nil, nil)
	}
	tell()
	if allocations := testing.AllocsPerRun(100, tell); told != 102*most || allocations != 0 {
		t.Errorf("%d tasks ran, and %d of them take %v allocations", told, most, allocations)
	}
	for range 2 * most { // more than the pool keeps
		l.Go("task", story)
	}
	tell()
	if told != 105*most || len(l.idle) != most {
		t.Errorf("%d tasks ran, %d are pooled", told, len(l.idle))
	}
	l.Kill()
	if len(l.idle) > 0 {
		t.Error("a killed loop keeps tasks")
	}
}

func TestKillEndsPooledTasksAlthoughUnwindingStartsOne(t *testing.T) {
	l := NewLoop(0, nil)
	l.KeepTasks(1)
	pooled := l.Go("finished", func(*Task) {})
	l.Go("waiting", func(t *Task) {
		defer l.Go("deferred", func(*Task) {})
		t.Sleep(100)
	})
	l.Step(1, nil, nil)
	l.Kill()
	if _, isAlive := pooled.next(); isAlive {
		t.Error("a pooled coroutine has outlived its loop")
	}
}
