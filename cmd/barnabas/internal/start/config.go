package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"barnabas/cmd/barnabas/internal/providers"
	"barnabas/core/config"
	"barnabas/net/textfile"
)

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
			return nil, usagef("%v", err)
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
		return nil, usagef("%v", err)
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

// settings reads what a start would run with. nil: the reason was told, and there is an exit code.
func (p *program) settings(path string, f startFlags) (*config.Settings, []config.Warning, int) {
	pairs, err := f.pairs(p.environ)
	var wrong errUsage
	switch {
	case errors.As(err, &wrong):
		return nil, nil, p.misused(path, err)
	case err != nil:
		return nil, nil, p.failed(path, err)
	}
	settings, warnings, err := config.Parse(pairs)
	if err != nil {
		return nil, nil, p.misused(path, err)
	}
	return settings, append(warnings, p.surprises(settings)...), exitDone
}

// surprises are what is no error, and not what whoever comes from a cluster of Kafka's expects.
func (p *program) surprises(settings *config.Settings) []config.Warning {
	warnings := warnOfJAASFile(settings, p.environ)
	if w := config.WarnOfKafkas(p.environ); w != "" {
		warnings = append(warnings, w)
	}
	if n := settings.Int("default.replication.factor"); n > 1 && len(settings.Voters()) == 0 && len(settings.List("controller.quorum.bootstrap.servers")) == 0 {
		warnings = append(warnings, config.Warning(fmt.Sprintf(
			"default.replication.factor=%d, and there is one broker: no topic comes into being unless its maker asks for one replica; set it to 1", n)))
	}
	return warnings
}
