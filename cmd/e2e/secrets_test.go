//go:build e2e

package e2e

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRealSecretsStayHidden passes a password to a broker in every supported way, and checks that
// it appears in no output of the broker or of the commands.
func TestRealSecretsStayHidden(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	dir, file := filepath.Join(t.TempDir(), "data"), writeConfig(t, "ssl.key.password=%s\nmy.plugin.password=%[1]s\n", secret)
	b := startBroker(t, dir, "--config", file, "--set", "ssl.keystore.type=${file:"+file+":my.plugin.password}",
		"--set", "config.providers=file", "--set", "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider",
		"--set", "sasl.jaas.config="+secret, "--set", smallJournal)
	var output strings.Builder
	run := func(code int, args ...string) {
		t.Helper()
		stdout, stderr, got := runCLI(t, args...)
		if got != code {
			t.Errorf("%v: exit %d\n%s%s", args, got, stdout, stderr)
		}
		output.WriteString(stdout + stderr)
	}
	at := "--bootstrap-server=" + b.address()
	for _, name := range []string{"ssl.key.password", "listener.name.plaintext.ssl.key.password", "config.providers.vault.param.token"} {
		run(0, "config", "alter", at, "--broker", "1", "--set", name+"="+secret)
	}
	run(1, "config", "alter", at, "--broker", "1", "--set", "listener.name.plaintext.plain.sasl.jaas.config="+secret)
	run(1, "config", "alter", at, "--broker", "1", "--set", "ssl.key.pasword="+secret)
	run(2, "config", "alter", at, "--broker", "1", "--set", "ssl.key.password:"+secret)
	run(0, "config", "describe", at)
	run(0, "config", "describe", at, "--output", "json")
	run(0, "config", "show", "--config", file, "--origin")
	run(2, "start", "--set", "ssl.key.password "+secret)
	b.stop(t)
	stored, dump := false, []string{"dump-log", "--entries", "--records"}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == ".lock" {
			return err
		}
		raw, err := os.ReadFile(path)
		stored = stored || bytes.Contains(raw, []byte(secret))
		dump = append(dump, path)
		return err
	})
	must(t, err)
	run(0, dump...)
	run(0, append(dump, "--output", "json")...)
	run(0, "doctor", "--data", dir)
	output.WriteString(b.stderr())
	if !stored || !strings.Contains(output.String(), "ssl.key.password=[hidden]") {
		t.Errorf("the password was not altered, or the change was not logged:\n%s", b.stderr())
	}
	for line := range strings.Lines(output.String()) {
		if strings.Contains(line, secret) {
			t.Error(line)
		}
	}
}
