package client

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

func TestBootstrapListInKafkaSyntax(t *testing.T) {
	file := filepath.Join(t.TempDir(), "client.properties")
	for _, list := range []string{"a:1, [::1]:2", "a:1 ,\t[::1]:2,", "PLAINTEXT://a:1, SASL_SSL://[::1]:2"} {
		if err := os.WriteFile(file, []byte("bootstrap.servers="+list), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := NewClusterFlags(&cli.Program{}, nil, file)
		if want := []string{"a:1", "[::1]:2"}; err != nil || !slices.Equal(f.Addresses(), want) {
			t.Errorf("%q: got %q and error %v, want %q", list, f.Addresses(), err, want)
		}
	}
}

func TestFlagsOverrideTheEnvironment(t *testing.T) {
	fileWith := func(text string) string {
		file := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	named := "--command-config=" + fileWith("bootstrap.servers=named:1")
	server, file := BootstrapServerEnv+"=variable:1", CommandConfigEnv+"="+fileWith("bootstrap.servers=file:1")
	for _, c := range []struct {
		args, environ []string
		want          string
	}{
		{[]string{named, "-b=flag:1"}, []string{server, file}, "flag:1"},
		{[]string{named}, []string{server, file}, "named:1"},
		{[]string{"--command-config=" + fileWith("")}, []string{server, file}, "variable:1"},
		{nil, []string{server, file}, "variable:1"},
		{nil, []string{BootstrapServerEnv + "=" + defaultBootstrapServer, file}, defaultBootstrapServer},
		{nil, []string{file}, "file:1"},
		{nil, nil, defaultBootstrapServer},
	} {
		var f ClusterFlags
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		f.Register(&cli.Program{Environ: c.environ}, flags)
		if err := errors.Join(flags.Parse(c.args), f.Load()); err != nil || f.Addresses()[0] != c.want {
			t.Errorf("%q with %q: got %q and error %v, want %s", c.args, c.environ, f.Addresses(), err, c.want)
		}
	}
}
