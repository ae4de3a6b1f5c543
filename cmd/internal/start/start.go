package start

import (
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/kafkaenv"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/server"
)

const startHelp = `Config sources, in increasing order of precedence: the defaults (barnabas help configs), the
--config file (key=value lines, like Kafka's server.properties), the environment
(BARNABAS_NUM_PARTITIONS sets num.partitions), --set, and the dedicated flags.

A start that lacks a config of the previous one deletes and exposes nothing more: the data directory
keeps the earlier retention, cleanup policy and offset retention until another value is set. Without
the earlier authorizer or authentication the broker refuses to start, unless security.downgrade
names them. Nor does a new cluster take the port of an existing one, unless --data or an absolute
log.dirs names its directory: $XDG_STATE_HOME/barnabas (~/.local/state) records what served each port.
A directory is also rejected at a port that its copy has served since, while that copy exists,
and so is an empty one whose volume is no longer mounted.

--dev is for tests and experiments. It uses a temporary data directory, whatever log.dirs says, and
never syncs. Groups rebalance without delay and internal topics have one partition, unless set.

--console serves a web page with the cluster's state, and with --faults, buttons that inject them.
The startup summary has its URL. --dev turns it on if the first listener is PLAINTEXT. The console
is an ordinary client, anonymous unless --console-config gives it an identity. To choose an address,
write --console=HOST:PORT; barnabas help console says when the page requires a token.

--schema-registry serves Confluent's schema registry API. To choose an address, write
--schema-registry=HOST:PORT. On a secured cluster it needs an identity in --schema-registry-config,
and beyond loopback it uses the broker's certificate. barnabas help schema-registry has more.

--topic orders:3 creates a topic before the broker reports ready. An existing topic is not changed.
BARNABAS_TOPICS=orders:3,payments does the same. In a cluster, a topic with more replicas than there
are voters waits up to a minute for enough brokers.

--kafka-env also reads the variables of Kafka's container images (KAFKA_*, KAFKA_CFG_*, CLUSTER_ID),
which BARNABAS_* overrides, and logs the lines by which tools recognize that Kafka is ready.
Without the flag, the broker reads only KAFKA_OPTS, and warns that the others have no effect.
It refuses to start if that would ignore a retention or the authorizer.

  - KAFKA_ADVERTISED_LISTENERS: without listeners, the broker also listens on the advertised ports,
    on all interfaces.
  - KAFKA_ADVERTISED_HOST_NAME, KAFKA_ADVERTISED_PORT, KAFKA_HOST_NAME and KAFKA_PORT define one
    plaintext listener, if neither listeners nor advertised.listeners is set.
  - CLUSTER_ID or KAFKA_KRAFT_CLUSTER_ID is a new cluster's ID. An existing directory must have it.
  - KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS name the key store, the trust store and their
    password files in /etc/kafka/secrets.
  - Of KAFKA_OPTS, only the options that name a JAAS file and krb5.conf are used.
  - Bitnami's KAFKA_TLS_* and KAFKA_CERTIFICATE_PASSWORD configure the stores in
    /bitnami/kafka/config/certs. Client certificates are required by default.
  - Bitnami's client, inter-broker and controller users are SASL users without default passwords.
    Every start creates the missing SCRAM users, and existing users keep their passwords.
  - An unknown KAFKA_* variable causes a warning, or fails the start if it misspells a config or
    suggests an access restriction.

--brokers 3 runs a whole cluster in this process, on consecutive ports, with one subdirectory of
--data per broker. New topics get three replicas, and the cluster survives a broker failure. The
brokers share the process and the disk, so outside development, run each on its own machine.

--faults requires a token for its HTTP API. It is random, unless BARNABAS_FAULTS_TOKEN presets it.

--attached is for test fixtures. The broker prints its addresses and the fault API's token as one
line of JSON when it is ready, and stops when stdin is closed, so it never outlives its parent.

The broker logs to stderr: a startup summary, and then each event with its time, level, name and
attributes. --log-level WARN,replica=DEBUG sets the level of all loggers and of one. barnabas config
alter --loggers changes the levels of a running broker.

Exit codes: 0 after SIGINT or SIGTERM, 1 could not start or failed, 2 usage error or unknown config
(in a file, a name that resembles no config is only a warning).
`

// startFlags are the flags of "barnabas start".
type startFlags struct {
	listen     []string
	dataDir    string
	readyFile  string
	configFile string
	set        []string
	attached   bool

	brokers       int
	faultsAddress string // listen address of the fault API; "" if disabled
	faultsToken   string // "" unless it is preset

	logLevels     map[string]event.Level
	auditInterval time.Duration

	metricsAddress, logFormat string
	console                   *embeddedConsole  // shared by copies of the flags
	registry                  *embeddedRegistry // likewise

	topics []server.Topic // from --topic and the environment

	dev    bool
	devDir string // the data directory if dev is set

	kafkaEnv     bool
	fromKafkaEnv *kafkaenv.Config // set when the config is loaded; shared by copies of the flags

	tls               bool
	acls              bool
	generatedPassword *string // admin password generated for --tls; shared by copies of the flags
}

func prepareStart(p *launcher, flags *pflag.FlagSet) func() int {
	var f startFlags
	f.registerConfigFlags(flags)
	topics := flags.StringArray("topic", nil, "`TOPIC` to create if it is missing: NAME[:PARTITIONS[:REPLICAS]] (repeatable)")
	flags.StringVar(&f.readyFile, "ready-file", "",
		"`file` to create when the broker is ready, with one HOST:PORT per line; an existing one is removed at startup")
	flags.BoolVar(&f.attached, "attached", false, "print the addresses as JSON when ready, and stop when stdin is closed")
	flags.IntVar(&f.brokers, "brokers", 1, "number of brokers to run as one cluster in this process")
	flags.StringVar(&f.faultsAddress, "faults", "",
		"enable fault injection (see barnabas fault) on loopback, or on this `address`: HOST:PORT, or open for all interfaces (port "+
			faultsOpenPort+")")
	flags.Lookup("faults").NoOptDefVal = "loopback"
	levels := flags.StringSlice("log-level", nil, "log `LEVEL` (DEBUG, INFO, WARN or ERROR), or LOGGER=LEVEL (repeatable) (default: INFO)")
	flags.DurationVar(&f.auditInterval, "audit-interval", 0,
		"for tests: verify the broker's internal state once per `duration`, and exit if it is inconsistent")
	f.console = new(embeddedConsole)
	f.console.register(flags)
	f.registry = new(embeddedRegistry)
	f.registry.register(p.Program, flags)
	return func() int {
		if err := f.resolveFaults(p.Environ); err != nil {
			return p.FailUsage(startPath, err)
		}
		var err error
		if f.topics, err = declaredTopics(*topics, p.Getenv(topicsEnv)); err != nil {
			return p.FailUsage(startPath, err)
		}
		if f.logLevels, err = parseLogLevels(*levels); err != nil {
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
		"`HOST:PORT` to listen on, with port 0 for a free one (repeatable) (default: localhost:9092)")
	f.generatedPassword, f.fromKafkaEnv, f.devDir = new(string), new(kafkaenv.Config), newDevDir()
	flags.BoolVar(&f.dev, "dev", false, "development mode: temporary data directory, no fsync, no rebalance delay")
	flags.BoolVar(&f.tls, "tls", false,
		"enable TLS and SASL/SCRAM authentication; without ssl.keystore.location, generate a certificate for development")
	flags.BoolVar(&f.acls, "acls", false, "with --tls: enforce ACLs, with admin as the super user; otherwise every user may do everything")
	flags.StringVar(&f.dataDir, "data", "", "data directory `path` (default: ./"+config.DefaultDataDir+")")
	flags.StringVar(&f.metricsAddress, "metrics-listen", "", "serve /metrics, /livez and /readyz over HTTP at `HOST:PORT`")
	flags.StringVar(&f.logFormat, "log-format", "", "log `FORMAT`: text or json (default: text)")
	flags.StringVar(&f.configFile, "config", "", "broker properties `file`")
	flags.BoolVar(&f.kafkaEnv, "kafka-env", false, "read the environment variables of Kafka's container images")
	flags.StringArrayVar(&f.set, "set", nil, "set a config: `key=value` (repeatable)")
}

const startPath = "barnabas start"

func (p *launcher) startBroker(f startFlags) int {
	startTime := time.Now()
	settings, warnings, code := loadConfig(p.Program, startPath, f)
	if settings == nil {
		return code
	}
	return p.runProcess(f, settings, warnings, func(log *logger, s BrokerSpec, stopped <-chan struct{}) error {
		if err := rejectClusterDir(settings.DataDir()); err != nil {
			return err
		}
		restoreTLSFiles := server.Preserve(f.tlsFiles(settings)...)
		certificate, err := f.setUpTLS(settings, log)
		if err != nil {
			return err
		}
		defer certificate.startRenewal(log)()
		s.Settings, s.Log, s.Machine = settings, log.events, FaultMachine(s.Faults, settings)
		s.OnReady = func(now BrokerInfo) error {
			newPortOwners(p.Program).record(f, settings)
			certificate.writeClientFile(log, now.Addresses)
			return p.announceReady(log, []BrokerInfo{now}, settings, f, time.Since(startTime))
		}
		if err := p.Serve(s, stopped); err != nil {
			restoreTLSFiles(err)
			return explainStartError(err, settings)
		}
		return nil
	})
}

// runProcess calls serve with what every start needs: the logger, signal handling and the fault
// API. It first removes a stale ready file.
func (p *launcher) runProcess(
	f startFlags, settings *config.Settings, warnings []config.Warning,
	serve func(log *logger, base BrokerSpec, stopped <-chan struct{}) error,
) int {
	if err := f.console.resolve(f.dev, settings); err != nil {
		return p.FailUsage(startPath, err)
	}
	if err := f.registry.resolve(settings); err != nil {
		return p.FailUsage(startPath, err)
	}
	if err := newPortOwners(p.Program).check(f, settings); err != nil {
		return p.FailUsage(startPath, err)
	}
	signal.Ignore(syscall.SIGPIPE) // survive the exit of the log's reader, such as a journald restart
	p.queueStderr(settings)
	defer p.logQueue.flushBeforeExit()
	log := newLogger(p.Program, settings)
	for _, w := range warnings {
		event.ProcessConfigWarning.Logf(log.summary, "%s", w)
	}
	if err := removeReadyFile(f.readyFile); err != nil {
		return log.fail(startPath, err)
	}
	info, _ := debug.ReadBuildInfo()
	event.ProcessVersion.Logf(log.summary, "%s", cli.Version(info, p.HasMutants))
	if err := p.enableMutantFromEnv(log); err != nil {
		return p.FailUsage(startPath, err)
	}
	set, control, err := p.startFaultServer(f, log)
	if err != nil {
		return log.fail(startPath, err)
	}
	defer control.Close()
	p.faultServer = control
	f.console.faults, log.events = set, f.console.observe(log.events, settings)
	defer f.console.close()
	defer f.registry.close()
	stopped, release := p.NotifyStop()
	defer release()
	endDev := f.beginDev(log)
	defer endDev()
	if f.attached {
		var detach func()
		stopped, detach = p.stopWithStdin(stopped, log, endDev)
		defer detach()
	}
	health := startHealthServer(p.Getenv(healthSocketEnv), f.brokers, log)
	defer health.close()
	base := BrokerSpec{
		version: cli.Version(info, p.HasMutants), Faults: set, health: health, noSync: f.dev,
		logLevels: f.logLevels, logQueue: p.logQueue, auditInterval: f.auditInterval,
		clusterID: f.fromKafkaEnv.ClusterIDOf(settings.DataDir()),
		declared:  server.Declared{Topics: f.topics, Users: f.fromKafkaEnv.Users},
	}
	if err := serve(log, base, stopped); err != nil {
		return log.fail(startPath, err)
	}
	event.ProcessStopped.Logf(log.summary, "stopped")
	return cli.ExitOK
}
