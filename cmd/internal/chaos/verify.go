package chaos

import (
	"errors"
	"math"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const verifyHelp = `  barnabas verify --input orders --output invoices --expect exactly-once
  barnabas verify --input orders --output invoices --expect ordered --match json:order.id

Reads the topics of any Kafka cluster from their start, without joining a group. The IDs are held in
memory, about 250 bytes for each.

The verdict is inconclusive if lag, an open transaction, retention or compaction could explain a
missing output or hide a duplicate. Without --group, the lag of every group in the cluster counts.
A service without a group shows no progress, so its last inputs may still be in flight. Once it has
processed all inputs, pass --finished: groups are then ignored, and a missing output is a loss.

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
	isFinished := flags.Bool("finished", false, "the service has processed all inputs, so none is in flight")
	registryURL := flags.String("schema-registry", "", "decode the records with the schema registry at this `URL`")
	cluster.RegisterConnection(p, flags)
	return func() int {
		err := validate()
		if err != nil && !flags.Changed("input") {
			err = cli.Usagef("%v; this command tests a service, whereas barnabas cluster verify compares replicas", err)
		}
		if *isFinished && *groups != nil {
			err = errors.Join(err, cli.Usagef("--finished cannot be used with --group, whose offsets show the progress"))
		}
		return cluster.WithSession(path, err, func(s *client.Session) int {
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
			var r *result
			if *isFinished {
				r, err = verifyFinished(topics)
			} else {
				r, err = verify(topics, *groups)
			}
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
	if r.pending > 0 && groups == nil && found.output.removal+found.output.openTransaction == "" {
		r.Notes = append(r.Notes, "if the service has no group and has processed all inputs, pass --finished")
	}
	return r, topics.checkSetup(found)
}

// verifyFinished checks the topics as if the service had committed every input.
func verifyFinished(topics reader) (*result, error) {
	found := newSnapshot()
	if err := topics.read(found); err != nil {
		return nil, err
	}
	p := &progress{committed: make(map[topicPartition]int64)}
	for _, e := range found.entries {
		for _, in := range e.inputs {
			p.committed[in.topicPartition] = math.MaxInt64
		}
	}
	return topics.evaluate(found, p), topics.checkSetup(found)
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
