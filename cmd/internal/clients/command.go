package clients

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const listHelp = `Lists who is connected to the brokers, with the most bytes per second first. It needs Describe on
the cluster.

  barnabas client list -n 3              the noisiest clients
  barnabas client list --sort version    the oldest version of each library first
  barnabas client list --topic orders    everyone who writes or reads the topic

Connections with the same host, user, client ID and software count as one client, unless you add
--connections. A client that has left stays listed for 15 minutes, or until its broker restarts.
Clients choose their ID and software name; only the address and the user are verified.

Rates cover the last 15 to 30 seconds. IN is what the client sends. ERRORS counts the responses with
an error that a healthy client does not get, and THROTTLED the time for which quotas have muted it,
both since it connected. A topic stays with a connection until that closes. --output json has all
topics, with their bytes and the time since their last records.

A broker keeps 20,000 connections, 2,000 clients that have left, and 50,000 topics and groups of
all of them, with at most 5,000 for one connection. A client whose topics did not all fit is marked
with "...", and matches every --topic and --group.

` + cli.WatchHelp + `
Exit codes: 0 the list is complete, 1 it is not, or another failure, 2 usage error.
`

// Command returns the "client" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "client",
		Short: "show who uses the cluster",
		Subcommands: []*cli.Command{{
			Name:    "list",
			Short:   "list clients with their software, topics, rates and errors",
			Usage:   "[flags]",
			Long:    listHelp,
			Prepare: prepareList,
		}},
	}
}

type listFlags struct {
	client.ClusterFlags
	filter       Filter
	sortKey      string
	byConnection bool
	limit        uint
}

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas client list"
	var f listFlags
	f.Register(p, flags)
	flags.StringVar(&f.filter.Topic, "topic", "", "only clients that write or read this `topic`")
	flags.StringVar(&f.filter.Group, "group", "", "only members of this `group`")
	flags.StringVar(&f.filter.User, "user", "", "only clients of this `user`")
	flags.StringVar(&f.filter.Text, "match", "", "only clients with this `text` in their host, client ID or software")
	flags.BoolVar(&f.filter.IncludesBrokers, "brokers", false, "also list the connections between brokers")
	flags.StringVar(&f.sortKey, "sort", SortKeys[0], "sort by this `key`: "+strings.Join(SortKeys, ", "))
	flags.BoolVar(&f.byConnection, "connections", false, "list each connection, with its port")
	flags.UintVarP(&f.limit, "count", "n", 0, "list only the first `N` clients")
	watch := cli.RegisterWatch(flags)
	return func() int {
		if err := errors.Join(f.Load(), watch.Validate(), cli.OneOf("sort", f.sortKey, SortKeys...)); err != nil {
			return p.FailUsage(path, err)
		}
		if watch.Enabled {
			return f.WithSession(path, nil, func(s *client.Session) int {
				f.ConnTimeout = client.BriefTimeout
				return watch.Run(s.Ctx, p, f.JSON(), f.frame)
			})
		}
		all, l, err := f.list()
		if err != nil {
			return p.Fail(path, err)
		}
		code := cli.ExitOK
		if len(all) > 0 || len(l.Missing) == 0 {
			code = p.Print(format(all, f.JSON()))
		}
		for _, id := range l.Down {
			p.Logf("%s: broker %d is down", path, id)
		}
		for _, err := range l.Missing {
			code = p.Fail(path, err)
		}
		return code
	}
}

// frame returns one refresh of --watch.
func (f *listFlags) frame() cli.Frame {
	all, l, err := f.list()
	if err != nil {
		return cli.Frame{Errors: []error{err}}
	}
	return cli.Frame{Text: format(all, false), JSON: map[string]any{"clients": cli.NonNil(all)}, Errors: l.Missing}
}

func (f *listFlags) list() (all []Client, l Listing, err error) {
	conn, err := f.Connect()
	if err != nil {
		return nil, l, err
	}
	defer conn.Close()
	if err := f.checkTopic(conn); err != nil {
		return nil, l, err
	}
	if l, err = Fetch(&f.ClusterFlags, conn); err != nil {
		return nil, l, err
	}
	all = f.filter.Apply(Combine(l.Entries, f.byConnection))
	Sort(all, f.sortKey)
	if f.limit > 0 {
		all = all[:min(uint(len(all)), f.limit)]
	}
	return all, l, nil
}

// checkTopic keeps a misspelled topic from passing for one that nobody uses.
func (f *listFlags) checkTopic(conn *client.Conn) error {
	if f.filter.Topic == "" {
		return nil
	}
	metadata, err := conn.Metadata([]string{f.filter.Topic})
	if err != nil {
		return err
	}
	for _, t := range metadata.Topics {
		if t.ErrorCode != protocol.ErrNone {
			return fmt.Errorf("topic %s: %w", cli.SafeName(f.filter.Topic), t.ErrorCode)
		}
	}
	return nil
}
