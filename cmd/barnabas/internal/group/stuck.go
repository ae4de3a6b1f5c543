package group

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/cmd/barnabas/internal/monitor"
)

const stuckHelp = `Shows the records of a share group that are redelivered repeatedly, or that a member has held for a
long time. Each broker reports this for the partitions that it leads, while the group has members.
Pass the metrics.listen addresses of all brokers:

  barnabas group stuck workers --monitor host-1:9644,host-2:9644

For HTTPS, also pass the token file, and a client properties file with the trusted CA:

  barnabas group stuck workers --monitor https://host-1:9644 \
      --token-file metrics-token --command-config client.properties

Exit codes: 0 success, even if nothing is stuck, 1 a broker could not be queried, 2 usage error.
`

const stuckPath = "barnabas group stuck"

func prepareStuck(p *cli.Program, flags *pflag.FlagSet) func() int {
	monitors := flags.StringSlice("monitor", []string{"localhost:9644"}, "comma-separated metrics.listen `addresses`: HOST:PORT or https://HOST:PORT")
	tokenFile := flags.String("token-file", "", "`file` with the bearer token for HTTPS (metrics.token.file)")
	commandConfig := flags.String("command-config", p.Getenv(client.CommandConfigEnv),
		"client properties `file` with the trusted CAs for HTTPS (env "+client.CommandConfigEnv+")")
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		switch {
		case flags.NArg() != 1 || flags.Arg(0) == "":
			return p.FailUsage(stuckPath, cli.Usagef("specify exactly one share group"))
		case *output != "table" && *output != "json":
			return p.FailUsage(stuckPath, cli.Usagef("--output %s: use table or json", *output))
		}
		monitorAPI, err := newMonitorClient(*commandConfig, *tokenFile, p.Environ)
		if err != nil {
			return p.Fail(stuckPath, err)
		}
		var all []monitor.SharePartition
		var errs []error
		for _, address := range *monitors {
			partitions, err := monitorAPI.sharePartitions(address, flags.Arg(0))
			all, errs = append(all, partitions...), append(errs, err)
		}
		slices.SortFunc(all, func(a, b monitor.SharePartition) int {
			if a.Topic != b.Topic {
				return strings.Compare(a.Topic, b.Topic)
			}
			return int(a.Partition - b.Partition)
		})
		var b strings.Builder
		for i := range all {
			if *output == "json" {
				cli.WriteJSON(&b, &all[i])
			} else {
				writeStuck(&b, &all[i])
			}
		}
		code := p.Print(b.String())
		if err := errors.Join(errs...); err != nil {
			return p.Fail(stuckPath, err)
		}
		return code
	}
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
