package sim

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// startSolos starts the clients that have a topic of their own.
func (w *world) startSolos() {
	for i := range w.plan.Clients {
		for _, solo := range w.plan.Clients[i].Solos {
			checks := planinfo.ParseMillis(w.plan.Value("log.retention.check.interval.ms"))
			if checks == 0 {
				checks = 5 * time.Minute
			}
			p := admin.TopicModelPlan{
				Solo: solo, StopAt: task.Instant(0).Add(w.plan.Virtual), ClocksAccurate: !w.plan.Has(plan.Clock, 0), ProducerIDsExpire: planinfo.ProducerIDExpiration(w.plan) < planinfo.Week, RetentionCheckInterval: checks,
			}
			if w.plan.Value("auto.create.topics.enable") == "false" {
				p.OtherTopics = w.plan.Topics
			}
			w.solos = append(w.solos, admin.StartTopicModel(w.clients[i], p))
		}
	}
}

// unfinishedSolos says which of them has not had its last look at everything yet, or nothing.
func (w *world) unfinishedSolos() string {
	for _, s := range w.solos {
		if !s.Done() {
			s.Finish()
			return s.Pending()
		}
	}
	return ""
}
