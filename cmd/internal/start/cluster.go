package start

import (
	"cmp"
	"fmt"
	stdnet "net"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net"
)

// maxBrokers limits --brokers. More brokers would only get smaller shares of the memory.
const maxBrokers = 9

// startCluster runs a cluster of several brokers in this process.
func (p *launcher) startCluster(f startFlags) int {
	startTime := time.Now()
	if f.brokers < 1 || f.brokers == 2 || f.brokers > maxBrokers {
		return p.FailUsage(startPath, cli.Usagef("--brokers %d: use 1, or 3 to %d (2 brokers cannot tolerate a failure)", f.brokers, maxBrokers))
	}
	shared, _, code := loadConfig(p.Program, startPath, f)
	if shared == nil {
		return code
	}
	if err := validateClusterConfig(shared); err != nil {
		return p.FailUsage(startPath, err)
	}
	var certificate *devTLS
	return p.runProcess(f, shared, nil, func(log *logger, base BrokerSpec, stopped <-chan struct{}) error {
		dir, err := openClusterDir(shared.DataDir(), f.brokers)
		if err != nil {
			return explainStartError(err, shared)
		}
		if dir.isNew {
			dir.clusterID = cmp.Or(base.clusterID, dir.clusterID)
		}
		all, err := reservePorts(shared, f.brokers)
		if err != nil {
			return explainStartError(err, shared)
		}
		c := &supervisor{log: log, serve: p.Serve, ready: func(all []BrokerInfo) error {
			event.ProcessSharedByBrokers.Logf(log.summary,
				"these %d brokers share one process and one disk: they tolerate a broker failure, but not a failure of the process or the disk",
				f.brokers)
			var addresses []string
			for _, s := range all {
				addresses = append(addresses, s.Addresses...)
			}
			newPortOwners(p.Program).record(f, shared)
			certificate.writeClientFile(log, addresses)
			return p.announceReady(log, all, shared, f, time.Since(startTime))
		}}
		for i, d := range all {
			settings, warnings, err := f.brokerConfig(p.Environ, shared, dir, all, i)
			if err != nil {
				closePorts(all)
				return err
			}
			if i == 0 { // all brokers have the same warnings
				for _, w := range append(warnings, f.migrationWarnings(p.Program, settings)...) {
					event.ProcessConfigWarning.Logf(log.summary, "%s", w)
				}
			}
			s := base
			s.Settings, s.Machine, s.clusterID = settings, FaultMachine(s.Faults, settings), cmp.Or(s.clusterID, dir.clusterID)
			s.cluster = &clusterSpec{brokers: f.brokers, reserved: []*net.Reserved{d.client, d.controller}}
			c.specs = append(c.specs, s)
		}
		if err := dir.persist(); err != nil { // after binding, so that a port conflict leaves no files behind
			closePorts(all)
			return explainStartError(err, shared)
		}
		if certificate, err = f.setUpTLS(shared, log); err != nil {
			closePorts(all)
			return err
		}
		defer certificate.startRenewal(log)()
		return c.run(stopped)
	})
}

// validateClusterConfig rejects configs that cannot be shared by several brokers in one process.
func validateClusterConfig(shared *config.Settings) error {
	listen, advertised := shared.ListenAddresses(), shared.Listeners()[0].Advertised
	host, _, _ := stdnet.SplitHostPort(listen[0])
	ip := stdnet.ParseIP(host)
	switch {
	case len(shared.Voters()) > 0:
		return cli.Usagef("--brokers creates its own quorum and cannot be used with controller.quorum.voters")
	case len(listen) > 1:
		return cli.Usagef("--brokers needs exactly one listener, and uses the following ports for the other brokers; got %d: %s", len(listen), strings.Join(listen, ", "))
	case advertised == "" && (host == "" || ip != nil && ip.IsUnspecified()):
		return cli.Usagef("--brokers must advertise each broker's host, but %s is a wildcard address: add --set advertised.listeners=PLAINTEXT://HOST:PORT",
			listen[0])
	}
	return nil
}

// brokerPorts are the reserved listeners of one broker.
type brokerPorts struct{ client, controller *net.Reserved }

// reservePorts binds consecutive ports for the client listeners, and free loopback ports for the
// controller listeners.
func reservePorts(shared *config.Settings, brokers int) ([]brokerPorts, error) {
	clients, err := net.Reserve(shared.ListenAddresses()[0], brokers)
	if err != nil {
		return nil, err
	}
	all := make([]brokerPorts, brokers)
	for i := range all {
		all[i].client = clients[i]
	}
	for i := range all {
		voters, err := net.Reserve("localhost:0", 1)
		if err != nil {
			closePorts(all)
			return nil, err
		}
		all[i].controller = voters[0]
	}
	return all, nil
}

func closePorts(all []brokerPorts) {
	for _, p := range all {
		p.client.Close()
		if p.controller != nil {
			p.controller.Close()
		}
	}
}

// brokerConfig derives the config of broker i from the shared one, with its own node ID, directory,
// listeners and share of the memory.
func (f startFlags) brokerConfig(
	environ []string, shared *config.Settings, dir ClusterDir, ports []brokerPorts, i int,
) (*config.Settings, []config.Warning, error) {
	pairs, err := f.configPairs(environ)
	if err != nil {
		return nil, nil, err
	}
	set := func(name, value string) { pairs = append(pairs, FlagPair("--brokers", name, value)) }
	var voters []string
	for k, p := range ports {
		voters = append(voters, fmt.Sprintf("%d@%s", k+1, p.controller.Address()))
	}
	set("process.roles", "broker,controller")
	set("node.id", strconv.Itoa(i+1))
	set("log.dirs", dir.BrokerDir(i+1))
	set("controller.quorum.voters", strings.Join(voters, ","))
	set("controller.listener.names", "CONTROLLER")
	clients, nodes := shared.Listeners()[0].Protocol, config.Plaintext
	if clients.HasTLS() {
		nodes = config.TLS
		if shared.ListenerValue("", "ssl.truststore.location")+shared.ListenerValue("", "ssl.truststore.certificates") != "" {
			set("listener.name.controller.ssl.client.auth", "required") // nodes use mutual TLS
		}
	}
	if f.tls {
		nodes = clients // nodes authenticate as admin, the super user
	}
	name := shared.Listeners()[0].Name // kept, so that configs with its prefix apply
	if name == "CONTROLLER" {
		return nil, nil, cli.Usagef("--brokers reserves the listener name CONTROLLER; rename the listener")
	}
	set("listener.security.protocol.map", fmt.Sprintf("CONTROLLER:%s,%s:%s", nodes, name, clients))
	set("listeners", name+"://"+ports[i].client.Address()+",CONTROLLER://"+ports[i].controller.Address())
	set("advertised.listeners", "")
	set("inter.broker.listener.name", "")
	set("security.inter.broker.protocol", "")
	if advertised := shared.Listeners()[0].Advertised; advertised != "" {
		set("advertised.listeners", name+"://"+offsetPort(advertised, i))
	}
	if metrics := shared.String("metrics.listen"); metrics != "" {
		set("metrics.listen", offsetPort(metrics, i))
	}
	if budget := shared.Long("memory.max.bytes"); budget > 0 { // these may derive from the container's limit
		set("memory.max.bytes", strconv.FormatInt(budget, 10))
		set("arena.chunk.bytes", strconv.Itoa(shared.Int("arena.chunk.bytes")))
	}
	for _, m := range memoryBudgets {
		if shared.Has(m.configName) {
			set(m.configName, strconv.FormatInt(m.perBroker(shared, len(ports)), 10))
		}
	}
	settings, warnings, err := config.Parse(pairs)
	if err != nil {
		return nil, nil, err
	}
	return withExpectedBrokers(settings, len(ports)), warnings, nil
}

// offsetPort adds offset to the address's port. Port 0, which means any free port, is unchanged.
func offsetPort(address string, offset int) string {
	host, text, _ := stdnet.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	if port != 0 {
		port += offset
	}
	return stdnet.JoinHostPort(host, strconv.Itoa(port))
}

// memoryBudgets lists the configs that bound a broker's memory. The brokers of one process divide
// each value among them.
var memoryBudgets = []memoryBudget{
	{"arena.max.bytes", func(s *config.Settings) int64 { return 2 * int64(s.Int("arena.chunk.bytes")) }},
	{"queued.max.request.bytes", oneMiB},
	{"queued.max.response.bytes", oneMiB},
	{"log.cleaner.dedupe.buffer.size", oneMiB},
	{"remote.log.storage.cache.bytes", oneMiB},
	{"client.state.max.bytes", oneMiB},
}

type memoryBudget struct {
	configName string
	minimum    func(*config.Settings) int64
}

func oneMiB(*config.Settings) int64 { return 1 << 20 }

// perBroker returns one broker's share, rounded down to 4 KiB and at least the minimum that a
// broker needs.
func (m memoryBudget) perBroker(shared *config.Settings, brokers int) int64 {
	all := shared.Long(m.configName)
	if all < 0 {
		return all // unlimited
	}
	return max(all/int64(brokers)&^(1<<12-1), min(all, m.minimum(shared)))
}
