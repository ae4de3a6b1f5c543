package start

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/faults"
)

func TestPresetFaultsToken(t *testing.T) {
	const strong = "0b9f6c1e-77d2-4a53"
	unwritable := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(unwritable, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	preset := func(token, cache string) []string {
		return []string{faults.TokenEnv + "=" + token, "XDG_CACHE_HOME=" + cache}
	}
	for _, tt := range []struct {
		environ []string
		code    int
		want    string
	}{
		{preset(strong, t.TempDir()), cli.ExitOK, "with the token in BARNABAS_FAULTS_TOKEN"},
		{preset(strong, unwritable), cli.ExitOK, "barnabas fault will not find this broker"},
		{preset("", t.TempDir()), cli.ExitUsage, "BARNABAS_FAULTS_TOKEN is empty"},
		{preset(strong[:15], t.TempDir()), cli.ExitUsage, "too weak"},
		{preset(strings.Repeat("ab", 20), t.TempDir()), cli.ExitUsage, "too weak"},
		{preset(strong+"\n", t.TempDir()), cli.ExitUsage, "printable ASCII"},
		{[]string{"XDG_CACHE_HOME=" + unwritable}, cli.ExitFailure, "set XDG_CACHE_HOME to a writable directory"},
		{nil, cli.ExitFailure, "set XDG_CACHE_HOME to a writable directory"},
	} {
		p := newTestProgram()
		p.Environ = tt.environ
		p.Serve = func(s BrokerSpec, _ <-chan struct{}) error {
			s.logQueue.flushBeforeExit()
			address := regexp.MustCompile(`http://(\S+)/faults`).FindStringSubmatch(p.Err.String())[1]
			if (faults.Endpoint{Address: address, Token: strong + "x"}).Request(http.MethodGet, nil, new([]any)) == nil {
				t.Errorf("%q: another token is accepted", tt.environ)
			}
			return faults.Endpoint{Address: address, Token: strong}.Request(http.MethodGet, nil, new([]any))
		}
		code := p.Run([]string{"start", "--faults"})
		if log := p.Err.String(); code != tt.code || !strings.Contains(log, tt.want) || strings.Contains(log, strong[:15]) {
			t.Errorf("%q: got exit code %d, want %d and %q without the token:\n%s", tt.environ, code, tt.code, tt.want, log)
		}
	}
}

func TestPresetTokenDoesNotEnableFaults(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Environ = []string{faults.TokenEnv + "=0b9f6c1e-77d2-4a53", binaryEnv + "=/bin/barnabas"}
	p.Serve = fakeServe(&s, true, nil)
	if code := p.Run([]string{"start"}); code != cli.ExitOK || s.Faults != nil || strings.Contains(p.Err.String(), "warning") {
		t.Errorf("exit code %d, faults %v:\n%s", code, s.Faults, p.Err.String())
	}
}

// An attached broker needs no home directory, prints its addresses, and stops at the end of stdin.
func TestAttached(t *testing.T) {
	p := newTestProgram()
	stdin, parent := io.Pipe()
	p.Stdin = stdin
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		if err := fakeServe(new(BrokerSpec), true, nil)(s, stop); err != nil {
			return err
		}
		var line struct {
			BootstrapServers string `json:"bootstrap_servers"`
			Faults           faults.Endpoint
		}
		if err := json.Unmarshal([]byte(p.Out.String()), &line); err != nil || line.BootstrapServers != "localhost:1234,[::1]:5678" {
			t.Errorf("stdout: %q, %v", p.Out.String(), err)
		}
		if err := line.Faults.Request(http.MethodGet, nil, new([]any)); err != nil {
			t.Error(err)
		}
		select {
		case <-stop:
			t.Error("stopped while stdin is open")
		default:
		}
		parent.Close()
		select {
		case <-stop:
		case <-time.After(attachedStopTimeout / 2):
			t.Error("not stopped after stdin was closed")
		}
		return nil
	}
	if code := p.Run([]string{"start", "--faults", "--attached"}); code != cli.ExitOK {
		t.Errorf("exit code %d:\n%s", code, p.Err.String())
	}
}
