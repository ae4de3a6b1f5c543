package main

import (
	"fmt"
	stdnet "net"
	"strconv"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/net"
	"barnabas/net/fault"
)

// brokersMost is how many brokers one process runs. More would only divide its memory further.
const brokersMost = 9

// startCluster runs several brokers in this process, which are one cluster.
func (p *launcher) startCluster(f startFlags) int {
	begun := time.Now()
	if f.brokers < 1 || f.brokers == 2 || f.brokers > brokersMost {
		return p.misused(startPath, usagef("--brokers %d: take 1, or 3 to %d (2 would stand still as soon as one of them fails)", f.brokers, brokersMost))
	}
	whole, _, code := p.settings(startPath, f)
	if whole == nil {
		return code
	}
	if err := checkForCluster(whole); err != nil {
		return p.misused(startPath, err)
	}
	var certificate *trialTLS
	return p.hosted(f, whole, nil, func(log *logbook, version string, faults *fault.Set, stopped <-chan struct{}) error {
		folder, err := findCluster(whole.Folder(), f.brokers)
		if err != nil {
			return explain(err, whole)
		}
		all, err := reserveDoors(whole, f.brokers)
		if err != nil {
			return explain(err, whole)
		}
		c := &crew{log: log, serve: p.serve, ready: func(all []started) error {
			log.warn(fmt.Sprintf("these %d brokers protect from the failure of one of them, not of this process or its disk: they die together, and share a disk",
				f.brokers))
			var addresses []string
			for _, s := range all {
				addresses = append(addresses, s.addresses...)
			}
			certificate.tellClients(log, addresses)
			return p.announce(log, all, whole, f.ready, time.Since(begun))
		}}
		for i, d := range all {
			settings, warnings, err := f.settingsOfBroker(p.environ, whole, folder, all, i)
			if err != nil {
				closeDoors(all)
				return err
			}
			if i == 0 { // the others have the same
				for _, w := range append(warnings, p.surprises(settings)...) {
					log.warn(string(w))
				}
			}
			c.sites = append(c.sites, site{settings: settings, version: version, faults: faults, machine: machineOf(faults, settings), cluster: &neighbours{
				brokers: f.brokers, clusterID: folder.id, reserved: []*net.Reserved{d.clients, d.voters},
			}})
		}
		if err := folder.keep(); err != nil { // only now: a start that found its ports taken leaves nothing
			closeDoors(all)
			return explain(err, whole)
		}
		if certificate, err = f.trial(whole, log); err != nil {
			closeDoors(all)
			return err
		}
		defer certificate.renew(log)()
		return c.run(stopped)
	})
}

// checkForCluster says which settings can't be those of several brokers in one process.
func checkForCluster(whole *config.Settings) error {
	listen, advertised := whole.ListenAddresses(), whole.Listeners()[0].Advertised
	host, _, _ := stdnet.SplitHostPort(listen[0])
	ip := stdnet.ParseIP(host)
	switch {
	case len(whole.Voters()) > 0:
		return usagef("--brokers makes a cluster of its own, and controller.quorum.voters names another one: leave one of them out")
	case len(listen) > 1:
		return usagef("--brokers takes one listener, and the ports behind it for the other brokers; there are %d: %s", len(listen), strings.Join(listen, ", "))
	case advertised == "" && (host == "" || ip != nil && ip.IsUnspecified()):
		return usagef("with --brokers clients must be told where each broker is, and %s names no host: add --set advertised.listeners=PLAINTEXT://HOST:PORT",
			listen[0])
	}
	return nil
}

// doors are where a broker of the cluster listens.
type doors struct{ clients, voters *net.Reserved }

// reserveDoors binds adjacent ports for clients, and any free ones of the loopback interface for what the brokers' controllers say to
// each other.
func reserveDoors(whole *config.Settings, brokers int) ([]doors, error) {
	clients, err := net.Reserve(whole.ListenAddresses()[0], brokers)
	if err != nil {
		return nil, err
	}
	all := make([]doors, brokers)
	for i := range all {
		all[i].clients = clients[i]
	}
	for i := range all {
		voters, err := net.Reserve("localhost:0", 1)
		if err != nil {
			closeDoors(all)
			return nil, err
		}
		all[i].voters = voters[0]
	}
	return all, nil
}

func closeDoors(all []doors) {
	for _, p := range all {
		p.clients.Close()
		if p.voters != nil {
			p.voters.Close()
		}
	}
}

// settingsOfBroker returns the settings of one of the brokers: what was given for the whole, with a node, folder, addresses and part of the
// memory of its own.
func (f startFlags) settingsOfBroker(
	environ []string, whole *config.Settings, folder clusterFolder, all []doors, i int,
) (*config.Settings, []config.Warning, error) {
	pairs, err := f.pairs(environ)
	if err != nil {
		return nil, nil, err
	}
	set := func(name, value string) { pairs = append(pairs, flagPair("--brokers", name, value)) }
	var voters []string
	for k, p := range all {
		voters = append(voters, fmt.Sprintf("%d@%s", k+1, p.voters.Address()))
	}
	set("process.roles", "broker,controller")
	set("node.id", strconv.Itoa(i+1))
	set("log.dirs", folder.ofBroker(i+1))
	set("controller.quorum.voters", strings.Join(voters, ","))
	set("controller.listener.names", "CONTROLLER")
	clients, nodes := whole.Listeners()[0].Protocol, config.Plaintext
	if clients.HasTLS() {
		nodes = config.TLS
		if whole.Of("", "ssl.truststore.location")+whole.Of("", "ssl.truststore.certificates") != "" {
			set("listener.name.controller.ssl.client.auth", "required") // nodes show each other their certificates
		}
	}
	if f.acls {
		nodes = clients // nodes log in as admin, the super user
	}
	name := whole.Listeners()[0].Name // kept, so that configs with its prefix apply
	if name == "CONTROLLER" {
		return nil, nil, usagef("--brokers needs the listener name CONTROLLER for itself; rename the listener")
	}
	set("listener.security.protocol.map", fmt.Sprintf("CONTROLLER:%s,%s:%s", nodes, name, clients))
	set("listeners", name+"://"+all[i].clients.Address()+",CONTROLLER://"+all[i].voters.Address())
	set("advertised.listeners", "")
	set("inter.broker.listener.name", "")
	set("security.inter.broker.protocol", "")
	if told := whole.Listeners()[0].Advertised; told != "" {
		set("advertised.listeners", name+"://"+portsOn(told, i))
	}
	if metrics := whole.String("metrics.listen"); metrics != "" {
		set("metrics.listen", portsOn(metrics, i))
	}
	for _, m := range sharedMemory {
		set(m.setting, strconv.FormatInt(m.part(whole, len(all)), 10))
	}
	settings, warnings, err := config.Parse(pairs)
	if err != nil {
		return nil, nil, err
	}
	return settings.AmongVoters(len(all)), warnings, nil
}

// portsOn returns the address with the port that many further on. Port 0 stays: it is any free one.
func portsOn(address string, further int) string {
	host, text, _ := stdnet.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	if port != 0 {
		port += further
	}
	return stdnet.JoinHostPort(host, strconv.Itoa(port))
}

// sharedMemory are the settings that bound a broker's memory. Several brokers of one process divide what is allowed to it.
var sharedMemory = []memoryShare{
	{"arena.max.bytes", func(s *config.Settings) int64 { return 2 * int64(s.Int("arena.chunk.bytes")) }},
	{"queued.max.request.bytes", aMebibyte},
	{"queued.max.response.bytes", aMebibyte},
	{"log.cleaner.dedupe.buffer.size", aMebibyte},
}

type memoryShare struct {
	setting string
	least   func(*config.Settings) int64
}

func aMebibyte(*config.Settings) int64 { return 1 << 20 }

// part returns one broker's part: whole blocks of 4 KiB, and no less than a broker works with.
func (m memoryShare) part(whole *config.Settings, brokers int) int64 {
	all := whole.Long(m.setting)
	if all < 0 {
		return all // no bound
	}
	return max(all/int64(brokers)&^(1<<12-1), min(all, m.least(whole)))
}
