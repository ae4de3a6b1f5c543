package client

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

const (
	defaultBootstrapServer = "localhost:9092"
	// BootstrapServerEnv provides the default for --bootstrap-server.
	BootstrapServerEnv = "BARNABAS_BOOTSTRAP_SERVER"
)

// ClusterFlags are the flags that select a cluster and the output format. Call Load before
// connecting.
type ClusterFlags struct {
	bootstrapServers string // comma-separated HOST:PORT
	serversFlag      string // the name of its flag, unless that is bootstrap-server
	output           string

	commandConfig      string
	p                  *cli.Program
	Security           Security      // loaded from --command-config by Load
	ConnTimeout        time.Duration // replaces RequestTimeout for a Conn, if set
	hasExplicitServers func() bool   // set by a source that overrides the properties file
	usesRegistry       bool          // set by OpenSchemaRegistry
}

// NewClusterFlags returns loaded flags for a client that has no command line. The properties file
// may be "", and its bootstrap.servers replaces addresses.
func NewClusterFlags(p *cli.Program, addresses []string, propertiesFile string) (*ClusterFlags, error) {
	f := &ClusterFlags{
		bootstrapServers: strings.Join(addresses, ","), output: "table", commandConfig: propertiesFile, p: p,
		hasExplicitServers: func() bool { return false },
	}
	return f, f.Load()
}

// Register declares the connection flags and --output.
func (f *ClusterFlags) Register(p *cli.Program, flags *pflag.FlagSet) {
	f.RegisterConnection(p, flags)
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
}

// RegisterConnection declares --bootstrap-server and --command-config.
func (f *ClusterFlags) RegisterConnection(p *cli.Program, flags *pflag.FlagSet) {
	f.output = "table"
	fromEnv := p.Getenv(BootstrapServerEnv)
	flags.StringVarP(&f.bootstrapServers, "bootstrap-server", "b", cmp.Or(fromEnv, defaultBootstrapServer),
		"comma-separated `HOST:PORT` of brokers (env "+BootstrapServerEnv+")")
	flags.StringVar(&f.commandConfig, "command-config", p.Getenv(CommandConfigEnv),
		"client properties `file` with the TLS and SASL configs (env "+CommandConfigEnv+")")
	f.p = p
	f.hasExplicitServers = func() bool { // a file that a flag names overrides the environment, as the flag does
		return flags.Changed("bootstrap-server") || fromEnv != "" && !flags.Changed("command-config")
	}
}

// RegisterNamed declares --NAME and --NAME-config, for a command that uses several clusters. They
// have no defaults.
func (f *ClusterFlags) RegisterNamed(p *cli.Program, flags *pflag.FlagSet, name string) {
	flags.StringVar(&f.bootstrapServers, name, "", "comma-separated `HOST:PORT` of the "+name+"'s brokers")
	flags.StringVar(&f.commandConfig, name+"-config", "", "client properties `file` with the "+name+"'s TLS and SASL configs")
	f.p, f.output, f.serversFlag, f.hasExplicitServers = p, "table", name, func() bool { return flags.Changed(name) }
}

// Addresses returns the bootstrap servers as HOST:PORT. The default port is 9092. Like Kafka's
// clients, it ignores blanks around an entry and a prefix such as PLAINTEXT://.
func (f *ClusterFlags) Addresses() []string {
	all := strings.Split(f.bootstrapServers, ",")
	for i, address := range all {
		if _, rest, hasPrefix := strings.Cut(address, "://"); hasPrefix {
			address = rest
		}
		if address = strings.TrimSpace(address); address != "" && !strings.Contains(address, ":") {
			address += ":9092"
		}
		all[i] = address
	}
	return all
}

// UsesDefaultServer reports whether no flag, variable or file names a bootstrap server.
func (f *ClusterFlags) UsesDefaultServer() bool {
	return !f.hasExplicitServers() && f.bootstrapServers == defaultBootstrapServer
}

// JSON reports whether --output json is set.
func (f *ClusterFlags) JSON() bool { return f.output == "json" }

// Load reads the --command-config file and validates the flags.
func (f *ClusterFlags) Load() (err error) {
	if f.Security, err = LoadSecurity(f.commandConfig, f.p.Environ); err != nil {
		return err
	}
	if servers := f.Security.Properties["bootstrap.servers"]; servers != "" && !f.hasExplicitServers() {
		f.bootstrapServers = strings.TrimRight(servers, ", ") // Kafka's clients allow a trailing comma
	}
	if f.serversFlag != "" && f.bootstrapServers == "" {
		return cli.Usagef("--%s HOST:PORT is required", f.serversFlag)
	}
	flag := cmp.Or(f.serversFlag, "bootstrap-server")
	for _, address := range f.Addresses() {
		if address == "" {
			return cli.Usagef("--%s %q has an empty entry; want HOST:PORT,...", flag, f.bootstrapServers)
		}
		if err := config.CheckAddress(address); err != nil {
			return cli.Usagef("--%s: %v", flag, err)
		}
	}
	return cli.OneOf("output", f.output, "table", "json")
}
