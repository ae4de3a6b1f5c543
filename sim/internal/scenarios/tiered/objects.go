package tiered

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/sim/simstore"
)

// object is what the name of an object with batches says about it.
type object struct {
	name       string
	base, end  int64
	epoch      int32
	batchBytes int
}

// parseObject returns false for the names of start markers and topic objects.
func parseObject(name string) (object, bool) {
	o, maxTimestamp := object{name: name}, int64(0)
	if parts := strings.Split(name, "/"); len(parts) == 4 {
		_, err := fmt.Sscanf(parts[3], "%d-%d-%d-%d-%d-", &o.end, &o.base, &o.epoch, &maxTimestamp, &o.batchBytes)
		return o, err == nil
	}
	return o, false
}

// owns reports whether the name is that of one of the partition's objects or start markers.
func (p *partition) owns(name string) bool {
	_, rest, _ := strings.Cut(name, "/")
	return strings.HasPrefix(rest, fmt.Sprintf("%s/%d/", p.topicID, p.index))
}

// objects returns the partition's objects of all histories, in the order of their end offsets.
func (h *harness) objects(p *partition) (all []object) {
	for _, name := range h.store.Names("") {
		if !p.owns(name) {
			continue
		}
		if o, ok := parseObject(name); ok {
			all = append(all, o)
		}
	}
	return all
}

// storedEnd returns up to where the store has the history without a gap, from the offset on. An
// object has an offset of the history if the leader epochs agree (rule R1).
func (h *harness) storedEnd(p *partition, offset int64) int64 {
	all := h.objects(p)
	for {
		epoch := p.epochAt(offset)
		i := slices.IndexFunc(all, func(o object) bool { return o.base <= offset && offset < o.end && o.epoch == epoch })
		if i < 0 {
			return offset
		}
		offset = min(all[i].end, p.epochEnd(epoch))
	}
}

// awaitStored waits until at most one segment of the history is missing from the store.
func (h *harness) awaitStored(p *partition) {
	h.Within(h.patience(), func() string {
		end := h.storedEnd(p, p.start)
		return unless(p.bytesIn(end, p.end) <= segmentBytes, "no object has offset %d of %v", end, p)
	})
}

// awaitDeleted waits until no object of the partition ends at or below the offset.
func (h *harness) awaitDeleted(p *partition, offset int64) {
	h.Within(recoveryTime, func() string {
		if all := h.objects(p); len(all) > 0 && all[0].end <= offset {
			return fmt.Sprintf("%v has no records below offset %d, but object %s exists", p, offset, all[0].name)
		}
		return ""
	})
}

// heldRequests are requests to the store that neither take effect nor fail until they are released.
type heldRequests struct {
	store    *simstore.Store
	requests []*simstore.Request
}

// hold holds all further requests that match. It replaces any earlier interception.
func (h *harness) hold(matches func(*simstore.Request) bool) *heldRequests {
	held := &heldRequests{store: h.store}
	h.store.Intercept = func(r *simstore.Request) {
		if matches(r) {
			r.Effect, held.requests = simstore.Hold, append(held.requests, r)
		}
	}
	return held
}

// release lets the held requests continue, and holds no further ones.
func (held *heldRequests) release() {
	held.store.Intercept = nil
	for _, r := range held.requests {
		r.Release(simstore.None)
	}
	held.requests = nil
}

// awaitHeld waits until a request is held.
func (h *harness) awaitHeld(held *heldRequests, what string) {
	h.Within(recoveryTime, func() string { return unless(len(held.requests) > 0, "no broker has sent %s", what) })
}

func anyRequest(*simstore.Request) bool { return true }

// isUpload reports whether the request stores an object with batches.
func isUpload(r *simstore.Request) bool {
	_, isObject := parseObject(r.Name)
	return r.Op == simstore.OpPut && isObject
}

// requestCount returns the number of all requests to the store so far.
func (h *harness) requestCount() (n int) {
	for _, count := range h.store.Requests {
		n += int(count)
	}
	return n
}
