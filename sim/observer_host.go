package sim

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strconv"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/security"
	"barnabas/sim/internal/checks/precondition"
	"barnabas/sim/internal/checks/violation"
)

// This file connects the hooks of core.Options that net/server connects in production.

// hostState is what a broker has told the rest of its process.
type hostState struct {
	config          *config.Settings
	connectionRates map[string]int        // by IP address
	preconditions   *precondition.Process // checks the process; may be nil
	lacksSession    bool                  // according to its log
}

func (p *process) connectHost(o *core.Options) {
	host := &hostState{config: o.Settings}
	p.sim.hosts[p.Broker] = host
	o.OnSettings = func(s *config.Settings) { host.config = s }
	o.OnConnectionQuotas = func(rates map[string]int) { host.connectionRates = rates }
	o.VerifySettings = func(*config.Settings) error { return nil } // no simulated config names a file
	o.DiskSpace, o.AcceptGSSAPI = p.diskSpace, acceptGSSAPI
}

func (p *process) diskSpace() (total, usable int64) {
	total = cmp.Or(p.Disk.Profile().Capacity, 1<<40)
	return total, max(total-p.Disk.Used(), 0)
}

// acceptGSSAPI takes a ticket, which is the name of its user, and then the same name as a confirmation.
func acceptGSSAPI(string) security.GSSAPIStep {
	var user string
	return func(token []byte) ([]byte, string, bool, error) {
		switch user {
		case "":
			user = string(token)
			return token, user, false, nil
		case string(token):
			return nil, user, true, nil
		}
		return nil, user, false, errors.New("the confirmation does not match the ticket")
	}
}

// checkHosts checks that each running broker has passed on the configs and IP quotas of its metadata.
func (s *simulation) checkHosts() {
	for _, b := range s.machines.Brokers {
		if !b.Up || b.Failure != nil {
			continue
		}
		host, image := s.hosts[b], b.Process.Image()
		current := host.config.With(
			func(name string) (string, bool) { return image.BrokerSetting(strconv.Itoa(int(b.ID)), name) },
			func(name string) (string, bool) { return image.BrokerSetting("", name) },
		)
		if !reflect.DeepEqual(host.config.All(), current.All()) {
			s.reportInternalViolation("StateFits", s.subjects.Sprintf("broker %d has not told its host of a config change",
				violation.Node(b.ID)))
		}
		want := map[string]int{}
		for _, q := range image.Auxiliary.Quotas.All {
			if q.Key == "connection_creation_rate" {
				want[q.Entity[0].EntityName.Value] = int(q.Value)
			}
		}
		if !maps.Equal(host.connectionRates, want) {
			s.reportInternalViolation("StateFits",
				fmt.Sprintf("broker %d: IP quotas of its host: got %v, want %v", b.ID, host.connectionRates, want))
		}
	}
}
