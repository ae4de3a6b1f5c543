package faults

import (
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/net/fault"
)

const addHelp = `Each FAULT is one word for the shell, so put it in quotes.

A fault of requests begins with one of the Kafka protocol. Then stands what the request must name, what happens to it, and how often:

  topic=NAME partition=N group=NAME transaction=ID client=ID broker=N
                 what the request names, who sends it, and which broker it comes to; * stands for any letters
  error=NAME     nothing is done, and the request is answered with this error, for the thing that is named
  delay=TIME     it is served so much later, as 2s or 500ms
  lose=request   nothing is done, and the connection ends
  lose=answer    all is done, and the connection ends without an answer
  throttle=TIME  it is served, and the client is told to wait so long before the next one
  times=N        it happens so often, and then no more
  every=N        it happens to every N-th request
  chance=N%      it happens to so many requests, by chance; seed=N draws others

Other faults are of brokers. With for=TIME a fault is over after that time:

  broker=N kill  the broker is gone, as by kill -9
  broker=N pause it stands still
  broker=N cut   nothing reaches it, and nothing leaves it
  broker=N disk=full     (or disk=fails, or disk=slow delay=TIME)
  broker=N back  it runs again, and all is well; without broker=N all of them
  topic=NAME partition=N move    another broker leads it; to=N says which
  group=NAME move                another broker coordinates it (transaction=ID move)
  group=NAME rebalance           a member is taken out, and all join anew

The broker has to be started with --faults, by the same user on this machine. Of several faults that are about a request the first one that
was added happens to it.

Examples:
  barnabas fault add 'OffsetCommit group=billing error=REBALANCE_IN_PROGRESS times=1'
  barnabas fault add 'Produce topic=orders lose=answer times=1'
  barnabas fault add 'broker=2 kill for=30s'

Exit codes: 0 done, 2 there is no such request, field or error, 1 anything else.
`

const listHelp = `It shows all faults since the start or the last clear, also those that are over, with how many requests they were about and
how often they happened: to requests, to operations of a disk, or to what a broker that is cut off would have sent or received.

Exit codes: 0 done, 1 anything else.
`

const clearHelp = `What a fault delays still comes late. Then all requests are served as ever. Brokers that are gone or stand still come back,
and their disks and connections are well.

Exit codes: 0 done, 1 anything else.
`

const whereHelp = `The answer is JSON: the address and the token with which a test asks for faults over HTTP. Whoever has the token can have this
broker fail.

Exit codes: 0 done, 1 anything else.
`

// brokerFlags select one of the user's brokers that accept faults.
type brokerFlags struct{ pid int }

func (f *brokerFlags) register(flags *pflag.FlagSet) {
	flags.IntVar(&f.pid, "process", 0, "`PID` of the broker that is meant, if several run with --faults")
}

// findEndpoint returns the fault endpoint of the selected broker.
func (f *brokerFlags) findEndpoint(p *cli.Program) (Endpoint, error) {
	dir, err := EndpointDir(p.Environ)
	if err != nil {
		return Endpoint{}, err
	}
	all, err := FindEndpoints(dir)
	if err != nil {
		return Endpoint{}, err
	}
	var processes []string
	for _, endpoint := range all {
		if endpoint.PID == f.pid || f.pid == 0 && len(all) == 1 {
			return endpoint, nil
		}
		processes = append(processes, fmt.Sprint(endpoint.PID))
	}
	switch {
	case len(all) == 0:
		return Endpoint{}, fmt.Errorf("no broker of yours runs with faults on this machine: barnabas start --faults")
	case f.pid == 0:
		return Endpoint{}, fmt.Errorf("several brokers run with faults: add --process with one of %s", strings.Join(processes, ", "))
	}
	return Endpoint{}, fmt.Errorf("process %d takes no faults; there are %s", f.pid, strings.Join(processes, ", "))
}

func prepareAdd(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas fault add"
	var f brokerFlags
	f.register(flags)
	return func() int {
		if flags.NArg() == 0 {
			return p.FailUsage(path, cli.Usagef("name a fault, as in: %s fault add 'Produce topic=orders lose=answer'", p.Invocation))
		}
		for _, text := range flags.Args() { // validate all before adding any
			if err := fault.Check(text); err != nil {
				return p.FailUsage(path, err)
			}
		}
		endpoint, err := f.findEndpoint(p)
		if err != nil {
			return p.Fail(path, err)
		}
		for _, text := range flags.Args() {
			var added fault.Status
			if err := endpoint.Request(http.MethodPost, AddRequest{Fault: text}, &added); err != nil {
				return p.Fail(path, err)
			}
			if code := p.Print(fmt.Sprintf("fault %d: %s\n", added.Number, added.Fault)); code != cli.ExitOK {
				return code
			}
		}
		return cli.ExitOK
	}
}

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas fault list"
	var f brokerFlags
	f.register(flags)
	output := flags.String("output", "table", "table or json")
	return func() int {
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		endpoint, err := f.findEndpoint(p)
		if err != nil {
			return p.Fail(path, err)
		}
		var all []fault.Status
		if err := endpoint.Request(http.MethodGet, nil, &all); err != nil {
			return p.Fail(path, err)
		}
		var b strings.Builder
		if *output == "json" {
			for _, s := range all {
				cli.WriteJSON(&b, s)
			}
			return p.Print(b.String())
		}
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "NUMBER\tREQUESTS\tHAPPENED\tFAULT")
		for _, s := range all {
			fmt.Fprintf(table, "%d\t%d\t%d\t%s\n", s.Number, s.Matched, s.Happened, s.Fault)
		}
		_ = table.Flush()
		return p.Print(b.String())
	}
}

func prepareClear(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas fault clear"
	var f brokerFlags
	f.register(flags)
	return func() int {
		endpoint, err := f.findEndpoint(p)
		if err != nil {
			return p.Fail(path, err)
		}
		var done ClearResponse
		if err := endpoint.Request(http.MethodDelete, nil, &done); err != nil {
			return p.Fail(path, err)
		}
		return p.Print(fmt.Sprintf("%d faults are over\n", done.Cleared))
	}
}

func prepareWhere(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas fault where"
	var f brokerFlags
	f.register(flags)
	return func() int {
		endpoint, err := f.findEndpoint(p)
		if err != nil {
			return p.Fail(path, err)
		}
		var b strings.Builder
		cli.WriteJSON(&b, endpoint)
		return p.Print(b.String())
	}
}

// Command returns the "fault" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "fault",
		Short: "make a broker fail that was started with --faults",
		Subcommands: []*cli.Command{
			{
				Name:        "add",
				Short:       "make requests, brokers or disks fail",
				Usage:       "FAULT... [flags]",
				Long:        addHelp,
				AcceptsArgs: true,
				Prepare:     prepareAdd,
			},
			{
				Name:    "list",
				Short:   "show the faults, and how often each happened",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:    "clear",
				Short:   "end all faults",
				Usage:   "[flags]",
				Long:    clearHelp,
				Prepare: prepareClear,
			},
			{
				Name:    "where",
				Short:   "show where a test asks for faults over HTTP",
				Usage:   "[flags]",
				Long:    whereHelp,
				Prepare: prepareWhere,
			},
		},
	}
}
