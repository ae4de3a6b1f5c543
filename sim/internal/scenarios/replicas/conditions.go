package replicas

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// conditionsSetup has the brokers 2 and 3 in one rack, and broker 4 in another.
func conditionsSetup(*scenario.Draws) scenario.Setup {
	racks := make(map[int32][]plan.Setting)
	for id := int32(2); id <= 4; id++ {
		racks[id] = []plan.Setting{{Name: "broker.rack", Value: fmt.Sprint("rack-", id/4)}}
	}
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true, NodeSettings: racks}
}

// playConditions causes and ends the conditions that "barnabas cluster status" gets from the brokers.
func playConditions(r *scenario.Run) {
	const topic, group = "orders", "billing"
	commit := func(offset int64) {
		r.Step("commit the offset %d", offset)
		request := protocoltest.OffsetCommit(group, topic, protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: -1})
		request.GenerationIdOrMemberEpoch = -1
		r.Expect(scenario.CallCoordinator[*protocol.OffsetCommitResponse](r, scenario.GroupCoordinator, group, request, 9))
	}
	r.MakeTopicOn(topic, [][]int32{{2, 4}})
	_, end := writeNamed(r, topic, "order", r.Between(3, 6))
	awaitConditions(r)
	commit(1)
	awaitConditions(r, "group-stalled")
	ops.DeleteRecords(r, topic, 0, 2)
	awaitConditions(r, "group-stalled", "records-expired")
	commit(end + int64(r.Between(1, 3)))
	awaitConditions(r, "offset-beyond-end")
	commit(end)
	awaitConditions(r)

	r.Step("move both replicas to one rack")
	r.BeginReassignment(topic, 0, []int32{2, 3})
	r.Calm()
	awaitConditions(r, "rack-diversity")

	r.Step("move a replica to a broker that is down")
	r.Kill(4)
	r.Settle()
	r.BeginReassignment(topic, 0, []int32{2, 4})
	first := awaitConditions(r, "reassignment-stalled")[0]
	stall := time.Duration(r.Between(1, 3)) * time.Second
	r.Sleep(stall)
	if grown := awaitConditions(r, "reassignment-stalled")[0].DurationMs - first.DurationMs; grown < stall.Milliseconds() {
		r.Wrong("after %v, the stall has lasted %d ms longer", stall, grown)
	}
	r.Start(4)
	r.Calm()
	awaitConditions(r)
}

// awaitConditions waits until the brokers report exactly the named conditions. names must be sorted.
func awaitConditions(r *scenario.Run, names ...string) (rows []protocol.DescribeLogDirsCondition) {
	request := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}, IncludeConditions: true}
	r.Within(scenario.RecoveryTimeout, func() string {
		var got []string
		rows = nil
		for _, id := range r.Serving() {
			response := scenario.Call[*protocol.DescribeLogDirsResponse](r.To(id), request, scenario.Latest)
			r.Expect(response)
			for _, row := range response.Results[0].Conditions {
				if row.Name != "rejections" { // every change of a leader causes a few
					rows, got = append(rows, row), append(got, row.Name)
				}
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, names) {
			return fmt.Sprintf("conditions: got %v, want %v", rows, names)
		}
		return ""
	})
	return rows
}
