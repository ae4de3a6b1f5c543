package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/providers"
	"barnabas/core/config"
	"barnabas/net/registry/serde"
	"barnabas/net/secure"
)

// The registry's configs have the names that Confluent's serializers read. The prefix is optional,
// except on the ssl configs.
const (
	registryPrefix    = "schema.registry."
	registrySSLPrefix = registryPrefix + "ssl."

	userInfoConfig         = "basic.auth.user.info"
	credentialSourceConfig = "basic.auth.credentials.source"
	bearerTokenConfig      = "bearer.auth.token"
)

func isRegistryConfig(name string) bool {
	return strings.HasPrefix(name, registrySSLPrefix) || slices.Contains(
		[]string{userInfoConfig, credentialSourceConfig, bearerTokenConfig}, strings.TrimPrefix(name, registryPrefix))
}

// OpenSchemaRegistry returns a client for the registry at url, with the credentials and the TLS
// configs of --command-config. Call Load first.
func (f *ClusterFlags) OpenSchemaRegistry(url string) (*serde.Client, error) {
	f.usesRegistry = true
	cfg, err := f.registryConfig()
	if err != nil {
		return nil, cli.Usagef("--command-config %s: %v", f.commandConfig, err)
	}
	cfg.URL, cfg.RetryTimeout = url, RetryTimeout
	registry, err := serde.New(cfg)
	if err != nil {
		return nil, cli.Usagef("--schema-registry: %v", err)
	}
	return registry, nil
}

func (f *ClusterFlags) registryConfig() (cfg serde.Config, err error) {
	var pairs []config.Pair
	for _, name := range slices.Sorted(maps.Keys(f.Security.Properties)) {
		pairs = append(pairs, config.Pair{Name: name, Value: f.Security.Properties[name]})
	}
	if pairs, err = providers.Resolve(pairs, f.p.Environ, isRegistryConfig); err != nil {
		return cfg, err
	}
	values, hasOwnTLS := map[string]string{registrySSLPrefix + "endpoint.identification.algorithm": "https"}, false
	for _, p := range pairs {
		values[p.Name], hasOwnTLS = p.Value, hasOwnTLS || strings.HasPrefix(p.Name, registrySSLPrefix)
	}
	get := func(name string) string { return cmp.Or(values[registryPrefix+name], values[name]) }

	cfg.Token = get(bearerTokenConfig)
	switch source := get(credentialSourceConfig); source {
	case "", "USER_INFO", "URL":
		var ok bool
		if cfg.Username, cfg.Password, ok = strings.Cut(get(userInfoConfig), ":"); !ok && cfg.Username != "" {
			return cfg, fmt.Errorf("%s is not USER:PASSWORD", userInfoConfig)
		}
	case "SASL_INHERIT":
		login := f.Security.credentials
		if login == nil || login.User == "" {
			return cfg, fmt.Errorf("%s=%s needs a SASL user and password", credentialSourceConfig, source)
		}
		cfg.Username, cfg.Password = login.User, login.Password
	default:
		return cfg, fmt.Errorf("%s=%s is not one of USER_INFO, URL, SASL_INHERIT", credentialSourceConfig, source)
	}

	certificates := f.Security.TLS
	if hasOwnTLS {
		if certificates, err = secure.New(func(name string) string { return values[registryPrefix+name] }, false); err != nil {
			return cfg, fmt.Errorf("%s*: %w", registrySSLPrefix, err)
		}
	}
	if certificates != nil {
		cfg.Transport = &http.Transport{DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			host, _, _ := net.SplitHostPort(address)
			return (&tls.Dialer{Config: certificates.Client(host)}).DialContext(ctx, network, address)
		}}
	}
	return cfg, nil
}
