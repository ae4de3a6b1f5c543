package simulate

import (
	"bufio"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/sim"
)

// logFlags are --log and its filters.
type logFlags struct {
	format string
	filter sim.LogFilter
}

func (f *logFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.format, "log", "", "print the event log in this `format`: table or requests")
	cli.DurationVar(flags, &f.filter.From, "from", 0, "log only from this virtual time on, such as 1500ms")
	cli.DurationVar(flags, &f.filter.To, "to", 0, "log only up to this virtual time")
	flags.StringVar(&f.filter.Node, "node", "", "log only this `node`, such as broker-1 or client-3")
	flags.StringVar(&f.filter.Request, "request", "", "log only requests with this `name`, such as Fetch")
	flags.StringVar(&f.filter.Topic, "topic", "", "log only this `topic`")
	flags.StringVar(&f.filter.Partition, "partition", "", "log only this `partition`: an index, or a name such as orders-0")
	flags.StringVar(&f.filter.Group, "group", "", "log only this `group`")
	flags.StringVar(&f.filter.TransactionalID, "transactional-id", "", "log only this transactional `ID`")
	flags.BoolVar(&f.filter.ErrorsOnly, "errors", false, "log only requests that got an error code or lost their connection")
}

var logNodePattern = regexp.MustCompile(`^((former-)?broker-\d+|client-\d+|clone)$`)

// validate checks the flags and normalizes the filter. A filter without --log implies --log table.
func (f *logFlags) validate() error {
	filter := &f.filter
	if f.format == "" && *filter != (sim.LogFilter{}) {
		f.format = "table"
	}
	filter.OmitSteps = f.format == "requests"
	filter.Node = strings.ReplaceAll(filter.Node, " ", "-") // failure reports write "broker 1"
	var names []string
	isKnown := filter.Request == ""
	for api := range protocol.APIs {
		if names = append(names, api.Name); strings.EqualFold(api.Name, filter.Request) {
			filter.Request, isKnown = api.Name, true
		}
	}
	switch {
	case !isKnown:
		return cli.Usagef("--request: unknown request %q; did you mean %s?", filter.Request, config.Nearest(filter.Request, names))
	case filter.Node != "" && !logNodePattern.MatchString(filter.Node):
		return cli.Usagef("--node %q is not a node: use a name from the log, such as broker-1 or client-3", filter.Node)
	case filter.From < 0 || filter.To < 0:
		return cli.Usagef("--from and --to must not be negative")
	case filter.To != 0 && filter.To < filter.From:
		return cli.Usagef("--to %v is before --from %v", filter.To, filter.From)
	}
	return cli.OneOf("log", f.format, "", "table", "requests")
}

// attach makes the options print the event log, if there is one. flush returns the first write
// error.
func (f *logFlags) attach(o *sim.Options, stdout io.Writer) (flush func() error) {
	out := bufio.NewWriter(stdout)
	if f.format != "" {
		o.LogFilter, o.Log = f.filter, func(text string) {
			for line := range strings.SplitSeq(strings.ReplaceAll(text, "\t", "    "), "\n") {
				_, _ = out.WriteString(cli.EscapeControls(line) + "\n") // Flush returns the error
			}
		}
		o.Log(sim.LogHeader)
	}
	return out.Flush
}
