package inspect

import (
	"slices"
	"time"
)

// ObjectsAt returns the names in the cluster's object store at the instant, in order.
func (t *Timeline) ObjectsAt(when time.Duration) []string {
	names := []string{}
	for name, exists := range t.objects {
		if exists.at(when) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// OnStoreChange records a PUT or DELETE that has taken effect, for which the trace has the event. It
// does nothing on a nil Recorder.
func (r *Recorder) OnStoreChange(name string, exists bool) {
	if r == nil || r.hasEnded() {
		return
	}
	if r.objects[name] == nil {
		r.objects[name] = new(track[bool])
	}
	r.objects[name].set(r, exists)
}

// sampleStore records the changes that a scenario has made without a request.
func (r *Recorder) sampleStore() {
	was, now := r.ObjectsAt(max(r.now(), r.From)), r.cluster.StoredNames("")
	for _, name := range now {
		if _, existed := slices.BinarySearch(was, name); !existed {
			r.OnStoreChange(name, true)
			r.addf(KindTrace, "the scenario creates the object %s", name)
		}
	}
	for _, name := range was {
		if _, exists := slices.BinarySearch(now, name); !exists {
			r.OnStoreChange(name, false)
			r.addf(KindFault, "the object store loses %s", name)
		}
	}
}
