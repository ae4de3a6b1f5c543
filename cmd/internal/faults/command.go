package faults

import (
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/net/fault"
)

const addHelp = `Quote each FAULT, so that the shell passes it as one argument.

A request fault starts with a Kafka API name, followed by filters, an effect and a frequency:

  topic=NAME partition=N group=NAME transaction=ID client=ID broker=N
                 filters on the request, its client and the broker; * matches any characters
  error=NAME     do not process the request, and return this error for the matching resource
  delay=TIME     delay the request, for example by 2s or 500ms (also: latency=TIME)
  lose=request   close the connection without processing the request (also: drop=request)
  lose=response  process the request, then close without responding (also: drop=response)
  throttle=TIME  process the request, and return this throttle time
  times=N        affect at most N requests
  every=N        affect every Nth matching request
  chance=N%      affect this percentage of matching requests at random; seed=N varies the choice

A broker fault affects a process, its network or its disk. With for=TIME it heals after that time:

  broker=N kill                  kill the broker, like kill -9
  broker=N stop                  shut it down gracefully, like SIGTERM
  broker=N pause                 suspend it, like SIGSTOP
  broker=N isolate               partition it from all clients and brokers
  broker=N disk=full             fail disk operations that need more space
  broker=N disk=failing          fail all disk operations
  broker=N disk=slow delay=TIME  delay all disk operations

These actions take effect once:

  broker=N heal                  end its faults and start it if it is down (default: all brokers)
  broker=N restart               kill it if it is running, then heal it
  topic=NAME partition=N move    move the leadership to another broker, or to broker N with to=N
  group=NAME move                move the group's coordinator (also: transaction=ID move)
  group=NAME rebalance           remove a member to force a rebalance

The broker must have been started with --faults, by the same user on this machine. If several faults
match a request, the one that was added first applies.

Examples:
  barnabas fault add 'OffsetCommit group=billing error=REBALANCE_IN_PROGRESS times=1'
  barnabas fault add 'Produce topic=orders lose=response times=1'
  barnabas fault add 'broker=2 kill for=30s'

Exit codes: 0 success, 2 invalid fault, 1 any other error.
`

const listHelp = `Lists all faults since startup or the last clear, including finished ones. REQUESTS counts matching
requests. HAPPENED counts effects: on requests, on disk operations, or on the traffic of an isolated
broker.

Exit codes: 0 success, 1 error.
`

const clearHelp = `Removes all request faults, restarts killed brokers, resumes paused ones, and heals their disks and
networks. Requests that are already delayed stay delayed.

Exit codes: 0 success, 1 error.
`

const whereHelp = `Prints the address and bearer token of the HTTP fault injection API as JSON. Anyone with the token
can inject faults into this broker.

Exit codes: 0 success, 1 error.
`

// brokerFlags select one of the user's brokers that accept faults.
type brokerFlags struct{ pid int }

func (f *brokerFlags) register(flags *pflag.FlagSet) {
	flags.IntVar(&f.pid, "process", 0, "`PID` of the target broker, if several run with --faults")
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
		return Endpoint{}, fmt.Errorf("none of your brokers on this machine has fault injection enabled: run barnabas start --faults")
	case f.pid == 0:
		return Endpoint{}, fmt.Errorf("several brokers have fault injection enabled: add --process with one of %s", strings.Join(processes, ", "))
	}
	return Endpoint{}, fmt.Errorf("process %d does not accept faults; use one of %s", f.pid, strings.Join(processes, ", "))
}

func prepareAdd(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas fault add"
	var f brokerFlags
	f.register(flags)
	output := cli.OutputFlag(flags)
	return func() int {
		if flags.NArg() == 0 {
			return p.FailUsage(path, cli.Usagef("missing FAULT; for example: %s fault add 'Produce topic=orders lose=response'", p.Invocation))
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
			if code := p.Print(output.Choose(fmt.Sprintf("fault %d: %s\n", added.Number, added.Fault), added)); code != cli.ExitOK {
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
	output := cli.OutputFlag(flags)
	return func() int {
		endpoint, err := f.findEndpoint(p)
		if err != nil {
			return p.Fail(path, err)
		}
		var done ClearResponse
		if err := endpoint.Request(http.MethodDelete, nil, &done); err != nil {
			return p.Fail(path, err)
		}
		return p.Print(output.Choose("cleared "+cli.Pluralize(done.Cleared, "fault")+"\n", done))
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
		Short: "inject faults into a broker started with --faults",
		Subcommands: []*cli.Command{
			{
				Name:        "add",
				Short:       "inject request, broker or disk faults",
				Usage:       "FAULT... [flags]",
				Long:        addHelp,
				AcceptsArgs: true,
				Prepare:     prepareAdd,
			},
			{
				Name:    "list",
				Short:   "list the faults and how often each took effect",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:    "clear",
				Short:   "remove all faults and heal all brokers",
				Usage:   "[flags]",
				Long:    clearHelp,
				Prepare: prepareClear,
			},
			{
				Name:    "where",
				Short:   "print the address and token of the HTTP fault API",
				Usage:   "[flags]",
				Long:    whereHelp,
				Prepare: prepareWhere,
			},
		},
	}
}
