package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
)

// The levels of a finding. A warning does not change the exit code.
const (
	levelError        = "error"
	levelInconclusive = "inconclusive"
	levelWarning      = "warning"
)

// kind names the findings that one value of --accept turns into warnings.
type kind = string

const (
	kindAge        kind = "retention.ms"
	kindSize       kind = "retention.bytes"
	kindCompaction kind = "compaction"
	kindTimestamps kind = "timestamps"
	kindExtra      kind = "extra-records"
	kindACLs       kind = "acls"
	kindHidden     kind = "hidden-topics"
)

var kinds = []kind{kindAge, kindSize, kindCompaction, kindTimestamps, kindExtra, kindACLs, kindHidden}

// finding is something that is true of one or more resources of a type.
type finding struct {
	Level    string `json:"level"`
	Resource string `json:"resource"`
	Message  string `json:"message"`
	Kind     kind   `json:"kind,omitempty"`
}

// report collects findings. It is safe for concurrent use.
type report struct {
	accepted []kind

	mu    sync.Mutex
	names map[finding][]string
}

func (r *report) errorf(resource, name, format string, args ...any) {
	r.add(finding{levelError, resource, fmt.Sprintf(format, args...), ""}, name)
}

func (r *report) warnf(resource, name, format string, args ...any) {
	r.add(finding{levelWarning, resource, fmt.Sprintf(format, args...), ""}, name)
}

func (r *report) add(f finding, name string) {
	if slices.Contains(r.accepted, f.Kind) {
		f.Level = levelWarning
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names == nil {
		r.names = make(map[finding][]string)
	}
	r.names[f] = append(r.names[f], name)
}

// maxTableNames bounds the names in a table row. JSON has all of them.
const maxTableNames = 3

// summary is the last line of a report.
type summary struct {
	Text     string           `json:"summary"`
	Errors   int              `json:"errors"`
	Warnings int              `json:"warnings"`
	Complete bool             `json:"complete"`
	Counts   map[string]int64 `json:"counts"`

	Inconclusive int `json:"inconclusive,omitempty"`
}

// print writes the findings and the summary, and returns the exit code. A failure means that the
// report is incomplete.
func (r *report) print(p *cli.Program, path string, asJSON bool, s summary, failure error) int {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON && len(r.names) > 0 {
		fmt.Fprintln(table, "LEVEL\tRESOURCE\tNAME\tFINDING")
	}
	for f, names := range r.names {
		r.names[f] = slices.Compact(slices.Sorted(slices.Values(names)))
	}
	for _, f := range slices.SortedFunc(maps.Keys(r.names), r.compare) {
		switch f.Level {
		case levelError:
			s.Errors++
		case levelInconclusive:
			s.Inconclusive++
		default:
			s.Warnings++
		}
		names := r.names[f]
		if asJSON {
			cli.WriteJSON(&b, struct {
				finding
				Names []string `json:"names"`
			}{f, names})
			continue
		}
		shown := cli.SafeNames(names[:min(len(names), maxTableNames)])
		if len(names) > maxTableNames {
			shown += fmt.Sprintf(" and %d more", len(names)-maxTableNames)
		}
		if f.Kind != "" {
			f.Message += " (--accept " + f.Kind + ")"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", f.Level, f.Resource, shown, cli.EscapeControls(f.Message))
	}
	_ = table.Flush()
	if s.Complete = failure == nil; !s.Complete {
		s.Text = "INCOMPLETE: " + s.Text
	} else if s.Inconclusive > 0 && s.Errors == 0 {
		s.Text = "INCONCLUSIVE: " + s.Text
	}
	if asJSON {
		cli.WriteJSON(&b, s)
	} else {
		fmt.Fprintf(&b, "%s: %s, %s\n", s.Text, cli.Pluralize(s.Errors, "error"), cli.Pluralize(s.Warnings, "warning"))
	}
	switch code := p.Print(b.String()); {
	case failure != nil:
		return p.Fail(path, failure)
	case code == cli.ExitOK && s.Errors > 0:
		return cli.ExitViolation
	case s.Inconclusive > 0:
		return cli.ExitFailure
	default:
		return code
	}
}

func (r *report) compare(a, b finding) int {
	return cmp.Or(
		strings.Compare(a.Level, b.Level), strings.Compare(a.Resource, b.Resource),
		slices.Compare(r.names[a], r.names[b]), strings.Compare(a.Message, b.Message),
	)
}
