package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
)

// copyView is the output of "topic copy".
type copyView struct {
	Source       string   `json:"source"`
	Target       string   `json:"target"`
	IsDryRun     bool     `json:"dry_run"`
	WasComplete  bool     `json:"already_copied"`
	Began        string   `json:"began"`
	Records      int64    `json:"records"` // of all runs, or what a dry run would still copy
	IsCreated    bool     `json:"created"`
	Partitions   int      `json:"partitions"`
	Partitioner  string   `json:"partitioner"`
	Group        string   `json:"group"`
	NewerOffsets int64    `json:"newer_offsets"`
	Lost         []string `json:"lost"`
}

func (r *replay) result() copyView {
	v := copyView{
		Source: r.source.name, Target: r.target.name, IsDryRun: r.isDryRun, WasComplete: r.wasComplete,
		Began: formatMillis(r.state.began), Records: r.state.records, IsCreated: r.hasCreated, Partitions: len(r.state.bounds),
		Partitioner: r.state.partitioner, Group: r.lease.group, NewerOffsets: r.newerOffsets, Lost: cli.NonNil(r.lost.describe(r.source.name)),
	}
	if r.isDryRun && !r.wasComplete {
		v.Records = r.checked.records
	}
	return v
}

func (v copyView) format(asJSON bool) string {
	var b strings.Builder
	target := v.Target
	if v.IsCreated {
		target = "the new topic " + target
	}
	what := fmt.Sprintf("%s from %s to %s", cli.Pluralize(int(v.Records), "record"), v.Source, target)
	switch {
	case asJSON:
		cli.WriteJSON(&b, v)
		return b.String()
	case v.WasComplete:
		return fmt.Sprintf("already copied %s at %s; to copy the range again, add --id with a new name\n", what, v.Began)
	case v.IsDryRun:
		fmt.Fprintf(&b, "dry run: would copy %s\n", what)
	default:
		fmt.Fprintf(&b, "copied %s\n", what)
	}
	if v.Partitions > 1 {
		fmt.Fprintf(&b, "partitioner: %s, for %d partitions\n", v.Partitioner, v.Partitions)
	}
	for _, lost := range v.Lost {
		fmt.Fprintf(&b, "lost: %s\n", lost)
	}
	return b.String()
}

// explain adds to an error whether records may have been copied, and what to do.
func (r *replay) explain(err error) error {
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted")
	}
	if !r.isStored || r.wasComplete || r.isDryRun || errors.Is(err, errSuperseded) {
		return err
	}
	return fmt.Errorf("%w\nthe copy to topic %s is unfinished; repeat the command to continue", err, r.target.name)
}
