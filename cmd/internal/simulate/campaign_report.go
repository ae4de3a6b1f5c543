package simulate

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/net/textfile"
	engine "barnabas/sim/campaign"
)

const reportExitHelp = `Exit codes: 0 nothing new, or too few seeds to say so (the time ended before 20), 6 a new finding,
1 seeds or shards are missing, only the simulator itself failed, or another failure, 2 usage error,
including a DIR of another build or with other flags.
`

const reportHelp = `Merges the directories of a campaign's shards, and prints the findings, the coverage and any missing
blocks of seeds. It runs no seed and changes no DIR, so the campaign may still be running.

` + reportExitHelp

// reportFlags are the flags that "sim report" and "sim campaign" share.
type reportFlags struct{ known, output, html, junit string }

func (f *reportFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.known, "known", "", "`FILE` with the signatures of known findings, one per line; # starts a comment")
	flags.StringVar(&f.html, "html", "", "also write the report to this HTML `FILE`")
	flags.StringVar(&f.junit, "junit", "", "also write the report to this JUnit XML `FILE`")
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
}

func (f *reportFlags) readKnown() (engine.Known, error) {
	if f.known == "" {
		return nil, nil
	}
	file, err := textfile.ReadBytes(f.known, textfile.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("could not read --known: %w", err)
	}
	text, err := textfile.DecodeWithComments(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.known, err)
	}
	known, err := engine.ParseKnown(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.known, err)
	}
	return known, nil
}

func prepareReport(p *runner, flags *pflag.FlagSet) func() int {
	var f reportFlags
	f.register(flags)
	return func() int {
		if flags.NArg() == 0 {
			return p.FailUsage(p.path("report"), cli.Usagef("specify at least one DIR, as written by %s", p.path("campaign")))
		}
		if err := cli.OneOf("output", f.output, "table", "json"); err != nil {
			return p.FailUsage(p.path("report"), err)
		}
		known, err := f.readKnown()
		if err != nil {
			return p.Fail(p.path("report"), err)
		}
		compared, err := engine.Compare(flags.Args(), known)
		if err != nil {
			return p.failCampaign(p.path("report"), err)
		}
		var report reportWriter = compared
		if len(compared.Variants) == 1 {
			report = compared.Variants[0].Report
		}
		if code := p.writeReport(p.path("report"), report, &f); code != cli.ExitOK {
			return code
		}
		return outcomeExitCode(compared.Outcome)
	}
}

func (p *runner) failCampaign(path string, err error) int {
	if _, isConflict := errors.AsType[*engine.ConflictError](err); isConflict {
		return p.FailUsage(path, cli.Usagef("%v", err))
	}
	return p.Fail(path, err)
}

// reportWriter is the report of one campaign, or a comparison of variants.
type reportWriter interface {
	WriteText(io.Writer) error
	WriteJSON(io.Writer) error
	WriteHTML(io.Writer) error
	WriteJUnit(io.Writer) error
}

// writeReport prints the report and writes the requested files.
func (p *runner) writeReport(path string, report reportWriter, f *reportFlags) int {
	write := report.WriteText
	if f.output == "json" {
		write = report.WriteJSON
	}
	err := write(p.Stdout)
	if f.html != "" {
		err = errors.Join(err, writeFile(f.html, report.WriteHTML))
	}
	if f.junit != "" {
		err = errors.Join(err, writeFile(f.junit, report.WriteJUnit))
	}
	if err != nil {
		return p.Fail(path, fmt.Errorf("could not write the report: %w", err))
	}
	return cli.ExitOK
}

func outcomeExitCode(outcome string) int {
	switch outcome {
	case engine.OutcomeNothingNew, engine.OutcomeTooFewSeeds:
		return cli.ExitOK
	case engine.OutcomeNewFinding:
		return cli.ExitViolation
	}
	return cli.ExitFailure
}
