// Package demo implements "barnabas demo": a cluster with traffic and a web console, to break.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/net/registry"
)

const help = `Starts three throwaway brokers on free ports, a producer, a consumer group and the web console, and
prints the console's URL. There you can kill a broker or flip a bit on its disk, and watch the
failover or the repair. barnabas fault works too.

The producer sends orders with acks=all. A verifier keeps reading the last 30,000 of them back, and
counts an acknowledged record as lost if it is missing or changed. A second producer sends Avro
payments in transactions, and aborts every third transaction. Ctrl-C removes all data.

Exit codes: 0 after SIGINT or SIGTERM, 1 could not start or failed, 2 usage error, 6 a record was
lost.
`

const path = "barnabas demo"

// Command returns the "demo" command.
func Command(rt *start.Runtime) *cli.Command {
	return &cli.Command{
		Name: "demo", Short: "run a cluster with traffic and a web console, and break it", Usage: "[flags]", Long: help,
		Prepare: func(p *cli.Program, flags *pflag.FlagSet) func() int {
			listen := flags.String("listen", "",
				"`HOST:PORT` to serve the console on (default: "+console.DefaultAddress+", or a free port if that is in use)")
			isVerbose := flags.BoolP("verbose", "v", false, "print the brokers' log")
			return func() int {
				if err := config.CheckAddress(*listen); *listen != "" && err != nil {
					return p.FailUsage(path, cli.Usagef("--listen: %v", err))
				}
				counts, err := run(p, rt, *listen, *isVerbose)
				if err != nil {
					return p.Fail(path, err)
				}
				if p.Logf("%s", formatCounts(counts)); counts.Lost > 0 {
					return cli.ExitViolation
				}
				return cli.ExitOK
			}
		},
	}
}

func formatCounts(c console.DemoCounts) string {
	return fmt.Sprintf("acknowledged %d, consumed %d, verified %d, lost %d", c.Acknowledged, c.Consumed, c.Verified, c.Lost)
}

// demo implements console.Demo.
type demo struct {
	*cluster
	*ledger
}

// run returns the final counts, after everything has stopped and the data is removed.
func run(p *cli.Program, rt *start.Runtime, listen string, isVerbose bool) (counts console.DemoCounts, err error) {
	began := time.Now()
	stopped, release := p.NotifyStop()
	defer release()
	d := demo{startCluster(p, rt, isVerbose), new(ledger)}
	defer func() { err = errors.Join(err, d.stop()) }()
	addresses := d.awaitReady(stopped)
	if addresses == nil {
		return counts, nil
	}
	quiet := *p // the clients' warnings are the faults that the visitor injects
	quiet.Stderr = io.Discard
	flags, err := client.NewClusterFlags(&quiet, addresses, "")
	if err != nil {
		return counts, err
	}
	schemaRegistry, err := registry.Start(registry.Options{Brokers: addresses, Dial: flags.DialContext})
	if err != nil {
		return counts, err
	}
	defer schemaRegistry.Close()
	schemas, err := flags.OpenEmbeddedSchemaRegistry(schemaRegistry)
	if err != nil {
		return counts, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	traffic, err := startTraffic(ctx, flags, schemas, d.ledger)
	if err != nil {
		return counts, err
	}
	defer func() {
		cancel()
		traffic.Wait()
		counts = d.Counts()
	}()
	page, err := console.Start(console.Options{
		Cluster: flags, Listen: listen, Token: p.Getenv(console.TokenEnv), ShowsToken: p.ShowsSecrets, AllowsWrites: true,
		Faults: d.faults.Load(), Registry: schemas, Demo: d,
	})
	if err != nil {
		return counts, err
	}
	defer page.Close()
	d.console.Store(page)
	for _, warning := range page.Warnings {
		p.Logf("warning: %s", warning)
	}
	p.Logf("  %-12s %s\n  %-12s %s", "listeners", strings.Join(addresses, ", "), "console", page.URL)
	if page.TokenFile != "" {
		p.Logf("  %-12s %s", "token file", page.TokenFile)
	}
	p.Logf("ready in %v; open the console, and press Ctrl-C to stop", time.Since(began).Round(time.Millisecond))
	progress := p.NewProgress("")
	defer progress.Clear()
	for ticks := time.Tick(cli.ProgressInterval); ; {
		select {
		case <-stopped:
			return counts, nil
		case <-d.exited:
			return counts, nil
		case <-ticks:
			if !isVerbose {
				progress.Show(formatCounts(d.Counts()))
			}
		}
	}
}
