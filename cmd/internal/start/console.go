package start

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/schemaregistry"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/fault"
)

// The values of --console that are not addresses.
const (
	consoleLoopback = "loopback"
	consoleOff      = "off"
)

// ConsoleTokenFile is the file in the data directory with the generated token of a running console.
const ConsoleTokenFile = "console-token"

// embeddedConsole is the web console of this process.
type embeddedConsole struct {
	address      string // the value of --console; "" leaves the choice to --dev
	clientFile   string
	allowsWrites bool

	faults *fault.Set
	server atomic.Pointer[console.Server] // nil until the brokers are ready
}

func (c *embeddedConsole) register(flags *pflag.FlagSet) {
	flags.StringVar(&c.address, "console", "",
		"serve the web console on "+console.DefaultAddress+" or a free port, or on this `address`: HOST:PORT, or off")
	flags.Lookup("console").NoOptDefVal = consoleLoopback
	flags.StringVar(&c.clientFile, "console-config", "",
		"client properties `file` with the console's TLS and SASL configs, like --command-config")
	flags.BoolVar(&c.allowsWrites, "console-writes", false, "let the console change the cluster and produce records, as --dev does")
}

// resolve validates the flags and decides whether the console runs. The console has no identity but
// the one in --console-config: it never borrows the broker's, which would bypass the ACLs.
func (c *embeddedConsole) resolve(isDev bool, settings *config.Settings) error {
	listeners := settings.Listeners()
	canConnect := c.clientFile != "" || len(listeners) > 0 && listeners[0].Protocol == config.Plaintext
	hasOptions := c.clientFile != "" || c.allowsWrites
	switch {
	case c.address == "" && !isDev && hasOptions:
		return cli.Usagef("--console-config and --console-writes require --console")
	case c.address == consoleOff, c.address == "" && !isDev, c.address == "" && !canConnect && !hasOptions:
		c.address = consoleOff
	case len(listeners) == 0:
		return cli.Usagef("--console needs a client listener; on a controller, run barnabas console -b HOST:PORT")
	case !canConnect:
		return cli.Usagef("the console is a client of the %s listener and needs --console-config FILE; "+
			"with --tls, %s makes it the user admin", listeners[0].Protocol, clientFileName)
	case c.address != "" && c.address != consoleLoopback:
		if err := config.CheckAddress(c.address); err != nil {
			return cli.Usagef("--console: %v", err)
		}
	}
	return nil
}

// start serves the console and returns it, or nil if it is off. It runs when the brokers are
// ready, so that it cannot take one of their ports and --tls has written its client file.
func (c *embeddedConsole) start(
	p *cli.Program, log *logger, isDev bool, settings *config.Settings, brokers []BrokerInfo, registry *schemaregistry.Server,
) (*console.Server, error) {
	if c.address == consoleOff {
		return nil, nil
	}
	quiet := *p // the page shows the client's warnings, so they stay out of the broker's log
	quiet.Stderr = io.Discard
	cluster, err := client.NewClusterFlags(&quiet, localAddresses(brokers, 0), c.clientFile)
	if err != nil {
		return nil, fmt.Errorf("--console-config: %s", strings.TrimLeft(strings.TrimPrefix(err.Error(), "--command-config"), ": "))
	}
	isImplied := c.address == ""
	options := console.Options{
		Cluster: cluster, Token: p.Getenv(console.TokenEnv), Faults: c.faults,
		ShowsToken: p.ShowsSecrets, TokenFile: filepath.Join(AbsPath(settings.DataDir()), ConsoleTokenFile),
		AllowsWrites: c.allowsWrites || isDev, WritesFlag: "--console-writes",
		MemoryBudget:    settings.Long("memory.max.bytes"),
		WaitsForVisitor: isImplied, // a test's broker gets no requests but the test's
	}
	if registry != nil {
		if options.Registry, err = cluster.OpenEmbeddedSchemaRegistry(registry); err != nil {
			return nil, fmt.Errorf("--console-config: %w", err)
		}
	}
	if c.address != consoleLoopback {
		options.Listen = c.address
	}
	server, err := console.Start(options)
	switch c.server.Store(server); {
	case err != nil && isImplied:
		event.ProcessConsoleUnavailable.Logf(log.summary, "the console is off: %v", err)
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("--console: %w", err)
	}
	for _, warning := range server.Warnings {
		event.ProcessConsoleWarning.Logf(log.summary, "%s", warning)
	}
	return server, nil
}

// observe returns a log that also passes its entries to the console.
func (c *embeddedConsole) observe(log event.Handler, settings *config.Settings) event.Handler {
	return func(entry event.Entry) {
		if server := c.server.Load(); server != nil {
			broker := settings.Int("node.id")
			entry.Attributes(func(key string, value any) {
				if id, isInt := value.(int); isInt && key == "node" { // added by the supervisor of --brokers
					broker = id
				}
			})
			server.ObserveLog(int32(broker), entry)
		}
		log(entry)
	}
}

func (c *embeddedConsole) close() { c.server.Load().Close() }
