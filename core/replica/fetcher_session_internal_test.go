package replica

import (
	"testing"
	"time"
)

func TestAPendingChangeDoesNotEndAPartitionsBackoff(t *testing.T) {
	machine, p := newFollower(t)
	machine.Do(func() {
		f := p.fetchState.fetcher
		p.markFetchDirty()
		f.delay(p, p.manager.after(time.Second))
		request := f.newRequest()
		f.addSessionChanges(request)
		if len(request.Topics) != 0 {
			t.Errorf("fetched topics: got %+v, want none", request.Topics)
		}
	})
}
