//go:build e2e

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"barnabas/net/objectstore/s3test"
)

// checkDoctor runs the doctor with a config file, and matches its output with a regular expression.
func checkDoctor(t *testing.T, configs []string, wantCode int, want string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "server.properties")
	must(t, os.WriteFile(file, []byte(strings.Join(configs, "\r\n")), 0o600))
	stdout, stderr, code := runCLI(t, "doctor", "--config", file)
	out := stdout + stderr
	if code != wantCode || !regexp.MustCompile("(?s)"+want).MatchString(out) || strings.Contains(out, s3test.SecretKey) {
		t.Errorf("got exit code %d, want %d, a match for %s and no secret:\n%s", code, wantCode, want, out)
	}
}

func TestRealDoctorOfS3(t *testing.T) {
	t.Parallel()
	isGet := func(r *http.Request) bool { return r.Header.Get("Range") != "" }
	deny := func(match func(*http.Request) bool) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			if match(r) {
				s3test.WriteError(w, http.StatusForbidden, "AccessDenied", "denied")
			}
			return match(r)
		}
	}
	for _, c := range []struct {
		name, config string
		intercept    func(http.ResponseWriter, *http.Request) bool
		code         int
		want         string
	}{
		{name: "healthy", want: `(operation [a-z ]+  ms \d+  is ok\n[a-z]* *){5}a start would: create the data directory \S+\n$`},
		{
			name: "versioned", want: "warning the bucket is versioned.*noncurrent versions",
			intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("X-Amz-Version-Id", "1")
				return false
			},
		},
		{
			name: "version id only for a put", want: `(operation [a-z ]+  ms \d+  is ok\n[a-z]* *){5}a start would`,
			intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut {
					w.Header().Set("X-Amz-Version-Id", "1")
				}
				return false
			},
		},
		{name: "off", config: "remote.log.storage.system.enable=false", want: "tiered storage is off"},
		{name: "malformed", config: "remote.log.storage.url=s3://id:" + s3test.SecretKey + "@bucket", code: 2, want: "must not contain credentials"},
		{name: "wrong key", config: "remote.log.storage.s3.access.key.id=other", code: 6, want: "FAILED: .*access.key.id.*unable to list"},
		{name: "wrong bucket", config: "remote.log.storage.url=s3://missing", code: 6, want: "FAILED: .*create the bucket.*unable to list"},
		{
			name: "down", code: 6, want: "FAILED: the object store is unavailable.*unable to list",
			intercept: func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) },
		},
		{
			name: "read-only", code: 6, want: "s3:PutObject.*fill the local disk",
			intercept: deny(func(r *http.Request) bool { return r.Method == http.MethodPut }),
		},
		{name: "write-only", intercept: deny(isGet), code: 6, want: `delete  ms \d+  is ok.*cannot read back`},
		{
			name: "no deletion", code: 6, want: `remove doctor-\w+/probe`,
			intercept: deny(func(r *http.Request) bool { return r.Method == http.MethodDelete }),
		},
		{
			name: "uploads dropped", code: 6, want: "FAILED: objects under.*not find its objects",
			intercept: func(w http.ResponseWriter, r *http.Request) bool {
				w.Header().Set("ETag", `"0"`)
				return r.Method == http.MethodPut
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			store := newStoreProxy(t)
			if c.intercept != nil {
				store.intercept.Store(&c.intercept)
			}
			checkDoctor(t, append(store.configs(), c.config), c.code, c.want)
		})
	}
}

func TestRealDoctorOfDirectoryStore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	checkDoctor(t, tieredConfigs("file://"+dir+"/new"), 0, "the first upload creates the directory")
	checkDoctor(t, tieredConfigs("file://"+dir), 0, `(is ok\n.*){5}`)
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		t.Errorf("the doctor left %v in the store", entries)
	}
}
