package client

import (
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
)

const (
	defaultBootstrapServer = "localhost:9092"
	BootstrapServerEnv     = "BARNABAS_BOOTSTRAP_SERVER"
)

// ClusterFlags say which cluster a command speaks to, and how it shows what it got.
type ClusterFlags struct {
	bootstrapServers string // HOST:PORT, with commas between
	output           string

	commandConfig      string
	p                  *cli.Program
	Security           Security    // loaded from --command-config by check
	hasExplicitServers func() bool // whether somebody said which brokers
}

func (f *ClusterFlags) Register(p *cli.Program, flags *pflag.FlagSet) {
	f.RegisterConnection(p, flags)
	flags.StringVar(&f.output, "output", "table", "table or json")
}

func (f *ClusterFlags) RegisterConnection(p *cli.Program, flags *pflag.FlagSet) {
	f.output = "table"
	defaultServers := defaultBootstrapServer
	if fromEnv := p.Getenv(BootstrapServerEnv); fromEnv != "" {
		defaultServers = fromEnv
	}
	flags.StringVarP(&f.bootstrapServers, "bootstrap-server", "b", defaultServers,
		"a broker of the cluster, or several: `HOST:PORT`,... (or set "+BootstrapServerEnv+")")
	flags.StringVar(&f.commandConfig, "command-config", p.Getenv(CommandConfigEnv),
		"a client's properties `file`, with security.protocol and what belongs to it (or set "+CommandConfigEnv+")")
	f.p, f.hasExplicitServers = p, func() bool { return defaultServers != defaultBootstrapServer || flags.Changed("bootstrap-server") }
}

// Addresses are the brokers' as HOST:PORT. A host alone has Kafka's port.
func (f *ClusterFlags) Addresses() []string {
	all := strings.Split(f.bootstrapServers, ",")
	for i, address := range all {
		if address != "" && !strings.Contains(address, ":") {
			all[i] = address + ":9092"
		}
	}
	return all
}

func (f *ClusterFlags) JSON() bool { return f.output == "json" }

// Load reads the file that the flags name, and says what is wrong with them.
func (f *ClusterFlags) Load() (err error) {
	if f.Security, err = LoadSecurity(f.commandConfig, f.p.Environ); err != nil {
		return err
	}
	if servers := f.Security.Properties["bootstrap.servers"]; servers != "" && !f.hasExplicitServers() {
		f.bootstrapServers = servers
	}
	for _, address := range f.Addresses() {
		if address == "" {
			return cli.Usagef("--bootstrap-server %q names no broker before or behind a comma; write HOST:PORT,...", f.bootstrapServers)
		}
		if err := config.CheckAddress(address); err != nil {
			return cli.Usagef("--bootstrap-server: %v", err)
		}
	}
	return cli.OneOf("output", f.output, "table", "json")
}
