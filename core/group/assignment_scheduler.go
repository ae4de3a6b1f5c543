package group

import (
	"time"

	"barnabas/core/task"
)

// planner has the targets of a large group made apart from the loop, one after the other. The next one is not made before an interval since
// the last one is over, so that members that come together are assigned together.
type planner struct {
	isBusy bool
	last   task.Instant // when the last target was made
	next   alarm
}

// plan has begin called when the next target may be made. What begin returns is done apart from the loop, and then settle is called.
func (p *planner) plan(s *Groups, interval time.Duration, begin func() (solve func()), settle func()) {
	if p.isBusy {
		return
	}
	p.isBusy = true
	wait := interval - s.host.Now().Sub(p.last)
	p.next.set(s.host, max(wait, 0), func() {
		s.apart(begin(), func() {
			p.isBusy = false
			settle()
		})
	})
}
