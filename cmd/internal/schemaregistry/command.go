package schemaregistry

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/registry"
	"barnabas/net/secure"
)

const path = "barnabas schema-registry"

const help = `Serves Confluent's schema registry API for a Barnabas or Apache Kafka cluster, with Avro, Protobuf
and JSON Schema. It prints its URL once it has read its topic, and runs until it is interrupted. Any
number of registries may share a topic. barnabas start --schema-registry runs one inside a broker.

If --command-config has a SASL identity, HTTP clients must send their own Kafka credentials, and a
subject has the ACLs of its topic. A cluster with ACLs requires that. --tls-config takes a broker's
ssl.* configs, such as ssl.keystore.location.

--export-to writes the committed schemas to a new topic that another kind of registry can read, and
exits. Stop all registries first. It also recovers from a truncated or deleted topic, on which a
registry does not run: the export has the remaining schemas, and reserves the lost ids.

Exit codes: 0 after SIGINT or SIGTERM or an export, 1 failure, 2 usage error.
`

// Command returns the "schema-registry" command.
func Command() *cli.Command {
	return &cli.Command{
		Name: "schema-registry", Short: "serve a schema registry for a cluster", Usage: "[flags]", Long: help, Prepare: prepare,
	}
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	o := Options{Cluster: &client.ClusterFlags{}}
	o.Registry.Warn = func(message string) { p.Logf("warning: %s", cli.EscapeControls(message)) }
	o.Registry.AuditLog = event.Handler(func(e event.Entry) {
		p.Logf("%s %s", time.Now().Format(time.RFC3339), e.Text)
	})
	o.Cluster.RegisterConnection(p, flags)
	flags.StringVar(&o.Listen, "listen", DefaultAddress, "`HOST:PORT` to serve the API on")
	flags.StringVar(&o.Registry.Topic, "topic", registry.DefaultTopic, "`name` of the topic that stores the schemas")
	tlsFile := flags.String("tls-config", "", "properties `file` with the certificate for HTTPS")
	flags.BoolVar(&o.AllowsPlainHTTP, "plain-http", false, "accept credentials without HTTPS beyond loopback, although the cluster uses TLS")
	flags.StringArrayVar(&o.Registry.SuperUsers, "super-user", nil,
		"`User:NAME` that bypasses ACLs, for Apache Kafka, which hides super.users (repeatable)")
	flags.StringVar(&o.Registry.TokenClaim, "token-claim", "", "accept bearer tokens, whose user the brokers take from this `claim`, such as sub")
	destination := flags.String("export-to", "", "write the schemas to this new `topic`, and exit")
	return func() int {
		if err := errors.Join(o.Cluster.Load(), o.validate(), o.loadTLS(*tlsFile, p.Environ)); err != nil {
			return p.FailUsage(path, err)
		}
		session, err := o.Cluster.OpenSession() // it explains connection errors, and handles signals
		if err != nil {
			return p.Fail(path, err)
		}
		defer session.Close()
		if *destination != "" {
			return export(session.Ctx, p, o, *destination)
		}
		return serve(session.Ctx, p, o)
	}
}

func (o *Options) validate() error {
	if err := config.CheckAddress(o.Listen); err != nil {
		return cli.Usagef("--listen: %v", err)
	}
	if o.Registry.Topic == "" {
		return cli.Usagef("--topic needs the name of a topic")
	}
	for _, user := range o.Registry.SuperUsers {
		if kind, name, _ := strings.Cut(user, ":"); kind == "" || name == "" {
			return cli.Usagef("--super-user %q: want User:NAME", user)
		}
	}
	return nil
}

func (o *Options) loadTLS(file string, environ []string) error {
	if file == "" {
		return nil
	}
	s, err := client.LoadSecurity(file, environ)
	if err == nil {
		o.TLS, err = secure.New(func(name string) string { return s.Properties[name] }, true)
	}
	if err != nil {
		return cli.Usagef("--tls-config: %s", strings.TrimLeft(strings.TrimPrefix(err.Error(), "--command-config"), ": "))
	}
	return nil
}

func serve(ctx context.Context, p *cli.Program, o Options) int {
	s, err := Start(o)
	if err != nil {
		return p.Fail(path, err)
	}
	defer s.Close()
	if err := awaitReady(ctx, p, s); err != nil && ctx.Err() == nil {
		return p.Fail(path, fmt.Errorf("could not start: %w", err))
	}
	if ctx.Err() == nil {
		if code := p.Print(s.URL + "\n"); code != cli.ExitOK {
			return code
		}
	}
	<-ctx.Done()
	return cli.ExitOK
}

// awaitReady waits for as long as the problem may pass, and says periodically what it is.
func awaitReady(ctx context.Context, p *cli.Program, s *Server) error {
	for {
		period, cancel := context.WithTimeout(ctx, client.RetryTimeout)
		err := s.Ready(period)
		hasExpired := period.Err() != nil
		if cancel(); err == nil || !hasExpired || ctx.Err() != nil {
			return err
		}
		p.Logf("warning: not ready yet: %v", err)
	}
}

func export(ctx context.Context, p *cli.Program, o Options, destination string) int {
	records, err := registry.Export(ctx, o.registryOptions(), destination)
	if err != nil {
		return p.Fail(path, err)
	}
	return p.Print(fmt.Sprintf("exported %d records to topic %s\n", records, destination))
}
