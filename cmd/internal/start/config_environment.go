package start

import (
	"os"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/faults"
	"barnabas/cmd/internal/kafkaenv"
	"barnabas/core/config"
)

// These variables are read by the command, and do not name configs.
const (
	// defaultsEnv holds key=value words that every other source overrides. A container image sets
	// its defaults there, because flags or other variables would override the user's.
	defaultsEnv     = "BARNABAS_DEFAULTS"
	topicsEnv       = "BARNABAS_TOPICS"
	healthSocketEnv = "BARNABAS_HEALTH_SOCKET"
	binaryEnv       = "BARNABAS_BINARY" // read only by the pytest and JUnit fixtures
)

// withEnvironment returns the pairs of the config file between the defaults and the configs from
// the environment.
func (f startFlags) withEnvironment(file []config.Pair, environ []string) ([]config.Pair, error) {
	var pairs []config.Pair
	for word := range strings.FieldsSeq((&cli.Program{Environ: environ}).Getenv(defaultsEnv)) {
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, cli.Usagef("%s: %q: want key=value", defaultsEnv, cli.RedactAfterName(word))
		}
		pairs = append(pairs, config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromEnvironment, Name: defaultsEnv}})
	}
	pairs = append(pairs, file...)
	if f.kafkaEnv {
		hostname, _ := os.Hostname()
		read, err := kafkaenv.Read(kafkaenv.Machine{Environ: environ, Hostname: hostname}, file)
		if err != nil {
			return nil, cli.Usagef("%v", err)
		}
		*f.fromKafkaEnv = read
		pairs = append(pairs, read.Pairs...)
	}
	notConfigs := []string{defaultsEnv, topicsEnv, healthSocketEnv, binaryEnv, console.TokenEnv, faults.TokenEnv, registryEnv, registryConfigEnv}
	for _, p := range config.Environment(environ) {
		if !slices.Contains(notConfigs, p.Origin.Name) {
			p.Name = kafkaenv.RestoreSeparators(p.Name)
			pairs = append(pairs, p)
		}
	}
	return pairs, nil
}
