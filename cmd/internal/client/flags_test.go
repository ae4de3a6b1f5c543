package client

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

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
