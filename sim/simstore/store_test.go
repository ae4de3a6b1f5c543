package simstore

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// harness is a store and one process with its client.
type harness struct {
	*Store
	node   *kernel.Node
	client env.Store
}

func newHarness(seed uint64) *harness {
	k := kernel.New(env.NewRandom(seed, 0))
	h := &harness{Store: New(k), node: k.Add()}
	h.node.Start()
	h.client = h.Client(h.node, 1)
	return h
}

// run runs a task until it returns. Later effects of its requests stay pending.
func (h *harness) run(body func(*task.Task)) {
	ended := false
	h.node.Loop().Go("test", func(t *task.Task) {
		body(t)
		ended = true
	})
	for h.node.Poke(); !ended; {
		if !h.kernel.Run(h.kernel.Next()) && !ended {
			panic("the task is blocked and no events are pending")
		}
	}
}

func (h *harness) pass(d time.Duration) { h.kernel.Run(h.kernel.Now().Add(d)) }

func TestConformance(t *testing.T) {
	for seed := range uint64(3) {
		envtest.Store(t, func(*testing.T) *envtest.StoreHarness {
			h := newHarness(seed)
			if seed > 0 { // reorders requests
				h.Inject(Rule{Effect: Slow, Delay: time.Second, OneIn: 2})
			}
			return &envtest.StoreHarness{Store: h.client, Other: h.Client(h.node, 2), Run: h.run}
		})
	}
}

func TestPutFaults(t *testing.T) {
	for _, c := range []struct {
		rule        Rule
		err         error
		now, atLast string
	}{
		{Rule{Effect: Slow}, nil, "old", "old"},
		{Rule{Effect: Down}, env.ErrStoreUnavailable, "", ""},
		{Rule{Effect: Down, Broker: 2}, nil, "old", "old"},
		{Rule{Effect: Deny}, env.ErrStoreDenied, "", ""},
		{Rule{Effect: FailAfter}, env.ErrStoreUnavailable, "old", "old"},
		{Rule{Effect: Late}, env.ErrStoreUnavailable, "", "new"},
		{Rule{Effect: FlipBit}, nil, "old", "old"},
	} {
		h, buffer := newHarness(1), []byte("old")
		c.rule.Delay = time.Minute
		h.Inject(c.rule)
		var err error
		h.run(func(s *task.Task) { _, err = h.client.Put("a", buffer).Wait(s) })
		now, _ := h.Read("a")
		copy(buffer, "new")
		h.node.Kill()
		h.pass(2 * time.Minute)
		if atLast, _ := h.Read("a"); !errors.Is(err, c.err) || string(now) != c.now || string(atLast) != c.atLast {
			t.Errorf("%+v: got %v, %q and then %q; want %v, %q and then %q", c.rule, err, now, atLast, c.err, c.now, c.atLast)
		}
	}
}

func TestGetFaultsChangeOnlyTheResponse(t *testing.T) {
	for _, effect := range []Effect{None, ShortRead, FlipBit, WrongRange, WrongObject} {
		h, p := newHarness(1), make([]byte, 4)
		h.Write("a", []byte("abcdefgh"))
		h.Write("b", []byte("ABCDEFGH"))
		h.Inject(Rule{Effect: effect})
		h.run(func(s *task.Task) {
			n, err := h.client.Get("a", 2, p, env.GetCached).Wait(s)
			stored, _ := h.Read("a")
			if err != nil || (string(p[:n]) == "cdef") != (effect == None) || string(stored) != "abcdefgh" {
				t.Errorf("effect %d: got %q and %v; the store has %q", effect, p[:n], err, stored)
			}
		})
	}
}

func TestListFaults(t *testing.T) {
	const count = 20
	for effect, isExpected := range map[Effect]func(names []string, more bool) bool{
		None:       func(names []string, more bool) bool { return len(names) == count && names[0] == "p/01" && !more },
		Stale:      func(names []string, more bool) bool { return names[0] == "p/00" && !slices.Contains(names, "p/new") },
		Incomplete: func(names []string, more bool) bool { return len(names) < count && !more },
		ShortPage:  func(names []string, more bool) bool { return len(names) < count && names[0] == "p/01" && more },
	} {
		h := newHarness(1)
		for i := range count {
			h.Write(fmt.Sprintf("p/%02d", i), nil)
		}
		h.pass(time.Minute)
		h.Remove("p/00")
		h.Write("p/new", nil)
		h.Inject(Rule{Effect: effect, Delay: 10 * time.Second})
		h.run(func(s *task.Task) {
			listing, err := h.client.List("p/", "", 100).Wait(s)
			var names []string
			for _, o := range listing.Objects {
				names = append(names, o.Name)
			}
			if err != nil || !isExpected(names, listing.More) {
				t.Errorf("effect %d: got %q, more %t, error %v", effect, names, listing.More, err)
			}
		})
	}
}

func TestRequestsOfAKilledProcessNeverCompleteButMayTakeEffect(t *testing.T) {
	const count = 20
	h := newHarness(1)
	h.run(func(*task.Task) {
		for i := range count {
			h.client.Put(fmt.Sprint(i), nil).Then(func(task.Done, error) { t.Error("a request completed") })
		}
	})
	h.node.Kill()
	h.node.Start()
	h.pass(time.Minute)
	if stored := len(h.Names("")); stored == 0 || stored == count {
		t.Errorf("%d of %d requests took effect, want some", stored, count)
	}
}

func TestAHeldRequestWaitsForItsRelease(t *testing.T) {
	h := newHarness(1)
	var held *Request
	h.Intercept = func(r *Request) { r.Effect, held = Hold, r }
	var put *task.Pending[task.Done]
	h.run(func(*task.Task) { put = h.client.Put("a", nil) })
	if h.pass(time.Hour); put.IsDone() || len(h.Names("")) > 0 {
		t.Fatal("the request was not held")
	}
	held.Release(None)
	if h.pass(time.Second); !put.IsDone() || len(h.Names("")) != 1 {
		t.Fatal("the request was not released")
	}
}
