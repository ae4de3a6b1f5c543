package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
)

const pruneHelp = `Deletes restore points, and the records that no other one needs. With both --keep and --older-than,
a restore point stays if either keeps it. Only --point deletes the newest one.

The command verifies the records that the remaining restore points add, and never deletes the last
intact one. A versioned bucket keeps what is deleted, so the command fails there unless you add
--allow-versions.

It is safe beside a running backup. A restore fails if its restore point is pruned meanwhile.
`

// pruning holds the flags of "barnabas backup prune".
type pruning struct {
	keep        int
	olderThan   time.Duration
	point       string
	dryRun, yes bool

	allowsNone, allowsVersions bool
}

type prunedView struct {
	Points     []string `json:"points"`
	FreedBytes int64    `json:"freed_bytes"`
	IsDryRun   bool     `json:"dry_run"`
	// KeepsVersions means that the bucket still has the deleted objects, so FreedBytes is 0.
	KeepsVersions bool `json:"versions_remain,omitempty"`
}

func preparePrune(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas backup prune"
	var o pruning
	flags.IntVar(&o.keep, "keep", 0, "keep the newest `N` restore points")
	cli.DurationVar(flags, &o.olderThan, "older-than", 0, "delete only restore points older than this `duration`")
	flags.StringVar(&o.point, "point", "", "delete the restore point with this `ID`")
	flags.BoolVar(&o.allowsNone, "allow-none", false, "with --point, delete it even if no intact restore point remains")
	flags.BoolVar(&o.allowsVersions, "allow-versions", false, "succeed although a versioned bucket keeps the deleted objects")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print the restore points, and delete nothing")
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	run := withArchive(p, path, flags, func(a *archive.Archive, out *strings.Builder, asJSON bool) error {
		v, err := o.run(p, a)
		if err != nil {
			return err
		}
		v.write(out, asJSON)
		if v.KeepsVersions && !o.allowsVersions {
			return fmt.Errorf("%s is in a versioned bucket, so pruning erases no records and frees no space; delete the "+
				"noncurrent versions, or let a lifecycle rule expire them and add --allow-versions", a.Name)
		}
		return nil
	})
	return func() int {
		hasPolicy := o.keep > 0 || o.olderThan > 0
		if o.keep < 0 || o.olderThan < 0 || hasPolicy == (o.point != "") {
			return p.FailUsage(path, cli.Usagef("specify either --point, or a positive --keep or --older-than"))
		}
		if o.allowsNone && hasPolicy {
			return p.FailUsage(path, cli.Usagef("--allow-none needs --point"))
		}
		return run()
	}
}

func (o *pruning) run(p *cli.Program, a *archive.Archive) (prunedView, error) {
	v := prunedView{Points: []string{}, IsDryRun: o.dryRun}
	points, err := o.choose(a)
	for _, e := range points {
		v.Points = append(v.Points, e.ID)
	}
	if err == nil && !o.allowsNone {
		err = o.checkIntactRemains(a, points)
	}
	// The manifests have been read by now, which shows whether the bucket is versioned.
	v.KeepsVersions = a.KeepsVersions()
	if err != nil || o.dryRun {
		return v, err
	}
	a.Progress.Finish()
	question := fmt.Sprintf("delete %s%s?", cli.Pluralize(len(points), "restore point"), o.describe())
	if err := p.ConfirmOn(context.Background(), "backup "+a.Name, o.yes || len(points) == 0, question); err != nil {
		return v, err
	}
	freed, err := a.Prune(points)
	if v.KeepsVersions = a.KeepsVersions(); !v.KeepsVersions {
		v.FreedBytes = freed
	}
	return v, err
}

func (o *pruning) checkIntactRemains(a *archive.Archive, points []archive.Entry) error {
	last, err := a.FindLastIntact(points)
	if err != nil || last == nil {
		return err
	}
	remedy := "create another with barnabas backup --full"
	if o.point != "" {
		remedy += ", or add --allow-none"
	}
	return fmt.Errorf("nothing was deleted, because no intact restore point would remain without %s; %s",
		cli.SafeName(last.ID), remedy)
}

func (o *pruning) choose(a *archive.Archive) ([]archive.Entry, error) {
	if o.point != "" {
		e, err := a.Find(o.point)
		return []archive.Entry{e}, err
	}
	entries, err := a.Points()
	if err != nil {
		return nil, err
	}
	if err := a.CheckComplete(entries[len(entries)-1]); err != nil {
		return nil, fmt.Errorf("nothing was deleted, because the newest restore point is unusable: %w", err)
	}
	older := entries[:max(len(entries)-max(o.keep, 1), 0)]
	return slices.DeleteFunc(older, func(e archive.Entry) bool { return o.olderThan > 0 && time.Since(e.Time) < o.olderThan }), nil
}

func (v prunedView) write(out *strings.Builder, asJSON bool) {
	count := cli.Pluralize(len(v.Points), "restore point")
	switch {
	case asJSON:
		cli.WriteJSON(out, v)
		return
	case v.IsDryRun:
		fmt.Fprintf(out, "dry run: would delete %s\n", count)
	default:
		fmt.Fprintf(out, "deleted %s, and freed %s\n", count, cli.FormatBytes(v.FreedBytes))
	}
	for _, id := range v.Points {
		fmt.Fprintf(out, "  %s\n", cli.SafeName(id))
	}
}
