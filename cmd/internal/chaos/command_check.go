package chaos

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"barnabas/sim/delivery"
)

// failedCheck is the kind of the violation that --check reports.
const failedCheck delivery.Kind = "check"

// checkViolatedCode is the exit code by which --check reports a violation. Any other failure is one
// of the check itself.
const checkViolatedCode = 1

// applyCheck adds the verdict of --check to the run's result.
func (r *seedRun) applyCheck(p *progress) error {
	found := r.found
	obstacle := cmp.Or(p.inputLag, p.backlog,
		found.input.openTransaction, found.output.openTransaction, found.input.removal, found.output.removal)
	if obstacle != "" {
		r.result.pending++
		r.result.addDoubt("--check was not run", obstacle)
		return nil
	}
	err := r.runCheck()
	failure, hasFailed := errors.AsType[*exitError](err)
	if !hasFailed || failure.cause.ExitCode() != checkViolatedCode {
		return err
	}
	doubt := p.unknown
	if len(p.committed) == 0 && found.digest == r.digestWhenHealed {
		doubt = "it commits no offsets, and its outputs have not changed since the last inputs"
	}
	if doubt == "" {
		r.result.addViolations(delivery.Violation{Kind: failedCheck, Message: failure.Error()})
		return nil
	}
	r.result.pending++
	r.result.addDoubt("the service may not have finished", doubt+"\n"+failure.Error())
	return nil
}

func (r *seedRun) runCheck() error {
	call := shellCall{flag: "check", command: r.checkCommand}
	for variable, s := range map[string]*side{
		"BARNABAS_INPUTS": &r.found.input, "BARNABAS_OUTPUTS": &r.found.output, "BARNABAS_UNCONFIRMED_INPUTS": &r.found.unconfirmed,
	} {
		file := filepath.Join(r.dir, variable+".jsonl")
		if err := os.WriteFile(file, s.jsonLines, 0o600); err != nil {
			return err
		}
		call.environ = append(call.environ, variable+"="+file)
	}
	return r.runShell(call)
}
