package providers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/core/config"
)

func TestResolve(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"secrets": "\uFEFFann=old\r\nann=hunter2\r\nloop=${env:A}\r\n", "bob": "hunter2\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const declared = "config.providers=env,f,d,vault config.providers.env.class=" + envClass + " config.providers.f.class=" + fileClass +
		" config.providers.d.class=" + directoryClass + " config.providers.vault.class=com.example.Vault "
	for _, c := range []struct{ configs, want, wantErr string }{
		{configs: "x=a${env:A}b${f:DIR/secrets:ann}c${d:DIR:bob}", want: "ahunter2bhunter2chunter2"},
		{configs: "x=${f:DIR/secrets:loop}", want: "${env:A}"},
		{configs: "x=$1${name}${env:A", want: "$1${name}${env:A"},
		{configs: "x=${other:key}", wantErr: "not declared"},
		{configs: "x=${env:MISSING} x=overridden", want: "overridden"},
		{configs: "unused=${vault:a:b} x=1", want: "1"},
		{configs: "config.providers.f.param.allowed.paths=/none,DIR x=${f:DIR/secrets:ann}", want: "hunter2"},
		{configs: "config.providers.env.param.allowlist.pattern=A|B x=${env:A}", want: "hunter2"},
		{configs: "config.providers.env.param.allowlist.pattern=A|B x=${env:AB}", wantErr: "allowlist.pattern"},
		{configs: "config.providers.f.param.allowed.paths=DIR/sub x=${f:DIR/sub/../secrets:ann}", wantErr: "allowed.paths"},
		{configs: "config.providers.f.param.allowed.paths=DIR/sec x=${f:DIR/secrets:ann}", wantErr: "allowed.paths"},
		{configs: "x=${d:DIR/sub:../bob}", wantErr: "not the name of a file"},
		{configs: "x=${env:A}${env:MISSING}", wantErr: `"MISSING" is not set`},
		{configs: "x=${env:A:default}", wantErr: "takes no path"},
		{configs: "x=${f:DIR/secrets:cy}", wantErr: `no key "cy"`},
		{configs: "x=${f:ann}", wantErr: "needs a path"},
		{configs: "x=${d:DIR:cy}", wantErr: "no such file"},
		{configs: "x=${vault:a:b}", wantErr: "com.example.Vault"},
		{configs: "x=${file:DIR/secrets:ann}", wantErr: "not declared"},
	} {
		var pairs []config.Pair
		for word := range strings.FieldsSeq(declared + c.configs) {
			name, value, _ := strings.Cut(strings.ReplaceAll(word, "DIR", dir), "=")
			pairs = append(pairs, config.Pair{Name: name, Value: value})
		}
		got, err := Resolve(pairs, []string{"A=hunter2", "AB=hunter2"}, func(name string) bool { return name == "x" })
		switch {
		case c.wantErr != "":
			if err == nil || !strings.Contains(err.Error(), c.wantErr) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: got %v, want %q and no secret", c.configs, err, c.wantErr)
			}
		case err != nil || got[len(got)-1].Value != c.want:
			t.Errorf("%s: got %q, %v; want %q", c.configs, got[len(got)-1].Value, err, c.want)
		}
	}
}
