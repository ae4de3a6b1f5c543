//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"barnabas/core/mutant"
)

const mainPackage = "barnabas/cmd/barnabas"

// binaryEnv names a binary to test instead of a new build, except with -tags mutants. Use it with
// -count=1, because the test cache does not notice when that binary changes.
const binaryEnv = "E2E_BINARY"

// The exit codes and names that the binary documents.
const (
	exitOK        = 0
	exitFailed    = 1
	exitUsage     = 2
	exitViolation = 6

	clientConfigFile = "barnabas.client.properties" // written by start --tls
	mutantEnv        = "MUSEUM_MUTANT"
)

// waitTimeout bounds every wait. It affects only tests that fail.
const waitTimeout = 30 * time.Second

// binaryDir holds the binary that all tests share.
var binaryDir string

// minParallel is the least default for -test.parallel. The tests mostly wait for other processes,
// so the usual default, GOMAXPROCS, would leave a small machine idle.
const minParallel = 6

func TestMain(m *testing.M) {
	// The command line is parsed later, and overrides this.
	if err := flag.Set("test.parallel", fmt.Sprint(max(minParallel, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	dir, err := os.MkdirTemp("", "barnabas-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	binaryDir = dir
	if err := os.Setenv("XDG_STATE_HOME", dir); err != nil { // brokers record their ports there
		panic(err)
	}
	m.Run()
}

// buildBinary builds the binary on first use and returns its path. The binary includes the mutants
// if the tests are built with them.
var buildBinary = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(binaryEnv); path != "" && !mutant.Available {
		return filepath.Abs(path)
	}
	if err := trackSources(); err != nil {
		return "", err
	}
	path := filepath.Join(binaryDir, "barnabas.exe")     // Windows requires the suffix
	args := []string{"build", "-ldflags=-w", "-o", path} // linking is faster without DWARF
	if mutant.Available {
		args = append(args, "-tags", "mutants")
	}
	if out, err := exec.Command("go", append(args, mainPackage)...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w\n%s", err, out)
	}
	return path, nil
})

// trackSources opens the source directories of the binary. The test cache records what a test
// opens but not what a subprocess reads, so without this a cached result would outlive a change
// to a package that these tests do not import.
func trackSources() error {
	const format = `{{if and .Module .Module.Main}}{{println .Module.GoMod}}{{println .Dir}}` +
		`{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	out, err := exec.Command("go", "list", "-deps", "-f", format, mainPackage).Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	for _, path := range strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }) {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		_ = file.Close()
	}
	return nil
}

// binaryPath returns the path of the binary. It skips the test under -short.
func binaryPath(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: real processes")
	}
	path, err := buildBinary()
	must(t, err)
	return path
}
