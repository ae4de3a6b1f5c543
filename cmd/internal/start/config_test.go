package start

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"barnabas/cmd/internal/cli"
)

// TestSettingsFilesOfOthers reads properties files with vendor configs and in the encodings of
// Windows editors.
func TestSettingsFilesOfOthers(t *testing.T) {
	const text = "num.partitions=3\r\nconfluent.support.metrics.enable=true\r\nmy.reporter.interval=5\r\n"
	wide := []byte{0xFF, 0xFE}
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for name, file := range map[string]string{"UTF-8": text, "a byte-order mark": "\uFEFF" + text, "UTF-16": string(wide)} {
		path := filepath.Join(t.TempDir(), "server.properties")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		p := newTestProgram()
		code := p.Run([]string{"config", "show", "--overrides", "--output", "json", "--config", path})
		if want := `{"setting":"num.partitions","value":"3","origin":"` + path + ` line 1"}` + "\n"; code != 0 || p.Out.String() != want {
			t.Errorf("%s: exit %d, %s", name, code, p.Out.String())
		}
		want := "warning: unknown configs in " + path + " that have no effect: confluent.support.metrics.enable, my.reporter.interval\n"
		if got := p.Err.String(); got != want {
			t.Errorf("%s: said %s", name, got)
		}
		if code := p.Run(strings.Fields("config show --set my.reporter.interval=5 --config " + path)); code != cli.ExitUsage {
			t.Errorf("%s: exit %d with an unknown name on the command line", name, code)
		}
	}
}

func TestListenWarnsWhenItReplacesListeners(t *testing.T) {
	const listeners = "listeners=PLAINTEXT://localhost:1"
	path := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(path, []byte(listeners), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ flags, variable, origin string }{
		{"--listen localhost:2 --config " + path, "", path + " line 1"},
		{"--listen localhost:2 --config " + path + " --set " + listeners, "", "flag --set"},
		{"--listen localhost:2", "BARNABAS_LISTENERS=PLAINTEXT://localhost:1", "environment variable BARNABAS_LISTENERS"},
		{"--listen localhost:2", defaultsEnv + "=" + listeners, ""},
		{"--listen localhost:2 --set listeners=PLAINTEXT://localhost:2", "", ""},
		{"--set listeners=PLAINTEXT://localhost:2 --config " + path, "", ""},
	} {
		p := newTestProgram()
		p.Environ = strings.Fields(c.variable)
		p.Serve = func(spec BrokerSpec, _ <-chan struct{}) error {
			if got := spec.Settings.ListenAddresses()[0]; got != "localhost:2" {
				t.Errorf("%+v: listeners %s", c, got)
			}
			return nil
		}
		code := p.Run(strings.Fields("start " + c.flags))
		_, warning, warned := strings.Cut(p.Err.String(), "--listen replaces the listeners config from ")
		if code != cli.ExitOK || warned != (c.origin != "") || !strings.HasPrefix(warning, c.origin) {
			t.Errorf("%+v: exit %d, %s", c, code, p.Err.String())
		}
	}
}

// Without an interval, every member that joins a large group reassigns all of it.
func TestDevKeepsAssignmentIntervals(t *testing.T) {
	p := newTestProgram()
	if code := p.Run(strings.Fields("config show --dev --overrides")); code != 0 || strings.Contains(p.Out.String(), "assignment.interval") {
		t.Errorf("exit %d\n%s%s", code, p.Out.String(), p.Err.String())
	}
}
