// Package providers resolves ${provider:path:key} placeholders in configs with Kafka's three
// built-in config providers: environment variables, properties files, and directories with one file
// per value.
//
// Unlike Kafka, it treats a placeholder that cannot be resolved as an error, because its text would
// otherwise become a password. Errors never contain a resolved value. The directory provider drops a
// trailing newline.
package providers

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/net/textfile"
)

const (
	classPrefix    = "org.apache.kafka.common.config.provider."
	envClass       = classPrefix + "EnvVarConfigProvider"
	fileClass      = classPrefix + "FileConfigProvider"
	directoryClass = classPrefix + "DirectoryConfigProvider"
)

type resolver struct {
	configs  map[string]string
	declared []string
	environ  []string
}

// Resolve returns the pairs with their placeholders replaced. It skips pairs that a later one
// overrides and those for which isUsed is false. environ holds NAME=value entries.
func Resolve(pairs []config.Pair, environ []string, isUsed func(name string) bool) ([]config.Pair, error) {
	r := resolver{configs: make(map[string]string), environ: environ}
	last := make(map[string]int)
	for i, p := range pairs {
		r.configs[p.Name], last[p.Name] = strings.TrimSpace(p.Value), i
	}
	for name := range strings.SplitSeq(r.configs[config.ProvidersConfig], ",") {
		if name = strings.TrimSpace(name); name != "" {
			r.declared = append(r.declared, name)
		}
	}
	var resolved []config.Pair
	var errs []error
	for i, p := range pairs {
		if config.HasPlaceholder(p.Value, r.declared) && isUsed(p.Name) {
			if last[p.Name] != i {
				continue
			}
			value, err := config.Expand(p.Value, r.declared, r.lookup)
			if err != nil {
				errs = append(errs, fmt.Errorf("%s (%v): %w", p.Name, p.Origin, err))
			}
			p.Value, p.Origin.Reference = value, strings.TrimSpace(p.Value)
		}
		resolved = append(resolved, p)
	}
	return resolved, errors.Join(errs...)
}

// configName returns the name of one of a provider's own configs.
func configName(p config.Placeholder, suffix string) string {
	return config.ProvidersConfig + "." + p.Provider + suffix
}

func (r *resolver) lookup(p config.Placeholder) (string, error) {
	const supported = envClass + ", " + fileClass + " or " + directoryClass
	classConfig := configName(p, config.ProviderClass)
	if !slices.Contains(r.declared, p.Provider) {
		return "", fmt.Errorf("config provider %q is not declared; add it to %s and set %s to %s",
			p.Provider, config.ProvidersConfig, classConfig, supported)
	}
	switch class := r.configs[classConfig]; class {
	case envClass:
		return r.fromEnvironment(p)
	case fileClass:
		return r.fromFile(p)
	case directoryClass:
		return r.fromDirectory(p)
	default:
		return "", fmt.Errorf("%s=%q is not a built-in config provider; use %s", classConfig, class, supported)
	}
}

func (r *resolver) fromEnvironment(p config.Placeholder) (string, error) {
	if p.Path != "" {
		return "", fmt.Errorf("config provider %q takes no path or default; write ${%s:VARIABLE}", p.Provider, p.Provider)
	}
	allowlist := configName(p, config.ProviderAllowlist)
	if pattern, ok := r.configs[allowlist]; ok {
		isAllowed, err := regexp.MatchString("^(?:"+pattern+")$", p.Key)
		if err != nil {
			return "", fmt.Errorf("%s: %w", allowlist, err)
		}
		if !isAllowed {
			return "", fmt.Errorf("environment variable %q does not match %s", p.Key, allowlist)
		}
	}
	for _, variable := range slices.Backward(r.environ) {
		if value, ok := strings.CutPrefix(variable, p.Key+"="); ok {
			return value, nil
		}
	}
	return "", fmt.Errorf("environment variable %q is not set", p.Key)
}

func (r *resolver) fromFile(p config.Placeholder) (string, error) {
	text, err := r.read(p, p.Path, textfile.ReadWithComments)
	if err != nil {
		return "", err
	}
	pairs, err := config.Properties(p.Path, text)
	if err != nil {
		return "", err
	}
	for _, pair := range slices.Backward(pairs) {
		if pair.Name == p.Key {
			return pair.Value, nil
		}
	}
	return "", fmt.Errorf("%s has no key %q", p.Path, p.Key)
}

// fromDirectory drops the line ending that editors and echo append to a file.
func (r *resolver) fromDirectory(p config.Placeholder) (string, error) {
	if p.Key != filepath.Base(p.Key) || p.Key == ".." {
		return "", fmt.Errorf("%q is not the name of a file in %s", p.Key, p.Path)
	}
	text, err := r.read(p, filepath.Join(p.Path, p.Key), textfile.Read)
	return strings.TrimRight(text, "\r\n"), err
}

// read reads a file if the provider's allowed.paths permits it.
func (r *resolver) read(p config.Placeholder, path string, readFile func(path string) (string, error)) (string, error) {
	if p.Path == "" {
		return "", fmt.Errorf("config provider %q needs a path; write ${%s:PATH:KEY}", p.Provider, p.Provider)
	}
	path = filepath.Clean(path)
	allowedPaths := configName(p, config.ProviderAllowedPaths)
	contains := func(allowed string) bool {
		relative, err := filepath.Rel(strings.TrimSpace(allowed), path)
		return err == nil && filepath.IsAbs(path) && filepath.IsLocal(relative)
	}
	if allowed := r.configs[allowedPaths]; allowed != "" && !slices.ContainsFunc(strings.Split(allowed, ","), contains) {
		return "", fmt.Errorf("%s is outside %s", path, allowedPaths)
	}
	return readFile(path)
}
