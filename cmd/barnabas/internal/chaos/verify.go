package chaos

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const verifyHelp = `  barnabas verify --input orders --output invoices --expect exactly-once
  barnabas verify --input orders --output invoices --expect ordered --match json:order.id

Reads both topics of any Kafka cluster from their start, without joining a group. Let the service
catch up first, because an input that it has not processed yet counts as lost. The IDs are held in
memory, about 200 bytes for each.

` + checkHelp + `
Exit codes: 0 the guarantees hold, 6 they are violated, 1 they could not be checked, 2 usage error.
`

// VerifyCommand returns the "verify" command.
func VerifyCommand() *cli.Command {
	return &cli.Command{
		Name:    "verify",
		Short:   "check a service's output topic for lost, duplicated or reordered records",
		Usage:   "--input TOPIC --output TOPIC [flags]",
		Long:    verifyHelp,
		Prepare: prepareVerify,
	}
}

func prepareVerify(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas verify"
	var c check
	var cluster client.ClusterFlags
	validate := c.register(flags)
	cluster.RegisterConnection(p, flags)
	return func() int {
		return cluster.WithSession(path, validate(), func(s *client.Session) int {
			progress, records := p.NewProgress("records"), 0
			found, err := c.read(s, func() { records++; progress.Count(records) })
			var r *result
			if progress.Clear(); err == nil {
				r, err = c.evaluate(found)
			} else if s.Ctx.Err() != nil {
				err = errInterrupted
			}
			if err != nil {
				return p.Fail(path, err)
			}
			return c.print(p, r, r.format(&c, ""), len(r.Violations) > 0)
		})
	}
}

var errInterrupted = errors.New("interrupted")

// print writes a result as JSON or as text, and returns the exit code.
func (c *check) print(p *cli.Program, row any, text string, isViolated bool) int {
	if c.asJSON {
		var b strings.Builder
		cli.WriteJSON(&b, row)
		text = b.String()
	}
	if code := p.Print(text); code != cli.ExitOK || !isViolated {
		return code
	}
	return cli.ExitViolation
}
