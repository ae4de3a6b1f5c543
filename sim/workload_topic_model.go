package sim

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// startTopicModels starts the clients that each check a topic of their own against an exact model.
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

// pendingTopicModels triggers the final check of each topic model. It returns "" once all are done.
func (s *simulation) pendingTopicModels() string {
	for _, model := range s.topicModels {
		if !model.Done() {
			model.Finish()
			return model.Pending()
		}
	}
	return ""
}
