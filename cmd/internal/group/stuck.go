package group

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/monitor"
)

const stuckHelp = `Shows the records of a share group that are redelivered repeatedly, or that a member has held for a
long time. Each broker reports this for the partitions that it leads, while the group has members.
It needs Describe on the group, and omits topics without Describe. Apache Kafka does not report it.

With --monitor, the command queries the metrics.listen addresses instead. Pass those of all brokers,
and for HTTPS also the token file and a client properties file with the trusted CA:

  barnabas group stuck workers --monitor host-1:9644,host-2:9644
  barnabas group stuck workers --monitor https://host-1:9644 \
      --token-file metrics-token --command-config client.properties

If no broker is specified and localhost:9092 cannot report it, the command tries localhost:9644.

Exit codes: 0 success, even if nothing is stuck, 1 a broker could not be queried, 2 usage error.
`

const stuckPath = "barnabas group stuck"

// defaultMonitor is the only address that earlier releases queried by default.
const defaultMonitor = "localhost:9644"

func prepareStuck(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	monitors := flags.StringSlice("monitor", nil, "comma-separated metrics.listen `addresses`: HOST:PORT or https://HOST:PORT")
	tokenFile := flags.String("token-file", "", "`file` with the bearer token for HTTPS (metrics.token.file)")
	return func() int {
		group := flags.Arg(0)
		if flags.NArg() != 1 || group == "" {
			return p.FailUsage(stuckPath, cli.Usagef("specify exactly one share group"))
		}
		if err := f.Load(); errors.As(err, new(cli.UsageError)) {
			return p.FailUsage(stuckPath, err)
		} else if err != nil {
			return p.Fail(stuckPath, err)
		}
		monitorAPI, err := newMonitorClient(f.Security, *tokenFile)
		if err != nil {
			return p.Fail(stuckPath, err)
		}
		var all []monitor.SharePartition
		if len(*monitors) > 0 {
			all, err = monitorAPI.queryAll(*monitors, group)
		} else if all, err = queryBrokers(&f, group); errors.As(err, new(noReportError)) && f.UsesDefaultServer() {
			if local, localErr := monitorAPI.sharePartitions(defaultMonitor, group); localErr == nil {
				all, err = local, nil
			}
		}
		code := p.Print(formatStuck(all, f.JSON()))
		if err != nil {
			return p.Fail(stuckPath, err)
		}
		if len(all) == 0 {
			p.Logf("no active partitions: %s is not a share group, has no members, or reads no topic that you may describe", cli.SafeName(group))
		}
		return code
	}
}

func formatStuck(all []monitor.SharePartition, asJSON bool) string {
	slices.SortFunc(all, func(a, b monitor.SharePartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	var b strings.Builder
	for i := range all {
		if asJSON {
			cli.WriteJSON(&b, &all[i])
		} else {
			writeStuck(&b, &all[i])
		}
	}
	return b.String()
}

// writeStuck writes a line for each range of records.
func writeStuck(b *strings.Builder, q *monitor.SharePartition) {
	for _, s := range q.Stuck {
		offsets := fmt.Sprintf("offset %d", s.FirstOffset)
		if s.LastOffset > s.FirstOffset {
			offsets = fmt.Sprintf("offsets %d to %d", s.FirstOffset, s.LastOffset)
		}
		member := cli.SafeName(s.Member)
		if s.Host != "" {
			member += " (" + cli.SafeName(strings.TrimPrefix(s.Host, "/")) + ")"
		}
		fmt.Fprintf(b, "%s-%d  %s  attempt %d of %d", q.Topic, q.Partition, offsets, s.DeliveryCount, q.DeliveryCountLimit)
		if s.HeldSeconds > 0 {
			fmt.Fprintf(b, ", held by %s for %v", member, roundSeconds(s.HeldSeconds))
			if s.Renewals > 0 {
				fmt.Fprintf(b, ", renewed %d times", s.Renewals)
			}
		} else {
			if s.RetryInSeconds > 0 {
				fmt.Fprintf(b, ", next in %v", roundSeconds(s.RetryInSeconds))
			}
			if s.Reason != "" {
				fmt.Fprintf(b, "; last: %s at %s", s.Reason, member)
			}
		}
		fmt.Fprintln(b)
	}
}

func roundSeconds(seconds float64) time.Duration {
	return max(time.Second, time.Duration(seconds*float64(time.Second)).Round(time.Second))
}
