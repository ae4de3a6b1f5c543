package group

import "barnabas/core/task"

// assignmentJob is a snapshot of a group from which a target assignment is computed. It shares no
// mutable state with the group, so compute may run off the event loop.
type assignmentJob[T assignable[T]] struct {
	epoch   int32 // the group epoch of the snapshot
	members []string
	compute func() []sortedSet[T] // returns the target of each member, in the order of members
}

// assignableGroup is a consumer, share or streams group, as an assignmentScheduler sees it. Its
// methods are exported because staticcheck reports unexported ones as unused when they are called
// only through a generic interface.
type assignableGroup[T assignable[T]] interface {
	Timeouts() Timeouts
	IsCurrent() bool
	UpdateGroupEpoch(changed bool)
	NewAssignmentJob() assignmentJob[T]
	// IsUpToDate reports whether the group still needs the result of the job.
	IsUpToDate(job assignmentJob[T]) bool
	// HasTarget reports whether the log already holds this target for the member.
	HasTarget(member string, target sortedSet[T]) bool
	PutTarget(member string, target sortedSet[T])
	PutAssignmentEpoch(epoch int32)
}

// assignmentScheduler computes and stores the target assignments of one group.
type assignmentScheduler[T assignable[T]] struct {
	isBusy       bool // a background computation is scheduled or running
	lastAssigned task.Instant
	timer        timer
	// inlineWork sums the sizes of the assignments on the event loop since inlineSince.
	inlineWork  int
	inlineSince task.Instant
}

// inlineWorkFactor is how many assignments of the largest inline size a group may compute on the event
// loop per assignment interval.
const inlineWorkFactor = 16

// reserveInline reports whether to compute an assignment of this size on the event loop, and counts it
// if so. Without the limit per interval, members that join together would take quadratic time.
func (p *assignmentScheduler[T]) reserveInline(s *Groups, g assignableGroup[T], size, maxSize int) bool {
	if now := s.host.Now(); now.Sub(p.inlineSince) >= g.Timeouts().AssignmentInterval {
		p.inlineWork, p.inlineSince = 0, now
	}
	if size > maxSize || p.inlineWork+size > inlineWorkFactor*maxSize {
		return false
	}
	p.inlineWork += size
	return true
}

// assignNow computes and stores a target within the current decision.
func (p *assignmentScheduler[T]) assignNow(s *Groups, g assignableGroup[T], job assignmentJob[T]) {
	p.store(s, g, job, job.compute())
}

// assignInBackground computes the target of a large group off the event loop, and stores it in a
// decision of its own. Only one computation runs at a time. It starts no sooner than the assignment
// interval after the previous target, so that members that join together are assigned together.
func (p *assignmentScheduler[T]) assignInBackground(s *Groups, g assignableGroup[T]) {
	if p.isBusy {
		return
	}
	p.isBusy = true
	wait := g.Timeouts().AssignmentInterval - s.host.Now().Sub(p.lastAssigned)
	p.timer.set(s.host, max(wait, 0), func() {
		job := g.NewAssignmentJob()
		var targets []sortedSet[T]
		finish := func() {
			p.isBusy = false
			switch {
			case !g.IsCurrent():
			case g.IsUpToDate(job):
				p.store(s, g, job, targets)
			default:
				g.UpdateGroupEpoch(false) // members or topics changed during the computation
			}
		}
		s.options.Work.Do(func(int) { targets = job.compute() }).Then(func(task.Done, error) {
			s.host.At(s.host.Now(), finish)
		})
	})
}

// store writes the target of each member whose target changed, and then the assignment epoch.
func (p *assignmentScheduler[T]) store(s *Groups, g assignableGroup[T], job assignmentJob[T], targets []sortedSet[T]) {
	p.lastAssigned = s.host.Now()
	for i, member := range job.members {
		if !g.HasTarget(member, targets[i]) {
			g.PutTarget(member, targets[i])
		}
	}
	g.PutAssignmentEpoch(job.epoch)
}
