package sim

import (
	"time"

	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
)

// startTopicModels starts the clients that each check a topic of their own against an exact model.
// If automatic creation is disabled, they also create the plan's topics. In a plan that has none of
// them, a helper client does.
func (s *simulation) startTopicModels() {
	var otherTopics []string
	if s.scenario == nil && s.Plan.Value("auto.create.topics.enable") == "false" { // a scenario has its own topics
		otherTopics = s.Plan.Topics
	}
	for i := range s.Plan.Clients {
		for _, solo := range s.Plan.Clients[i].TopicOwners {
			checks := planinfo.ParseMillis(s.Plan.Value("log.retention.check.interval.ms"))
			if checks == 0 {
				checks = 5 * time.Minute
			}
			p := workload.TopicModelPlan{
				TopicOwner: solo, StopAt: instant(s.Plan.Virtual), ClocksAccurate: !nemesis.Has[*nemesis.ClockJump](s.Plan) && !s.Plan.HasClockMistake(), ProducerIDsExpire: planinfo.ProducerIDExpiration(s.Plan) < planinfo.Week, RetentionCheckInterval: checks,
				OtherTopics: otherTopics,
			}
			s.topicModels = append(s.topicModels, workload.StartTopicModel(s.Clients[i], p))
		}
	}
	if len(otherTopics) > 0 && len(s.topicModels) == 0 {
		workload.CreateDefaultTopics(s.machines.Helper(machine.TopicCreatorID, 13), otherTopics)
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
