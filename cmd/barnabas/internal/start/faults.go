package main

import (
	"fmt"

	"barnabas/cmd/barnabas/internal/faults"
	"barnabas/core/config"
	"barnabas/net/fault"
)

// faultsOpenPort is where --faults=open takes them: a container has to say which ports it opens.
const faultsOpenPort = "9099"

// findFaults turns what the flag says into an address.
func (f *startFlags) findFaults() error {
	switch f.faults {
	case "":
		return nil
	case "loopback":
		f.faults = faults.Loopback
	case "open":
		f.faults = ":" + faultsOpenPort
	}
	if err := config.CheckAddress(f.faults); err != nil {
		return usagef("--faults: %v", err)
	}
	return nil
}

// takeFaults begins to take faults, if they are asked for.
func (p *launcher) takeFaults(f startFlags, log *logbook) (*fault.Set, *faults.Control, error) {
	if f.faults == "" {
		return nil, nil, nil
	}
	folder, err := faults.Folder(p.environ)
	if err != nil {
		return nil, nil, fmt.Errorf("--faults: %w", err)
	}
	set := &fault.Set{World: &fault.Machines{}}
	control, err := faults.Start(folder, f.faults, set)
	if err != nil {
		return nil, nil, fmt.Errorf("--faults: %w", err)
	}
	log.warn(fmt.Sprintf("this broker fails on command: faults are taken at http://%s/faults from who has the token in %s", control.Address, control.File))
	return set, control, nil
}

// machineOf returns what a broker runs on that fails on command, or nil.
func machineOf(faults *fault.Set, settings *config.Settings) *fault.Machine {
	if faults == nil {
		return nil
	}
	return faults.World.(*fault.Machines).Of(int32(settings.Int("node.id")))
}
