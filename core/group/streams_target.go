package group

// computeTarget computes the target assignment for the current group epoch, in the background if
// the group is large. While topics are missing, the assignment is empty.
func (c *streamsGroup) computeTarget() {
	d := c.newTaskInput()
	isInline := c.scheduler.reserveInline(c.groups, c, len(d.members)+len(d.tasks), c.config().MaxInlineAssignment)
	if c.assignmentEpoch == 0 || isInline {
		c.scheduler.assignNow(c.groups, c, d.job())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *streamsGroup) NewAssignmentJob() assignmentJob[assignedTask] { return c.newTaskInput().job() }

func (c *streamsGroup) IsUpToDate(job assignmentJob[assignedTask]) bool {
	return job.epoch > c.assignmentEpoch && job.epoch == c.epoch
}

func (c *streamsGroup) HasTarget(member string, target taskSet) bool {
	m := c.members.At(member)
	return m.hasTargetRecord && m.target.equal(target)
}

func (c *streamsGroup) newTaskInput() *taskInput {
	d := &taskInput{epoch: c.epoch, standbys: c.standbyReplicas}
	if l := c.configureTopology(); l.isReady() {
		for i := range l.subtopologies {
			for p := range l.subtopologies[i].numTasks {
				d.tasks = append(d.tasks, taskID{l.subtopologies[i].id, p})
				if l.subtopologies[i].isStateful {
					d.stateful = append(d.stateful, taskID{l.subtopologies[i].id, p})
				}
			}
		}
	}
	first := make(map[string]int)
	for _, m := range c.members.All {
		at, known := first[m.processID()]
		if !known {
			at = len(d.members)
			first[m.processID()] = at
		}
		d.members = append(d.members, taskMemberInput{id: m.id, process: at, previous: m.target})
	}
	return d
}
