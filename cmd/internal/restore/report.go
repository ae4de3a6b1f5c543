package restore

import (
	"fmt"
	"maps"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/restore"
)

// report is the output of "barnabas restore".
type report struct {
	topics  []topicView
	summary summaryView
}

type topicView struct {
	Topic      string            `json:"topic"`
	ID         string            `json:"id"`
	Configs    map[string]string `json:"settings"`
	Partitions []partitionView   `json:"partitions"`
}

type partitionView struct {
	Partition   int32 `json:"partition"`
	Start       int64 `json:"start"`
	End         int64 `json:"end"` // the tiered end, which the markers of open transactions follow
	RemoteBytes int64 `json:"remote_bytes"`
	Expired     int64 `json:"expired_offsets"` // what retention deletes once the recovery is confirmed
	Committed   int   `json:"committed_open_transactions"`
	Aborted     int   `json:"aborted_open_transactions"`
}

type summaryView struct {
	ClusterID    string        `json:"cluster_id"`
	DataDir      string        `json:"data"`
	IsDryRun     bool          `json:"dry_run"`
	LeftOut      []leftOutView `json:"left_out"`
	Problems     []string      `json:"problems"`
	Ignored      []string      `json:"ignored_objects"`
	StartCommand string        `json:"start_command"`
	IsVerified   bool          `json:"verified"`
	Schemas      *schemasView  `json:"schemas,omitempty"`
}

type leftOutView struct {
	Topic  string `json:"topic"`
	ID     string `json:"id"`
	Reason string `json:"reason"`
}

func newReport(plan *restore.Plan, settings *config.Settings, isDryRun bool, startCommand string) *report {
	r := &report{summary: summaryView{
		ClusterID: plan.ClusterID, DataDir: settings.DataDir(), IsDryRun: isDryRun, StartCommand: startCommand,
		LeftOut: []leftOutView{}, Problems: []string{}, Ignored: cli.NonNil(plan.Ignored),
	}}
	for _, topic := range plan.Topics {
		r.topics = append(r.topics, newTopicView(topic, settings))
	}
	for _, d := range plan.Deleted {
		r.summary.LeftOut = append(r.summary.LeftOut, leftOutView{d.Name, d.ID.String(), d.Reason})
	}
	for _, problem := range plan.Problems {
		r.summary.Problems = append(r.summary.Problems, describeProblem(problem))
	}
	return r
}

func describeProblem(p restore.Problem) string {
	switch {
	case p.Workaround == "":
		return p.Err.Error()
	case p.IsConflict:
		return fmt.Sprintf("%v; --one-history %s", p.Err, p.Workaround)
	}
	return fmt.Sprintf("%v; --partial %s", p.Err, p.Workaround)
}

func newTopicView(topic *restore.Topic, settings *config.Settings) topicView {
	view := topicView{Topic: topic.Name, ID: topic.ID.String(), Configs: maps.Collect(topic.Configs.All)}
	now, effective := env.Timestamp(time.Now().UnixMilli()), settings.OfTopic(topic.Configs.Get)
	for _, p := range topic.Partitions {
		row := partitionView{Partition: p.Index, Start: int64(p.Start), End: int64(p.End), RemoteBytes: p.Bytes, Expired: p.Expired(now, effective)}
		for _, open := range p.Open {
			if open.IsCommitted {
				row.Committed++
			} else {
				row.Aborted++
			}
		}
		view.Partitions = append(view.Partitions, row)
	}
	return view
}

func (v *topicView) sum(value func(partitionView) int64) (sum int64) {
	for _, p := range v.Partitions {
		sum += value(p)
	}
	return sum
}

func (r *report) format(asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for i := range r.topics {
			cli.WriteJSON(&b, r.topics[i])
		}
		cli.WriteJSON(&b, r.summary)
		return b.String()
	}
	s, verb := &r.summary, "restored"
	if s.IsDryRun {
		verb = "dry run: would restore"
	}
	fmt.Fprintf(&b, "%s %s of cluster %s in %s\n\n", verb, cli.Pluralize(len(r.topics), "topic"), cli.SafeName(s.ClusterID), s.DataDir)
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tID\tPARTITIONS\tOFFSETS\tREMOTE-BYTES")
	for _, t := range r.topics {
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%d\n", t.Topic, t.ID, len(t.Partitions),
			t.sum(func(p partitionView) int64 { return p.End - p.Start }), t.sum(func(p partitionView) int64 { return p.RemoteBytes }))
	}
	_ = table.Flush()
	r.writeWarnings(&b)
	if s.Schemas != nil {
		b.WriteString(s.Schemas.advice())
	}
	b.WriteString(limitations)
	if !s.IsDryRun {
		fmt.Fprintf(&b, "Then start the broker:\n\n  %s\n", s.StartCommand)
	}
	return b.String()
}

const limitations = `
Not restored: records that were not uploaded, compacted and other topics without tiered storage,
group offsets, users, ACLs, quotas and broker configs. Topics and records that were deleted shortly
before the loss may be back. Configs may be outdated, so retention waits until you have checked them
and run barnabas cluster confirm-recovery.

The store stays read-only. Add --take-over-store once the old cluster is gone for good.
`

func (r *report) writeWarnings(b *strings.Builder) {
	var lines []string
	for _, t := range r.topics {
		if n := t.sum(func(p partitionView) int64 { return p.Expired }); n > 0 {
			lines = append(lines, fmt.Sprintf("WARNING: %s: retention deletes %s once the recovery is confirmed; "+
				"to keep everything, restore with --no-retention", t.Topic, cli.Pluralize(int(n), "offset")))
		}
		if n := t.sum(func(p partitionView) int64 { return int64(p.Committed) }); n > 0 {
			lines = append(lines, fmt.Sprintf("%s: %s ended after the last upload and may be incomplete",
				t.Topic, cli.Pluralize(int(n), "committed transaction")))
		}
	}
	for _, t := range r.summary.LeftOut {
		lines = append(lines, fmt.Sprintf("left out: %s with ID %s: %s", t.Topic, t.ID, t.Reason))
	}
	if n := len(r.summary.Problems); n > 0 {
		lines = append(lines, fmt.Sprintf("WARNING: the restore is partial because of %s, listed on stderr", cli.Pluralize(n, "problem")))
	}
	if !r.summary.IsVerified {
		lines = append(lines, "WARNING: the objects were not verified, so some may be corrupt")
	}
	if names := r.summary.Ignored; len(names) > 0 {
		lines = append(lines, fmt.Sprintf("ignored %s that no broker has written, such as %s", cli.Pluralize(len(names), "object"), cli.SafeName(names[0])))
	}
	if len(lines) > 0 {
		fmt.Fprintf(b, "\n%s\n", strings.Join(lines, "\n"))
	}
}
