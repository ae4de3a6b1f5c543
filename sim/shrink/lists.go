package shrink

import (
	"slices"

	"barnabas/sim/plan"
)

// removeIndexed removes the elements for which out returns true. Indexes start at *at, which it
// advances.
func removeIndexed[T any](list []T, at *int, out func(i int) bool) []T {
	return slices.DeleteFunc(list, func(T) bool {
		*at++
		return out(*at - 1)
	})
}

// singleList returns the elementList for one slice of a plan.
func singleList[T any](list func(p *plan.Plan) *[]T) elementList {
	return elementList{
		count: func(p *plan.Plan) int { return len(*list(p)) },
		remove: func(p *plan.Plan, out func(int) bool) {
			at, l := 0, list(p)
			*l = removeIndexed(*l, &at, out)
		},
	}
}

// multiList returns an elementList that spans several slices, in the order that visit yields them.
func multiList(visit func(p *plan.Plan, each func(length int, keep func(at *int, out func(int) bool)))) elementList {
	return elementList{
		count: func(p *plan.Plan) (n int) {
			visit(p, func(length int, _ func(*int, func(int) bool)) { n += length })
			return n
		},
		remove: func(p *plan.Plan, out func(int) bool) {
			at := 0
			visit(p, func(_ int, keep func(*int, func(int) bool)) { keep(&at, out) })
		},
	}
}

// visitList yields one slice to the callback of a multiList.
func visitList[T any](list *[]T, each func(int, func(*int, func(int) bool))) {
	each(len(*list), func(at *int, out func(int) bool) { *list = removeIndexed(*list, at, out) })
}

// The lists from which elements can be removed.
var (
	clients       = singleList(func(p *plan.Plan) *[]plan.Client { return &p.Clients })
	faults        = singleList(func(p *plan.Plan) *[]plan.Fault { return &p.Faults })
	buggifyPoints = singleList(func(p *plan.Plan) *[]string { return &p.Chances })
	limits        = singleList(func(p *plan.Plan) *[]plan.Limit { return &p.Limits })

	// A short session timeout goes with its heartbeat interval. With the default interval, it would
	// fence healthy brokers.
	configs = elementList{
		count: func(p *plan.Plan) int { return len(p.Settings) },
		remove: func(p *plan.Plan, out func(int) bool) {
			const interval, timeout = "broker.heartbeat.interval.ms", "broker.session.timeout.ms"
			hadInterval := p.Value(interval) != ""
			if p.Settings = removeIndexed(p.Settings, new(int), out); hadInterval && p.Value(interval) == "" {
				p.Settings = slices.DeleteFunc(p.Settings, func(s plan.Setting) bool { return s.Name == timeout })
			}
		},
	}

	scenarios = singleList(func(p *plan.Plan) *[]plan.Scenario { return &p.Scenarios })

	rounds = singleList(func(p *plan.Plan) *[]plan.Round { return &p.Rounds })

	disasters = singleList(func(p *plan.Plan) *[]uint64 { return &p.Disasters })

	workloads = singleList(func(p *plan.Plan) *[]plan.Workload { return &p.Workloads })

	// scripts are the clients' actors, each as a whole.
	scripts = multiList(func(p *plan.Plan, each func(int, func(*int, func(int) bool))) {
		for i := range p.Clients {
			c := &p.Clients[i]
			visitList(&c.Producers, each)
			visitList(&c.Consumers, each)
			visitList(&c.Churns, each)
			visitList(&c.Deletions, each)
			visitList(&c.Members, each)
			visitList(&c.Crashes, each)
			visitList(&c.Inquiries, each)
			visitList(&c.TopicOwners, each)
			visitList(&c.TopicAdmins, each)
			visitList(&c.ACLUsers, each)
			visitList(&c.Transactors, each)
			visitList(&c.ShareConsumers, each)
			visitList(&c.SASLUsers, each)
			visitList(&c.Administrators, each)
		}
	})
	sends = multiList(func(p *plan.Plan, each func(int, func(*int, func(int) bool))) {
		for i := range p.Clients {
			c := &p.Clients[i]
			for k := range c.Producers {
				visitList(&c.Producers[k].Sends, each)
			}
			for k := range c.Churns {
				visitList(&c.Churns[k].Producer.Sends, each)
			}
		}
	})
	// actions are the clients' operations other than producing and consuming: record and topic
	// deletions, topic configs, member actions and admin requests.
	actions = multiList(func(p *plan.Plan, each func(int, func(*int, func(int) bool))) {
		for i := range p.Clients {
			c := &p.Clients[i]
			for k := range c.Deletions {
				visitList(&c.Deletions[k].Requests, each)
			}
			for k := range c.Inquiries {
				visitList(&c.Inquiries[k].Requests, each)
			}
			for k := range c.TopicOwners {
				visitList(&c.TopicOwners[k].Steps, each)
			}
			for k := range c.TopicAdmins {
				visitList(&c.TopicAdmins[k].Requests, each)
			}
			for k := range c.ACLUsers {
				visitList(&c.ACLUsers[k].Actions, each)
			}
			for k := range c.Transactors {
				visitList(&c.Transactors[k].Transactions, each)
			}
			for k := range c.ShareConsumers {
				visitList(&c.ShareConsumers[k].Actions, each)
			}
			for k := range c.SASLUsers {
				visitList(&c.SASLUsers[k].Actions, each)
			}
			for k := range c.Administrators {
				visitList(&c.Administrators[k].Jobs, each)
			}
			for k := range c.Churns {
				visitList(&c.Churns[k].Deletes, each)
				visitList(&c.Churns[k].Settings, each)
				visitList(&c.Churns[k].Incarnations, each)
			}
			for k := range c.Members {
				visitList(&c.Members[k].Faults, each)
			}
		}
	})
	// unusedTopicList holds the topics that no client uses. One topic always remains.
	unusedTopicList = elementList{
		count: func(p *plan.Plan) int { return len(unusedTopics(p)) },
		remove: func(p *plan.Plan, out func(int) bool) {
			idle, at := unusedTopics(p), 0
			gone := removeIndexed(slices.Clone(idle), &at, func(i int) bool { return !out(i) })
			p.Topics = slices.DeleteFunc(p.Topics, func(t string) bool { return slices.Contains(gone, t) })
		},
	}
)

// unusedTopics returns the topics that no client uses. One topic always counts as used.
func unusedTopics(p *plan.Plan) (idle []string) {
	used := make(map[string]bool)
	for i := range p.Clients {
		c := &p.Clients[i]
		for k := range c.Producers {
			used[c.Producers[k].Topic] = true
		}
		for k := range c.Consumers {
			used[c.Consumers[k].Topic] = true
		}
		for k := range c.Deletions {
			used[c.Deletions[k].Topic] = true
		}
		for k := range c.Members {
			used[c.Members[k].Topic] = true
		}
		for k := range c.Inquiries {
			used[c.Inquiries[k].Topic] = true
		}
	}
	for _, t := range p.Topics {
		if !used[t] {
			idle = append(idle, t)
		}
	}
	if len(idle) == len(p.Topics) {
		idle = idle[1:]
	}
	return idle
}
