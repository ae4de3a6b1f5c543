package console

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

const help = `Serves a web page with the brokers, topics, records, groups, transactions and recent events of a
Barnabas or Apache Kafka cluster. It prints the page's URL and runs until it is interrupted.

The console is an ordinary client with the identity in --command-config, so ACLs apply. If it has
credentials, or listens on another address than loopback, the page requires a token. On a terminal,
the token is part of the printed URL. Otherwise it is in a file that only you can read, whose name is
printed. A script can choose the token with ` + TokenEnv + `.

--schema-registry takes its credentials from the same file: basic.auth.user.info, bearer.auth.token,
or basic.auth.credentials.source=SASL_INHERIT.

For buttons that inject faults, run barnabas start --console --faults instead.

Exit codes: 0 after SIGINT or SIGTERM, 1 could not listen, 2 usage error.
`

// Command returns the "console" command.
func Command() *cli.Command {
	return &cli.Command{
		Name: "console", Short: "serve a web console for a cluster", Usage: "[flags]", Long: help, Prepare: prepare,
	}
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas console"
	o := Options{Cluster: &client.ClusterFlags{}, Token: p.Getenv(TokenEnv), ShowsToken: p.ShowsSecrets, WritesFlag: "--writes"}
	o.Cluster.RegisterConnection(p, flags)
	flags.StringVar(&o.Listen, "listen", "",
		"`HOST:PORT` to serve the page on (default: "+DefaultAddress+", or a free port if that is in use)")
	flags.BoolVar(&o.AllowsWrites, "writes", false,
		"let the page create topics, produce, reset offsets, edit topic configs and elect leaders")
	registry := flags.String("schema-registry", "", "`URL` of a schema registry, to decode records and list schemas")
	return func() int {
		err := o.Cluster.Load()
		if invalid := config.CheckAddress(o.Listen); o.Listen != "" && invalid != nil {
			err = errors.Join(err, cli.Usagef("--listen: %v", invalid))
		}
		if strings.Contains(*registry, "@") { // the page shows errors, which contain the URL
			err = errors.Join(err, cli.Usagef("--schema-registry: put the credentials into --command-config, as basic.auth.user.info"))
		}
		if *registry != "" && err == nil {
			o.Registry, err = o.Cluster.OpenSchemaRegistry(*registry)
		}
		if err != nil {
			return p.FailUsage(path, err)
		}
		stopped, release := p.NotifyStop()
		defer release()
		s, err := Start(o)
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		for _, warning := range s.Warnings {
			p.Logf("warning: %s", warning)
		}
		if s.TokenFile != "" {
			p.Logf("token file %s", s.TokenFile)
		}
		if code := p.Print(s.URL + "\n"); code != cli.ExitOK {
			return code
		}
		<-stopped
		return cli.ExitOK
	}
}
