package start

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/faults"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/fault"
)

// faultsOpenPort is the port for --faults=open. It is fixed, because a container must publish its
// ports in advance.
const faultsOpenPort = "9099"

// resolveFaultsAddress converts the value of --faults to a listen address.
func (f *startFlags) resolveFaultsAddress() error {
	switch f.faultsAddress {
	case "":
		return nil
	case "loopback":
		f.faultsAddress = faults.Loopback
	case "open":
		f.faultsAddress = ":" + faultsOpenPort
	}
	if err := config.CheckAddress(f.faultsAddress); err != nil {
		return cli.Usagef("--faults: %v", err)
	}
	return nil
}

// startFaultServer starts the fault injection API if --faults is set.
func (p *launcher) startFaultServer(f startFlags, log *logger) (*fault.Set, *faults.Server, error) {
	if f.faultsAddress == "" {
		return nil, nil, nil
	}
	dir, err := faults.EndpointDir(p.Environ)
	if err != nil {
		return nil, nil, fmt.Errorf("--faults: %w", err)
	}
	set := &fault.Set{World: &fault.Machines{}}
	control, err := faults.Start(dir, f.faultsAddress, set)
	if err != nil {
		return nil, nil, fmt.Errorf("--faults: %w", err)
	}
	event.ProcessFaultInjectionEnabled.Logf(log.summary,
		"fault injection is enabled at http://%s/faults for clients with the token in %s", control.Address, control.File)
	return set, control, nil
}

// FaultMachine returns the fault.Machine of the broker, or nil if fault injection is off.
func FaultMachine(faults *fault.Set, settings *config.Settings) *fault.Machine {
	if faults == nil {
		return nil
	}
	return faults.World.(*fault.Machines).Of(int32(settings.Int("node.id")))
}
