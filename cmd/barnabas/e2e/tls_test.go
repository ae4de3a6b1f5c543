package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/net/secure"
)

// TestRealTLS starts a broker and a cluster as somebody who tries them out, and comes in with the file that they write.
func TestRealTLS(t *testing.T) {
	for _, brokers := range []string{"1", "3"} {
		t.Run(brokers+" brokers", func(t *testing.T) {
			b := startBroker(t, filepath.Join(t.TempDir(), "data"), "--tls", "--brokers", brokers)
			file := filepath.Join(b.command.Dir, clientFile)
			run := func(code int, words ...string) string {
				t.Helper()
				p := newTrial()
				p.dial = dialTCP
				if got := p.guarded(words); got != code {
					t.Errorf("%v: exit %d\n%s%s", words, got, p.out.String(), p.talk.String())
				}
				return p.out.String() + p.talk.String()
			}
			run(0, "topic", "create", "orders", "--partitions", "3", "--command-config", file)
			if all := run(0, "topic", "list", "--command-config", file); !strings.Contains(all, "orders") {
				t.Error(all)
			}
			if said := run(1, "topic", "list", "-b", b.address()); !strings.Contains(said, "--command-config") {
				t.Errorf("who comes in clear is not told how to come in: %s", said)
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
	b := startBroker(t, filepath.Join(t.TempDir(), "data"), "--tls", "--acls", "--brokers", "3")
	admin, user := filepath.Join(b.command.Dir, clientFile), filepath.Join(t.TempDir(), "shop.properties")
	run := func(code int, config string, words ...string) string {
		t.Helper()
		p := newTrial()
		p.dial = dialTCP
		if got := p.guarded(append(words, "--command-config", config)); got != code {
			t.Errorf("%v: exit %d, want %d\n%s%s", words, got, code, p.out.String(), p.talk.String())
		}
		return p.talk.String()
	}
	if said := run(0, admin, "user", "create", "shop", "--out", user); strings.Contains(said, "ACLs are off") {
		t.Error(said)
	}
	run(1, user, "topic", "create", "orders")
	run(0, admin, "acl", "allow", "shop", "create", "orders")
	run(0, user, "topic", "create", "orders")
	b.stop(t)
}

// TestWhereMetricsHaveADoor: where other machines reach them, if the broker keeps strangers out elsewhere too.
func TestWhereMetricsHaveADoor(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "data")
	trial := secure.TrialIn(folder)
	if _, err := trial.Ensure([]string{"localhost"}, time.Now()); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		listener, address string
		closed            bool
	}{
		{"SSL://localhost:0", "0.0.0.0:9644", true}, {"SSL://localhost:0", "localhost:9644", false}, {"PLAINTEXT://localhost:0", "0.0.0.0:9644", false},
	} {
		settings, _, err := config.Parse([]config.Pair{
			{Name: "listeners", Value: c.listener}, {Name: "log.dirs", Value: folder}, {Name: "ssl.keystore.location", Value: trial.Keys},
		})
		if err != nil {
			t.Fatal(err)
		}
		s := site{settings: settings}
		door, err := s.door(c.address)
		if err != nil || (door != nil) != c.closed {
			t.Errorf("%s, metrics at %s: %v, %v", c.listener, c.address, door, err)
		}
		if door == nil {
			continue
		}
		kept, err := os.ReadFile(filepath.Join(folder, "metrics-token"))
		if err != nil || strings.TrimSpace(string(kept)) != door.Token || len(door.Token) < 20 {
			t.Errorf("the token is %q, and the file has %q, %v", door.Token, kept, err)
		}
		if again, err := s.door(c.address); err != nil || again.Token != door.Token {
			t.Errorf("the next start has another token: %v", err)
		}
	}
}
