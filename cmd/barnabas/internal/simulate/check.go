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

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/linearizability"
	"barnabas/net/textfile"
	"barnabas/sim/page"
)

const (
	checkPath = "barnabas check"

	checkHelp = `HISTORY is a file of what clients did and saw, one operation a line, from barnabas sim run --history or from real clients;
- reads it from stdin. go doc barnabas/linearizability.Read explains the format.

A checker with offsets as witnesses looks for every anomaly of Jepsen's Kafka tests that needs neither groups nor
transactions, and for more of its own; Porcupine, a general checker, judges windows of each partition, and registers. Each
anomaly is shown with the lines that prove it. Of each kind and partition the first few are shown, and all are counted.

With --output json there is one object a line for each finding, and a summary as the last line.

Exit codes: 0 clean, 6 an anomaly was found or Porcupine could not decide, 2 wrong usage, 1 the history can't be read, or
makes no sense in itself (the error names the line).
`
)

// sampledWindows is how many windows of each partition --porcupine=some checks.
const sampledWindows = 16

// checkFlags are the flags of "barnabas check".
type checkFlags struct {
	porcupine, page, output string
}

func prepareCheck(p *runner, flags *pflag.FlagSet) func() int {
	var f checkFlags
	flags.StringVar(&f.porcupine, "porcupine", "some", "how much Porcupine judges: all windows, some of each partition, or none")
	flags.StringVar(&f.page, "picture", "", pageFlagUsage)
	flags.StringVar(&f.output, "output", "table", "table or json")
	return func() int {
		err := errors.Join(cli.OneOf("output", f.output, "table", "json"), cli.OneOf("porcupine", f.porcupine, "all", "some", "none"))
		switch {
		case err != nil:
			return p.FailUsage(checkPath, err)
		case flags.NArg() != 1:
			return p.FailUsage(checkPath, cli.Usagef("it takes one HISTORY, and was given %d", flags.NArg()))
		}
		return p.check(f, flags.Arg(0))
	}
}

// check checks the history at path and returns the exit code.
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
			p.Logf("%s: nothing was found, so there is no picture", checkPath)
		}
		return cli.ExitOK
	}
	mostSevere := slices.MinFunc(report.Findings, func(a, b linearizability.Finding) int { return cmp.Compare(a.Anomaly, b.Anomaly) })
	failurePage := page.FromFinding(h, &mostSevere)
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

func decodeHistory(r io.Reader) (*linearizability.History, error) {
	text, err := textfile.NewReader(r)
	if err != nil {
		return nil, err
	}
	return linearizability.Read(text)
}

// checkHistory runs the offset-based checker, and Porcupine on all, some or none of the windows.
func checkHistory(h *linearizability.History, porcupine string) (*linearizability.Report, error) {
	switch porcupine {
	case "none":
		return linearizability.Check(h)
	case "all":
		return linearizability.Examine(h, linearizability.Windows{})
	default:
		return linearizability.Examine(h, linearizability.Windows{Most: sampledWindows})
	}
}

func writeCheckTable(out io.Writer, h *linearizability.History, report *linearizability.Report, elapsed time.Duration) {
	for i := range report.Findings {
		fmt.Fprintf(out, "%s\n", h.Describe(&report.Findings[i]))
	}
	status := "clean"
	var counts []string
	for _, a := range linearizability.Anomalies() {
		if n := report.Counts[a]; n > 0 {
			counts = append(counts, fmt.Sprintf("%s %d", a, n))
		}
	}
	if len(counts) > 0 {
		status = strings.Join(counts, ", ")
	}
	fmt.Fprintf(out, "%d operations of %d clients on %d partitions, judged in %s: %s\n",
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
	Operations int            `json:"operations"`
	Clients    int            `json:"clients"`
	Partitions int            `json:"partitions"`
	CheckedMs  milliseconds   `json:"judged_ms"`
	Anomalies  map[string]int `json:"anomalies"`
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
		_ = encoder.Encode(line) // the caller checks out for write errors
	}
	sum := jsonCheckSummary{
		Operations: len(h.Operations), Clients: len(h.Clients), Partitions: len(h.Partitions), CheckedMs: wallMs(elapsed),
		Anomalies: make(map[string]int),
	}
	for _, a := range linearizability.Anomalies() {
		if n := report.Counts[a]; n > 0 {
			sum.Anomalies[a.String()] = n
		}
	}
	_ = encoder.Encode(map[string]jsonCheckSummary{"summary": sum})
}
