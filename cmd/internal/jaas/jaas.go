package jaas

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/net/textfile"
)

// javaOptionsEnv is where Kafka's scripts take JVM options from, and so the usual place to name a
// JAAS file.
const javaOptionsEnv = "KAFKA_OPTS"

// pathFromEnv returns the JAAS file that KAFKA_OPTS names, or "".
func pathFromEnv(environ []string) (path string) {
	for _, variable := range environ {
		options, ok := strings.CutPrefix(variable, javaOptionsEnv+"=")
		if !ok {
			continue
		}
		for option := range strings.FieldsSeq(options) {
			if value, ok := strings.CutPrefix(strings.Trim(option, `"'`), "-D"+config.JAASFileConfig+"="); ok {
				path = strings.TrimPrefix(strings.Trim(value, `="'`), "file:") // Java also takes == and a URL
			}
		}
	}
	return path
}

// Load appends the content of the JAAS file that pairs name, or else the one in KAFKA_OPTS.
// KAFKA_OPTS may be meant for other programs, so an unreadable file there is not an error; its
// users then do not exist.
func Load(pairs []config.Pair, environ []string) ([]config.Pair, error) {
	named := config.Pair{
		Name: config.JAASFileConfig, Value: pathFromEnv(environ),
		Origin: config.Origin{Source: config.FromEnvironment, Name: javaOptionsEnv},
	}
	isExplicit := false
	for _, p := range pairs {
		if p.Name == config.JAASFileConfig {
			named, isExplicit = p, true
		}
	}
	path := strings.TrimSpace(named.Value)
	if path == "" {
		return pairs, nil
	}
	file, err := textfile.ReadBytes(path, textfile.MaxBytes)
	switch {
	case err != nil && isExplicit:
		return nil, fmt.Errorf("%s (%v): %w", named.Name, named.Origin, err)
	case err != nil:
		return pairs, nil
	}
	text, err := textfile.DecodeWithComments(file)
	if err != nil {
		return nil, fmt.Errorf("%s (%v): %s: %w", named.Name, named.Origin, path, err)
	}
	return append(slices.Clip(pairs), named, config.Pair{Name: config.JAASFileContent, Value: text, Origin: named.Origin}), nil
}

// CheckEnvironment returns an error if KAFKA_OPTS names a JAAS file that cannot be read.
func CheckEnvironment(environ []string) error {
	path := pathFromEnv(environ)
	if path == "" {
		return nil
	}
	if _, err := textfile.ReadBytes(path, textfile.MaxBytes); err != nil {
		return fmt.Errorf("the JAAS file in %s is ignored: %w", javaOptionsEnv, err)
	}
	return nil
}

// Warnings reports a JAAS file in KAFKA_OPTS that Load could not read.
func Warnings(settings *config.Settings, environ []string) []config.Warning {
	if settings.Origin(config.JAASFileConfig).Source != config.FromTable {
		return nil
	}
	if err := CheckEnvironment(environ); err != nil {
		return []config.Warning{config.Warning(err.Error())}
	}
	return nil
}
