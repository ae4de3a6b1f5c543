package start

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

func TestConsoleInTheSummary(t *testing.T) {
	t.Chdir(t.TempDir()) // --tls writes the client file here
	const open, withToken = `http://127\.0\.0\.1:\d+/`, `http://127\.0\.0\.1:\d+/#token=\w+`
	for flags, want := range map[string]string{
		"":                    "",
		"--dev":               open,
		"--dev --console=off": "",
		"--dev --faults":      withToken,
		"--dev --tls":         "",
		"--console":           open,
		"--dev --tls --console-config " + clientFileName: withToken,
	} {
		p := newTestProgram()
		p.Environ, p.Serve = []string{"HOME=" + t.TempDir()}, fakeServe(new(BrokerSpec), true, nil)
		p.ShowsSecrets = true
		code := p.Run(strings.Fields("start " + flags))
		_, got, _ := strings.Cut(p.Err.String(), "\n  console      ")
		if got, _, _ = strings.Cut(got, "\n"); code != 0 || !regexp.MustCompile("^"+want+"$").MatchString(got) {
			t.Errorf("start %s: exit code %d, console %q, want %q\n%s", flags, code, got, want, p.Err.String())
		}
	}
}

func TestConsoleTokenIsNotLogged(t *testing.T) {
	t.Chdir(t.TempDir())
	p, file := newTestProgram(), filepath.Join("data", ConsoleTokenFile)
	var token []byte
	p.Environ = []string{"HOME=" + t.TempDir()}
	p.Stderr = writerFunc(func(text []byte) (int, error) { // the file exists only while the console runs
		if info, err := os.Stat(file); err == nil && (info.Mode().Perm() == 0o600 || runtime.GOOS == "windows") {
			token, _ = os.ReadFile(file)
		}
		return p.Err.Write(text)
	})
	p.Serve = fakeServe(new(BrokerSpec), true, nil)
	code := p.Run(strings.Fields("start --data data --faults --console=127.0.0.1:0"))
	log, secret := p.Err.String(), strings.TrimSpace(string(token))
	if code != 0 || secret == "" || strings.Contains(log, secret) || !strings.Contains(log, "token file   "+AbsPath(file)) {
		t.Errorf("exit code %d; want only the name of an owner-only file with the token %q in the log:\n%s", code, secret, log)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("the token's file remains")
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
