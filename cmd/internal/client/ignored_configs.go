package client

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"barnabas/core/config"
)

// FlagConfig is a client config whose value a command takes from a flag.
type FlagConfig struct{ Name, Flag, Value string }

// configName matches what is shaped like a client config. Other lines may be parts of a secret.
var configName = regexp.MustCompile(`^(acks|retries|[a-z]+(\.[a-z0-9_]+)+)$`)

// WarnIgnoredConfigs names the configs in the --command-config file that are neither connection
// configs nor have the value that is in effect. They are not applied, because the file is often an
// application's: its group.id would make a command commit that application's offsets.
func (f *ClusterFlags) WarnIgnoredConfigs(inEffect ...FlagConfig) {
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(f.Security.Properties)) {
		switch i := slices.IndexFunc(inEffect, func(c FlagConfig) bool { return c.Name == name }); {
		case isClientSecurityConfig(name), name == "bootstrap.servers", strings.HasPrefix(name, config.ProvidersConfig),
			name == config.JAASFileContent, !configName.MatchString(name), f.usesRegistry && isRegistryConfig(name):
		case i < 0:
			ignored = append(ignored, name)
		case !strings.EqualFold(f.Security.Properties[name], inEffect[i].Value):
			ignored = append(ignored, name+" (use "+inEffect[i].Flag+")")
		}
	}
	if ignored != nil {
		f.p.Logf("warning: configs in %s that have no effect: %s", f.commandConfig, strings.Join(ignored, ", "))
	}
}
