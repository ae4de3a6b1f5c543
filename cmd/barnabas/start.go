package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/faults"
	"barnabas/cmd/barnabas/internal/providers"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/net/fault"
	"barnabas/net/textfile"
)

const startHelp = `A setting comes from, in rising order of precedence: the table (barnabas help settings), the file given
with --config (key=value lines, as Kafka's server.properties), the environment (BARNABAS_NUM_PARTITIONS is
num.partitions), --set, and the flags that are named after what they set.

--brokers 3 runs a whole cluster in this process, on adjacent ports and with a folder for each broker below --data. New topics get three
replicas. When a broker fails, the others go on. They die together when the process does, and share its disk: for more than trying things
out, run each broker on a machine of its own.

On stderr stands what the broker runs with, and then each change of its state behind the time it happened at.

Exit codes: 0 after SIGINT or SIGTERM, 1 could not start or go on, 2 wrong usage or an unknown setting (in a file it is only warned of).
`

// startFlags are what barnabas start is given.
type startFlags struct {
	listen []string
	data   string
	ready  string
	config string
	set    []string

	brokers int
	faults  string // the address where they are taken; "": nowhere

	metrics, logFormat string

	tls  bool
	acls bool
	made *string // the administrator's password, if --tls makes one up
}

func prepareStart(p *program, flags *pflag.FlagSet) func() int {
	var f startFlags
	f.declareSettings(flags)
	flags.StringVar(&f.ready, "ready-file", "",
		"`file` to write when the broker takes records: one HOST:PORT a line; what stands there at the start is removed")
	flags.IntVar(&f.brokers, "brokers", 1, "how many `brokers` to run in this process, as one cluster")
	flags.StringVar(&f.faults, "faults", "",
		"fail on command (barnabas fault), for tests of clients; commands come from this machine, or with =open from every interface (port "+
			faultsOpenPort+"), or to =`HOST:PORT`")
	flags.Lookup("faults").NoOptDefVal = "loopback"
	return func() int {
		if err := f.findFaults(); err != nil {
			return p.misused(startPath, err)
		}
		if f.brokers != 1 {
			return p.startCluster(f)
		}
		return p.start(f)
	}
}

// declareSettings declares the flags that give settings.
func (f *startFlags) declareSettings(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.listen, "listen", nil,
		"`HOST:PORT` to take connections at, may be repeated; port 0 takes a free one (default localhost:9092)")
	f.made = new(string)
	flags.BoolVar(&f.tls, "tls", false,
		"encrypt what is said, and ask clients who they are; without ssl.keystore.location, with a certificate of its own making, for trying things out")
	flags.BoolVar(&f.acls, "acls", false, "with --tls: enforce ACLs, with admin as the super user; otherwise every user may do everything")
	flags.StringVar(&f.data, "data", "", "the data `folder` (default "+config.DefaultFolder+" in the current folder)")
	flags.StringVar(&f.metrics, "metrics-listen", "", "`HOST:PORT` for /metrics, /livez and /readyz over HTTP (default: nowhere)")
	flags.StringVar(&f.logFormat, "log-format", "", "`FORMAT` of what is written to stderr: text or json (default text)")
	flags.StringVar(&f.config, "config", "", "properties `file` of settings")
	flags.StringArrayVar(&f.set, "set", nil, "a setting as `key=value`, may be repeated")
}

const startPath = "barnabas start"

func (p *program) start(f startFlags) int {
	begun := time.Now()
	settings, warnings, code := p.settings(startPath, f)
	if settings == nil {
		return code
	}
	return p.hosted(f, settings, warnings, func(log *logbook, version string, faults *fault.Set, stopped <-chan struct{}) error {
		if err := checkAlone(settings.Folder()); err != nil {
			return err
		}
		certificate, err := f.trial(settings, log)
		if err != nil {
			return err
		}
		defer certificate.renew(log)()
		err = p.serve(site{
			settings: settings, version: version, say: log.happened, faults: faults, machine: machineOf(faults, settings),
			ready: func(s started) error {
				certificate.tellClients(log, s.addresses)
				return p.announce(log, []started{s}, settings, f.ready, time.Since(begun))
			},
		}, stopped)
		if err != nil {
			return explain(err, settings)
		}
		return nil
	})
}

// hosted does what is around all that a start runs: signals, the log, and the ready file of an earlier start.
func (p *program) hosted(
	f startFlags, settings *config.Settings, warnings []config.Warning,
	serve func(log *logbook, version string, faults *fault.Set, stopped <-chan struct{}) error,
) int {
	signal.Ignore(syscall.SIGPIPE) // who reads the log may leave, as journald at its restart, and the broker goes on
	log := p.logbook(settings)
	for _, w := range warnings {
		log.warn(string(w))
	}
	if err := removeReady(f.ready); err != nil {
		return log.failed(startPath, err)
	}
	info, _ := debug.ReadBuildInfo()
	log.say(version(info, p.mutants))
	if err := p.mutate(); err != nil {
		return p.misused(startPath, err)
	}
	set, control, err := p.takeFaults(f, log)
	if err != nil {
		return log.failed(startPath, err)
	}
	defer control.Close()
	stopped, release := p.stop()
	defer release()
	if err := serve(log, version(info, p.mutants), set, stopped); err != nil {
		return log.failed(startPath, err)
	}
	log.say("stopped")
	return exitDone
}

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
func (p *program) takeFaults(f startFlags, log *logbook) (*fault.Set, *faults.Control, error) {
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

// pairs collects the settings from everywhere, in rising order of precedence.
func (f startFlags) pairs(environ []string) ([]config.Pair, error) {
	var pairs []config.Pair
	if f.config != "" {
		file, err := os.ReadFile(f.config)
		if err != nil {
			return nil, fmt.Errorf("could not read the settings: %w", err)
		}
		properties, err := textfile.Decode(file)
		if err != nil {
			return nil, usagef("%s: %v", f.config, err)
		}
		if pairs, err = config.Properties(f.config, properties); err != nil {
			return nil, errUsage{err.Error()}
		}
	}
	pairs = append(pairs, config.Environment(environ)...)
	for _, word := range f.set {
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, usagef("--set %q is no setting; write key=value", nameIn(word))
		}
		pairs = append(pairs, flagPair("--set", strings.TrimSpace(name), value))
	}
	if len(f.listen) > 0 {
		var listeners []string
		for _, address := range f.listen {
			if err := config.CheckAddress(address); err != nil {
				return nil, usagef("--listen: %v", err)
			}
			listeners = append(listeners, f.scheme()+address)
		}
		pairs = append(pairs, listenPairs("--listen", strings.Join(listeners, ","))...)
	}
	if f.data != "" {
		if strings.Contains(f.data, ",") {
			return nil, usagef("--data %q has a comma, which separates folders in log.dirs; take a folder without", f.data)
		}
		pairs = append(pairs, flagPair("--data", "log.dirs", f.data))
	}
	if f.metrics != "" {
		pairs = append(pairs, flagPair("--metrics-listen", "metrics.listen", f.metrics))
	}
	if f.logFormat != "" {
		pairs = append(pairs, flagPair("--log-format", "logging.format", f.logFormat))
	}
	pairs, err := providers.Resolve(pairs, environ, func(name string) bool { return config.HasEffect(config.OfBroker, name) })
	if err != nil {
		return nil, errUsage{err.Error()}
	}
	if pairs, err = withJAASFile(pairs, environ); err != nil {
		return nil, err
	}
	if f.acls {
		if !f.tls {
			return nil, usagef("--acls needs the users of --tls; with your own listeners, set authorizer.class.name and super.users")
		}
		pairs = append(pairs, flagPair("--acls", "authorizer.class.name", config.StandardAuthorizer))
	}
	if f.tls {
		if pairs, err = f.withTLS(pairs); err != nil {
			return nil, err
		}
	}
	for i := range pairs {
		pairs[i].Value = settingValue(pairs[i].Name, pairs[i].Value)
	}
	return withPassword(pairs)
}

// listenPairs have the broker listen there and nowhere else, whatever was said before.
func listenPairs(flag, listeners string) []config.Pair {
	return []config.Pair{
		flagPair(flag, "listeners", listeners), flagPair(flag, "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL"),
		flagPair(flag, "controller.listener.names", ""), flagPair(flag, "inter.broker.listener.name", ""),
		flagPair(flag, "security.inter.broker.protocol", ""),
	}
}

func flagPair(flag, name, value string) config.Pair {
	return config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromFlag, Name: flag}}
}

// announce says what runs, then writes the ready file and tells systemd.
func (p *program) announce(log *logbook, all []started, settings *config.Settings, ready string, took time.Duration) error {
	s := all[0] // what holds for the disk and its promises holds for all
	durability := s.durability
	if !s.disk.Durable {
		durability = "none (memory)"
	}
	var addresses, metrics, recoveries []string
	for _, s := range all {
		addresses = append(addresses, s.addresses...)
		if len(s.addresses) == 0 { // it is a controller only
			addresses = append(addresses, s.meeting...)
		}
		if s.metrics != "" {
			metrics = append(metrics, s.metricsURL)
		}
		if !slices.Contains(recoveries, s.recovery) {
			recoveries = append(recoveries, s.recovery)
		}
		log.warnOfOpenDoors(s)
	}
	facts := [][2]string{
		{"listeners", strings.Join(addresses, ", ")},
		{"data", absolute(settings.Folder())},
		{"file system", s.disk.FileSystem},
		{"disk", s.disk.Backend + ", " + s.disk.Write},
		{"durability", durability},
		{"recovery", strings.Join(recoveries, "; ")},
	}
	if len(metrics) > 0 {
		facts = append(facts, [2]string{"metrics", strings.Join(metrics, ", ")})
	}
	log.fields(fmt.Sprintf("ready in %v", took.Round(100*time.Microsecond)), facts)
	log.ready = true
	if ready != "" {
		if err := writeReady(ready, addresses); err != nil {
			return err
		}
	}
	return notifyReady(p.environ)
}

// absolute returns the folder's path from the root on, by which others than this process find it.
func absolute(folder string) string {
	if path, err := filepath.Abs(folder); err == nil {
		return path
	}
	return folder
}

// removeReady takes away what an earlier start left, which would say that this one is ready.
func removeReady(path string) error {
	info, err := os.Lstat(path)
	if path == "" || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil && info.IsDir() {
		return fmt.Errorf("the ready file %s is a folder; name a file", path)
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return fmt.Errorf("could not remove the ready file of an earlier start: %w", err)
	}
	return nil
}

// writeReady makes the file appear whole.
func writeReady(path string, addresses []string) error {
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("could not write the ready file: %w", err)
	}
	_, err = file.WriteString(strings.Join(addresses, "\n") + "\n")
	err = errors.Join(err, file.Chmod(0o644), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return fmt.Errorf("could not write the ready file: %w", err)
	}
	return nil
}

// explain adds what to do about errors that an operator meets.
func explain(err error, settings *config.Settings) error {
	folder := settings.Folder()
	switch {
	case errors.Is(err, env.ErrAddressInUse):
		return fmt.Errorf("%w: another program listens there; stop it, or take another port with --listen (port 0: a free one)", err)
	case errors.Is(err, env.ErrLocked):
		return fmt.Errorf("%w: another broker runs in %s; stop it, or take another folder with --data", err, folder)
	case errors.Is(err, os.ErrPermission) && errors.As(err, new(*net.OpError)):
		return fmt.Errorf("%w: ports below 1024 take a right of their own; take a higher one", err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w: the data folder is %s; give this user the right to it, or take another with --data", err, folder)
	case errors.Is(err, env.ErrNoSpace):
		return fmt.Errorf("%w: make room for %s, or take another folder with --data", err, folder)
	case errors.Is(err, env.ErrTooManyFiles):
		return fmt.Errorf("%w: let this process open more (ulimit -n, LimitNOFILE of systemd)", err)
	}
	if file := fileInTheWay(folder); file != "" {
		return fmt.Errorf("%w: %s is no folder; take another one with --data", err, file)
	}
	return err
}

// fileInTheWay returns the part of the path that is there and is no folder, or "".
func fileInTheWay(folder string) string {
	for {
		info, err := os.Stat(folder)
		above := filepath.Dir(folder)
		switch {
		case err == nil && info.IsDir():
			return ""
		case err == nil:
			return folder
		case above == folder:
			return ""
		}
		folder = above
	}
}
