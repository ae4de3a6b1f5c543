package linearizability

import (
	"context"
	"time"

	"github.com/anishathalye/porcupine"
)

// The default budget of one Porcupine check, in steps of its model.
const (
	defaultSteps             = 10_000_000
	defaultStepsPerOperation = 100
)

// budget limits one Porcupine check. With the zero value the limit is the default number of steps,
// so the verdict depends only on the history.
type budget struct {
	steps   int // negative for no limit
	timeout time.Duration
}

// StepBudget, in place of a timeout, limits a check to about ten million steps of its model. The
// verdict then depends only on the history.
const StepBudget time.Duration = -1

// budgetFor returns the budget for a timeout, which may be StepBudget, or 0 for no limit.
func budgetFor(timeout time.Duration) budget {
	switch timeout {
	case StepBudget:
		return budget{}
	case 0:
		return budget{steps: -1}
	}
	return budget{timeout: timeout}
}

// check runs Porcupine. The verdict is Undecided if the budget runs out.
func (b budget) check(model porcupine.Model, operations []porcupine.Operation) Verdict {
	if b.steps == 0 && b.timeout == 0 {
		b.steps = defaultSteps + defaultStepsPerOperation*len(operations)
	}
	left := max(b.steps, 0)
	if left > 0 {
		// Once every step is rejected, the search backtracks to its start and ends.
		step := model.Step
		model.Step, model.StepContext = nil, func(_ context.Context, state, input, output any) (bool, any) {
			if left--; left < 0 {
				return false, state
			}
			return step(state, input, output)
		}
	}
	switch result := porcupine.CheckOperationsTimeout(model, operations, b.timeout); {
	case result == porcupine.Ok:
		return Linearizable
	case result == porcupine.Illegal && left >= 0:
		return Illegal
	}
	return Undecided
}
