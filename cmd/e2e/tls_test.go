//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRealTLS starts a broker and a cluster with --tls, and connects with the client config that
// they generate.
func TestRealTLS(t *testing.T) {
	t.Parallel()
	for _, brokers := range []string{"1", "3"} {
		t.Run(brokers+" brokers", func(t *testing.T) {
			b := startBroker(t, filepath.Join(t.TempDir(), "data"), "--tls", "--brokers", brokers)
			file := filepath.Join(b.Cmd.Dir, clientConfigFile)
			run := func(code int, args ...string) string {
				t.Helper()
				stdout, stderr, got := runCLI(t, args...)
				if got != code {
					t.Errorf("%v: exit %d\n%s%s", args, got, stdout, stderr)
				}
				return stdout + stderr
			}
			run(0, "topic", "create", "orders", "--partitions", "3", "--command-config", file)
			if all := run(0, "topic", "list", "--command-config", file); !strings.Contains(all, "orders") {
				t.Error(all)
			}
			if output := run(1, "topic", "list", "-b", b.address()); !strings.Contains(output, "--command-config") {
				t.Errorf("a plaintext client's error does not mention --command-config: %s", output)
			}
			if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%v, %v", info, err)
			}
			b.stop(t)
		})
	}
}

// With --acls a new user may do nothing until an ACL allows it, whichever broker it reaches.
func TestRealTLSWithACLs(t *testing.T) {
	t.Parallel()
	b := startBroker(t, filepath.Join(t.TempDir(), "data"), "--tls", "--acls", "--brokers", "3")
	admin, user := filepath.Join(b.Cmd.Dir, clientConfigFile), filepath.Join(t.TempDir(), "shop.properties")
	run := func(code int, config string, args ...string) string {
		t.Helper()
		stdout, stderr, got := runCLI(t, append(args, "--command-config", config)...)
		if got != code {
			t.Errorf("%v: exit %d, want %d\n%s%s", args, got, code, stdout, stderr)
		}
		return stderr
	}
	if output := run(0, admin, "user", "create", "shop", "--out", user); strings.Contains(output, "ACLs are off") {
		t.Error(output)
	}
	run(1, user, "topic", "create", "orders")
	run(0, admin, "acl", "allow", "shop", "create", "orders")
	run(0, user, "topic", "create", "orders")
	b.stop(t)
}
