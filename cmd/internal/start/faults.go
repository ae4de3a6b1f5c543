package start

import (
	"fmt"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/faults"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/fault"
)

// faultsOpenPort is the port for --faults=open. It is fixed, because a container must publish its
// ports in advance.
const faultsOpenPort = "9099"

// resolveFaults converts the value of --faults to a listen address, and reads the preset token.
func (f *startFlags) resolveFaults(environ []string) (err error) {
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
	f.faultsToken, err = faults.PresetToken(environ)
	return err
}

// startFaultServer starts the fault injection API if --faults is set.
func (p *launcher) startFaultServer(f startFlags, log *logger) (*fault.Set, *faults.Server, error) {
	if f.faultsAddress == "" {
		return nil, nil, nil
	}
	set := &fault.Set{Target: &fault.Machines{}}
	control, err := faults.Listen(f.faultsAddress, f.faultsToken, set)
	if err != nil {
		return nil, nil, fmt.Errorf("--faults: %w", err)
	}
	source, err := p.publishToken(f, control, log)
	if err != nil {
		control.Close()
		return nil, nil, err
	}
	event.ProcessFaultInjectionEnabled.Logf(log.summary,
		"fault injection is enabled at http://%s/faults for clients with the token in %s", control.Address, source)
	return set, control, nil
}

// publishToken writes the endpoint file for "barnabas fault", and returns where clients find the
// token. The file is required only if they have no other source.
func (p *launcher) publishToken(f startFlags, control *faults.Server, log *logger) (source string, err error) {
	if f.attached { // "barnabas fault" must not mistake a test's broker for the user's
		return "stdout", nil
	}
	dir, err := faults.EndpointDir(p.Environ)
	if err == nil {
		err = control.Publish(dir)
	}
	const advice = "set XDG_CACHE_HOME to a writable directory"
	switch {
	case err != nil && f.faultsToken == "":
		return "", fmt.Errorf("--faults: cannot store the token: %w; %s, or preset %s", err, advice, faults.TokenEnv)
	case f.faultsToken == "":
		return control.File, nil
	case err != nil:
		event.ProcessConfigWarning.Logf(log.summary, "%s",
			fmt.Sprintf("barnabas fault will not find this broker: %v; %s", err, advice))
	}
	return faults.TokenEnv, nil
}

// FaultMachine returns the fault.Machine of the broker, or nil if fault injection is off.
func FaultMachine(faults *fault.Set, settings *config.Settings) *fault.Machine {
	if faults == nil {
		return nil
	}
	return faults.Target.(*fault.Machines).Of(int32(settings.Int("node.id")))
}
