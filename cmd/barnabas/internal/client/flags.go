package main

import (
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/config"
)

const (
	defaultBroker     = "localhost:9092"
	bootstrapVariable = "BARNABAS_BOOTSTRAP_SERVER"
)

// clusterFlags say which cluster a command speaks to, and how it shows what it got.
type clusterFlags struct {
	brokers string // HOST:PORT, with commas between
	output  string

	commandConfig string
	p             *program
	security      clientSecurity // loaded from --command-config by check
	isNamed       func() bool    // whether somebody said which brokers
}

func (f *clusterFlags) declare(p *program, flags *pflag.FlagSet) {
	f.declareBrokers(p, flags)
	flags.StringVar(&f.output, "output", "table", "table or json")
}

func (f *clusterFlags) declareBrokers(p *program, flags *pflag.FlagSet) {
	f.output = "table"
	first := defaultBroker
	if given := p.variable(bootstrapVariable); given != "" {
		first = given
	}
	flags.StringVarP(&f.brokers, "bootstrap-server", "b", first,
		"a broker of the cluster, or several: `HOST:PORT`,... (or set "+bootstrapVariable+")")
	flags.StringVar(&f.commandConfig, "command-config", p.variable(commandConfigVariable),
		"a client's properties `file`, with security.protocol and what belongs to it (or set "+commandConfigVariable+")")
	f.p, f.isNamed = p, func() bool { return first != defaultBroker || flags.Changed("bootstrap-server") }
}

// addresses are the brokers' as HOST:PORT. A host alone has Kafka's port.
func (f *clusterFlags) addresses() []string {
	all := strings.Split(f.brokers, ",")
	for i, address := range all {
		if address != "" && !strings.Contains(address, ":") {
			all[i] = address + ":9092"
		}
	}
	return all
}

func (f *clusterFlags) json() bool { return f.output == "json" }

// check reads the file that the flags name, and says what is wrong with them.
func (f *clusterFlags) check() (err error) {
	if f.security, err = readSecurity(f.commandConfig, f.p.environ); err != nil {
		return err
	}
	if servers := f.security.settings["bootstrap.servers"]; servers != "" && !f.isNamed() {
		f.brokers = servers
	}
	for _, address := range f.addresses() {
		if address == "" {
			return usagef("--bootstrap-server %q names no broker before or behind a comma; write HOST:PORT,...", f.brokers)
		}
		if err := config.CheckAddress(address); err != nil {
			return usagef("--bootstrap-server: %v", err)
		}
	}
	return oneOf("output", f.output, "table", "json")
}
