package start

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/jaas"
	"barnabas/cmd/internal/providers"
	"barnabas/core/config"
	"barnabas/net/objectstore"
	"barnabas/net/server"
	"barnabas/net/textfile"
)

// configPairs collects the config from the file, the environment and the flags, in increasing order
// of precedence.
func (f startFlags) configPairs(environ []string) ([]config.Pair, error) {
	var pairs []config.Pair
	if f.configFile != "" {
		file, err := textfile.ReadBytes(f.configFile, textfile.MaxBytes)
		if err != nil {
			return nil, fmt.Errorf("could not read the config file: %w", err)
		}
		properties, err := textfile.DecodeWithComments(file)
		if err != nil {
			return nil, cli.Usagef("%s: %v", f.configFile, err)
		}
		if pairs, err = config.Properties(f.configFile, properties); err != nil {
			return nil, cli.Usagef("%v", err)
		}
	}
	pairs, err := f.withEnvironment(pairs, environ)
	if err != nil {
		return nil, err
	}
	if f.dev {
		if f.dataDir != "" {
			return nil, cli.Usagef("--dev uses a temporary data directory and cannot be used with --data")
		}
		pairs = append(devDefaults(), pairs...)
	}
	for _, word := range f.set {
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, cli.Usagef("--set %q: want key=value", cli.RedactAfterName(word))
		}
		pairs = append(pairs, FlagPair("--set", strings.TrimSpace(name), value))
	}
	if len(f.listen) > 0 {
		var listeners []string
		for _, address := range f.listen {
			if err := config.CheckAddress(address); err != nil {
				return nil, cli.Usagef("--listen: %v", err)
			}
			listeners = append(listeners, f.scheme()+address)
		}
		pairs = append(pairs, listenPairs("--listen", strings.Join(listeners, ","))...)
	}
	if f.dataDir != "" {
		if strings.Contains(f.dataDir, ",") {
			return nil, cli.Usagef("--data %q contains a comma, which separates directories in log.dirs; choose another path", f.dataDir)
		}
		pairs = append(pairs, FlagPair("--data", "log.dirs", f.dataDir))
	}
	if f.dev {
		pairs = append(pairs, FlagPair(devFlag, "log.dirs", f.devDir))
	}
	if f.metricsAddress != "" {
		pairs = append(pairs, FlagPair("--metrics-listen", "metrics.listen", f.metricsAddress))
	}
	if f.logFormat != "" {
		pairs = append(pairs, FlagPair("--log-format", "logging.format", f.logFormat))
	}
	pairs, err = providers.Resolve(pairs, environ, func(name string) bool { return config.HasEffect(config.ResourceBroker, name) })
	if err != nil {
		return nil, cli.Usagef("%v", err)
	}
	if pairs, err = jaas.Load(pairs, environ); err != nil {
		return nil, err
	}
	if f.acls {
		if !f.tls {
			return nil, cli.Usagef("--acls requires --tls; with your own listeners, set authorizer.class.name and super.users")
		}
		pairs = append(pairs, FlagPair("--acls", "authorizer.class.name", config.StandardAuthorizer))
	}
	if f.tls {
		if pairs, err = f.withTLS(pairs); err != nil {
			return nil, err
		}
	}
	for i := range pairs {
		pairs[i].Value = cli.NormalizeConfigValue(pairs[i].Name, pairs[i].Value)
	}
	return withAdminPasswordFile(pairs)
}

// listenPairs returns the pairs that replace all earlier listener configs with listeners.
func listenPairs(flag, listeners string) []config.Pair {
	return []config.Pair{
		FlagPair(flag, "listeners", listeners), FlagPair(flag, "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL"),
		FlagPair(flag, "controller.listener.names", ""), FlagPair(flag, "inter.broker.listener.name", ""),
		FlagPair(flag, "security.inter.broker.protocol", ""),
	}
}

// FlagPair returns a config pair whose origin is the given flag.
func FlagPair(flag, name, value string) config.Pair {
	return config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromFlag, Name: flag}}
}

// loadConfig returns the config that a start would use. On failure it prints the error and returns
// nil and the exit code.
func loadConfig(p *cli.Program, path string, f startFlags) (*config.Settings, []config.Warning, int) {
	pairs, err := f.configPairs(p.Environ)
	var invalid cli.UsageError
	switch {
	case errors.As(err, &invalid):
		return nil, nil, p.FailUsage(path, err)
	case err != nil:
		return nil, nil, p.Fail(path, err)
	}
	settings, warnings, err := config.Parse(pairs)
	if err == nil {
		err = objectstore.CheckConfig(settings, p.Getenv)
	}
	if err == nil && !f.kafkaEnv && !f.dev {
		err = settings.CheckKafkaVariables(p.Environ)
	}
	if err != nil {
		return nil, nil, p.FailUsage(path, err)
	}
	var containerLimit int64
	if p.MemoryLimit != nil {
		containerLimit = p.MemoryLimit()
	}
	settings = server.WithMemoryBudget(settings, containerLimit)
	warnings = slices.Concat(warnings, listenWarnings(pairs), f.migrationWarnings(p, settings), server.WarnMemoryBudget(settings))
	return settings, warnings, cli.ExitOK
}

// LoadConfig is loadConfig for another command with the flags --config, --set and --data. It prints
// the warnings.
func LoadConfig(p *cli.Program, path, configFile string, set []string, dataDir string) (*config.Settings, int) {
	settings, warnings, code := loadConfig(p, path, startFlags{configFile: configFile, set: set, dataDir: dataDir})
	for _, w := range warnings {
		p.Logf("warning: %s", w)
	}
	return settings, code
}

// listenWarnings warns if --listen replaces a different listeners config. The defaults of a
// container image are meant to be replaced.
func listenWarnings(pairs []config.Pair) []config.Warning {
	var replaced config.Pair
	for _, p := range pairs {
		switch {
		case p.Name != "listeners" || p.Origin.Name == defaultsEnv:
		case p.Origin.Name != "--listen":
			replaced = p
		case replaced.Value != "" && replaced.Value != p.Value:
			return []config.Warning{config.Warning(fmt.Sprintf(
				"--listen replaces the listeners config from %v, including its security protocols; remove one of them", replaced.Origin))}
		}
	}
	return nil
}

// migrationWarnings warns about valid setups that behave differently than a user coming from a
// Kafka cluster expects.
func (f startFlags) migrationWarnings(p *cli.Program, settings *config.Settings) []config.Warning {
	warnings := jaas.Warnings(settings, p.Environ)
	if f.kafkaEnv {
		warnings = append(warnings, f.fromKafkaEnv.Warnings...)
	} else if w := config.WarnKafkaVariables(p.Environ); w != "" {
		warnings = append(warnings, w+", or add --kafka-env")
	}
	if n := settings.Int("default.replication.factor"); n > 1 && len(settings.Voters()) == 0 && len(settings.List("controller.quorum.bootstrap.servers")) == 0 {
		warnings = append(warnings, config.Warning(fmt.Sprintf(
			"default.replication.factor=%d with a single broker: creating a topic fails unless it requests one replica; set it to 1", n)))
	}
	return warnings
}
