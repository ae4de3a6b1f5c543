package start

import (
	"fmt"
	stdnet "net"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
	"barnabas/net"
	"barnabas/net/fault"
)

// maxBrokers is how many brokers one process runs. More would only divide its memory further.
const maxBrokers = 9

// startCluster runs several brokers in this process, which are one cluster.
func (p *launcher) startCluster(f startFlags) int {
	startTime := time.Now()
	if f.brokers < 1 || f.brokers == 2 || f.brokers > maxBrokers {
		return p.FailUsage(startPath, cli.Usagef("--brokers %d: take 1, or 3 to %d (2 would stand still as soon as one of them fails)", f.brokers, maxBrokers))
	}
	shared, _, code := loadConfig(p.Program, startPath, f)
	if shared == nil {
		return code
	}
	if err := validateClusterConfig(shared); err != nil {
		return p.FailUsage(startPath, err)
	}
	var certificate *devTLS
	return p.runProcess(f, shared, nil, func(log *logger, version string, faults *fault.Set, stopped <-chan struct{}) error {
		dir, err := openClusterDir(shared.DataDir(), f.brokers)
		if err != nil {
			return explainStartError(err, shared)
		}
		all, err := reservePorts(shared, f.brokers)
		if err != nil {
			return explainStartError(err, shared)
		}
		c := &supervisor{log: log, serve: p.Serve, ready: func(all []BrokerInfo) error {
			log.warn(fmt.Sprintf("these %d brokers protect from the failure of one of them, not of this process or its disk: they die together, and share a disk",
				f.brokers))
			var addresses []string
			for _, s := range all {
				addresses = append(addresses, s.Addresses...)
			}
			certificate.writeClientFile(log, addresses)
			return p.announceReady(log, all, shared, f.readyFile, time.Since(startTime))
		}}
		for i, d := range all {
			settings, warnings, err := f.brokerConfig(p.Environ, shared, dir, all, i)
			if err != nil {
				closePorts(all)
				return err
			}
			if i == 0 { // the others have the same
				for _, w := range append(warnings, migrationWarnings(p.Program, settings)...) {
					log.warn(string(w))
				}
			}
			c.specs = append(c.specs, BrokerSpec{Settings: settings, version: version, Faults: faults, Machine: FaultMachine(faults, settings), cluster: &clusterSpec{
				brokers: f.brokers, clusterID: dir.clusterID, reserved: []*net.Reserved{d.client, d.controller},
			}})
		}
		if err := dir.persist(); err != nil { // only now: a start that found its ports taken leaves nothing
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

// validateClusterConfig says which settings can't be those of several brokers in one process.
func validateClusterConfig(shared *config.Settings) error {
	listen, advertised := shared.ListenAddresses(), shared.Listeners()[0].Advertised
	host, _, _ := stdnet.SplitHostPort(listen[0])
	ip := stdnet.ParseIP(host)
	switch {
	case len(shared.Voters()) > 0:
		return cli.Usagef("--brokers makes a cluster of its own, and controller.quorum.voters names another one: leave one of them out")
	case len(listen) > 1:
		return cli.Usagef("--brokers takes one listener, and the ports behind it for the other brokers; there are %d: %s", len(listen), strings.Join(listen, ", "))
	case advertised == "" && (host == "" || ip != nil && ip.IsUnspecified()):
		return cli.Usagef("with --brokers clients must be told where each broker is, and %s names no host: add --set advertised.listeners=PLAINTEXT://HOST:PORT",
			listen[0])
	}
	return nil
}

// brokerPorts are where a broker of the cluster listens.
type brokerPorts struct{ client, controller *net.Reserved }

// reservePorts binds adjacent ports for clients, and any free ones of the loopback interface for what the brokers' controllers say to
// each other.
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

// brokerConfig returns the settings of one of the brokers: what was given for the whole, with a node, folder, addresses and part of the
// memory of its own.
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
			set("listener.name.controller.ssl.client.auth", "required") // nodes show each other their certificates
		}
	}
	if f.acls {
		nodes = clients // nodes log in as admin, the super user
	}
	name := shared.Listeners()[0].Name // kept, so that configs with its prefix apply
	if name == "CONTROLLER" {
		return nil, nil, cli.Usagef("--brokers needs the listener name CONTROLLER for itself; rename the listener")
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
	for _, m := range memoryBudgets {
		set(m.configName, strconv.FormatInt(m.perBroker(shared, len(ports)), 10))
	}
	settings, warnings, err := config.Parse(pairs)
	if err != nil {
		return nil, nil, err
	}
	return settings.WithVoterCount(len(ports)), warnings, nil
}

// offsetPort returns the address with the port that many further on. Port 0 stays: it is any free one.
func offsetPort(address string, offset int) string {
	host, text, _ := stdnet.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	if port != 0 {
		port += offset
	}
	return stdnet.JoinHostPort(host, strconv.Itoa(port))
}

// memoryBudgets are the settings that bound a broker's memory. Several brokers of one process divide what is allowed to it.
var memoryBudgets = []memoryBudget{
	{"arena.max.bytes", func(s *config.Settings) int64 { return 2 * int64(s.Int("arena.chunk.bytes")) }},
	{"queued.max.request.bytes", oneMiB},
	{"queued.max.response.bytes", oneMiB},
	{"log.cleaner.dedupe.buffer.size", oneMiB},
}

type memoryBudget struct {
	configName string
	minimum    func(*config.Settings) int64
}

func oneMiB(*config.Settings) int64 { return 1 << 20 }

// perBroker returns one broker's part: whole blocks of 4 KiB, and no less than a broker works with.
func (m memoryBudget) perBroker(shared *config.Settings, brokers int) int64 {
	all := shared.Long(m.configName)
	if all < 0 {
		return all // no bound
	}
	return max(all/int64(brokers)&^(1<<12-1), min(all, m.minimum(shared)))
}
