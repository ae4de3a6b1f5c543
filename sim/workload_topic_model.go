package sim

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// startTopicModels starts the clients that have a topic of their own.
func (s *simulation) startTopicModels() {
	for i := range s.plan.Clients {
		for _, solo := range s.plan.Clients[i].Solos {
			checks := planinfo.ParseMillis(s.plan.Value("log.retention.check.interval.ms"))
			if checks == 0 {
				checks = 5 * time.Minute
			}
			p := admin.TopicModelPlan{
				Solo: solo, StopAt: task.Instant(0).Add(s.plan.Virtual), ClocksAccurate: !s.plan.Has(plan.Clock, 0), ProducerIDsExpire: planinfo.ProducerIDExpiration(s.plan) < planinfo.Week, RetentionCheckInterval: checks,
			}
			if s.plan.Value("auto.create.topics.enable") == "false" {
				p.OtherTopics = s.plan.Topics
			}
			s.topicModels = append(s.topicModels, admin.StartTopicModel(s.clients[i], p))
		}
	}
}

// pendingTopicModels says which of them has not had its last look at everything yet, or nothing.
func (s *simulation) pendingTopicModels() string {
	for _, model := range s.topicModels {
		if !model.Done() {
			model.Finish()
			return model.Pending()
		}
	}
	return ""
}
