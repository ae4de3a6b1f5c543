package change

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// Plan is what a command does to reach the stated result.
type Plan struct {
	Steps []Step
	// Problems are the reasons why the result cannot be reached.
	Problems []error
	// Warnings are printed once the plan is known to be valid, also in a dry run.
	Warnings []string
	// Confirmations follow the warnings. Each returns an error unless the user agrees.
	Confirmations []func() error
}

// Step is one request, and the differences that it makes.
type Step struct {
	Differences []Difference
	Validate    func() error // nil if the request has no validate-only form
	// Apply returns a PartialError if it has applied some differences, and an UnknownOutcomeError if
	// it may have. Any other error means that it has applied none.
	Apply func() error
}

// PartialError is the failure of a step that has applied some of its differences.
type PartialError struct {
	Applied []Difference
	Cause   error
}

func (e PartialError) Error() string { return e.Cause.Error() }
func (e PartialError) Unwrap() error { return e.Cause }

// UnknownOutcomeError is the failure of a request that may or may not have been applied.
type UnknownOutcomeError struct{ Cause error }

func (e UnknownOutcomeError) Error() string { return e.Cause.Error() }
func (e UnknownOutcomeError) Unwrap() error { return e.Cause }

// RequestError classifies the failure of a whole request. Only a Kafka error is a rejection.
func RequestError(err error) error {
	if _, isRejected := client.ErrorCode(err); isRejected || err == nil {
		return client.BrokerError(err, "")
	}
	return UnknownOutcomeError{client.ExplainUnavailable(err)}
}

// IsOutcomeUnknown reports whether a request that failed with err may have been applied.
func IsOutcomeUnknown(err error) bool {
	return errors.As(err, new(UnknownOutcomeError)) || errors.Is(err, kerr.RequestTimedOut)
}

const nothingChanged = "nothing was changed"

// Run validates a plan, asks for confirmation, and applies it. It returns the exit code.
func (f *Flags) Run(path string, plan Plan) int {
	p := f.program
	if problems := plan.validate(); len(problems) > 0 {
		for _, err := range problems {
			p.Fail(path, err)
		}
		p.Logf(nothingChanged)
		return cli.ExitFailure
	}
	for _, warning := range plan.Warnings {
		p.Logf("%s", warning)
	}
	if f.IsDryRun {
		var all []Difference
		for _, step := range plan.Steps {
			all = append(all, step.Differences...)
		}
		return f.Print(all...)
	}
	for _, confirm := range plan.Confirmations {
		if err := confirm(); err != nil {
			return p.FailUsage(path, err)
		}
	}
	return f.apply(path, plan.Steps)
}

func (plan *Plan) validate() []error {
	problems := plan.Problems
	for _, step := range plan.Steps {
		if step.Validate == nil {
			continue
		}
		if err := step.Validate(); err != nil {
			problems = append(problems, err)
			if IsOutcomeUnknown(err) { // each further step would wait for the cluster as long
				break
			}
		}
	}
	return problems
}

// apply prints the differences of each step before it begins the next, so that the output of a
// command that is killed lacks at most one step.
func (f *Flags) apply(path string, steps []Step) int {
	p, applied := f.program, 0
	for _, step := range steps {
		err, done := step.Apply(), step.Differences
		if err != nil {
			partial, _ := errors.AsType[PartialError](err)
			done = partial.Applied
		}
		applied += len(done)
		code := f.Print(done...)
		if err != nil {
			code = p.Fail(path, err)
		}
		switch {
		case code == cli.ExitOK:
			continue
		case IsOutcomeUnknown(err):
			p.Logf("the failed change may or may not be in effect, and %s applied; repeat the command", countChanges(applied))
		case applied > 0:
			p.Logf("only %s applied; repeat the command for the rest", countChanges(applied))
		default:
			p.Logf(nothingChanged)
		}
		return code
	}
	return cli.ExitOK
}

func countChanges(n int) string {
	if n == 1 {
		return "1 change was"
	}
	return cli.Pluralize(n, "change") + " were"
}
