package viewer

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/plan"
)

// Limits of a plan from a link. The simulator's event budget bounds the
// work of a plan within them.
const (
	maxPlanBytes   = 64 << 10
	maxVirtual     = time.Minute
	maxNodes       = 9
	maxClients     = 16
	maxTopics      = 8
	maxPartitions  = 50 // of a topic
	maxFaults      = 100
	maxOperations  = 5000
	maxRecordBytes = 16 << 20 // of all sends
	maxConfigBytes = 16 << 20
	maxScenarios   = 1
	maxDisasters   = 4
	maxRounds      = 12
	maxCaptions    = 50
	maxAddedFaults = 16
)

// recordOverhead is about the size of a record with an empty value.
const recordOverhead = 32

// parseUntrusted parses a plan that a stranger may have written.
func parseUntrusted(text string) (*plan.Plan, error) {
	var exceeded error
	limit := func(what string, got, most int) {
		if got > most && exceeded == nil {
			exceeded = fmt.Errorf("the plan is too large for a link: %s: got %d, want at most %d; "+
				"paste it into Edit plan, or open its file with barnabas sim view", what, got, most)
		}
	}
	limit("bytes", len(text), maxPlanBytes)
	if exceeded != nil {
		return nil, exceeded
	}
	p, err := plan.Parse(text)
	if err != nil {
		return nil, err
	}
	limit("virtual seconds", int((p.Virtual+time.Second-1)/time.Second), int(maxVirtual/time.Second))
	limit("nodes", p.Brokers(), maxNodes)
	limit("clients", len(p.Clients)+len(p.Workloads), maxClients)
	limit("faults", len(p.Faults), maxFaults)
	limit("operations", p.Operations(), maxOperations)
	limit("scenarios", len(p.Scenarios), maxScenarios)
	limit("disasters", len(p.Disasters), maxDisasters)
	limit("rounds", len(p.Rounds), maxRounds)
	if l := p.Load; l != nil {
		limit("clients", l.Producers+l.Groups, maxClients)
		if l.Members != nil {
			limit("clients", l.Producers+l.Groups*l.Members.Count, maxClients)
		}
		limit("faults", len(p.Faults)+len(l.Faults), maxFaults)
		limit("batches", l.Batches, maxOperations)
		limit("bytes of records", l.Batches*l.Records*(l.RecordBytes+recordOverhead), maxRecordBytes)
	}

	topics, recordBytes := len(p.Topics), 0
	addSends := func(producer *plan.Producer) {
		for _, send := range producer.Sends {
			recordBytes += int(send.Records * (send.Bytes + recordOverhead))
			limit("bytes of records", recordBytes, maxRecordBytes)
		}
	}
	for _, c := range p.Clients {
		for i := range c.Producers {
			addSends(&c.Producers[i])
		}
		for _, churn := range c.Churns {
			topics++
			addSends(&churn.Producer)
			for _, life := range churn.Incarnations {
				limit("partitions", int(life.Partitions), maxPartitions)
			}
		}
	}
	limit("topics", topics, maxTopics)
	for _, s := range p.Settings {
		value, _ := strconv.Atoi(strings.TrimSpace(s.Value)) // sim.Check rejects malformed numbers
		switch {
		case strings.HasSuffix(s.Name, ".partitions"):
			limit(s.Name, value, maxPartitions)
		case strings.HasSuffix(s.Name, ".bytes") || strings.HasSuffix(s.Name, ".size"):
			limit(s.Name, value, maxConfigBytes)
		}
	}
	return p, exceeded
}
