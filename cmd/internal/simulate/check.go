package simulate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/linearizability"
	"barnabas/net/textfile"
	"barnabas/sim/page"
)

const (
	checkPath = "barnabas check"

	checkHelp = `HISTORY is a file of client operations, one per line, from barnabas sim run --history or from real
clients; - reads stdin. For the format, see go doc barnabas/linearizability.Read.

An offset-based checker looks for the anomalies of Jepsen's Kafka tests, and for several more.
Transactions, a share group and ISR changes are checked too, if the history has them. Porcupine, a
general linearizability checker, checks registers and windows of each partition. Each anomaly is
printed with the lines that prove it. Only the first few of each kind are printed, but all are
counted.

--output json prints one object per finding, followed by a summary.

Exit codes: 0 no anomaly, 6 an anomaly or an inconclusive Porcupine check, 2 usage error, 1 the
history is unreadable or malformed (the error names the line).
`
)

// sampledWindows is how many windows (runs of consecutive batches) of each partition
// --porcupine=some checks.
const sampledWindows = 16

// checkFlags are the flags of "barnabas check".
type checkFlags struct {
	porcupine, page, output string
}

func prepareCheck(p *runner, flags *pflag.FlagSet) func() int {
	var f checkFlags
	flags.StringVar(&f.porcupine, "porcupine", "some", "`windows` of each partition for Porcupine to check: all, some or none")
	flags.StringVar(&f.page, "report", "", pageFlagUsage)
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
	return func() int {
		err := errors.Join(cli.OneOf("output", f.output, "table", "json"), cli.OneOf("porcupine", f.porcupine, "all", "some", "none"))
		switch {
		case err != nil:
			return p.FailUsage(checkPath, err)
		case flags.NArg() != 1:
			return p.FailUsage(checkPath, cli.Usagef("want exactly one HISTORY, got %d; to check a running cluster, use "+
				"barnabas cluster status, and for a data directory, barnabas doctor", flags.NArg()))
		}
		return p.check(f, flags.Arg(0))
	}
}

// check checks the client history file at path and returns the exit code.
func (p *runner) check(f checkFlags, path string) int {
	h, err := p.readHistory(path)
	if err != nil {
		return p.Fail(checkPath, fmt.Errorf("%s: %w", path, err))
	}
	startTime := time.Now()
	report, err := checkHistory(h, f.porcupine)
	if err != nil {
		return p.Fail(checkPath, fmt.Errorf("%s: %w", path, err))
	}
	elapsed := time.Since(startTime)
	out := p.NewOutput()
	if f.output == "json" {
		writeCheckJSON(out, h, report, elapsed)
	} else {
		writeCheckTable(out, h, report, elapsed)
	}
	if out.Flush(); out.Err != nil {
		return p.Fail(checkPath, out.Err)
	}
	if report.Clean() {
		if f.page != "" && f.page != noPage {
			p.Logf("%s: no anomaly was found, so no report was written", checkPath)
		}
		return cli.ExitOK
	}
	mostSevere := slices.MinFunc(report.Findings, func(a, b linearizability.Finding) int { return cmp.Compare(a.Anomaly, b.Anomaly) })
	failurePage := page.FromFinding(h, &mostSevere)
	failurePage.Facts = append(failurePage.Facts, commitFact())
	if path != "-" {
		failurePage.Command = fmt.Sprintf("%s check %s", p.Invocation, cli.ShellQuoteIfNeeded(path))
	}
	if err := p.writeFailurePage(f.page, p.pagePath(f.page, f.output == "json"), failurePage); err != nil {
		return p.Fail(checkPath, err)
	}
	return cli.ExitViolation
}

func (p *runner) readHistory(path string) (*linearizability.History, error) {
	if path == "-" {
		return decodeHistory(p.Stdin)
	}
	file, err := os.Open(path)
	if err != nil {
		var at *os.PathError
		if errors.As(err, &at) { // the caller adds the path
			err = at.Err
		}
		return nil, err
	}
	defer file.Close()
	return decodeHistory(file)
}

// maxHistoryBytes limits a history, which is checked in memory.
const maxHistoryBytes = 4 << 30

func decodeHistory(r io.Reader) (*linearizability.History, error) {
	return linearizability.Read(textfile.Limit(r, "the history", maxHistoryBytes))
}

// checkHistory runs the offset-based checker on a client history, and Porcupine on all, some or
// none of its windows (runs of consecutive batches).
func checkHistory(h *linearizability.History, porcupine string) (*linearizability.Report, error) {
	switch porcupine {
	case "none":
		return linearizability.Check(h)
	case "all":
		return linearizability.CheckAll(h, linearizability.Windows{})
	default:
		return linearizability.CheckAll(h, linearizability.Windows{MaxPerPartition: sampledWindows})
	}
}

func writeCheckTable(out io.Writer, h *linearizability.History, report *linearizability.Report, elapsed time.Duration) {
	for i := range report.Findings {
		for line := range strings.SplitSeq(h.Describe(&report.Findings[i]), "\n") {
			fmt.Fprintln(out, cli.EscapeControls(line))
		}
	}
	status := "clean"
	var counts []string
	for _, a := range linearizability.Anomalies() {
		if n := report.Count(a); n > 0 {
			counts = append(counts, fmt.Sprintf("%s %d", a, n))
		}
	}
	if len(counts) > 0 {
		status = strings.Join(counts, ", ")
	}
	fmt.Fprintf(out, "checked %v\n", report.Checked)
	fmt.Fprintf(out, "%d operations of %d clients on %d partitions, checked in %s: %s\n",
		len(h.Operations), len(h.Clients), len(h.Partitions), formatDuration(elapsed), status)
}

// jsonFinding is the JSON form of an anomaly. Scripts depend on the keys and units.
type jsonFinding struct {
	Anomaly    string   `json:"anomaly"`
	Where      string   `json:"where"`
	Offset     *int64   `json:"offset"`
	Detail     string   `json:"detail"`
	Lines      []int    `json:"lines"`
	Operations []string `json:"operations"`
}

type jsonCheckSummary struct {
	Operations int                     `json:"operations"`
	Clients    int                     `json:"clients"`
	Partitions int                     `json:"partitions"`
	CheckedMs  milliseconds            `json:"judged_ms"`
	Anomalies  map[string]int          `json:"anomalies"`
	Checked    linearizability.Checked `json:"checked"`
}

func writeCheckJSON(out io.Writer, h *linearizability.History, report *linearizability.Report, elapsed time.Duration) {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	for i := range report.Findings {
		f := &report.Findings[i]
		line := jsonFinding{Anomaly: f.Anomaly.String(), Where: f.Where, Detail: f.Detail, Lines: []int{}, Operations: []string{}}
		if f.Offset >= 0 {
			line.Offset = &f.Offset
		}
		for _, at := range f.Proof() {
			line.Lines = append(line.Lines, h.Line(at))
			line.Operations = append(line.Operations, h.Operations[at].String())
		}
		for _, e := range f.Evidence {
			line.Lines, line.Operations = append(line.Lines, e.Line), append(line.Operations, e.Text)
		}
		_ = encoder.Encode(line) // the caller checks out for write errors
	}
	sum := jsonCheckSummary{
		Operations: len(h.Operations), Clients: len(h.Clients), Partitions: len(h.Partitions), CheckedMs: wallMs(elapsed),
		Anomalies: make(map[string]int), Checked: report.Checked,
	}
	for _, a := range linearizability.Anomalies() {
		if n := report.Count(a); n > 0 {
			sum.Anomalies[a.String()] = n
		}
	}
	_ = encoder.Encode(map[string]jsonCheckSummary{"summary": sum})
}
