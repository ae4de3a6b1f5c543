package simworld

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
)

// The ports of a broker in a cluster.
const (
	BrokerPort     = 9092 // for clients and other brokers
	ControllerPort = 9093 // for the metadata quorum
)

// HostName returns the host name of a broker in configs. Network.Name assigns it to the broker's
// node.
func HostName(id int) string { return fmt.Sprint("broker-", id) }

// ClusterConfigs returns a node's roles, listeners and quorum voters. keeps gives it the broker
// role.
func ClusterConfigs(id int, voters []int, keeps bool) (pairs []config.Pair) {
	var all, roles, listeners []string
	for _, voter := range voters {
		all = append(all, fmt.Sprintf("%d@%s:%d", voter, HostName(voter), ControllerPort))
	}
	if keeps {
		roles, listeners = append(roles, "broker"), append(listeners, fmt.Sprintf("PLAINTEXT://%s:%d", HostName(id), BrokerPort))
	}
	if slices.Contains(voters, id) {
		roles, listeners = append(roles, "controller"), append(listeners, fmt.Sprintf("CONTROLLER://%s:%d", HostName(id), ControllerPort))
	}
	for _, setting := range [][2]string{
		{"process.roles", strings.Join(roles, ",")},
		{"controller.quorum.voters", strings.Join(all, ",")},
		{"controller.listener.names", "CONTROLLER"},
		{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
		{"listeners", strings.Join(listeners, ",")},
	} {
		pairs = append(pairs, config.Pair{Name: setting[0], Value: setting[1], Origin: config.Origin{Source: config.FromSimulation}})
	}
	return pairs
}
