package group

// assign makes a target for the present group epoch. A large group computes it in the background. An application whose topics are not all there has
// no tasks.
func (c *streams) assign() {
	if d := c.division(); c.targetEpoch == 0 || len(d.members)+len(d.tasks) <= c.settings().AtOnceMax {
		c.scheduler.assignNow(c.groups, c, d.job())
		return
	}
	c.scheduler.assignInBackground(c.groups, c)
}

func (c *streams) newAssignmentJob() assignmentJob[streamTask] { return c.division().job() }

func (c *streams) isUpToDate(job assignmentJob[streamTask]) bool {
	return job.epoch > c.targetEpoch && job.epoch == c.epoch
}

func (c *streams) hasTarget(member string, target taskSet) bool {
	m := c.members.At(member)
	return m.targetWritten && m.target.isSame(target)
}

func (c *streams) division() *division {
	d := &division{epoch: c.epoch, standbys: c.standbys}
	if l := c.arrange(); l.isReady() {
		for i := range l.subtopologies {
			for p := range l.subtopologies[i].tasks {
				d.tasks = append(d.tasks, spot{l.subtopologies[i].id, p})
				if l.subtopologies[i].isStateful {
					d.stateful = append(d.stateful, spot{l.subtopologies[i].id, p})
				}
			}
		}
	}
	first := make(map[string]int)
	for _, m := range c.members.All {
		at, known := first[m.process()]
		if !known {
			at = len(d.members)
			first[m.process()] = at
		}
		d.members = append(d.members, worker{id: m.id, process: at, before: m.target})
	}
	return d
}
