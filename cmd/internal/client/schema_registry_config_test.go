package client

import (
	"os"
	"path/filepath"
	"testing"

	"barnabas/cmd/internal/cli"
)

func TestRegistryCredentials(t *testing.T) {
	const login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="secret";` + "\n"
	const provider = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
	for properties, want := range map[string]string{
		login: ":", // the brokers' password goes nowhere else unless the file says so
		login + "basic.auth.credentials.source=SASL_INHERIT":             "ann:secret",
		provider + "schema.registry.basic.auth.user.info=bo:${env:WORD}": "bo:hidden",
	} {
		file := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(file, []byte(properties), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := NewClusterFlags(&cli.Program{Environ: []string{"WORD=hidden"}}, []string{"localhost:1"}, file)
		if err != nil {
			t.Fatal(err)
		}
		if cfg, err := f.registryConfig(); err != nil || cfg.Username+":"+cfg.Password != want {
			t.Errorf("%s: got %s:%s and error %v, want %s", properties, cfg.Username, cfg.Password, err, want)
		}
	}
}
