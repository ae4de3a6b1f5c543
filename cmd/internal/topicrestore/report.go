package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
)

// resultView is the output of the command.
type resultView struct {
	Topic             string   `json:"topic"`
	Source            string   `json:"source"`
	Point             string   `json:"point"`
	IsDryRun          bool     `json:"dry_run"`
	WasComplete       bool     `json:"already_restored"`
	Partitions        int      `json:"partitions"`
	Records           int64    `json:"records"`
	Uncommitted       int64    `json:"uncommitted_records"`
	LateOffsets       int64    `json:"offsets_after_until"`
	EarlyRecords      int64    `json:"earlier_records_left_out"`
	Gaps              []string `json:"gaps"`
	Groups            []string `json:"groups"`
	Damaged           []string `json:"damaged"`
	SuspendsRetention bool     `json:"retention_suspended"`
}

func (j *job) result() resultView {
	p := &j.plan
	v := resultView{
		Topic: j.target.name, Source: p.topic, Point: p.point, IsDryRun: j.isDryRun, WasComplete: j.wasComplete,
		Partitions: len(p.logs), Records: p.total().records, Groups: cli.NonNil(p.positions.names()), Damaged: cli.NonNil(p.lost),
		SuspendsRetention: len(j.suspended) > 0, EarlyRecords: p.earlyRecords, Gaps: cli.NonNil(p.gaps),
	}
	for i, s := range p.selections {
		v.Uncommitted, v.LateOffsets = v.Uncommitted+s.uncommitted, v.LateOffsets+p.logs[i].end-s.end
	}
	return v
}

func (v resultView) format(asJSON bool) string {
	var b strings.Builder
	what := fmt.Sprintf("%s in %s from restore point %s",
		cli.Pluralize(int(v.Records), "record"), cli.Pluralize(v.Partitions, "partition"), cli.SafeName(v.Point))
	switch {
	case asJSON:
		cli.WriteJSON(&b, v)
		return b.String()
	case v.WasComplete:
		return fmt.Sprintf("topic %s was already restored, with %s\n", v.Topic, what)
	case v.IsDryRun:
		fmt.Fprintf(&b, "dry run: would restore topic %s with %s\n", v.Topic, what)
	default:
		fmt.Fprintf(&b, "restored topic %s with %s\n", v.Topic, what)
	}
	if len(v.Groups) > 0 {
		fmt.Fprintf(&b, "group offsets: %s\n", cli.SafeNames(v.Groups))
	}
	if v.Uncommitted > 0 {
		fmt.Fprintf(&b, "left out: %s of aborted or open transactions\n", cli.Pluralize(int(v.Uncommitted), "record"))
	}
	if v.LateOffsets > 0 {
		fmt.Fprintf(&b, "left out: %s from --until on\n", cli.Pluralize(int(v.LateOffsets), "offset"))
	}
	if v.EarlyRecords > 0 {
		fmt.Fprintf(&b, "among them: %s with an earlier timestamp\n", cli.Pluralize(int(v.EarlyRecords), "record"))
	}
	for _, lost := range v.Damaged {
		fmt.Fprintf(&b, "lost: %s\n", cli.EscapeControls(lost))
	}
	return b.String()
}

// warnOfRemoval names the configs that would remove restored records, and says how to end a suspension.
func (j *job) warnOfRemoval() {
	verb := "is"
	if j.isDryRun {
		verb = "would be"
	}
	for _, name := range j.suspended {
		change := "--unset " + name
		if value, isSet := j.finalConfigs()[name]; isSet {
			change = "--set " + name + "=" + cli.ShellQuoteIfNeeded(value)
		}
		j.program.Logf("warning: %s %s -1, because retention would delete restored records at once. When they may expire, run:\n"+
			"  %s topic alter %s %s", name, verb, j.program.Invocation, j.target.name, change)
	}
}

// explain adds to an error in which state it leaves the topic, and what to do.
func (j *job) explain(err error) error {
	if errors.Is(err, context.Canceled) {
		err = errors.New("interrupted")
	}
	switch {
	case !j.hasClaimed || j.isDryRun || errors.Is(err, errSuperseded):
		return err
	case errors.Is(err, errOtherRecords):
		return fmt.Errorf("%w\nthe restore cannot finish: stop the producers and delete topic %s, or restore under another name with --as",
			err, j.target.name)
	}
	return fmt.Errorf("%w\nthe restore of topic %s is unfinished; repeat the command to continue", err, j.target.name)
}
