package start

import (
	"regexp"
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
		code := p.Run(strings.Fields("start " + flags))
		_, got, _ := strings.Cut(p.Err.String(), "\n  console      ")
		if got, _, _ = strings.Cut(got, "\n"); code != 0 || !regexp.MustCompile("^"+want+"$").MatchString(got) {
			t.Errorf("start %s: exit code %d, console %q, want %q\n%s", flags, code, got, want, p.Err.String())
		}
	}
}
