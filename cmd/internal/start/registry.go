package start

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/schemaregistry"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/net/secure"
	"barnabas/net/server"
)

// These variables are the defaults of the registry's flags, for containers and service units.
const (
	registryEnv       = "BARNABAS_SCHEMA_REGISTRY"
	registryConfigEnv = "BARNABAS_SCHEMA_REGISTRY_CONFIG"
)

// embeddedRegistry is the schema registry of this process.
type embeddedRegistry struct {
	address    string // "" if it is off
	clientFile string

	listener int                    // index of the listener that the registry connects to
	server   *schemaregistry.Server // nil until the brokers are ready
}

func (r *embeddedRegistry) register(p *cli.Program, flags *pflag.FlagSet) {
	flags.StringVar(&r.address, "schema-registry", p.Getenv(registryEnv),
		"serve a schema registry on "+schemaregistry.DefaultAddress+", or on this `address`: HOST:PORT (env "+registryEnv+")")
	flags.Lookup("schema-registry").NoOptDefVal = schemaregistry.DefaultAddress
	flags.StringVar(&r.clientFile, "schema-registry-config", p.Getenv(registryConfigEnv),
		"client properties `file` with the registry's TLS and SASL configs (env "+registryConfigEnv+")")
	cli.AllowEmpty(flags, "schema-registry") // the only way to turn off what the environment turns on
}

// isSecured reports whether any client must authenticate, or is subject to ACLs.
func isSecured(settings *config.Settings) bool {
	return settings.HasAuthorizer() || slices.ContainsFunc(settings.Listeners(), settings.Authenticates)
}

// resolve validates the flags. Like the console, the registry never borrows the broker's identity.
func (r *embeddedRegistry) resolve(settings *config.Settings) error {
	if r.address == "" {
		if r.clientFile != "" {
			return cli.Usagef("--schema-registry-config requires --schema-registry")
		}
		return nil
	}
	if err := config.CheckAddress(r.address); err != nil {
		return cli.Usagef("--schema-registry: %v", err)
	}
	listeners := settings.Listeners()
	if isSecured(settings) {
		r.listener = slices.IndexFunc(listeners, func(l config.Listener) bool { return l.Protocol.HasSASL() })
	}
	switch {
	case len(listeners) == 0:
		return cli.Usagef("--schema-registry needs a client listener; on a controller, run barnabas schema-registry -b HOST:PORT")
	case r.listener < 0:
		return cli.Usagef("on a secured cluster, --schema-registry needs a SASL listener on which to verify its clients")
	case r.clientFile == "" && listeners[r.listener].Protocol != config.Plaintext:
		return cli.Usagef("the schema registry is a client of the %s listener and needs --schema-registry-config FILE; "+
			"with --tls, %s makes it the user admin", listeners[r.listener].Protocol, clientFileName)
	}
	return nil
}

// start serves the registry and returns its URL, or "" if it is off. It may run on a broker's event
// loop, so it does not wait for the registry to read its topic; requests do.
func (r *embeddedRegistry) start(p *cli.Program, log *logger, settings *config.Settings, brokers []BrokerInfo) (string, error) {
	if r.address == "" {
		return "", nil
	}
	o := schemaregistry.Options{Listen: r.address}
	o.Registry.Warn = func(message string) { event.ProcessConfigWarning.Logf(log.events, "schema registry: %s", message) }
	o.Registry.AuditLog = log.events
	var err error
	if o.Cluster, err = client.NewClusterFlags(p, localAddresses(brokers, r.listener), r.clientFile); err != nil {
		return "", fmt.Errorf("--schema-registry-config: %s", strings.TrimLeft(strings.TrimPrefix(err.Error(), "--command-config"), ": "))
	}
	if isSecured(settings) && o.Cluster.Security.Mechanism() == nil {
		return "", fmt.Errorf("--schema-registry-config: the cluster is secured, but %s has no SASL identity", r.clientFile)
	}
	o.Registry.MemoryBudget = max(settings.Long("memory.max.bytes"), 0)
	o.Registry.TokenClaim = tokenClaim(settings)
	if o.TLS, err = r.loadTLS(settings); err != nil {
		return "", err
	}
	if r.server, err = schemaregistry.Start(o); err != nil {
		return "", fmt.Errorf("--schema-registry: %w", err)
	}
	return r.server.URL, nil
}

// whenReady calls announce once the registry has read its topic or failed to, so that the registry's
// startup does not use up a fault that a test injects. Without a registry it calls announce at once.
func (r *embeddedRegistry) whenReady(log *logger, announce func() error) error {
	if r.server == nil {
		return announce()
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		_ = r.server.Ready(ctx) // its responses report the problem
		if err := announce(); err != nil {
			event.ProcessConfigWarning.Logf(log.events, "%v", err)
		}
	}()
	return nil
}

// loadTLS returns the certificate of the broker's first TLS listener, unless the registry is on
// loopback. The metrics server follows the same rule.
func (r *embeddedRegistry) loadTLS(settings *config.Settings) (*secure.Reloader, error) {
	all := settings.Listeners()
	i := slices.IndexFunc(all, func(l config.Listener) bool { return l.Protocol.HasTLS() })
	if i < 0 || isLoopback(r.address) {
		return nil, nil
	}
	configs := server.TLSOf(func() *config.Settings { return settings }, all[i])
	certificates, err := secure.New(func(name string) string {
		if name == "ssl.client.auth" { // HTTP clients authenticate with their SASL credentials
			return "none"
		}
		return configs(name)
	}, true)
	if err != nil {
		return nil, fmt.Errorf("TLS config of listener %s: %w", all[i].Name, err)
	}
	return certificates, nil
}

// tokenClaim returns the claim that names a token's user, or "" unless all listeners agree on one.
func tokenClaim(settings *config.Settings) (claim string) {
	for _, l := range settings.Listeners() {
		if oauth, isEnabled := settings.OAuth(l); isEnabled {
			if claim = cmp.Or(claim, oauth.Subject); claim != oauth.Subject {
				return ""
			}
		}
	}
	return claim
}

func (r *embeddedRegistry) close() { r.server.Close() }
