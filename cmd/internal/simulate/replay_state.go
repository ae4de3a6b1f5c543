package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// runAndDescribe runs the plan, and formats its cluster's state at the instant.
func runAndDescribe(loaded *plan.Plan, o sim.Options, at time.Duration, asJSON bool) (*seedOutcome, string, error) {
	var recording *sim.Recording
	out := runRecovering(loaded.Seed, func() (result sim.Result) {
		recording, result = sim.Record(loaded, o, at, at)
		return result
	})
	if recording == nil {
		return out, "", errors.New("no cluster has run")
	}
	state, err := recording.At(at)
	if err != nil {
		return out, "", err
	}
	var text strings.Builder
	if asJSON {
		cli.WriteJSON(&text, state)
	} else {
		writeState(&text, &state)
	}
	return out, text.String(), nil
}

func writeState(text *strings.Builder, s *sim.ClusterState) {
	fmt.Fprintf(text, "State at %v", s.At)
	if s.Scenario != "" {
		text.WriteString(" of scenario " + s.Scenario)
	}
	text.WriteString("\n\n")

	t := stateTable{text: text}
	for _, n := range s.Nodes {
		roles := strings.TrimPrefix(wordIf(n.IsBroker, ",broker")+wordIf(n.IsVoter, ",voter"), ",")
		t.add(n.ID, roles, n.Status+wordIf(n.IsFenced, ",fenced"), n.QuorumLeader, n.QuorumEpoch, n.MetadataCommitted, n.MetadataEnd)
	}
	t.flush("NODE ROLES STATUS CONTROLLER QUORUM-EPOCH METADATA-COMMITTED METADATA-END")
	for _, f := range s.Faults {
		t.add(f.Text)
	}
	t.flush("FAULT")
	for _, p := range s.Partitions {
		t.add(p.Name, "", "metadata", p.Leader, p.LeaderEpoch, cli.JoinIDs(p.ISR), "", "", "", "",
			wordIf(len(p.ELR) > 0, "ELR "+cli.JoinIDs(p.ELR)))
		for _, r := range p.Replicas {
			notes := wordIf(len(r.Epochs) > 0, "; epoch@offset")
			for _, e := range r.Epochs {
				notes += fmt.Sprintf(" %s@%d", cli.NumberOr(int64(e.Epoch), "?"), e.Offset)
			}
			notes += wordIf(r.LocalStart > r.LogStart, fmt.Sprint("; local from ", r.LocalStart))
			notes += wordIf(r.SyncedEnd < r.DurableEnd || r.DurableEnd < 0 && r.SyncedEnd < r.LogEnd,
				fmt.Sprint("; not synced from ", r.SyncedEnd))
			for _, corrupt := range r.Corrupt {
				notes += fmt.Sprintf("; corrupt from %d to %d", corrupt[0], corrupt[1]-1)
			}
			notes += wordIf(r.Problem != "", "; "+r.Problem)
			t.add(p.Name, r.Broker, r.Role, r.Leader, r.LeaderEpoch, cli.JoinIDs(r.ISR),
				r.LogStart, r.HighWatermark, r.DurableEnd, r.LogEnd, strings.TrimPrefix(notes, "; "))
		}
	}
	t.flush("PARTITION BROKER ROLE LEADER EPOCH ISR START HIGH DURABLE END NOTES")
	for _, m := range s.Members {
		t.add(m.Group, m.Client, m.Generation, strings.Join(m.Partitions, ","))
	}
	t.flush("GROUP MEMBER GENERATION OWNS")
	for _, open := range s.Transactions {
		t.add(open.ID, open.ProducerID, open.Partition, open.FirstOffset)
	}
	t.flush("OPEN-TRANSACTION PRODUCER PARTITION FIRST-OFFSET")
	for _, d := range s.Disagreements {
		t.add(cmp.Or(d.Partition, "quorum") + ": " + d.Text)
	}
	t.flush("DISAGREEMENT")
}

func wordIf(holds bool, word string) string {
	if holds {
		return word
	}
	return ""
}

// stateTable writes a series of tables, and omits those without rows.
type stateTable struct {
	text *strings.Builder
	rows []string
}

// add adds a row, in which "" and -1 become a dash.
func (t *stateTable) add(values ...any) {
	cells := make([]string, len(values))
	for i, value := range values {
		cells[i] = cli.EscapeControls(fmt.Sprint(value))
		if cells[i] == "" || cells[i] == "-1" {
			cells[i] = "-"
		}
	}
	t.rows = append(t.rows, strings.Join(cells, "\t"))
}

func (t *stateTable) flush(columns string) {
	if len(t.rows) == 0 {
		return
	}
	w := tabwriter.NewWriter(t.text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%s\n%s\n\n", strings.ReplaceAll(columns, " ", "\t"), strings.Join(t.rows, "\n"))
	_ = w.Flush() // a strings.Builder does not fail
	t.rows = nil
}
