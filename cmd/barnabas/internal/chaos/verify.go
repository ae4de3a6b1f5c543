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

Reads the topics of any Kafka cluster from their start, without joining a group. The IDs are held in
memory, about 250 bytes for each.

The verdict is inconclusive if lag, an open transaction, retention or compaction could explain a
missing output or hide a duplicate. Without --group, the lag of every group in the cluster counts.

` + checkHelp + `
Exit codes: 0 the guarantees hold, 6 they are violated, 1 inconclusive or an error, 2 usage error.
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
	groups := flags.StringArray("group", nil, "a consumer `group` of the service (repeatable)")
	registryURL := flags.String("schema-registry", "", "decode the records with the schema registry at this `URL`")
	cluster.RegisterConnection(p, flags)
	return func() int {
		return cluster.WithSession(path, validate(), func(s *client.Session) int {
			line, records := p.NewProgress("records"), 0
			topics := reader{check: &c, session: s, onRecord: func() { records++; line.Count(records) }}
			if flags.Changed("schema-registry") {
				schemas, err := cluster.OpenSchemaRegistry(*registryURL)
				if err != nil {
					return p.FailUsage(path, err)
				}
				defer schemas.Close()
				topics.schemas = schemas
			}
			r, err := verify(topics, *groups)
			line.Clear()
			if s.Ctx.Err() != nil {
				err = errInterrupted
			}
			if err != nil {
				return p.Fail(path, err)
			}
			return c.print(p, r, r.format(&c, ""), r.Verdict)
		})
	}
}

// verify checks the topics once. groups are those of the service, if they are known.
func verify(topics reader, groups []string) (*result, error) {
	watcher := groupWatcher{inputs: topics.inputs, only: groups}
	if groups == nil {
		watcher.downstream = topics.outputs
	}
	p, err := watcher.observe(topics.session)
	if err != nil && groups != nil {
		return nil, err
	} else if err != nil { // a pass needs no access to groups
		p = &progress{unknown: "the groups' lag is unknown: " + err.Error()}
	}
	found := newSnapshot()
	if err := topics.read(found); err != nil {
		return nil, err
	}
	r := topics.evaluate(found, p)
	if r.pending > 0 && groups == nil && (p.inputLag != "" || p.unknown != "") {
		r.Notes = append(r.Notes, "let the service catch up, or name its groups with --group if the lag is not its own")
	}
	return r, topics.checkSetup(found)
}

var errInterrupted = errors.New("interrupted")

// print writes a result as JSON or as text, and returns the exit code.
func (c *check) print(p *cli.Program, row any, text string, v verdict) int {
	if c.asJSON {
		var b strings.Builder
		cli.WriteJSON(&b, row)
		text = b.String()
	}
	if code := p.Print(text); code != cli.ExitOK {
		return code
	}
	return exitCodes[v]
}
