package doctor

import (
	"strings"

	"barnabas/cmd/internal/cli"
)

// recoveryPlanView is the JSON form of a recoveryPlan.
type recoveryPlanView struct {
	Voter     int32          `json:"voter"`
	Source    int32          `json:"source"` // the node whose metadata is kept
	End       int64          `json:"end"`
	Survivors []survivorView `json:"nodes"`
	Losses    []string       `json:"losses"`
	Warnings  []string       `json:"warnings"`
}

type survivorView struct {
	Node      int32  `json:"node"`
	Epoch     int32  `json:"epoch"`
	End       int64  `json:"end"`
	Committed int64  `json:"committed"`
	Topics    int    `json:"topics"`
	Directory string `json:"directory"`
}

func (plan *recoveryPlan) view() recoveryPlanView {
	v := recoveryPlanView{
		Voter: plan.nodeID, Source: plan.Source.NodeID, End: int64(plan.Source.Image.End),
		Losses: cli.NonNil(plan.losses()), Warnings: []string{},
	}
	for i, s := range plan.Survivors {
		v.Survivors = append(v.Survivors, survivorView{
			s.NodeID, int32(s.LastEpoch), int64(s.End), int64(s.Committed), s.Image.Topics.Len(), plan.dirs[i],
		})
	}
	for _, line := range plan.warnings() {
		v.Warnings = append(v.Warnings, strings.TrimPrefix(line, "warning: "))
	}
	return v
}
