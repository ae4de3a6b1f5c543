package start

import (
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
	"barnabas/net/fault"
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

// startFlags are the flags of "barnabas start".
type startFlags struct {
	listen     []string
	dataDir    string
	readyFile  string
	configFile string
	set        []string

	brokers       int
	faultsAddress string // listen address of the fault API; "" if disabled

	metricsAddress, logFormat string

	tls               bool
	acls              bool
	generatedPassword *string // admin password generated for --tls; shared by copies of the flags
}

func prepareStart(p *launcher, flags *pflag.FlagSet) func() int {
	var f startFlags
	f.registerConfigFlags(flags)
	flags.StringVar(&f.readyFile, "ready-file", "",
		"`file` to write when the broker takes records: one HOST:PORT a line; what stands there at the start is removed")
	flags.IntVar(&f.brokers, "brokers", 1, "how many `brokers` to run in this process, as one cluster")
	flags.StringVar(&f.faultsAddress, "faults", "",
		"fail on command (barnabas fault), for tests of clients; commands come from this machine, or with =open from every interface (port "+
			faultsOpenPort+"), or to =`HOST:PORT`")
	flags.Lookup("faults").NoOptDefVal = "loopback"
	return func() int {
		if err := f.resolveFaultsAddress(); err != nil {
			return p.FailUsage(startPath, err)
		}
		if f.brokers != 1 {
			return p.startCluster(f)
		}
		return p.startBroker(f)
	}
}

// registerConfigFlags declares the flags that set broker configs.
func (f *startFlags) registerConfigFlags(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.listen, "listen", nil,
		"`HOST:PORT` to take connections at, may be repeated; port 0 takes a free one (default localhost:9092)")
	f.generatedPassword = new(string)
	flags.BoolVar(&f.tls, "tls", false,
		"encrypt what is said, and ask clients who they are; without ssl.keystore.location, with a certificate of its own making, for trying things out")
	flags.BoolVar(&f.acls, "acls", false, "with --tls: enforce ACLs, with admin as the super user; otherwise every user may do everything")
	flags.StringVar(&f.dataDir, "data", "", "the data `folder` (default "+config.DefaultDataDir+" in the current folder)")
	flags.StringVar(&f.metricsAddress, "metrics-listen", "", "`HOST:PORT` for /metrics, /livez and /readyz over HTTP (default: nowhere)")
	flags.StringVar(&f.logFormat, "log-format", "", "`FORMAT` of what is written to stderr: text or json (default text)")
	flags.StringVar(&f.configFile, "config", "", "properties `file` of settings")
	flags.StringArrayVar(&f.set, "set", nil, "a setting as `key=value`, may be repeated")
}

const startPath = "barnabas start"

func (p *launcher) startBroker(f startFlags) int {
	startTime := time.Now()
	settings, warnings, code := loadConfig(p.Program, startPath, f)
	if settings == nil {
		return code
	}
	return p.runProcess(f, settings, warnings, func(log *logger, version string, faults *fault.Set, stopped <-chan struct{}) error {
		if err := rejectClusterDir(settings.DataDir()); err != nil {
			return err
		}
		certificate, err := f.setUpTLS(settings, log)
		if err != nil {
			return err
		}
		defer certificate.startRenewal(log)()
		err = p.Serve(BrokerSpec{
			Settings: settings, version: version, Log: log.event, Faults: faults, Machine: FaultMachine(faults, settings),
			OnReady: func(s BrokerInfo) error {
				certificate.writeClientFile(log, s.Addresses)
				return p.announceReady(log, []BrokerInfo{s}, settings, f.readyFile, time.Since(startTime))
			},
		}, stopped)
		if err != nil {
			return explainStartError(err, settings)
		}
		return nil
	})
}

// runProcess calls serve with what every start needs: the logger, signal handling and the fault
// API. It first removes a stale ready file.
func (p *launcher) runProcess(
	f startFlags, settings *config.Settings, warnings []config.Warning,
	serve func(log *logger, version string, faults *fault.Set, stopped <-chan struct{}) error,
) int {
	signal.Ignore(syscall.SIGPIPE) // survive the exit of the log's reader, such as a journald restart
	log := newLogger(p.Program, settings)
	for _, w := range warnings {
		log.warn(string(w))
	}
	if err := removeReadyFile(f.readyFile); err != nil {
		return log.fail(startPath, err)
	}
	info, _ := debug.ReadBuildInfo()
	log.info(cli.Version(info, p.HasMutants))
	if err := p.enableMutantFromEnv(); err != nil {
		return p.FailUsage(startPath, err)
	}
	set, control, err := p.startFaultServer(f, log)
	if err != nil {
		return log.fail(startPath, err)
	}
	defer control.Close()
	stopped, release := p.NotifyStop()
	defer release()
	if err := serve(log, cli.Version(info, p.HasMutants), set, stopped); err != nil {
		return log.fail(startPath, err)
	}
	log.info("stopped")
	return cli.ExitOK
}
