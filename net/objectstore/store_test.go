package objectstore

import (
	"bytes"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/core/task"
	"barnabas/net/host"
	"barnabas/net/objectstore/s3test"
)

// parse takes configs as key=value, with "." for the common prefix of the store's configs.
func parse(t *testing.T, configs ...string) *config.Settings {
	t.Helper()
	pairs := []config.Pair{{Name: "log.dirs", Value: t.TempDir()}, {Name: "remote.log.storage.system.enable", Value: "true"}}
	for _, c := range configs {
		name, value, _ := strings.Cut(c, "=")
		if strings.HasPrefix(name, ".") {
			name = "remote.log.storage" + name
		}
		pairs = append(pairs, config.Pair{Name: name, Value: value})
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		t.Fatal(err)
	}
	return settings
}

func noEnvironment(string) string { return "" }

func open(t *testing.T, configs ...string) *Store {
	t.Helper()
	s, err := Open(parse(t, configs...), Options{Getenv: noEnvironment, MayCreate: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// s3Configs selects a new prefix on the real server if there is one, and otherwise on a fake.
func s3Configs(t *testing.T) []string {
	endpoint := os.Getenv(s3test.EndpointVariable)
	if endpoint == "" {
		server := httptest.NewServer(s3test.Handler(t.TempDir()))
		t.Cleanup(server.Close)
		endpoint = server.URL
	}
	return []string{
		".url=s3://" + s3test.Bucket + "/tests/" + rand.Text(), ".s3.endpoint=" + endpoint,
		".s3.access.key.id=" + s3test.AccessKey, ".s3.secret.access.key=" + s3test.SecretKey,
	}
}

func harness(t *testing.T, configs ...string) *envtest.StoreHarness {
	h, errDone := host.New(host.Options{}), errors.New("done")
	return &envtest.StoreHarness{
		Store: open(t, configs...).OnLoop(h), Other: open(t, configs...).OnLoop(h),
		Run: func(story func(*task.Task)) {
			h.Post(host.Call(func() {
				h.Loop().Go("check", func(t *task.Task) {
					story(t)
					h.Fail(errDone)
				})
			}), false)
			if err := h.Run(nil); err != errDone {
				t.Fatal(err)
			}
		},
	}
}

func TestDirectory(t *testing.T) {
	envtest.Store(t, func(t *testing.T) *envtest.StoreHarness { return harness(t, ".url=file://"+t.TempDir()+"/store") })
}

func TestS3(t *testing.T) {
	envtest.Store(t, func(t *testing.T) *envtest.StoreHarness { return harness(t, s3Configs(t)...) })
}

func TestS3ListsMoreThanOnePage(t *testing.T) {
	s, n := open(t, s3Configs(t)...), 1010
	for i := range n {
		if err := s.Put(fmt.Sprintf("p/%04d", i), nil); err != nil {
			t.Fatal(err)
		}
	}
	first, err := s.List("", "", 1000)
	if err != nil || !first.More {
		t.Fatalf("first page: got %d names, More %v and error %v", len(first.Objects), first.More, err)
	}
	second, err := s.List("", first.Objects[len(first.Objects)-1].Name, 1000)
	if got := len(first.Objects) + len(second.Objects); err != nil || second.More || got != n {
		t.Errorf("two pages: got %d names, More %v and error %v, want all %d", got, second.More, err, n)
	}
}

func TestS3Denials(t *testing.T) {
	wrong := map[string]string{".s3.access.key.id=wrong-key": "access.key.id", ".url=s3://missing/prefix": "remote.log.storage.url"}
	if os.Getenv(s3test.EndpointVariable) != "" { // the fake does not verify signatures
		wrong[".s3.secret.access.key=wrong-key"] = "secret.access.key"
	}
	for c, want := range wrong {
		s := open(t, append(s3Configs(t), c)...)
		_, getErr := s.Get("a", 0, make([]byte, 1), env.GetCached)
		_, listErr := s.List("a/", "", 1)
		for _, err := range []error{getErr, listErr, s.Delete("a")} {
			if !errors.Is(err, env.ErrStoreDenied) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "wrong-key") {
				t.Errorf("%s: got error %v, want a denial that names %s", c, err, want)
			}
		}
	}
}

func TestCache(t *testing.T) {
	dir := t.TempDir()
	s := open(t, ".url=file://"+dir)
	var version byte
	overwrite := func() { // behind the cache's back
		version++
		if err := os.WriteFile(filepath.Join(dir, "a"), bytes.Repeat([]byte{version}, 2*smallRangeBytes), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	read := func(s *Store, what string, length int, mode env.GetMode, want byte) {
		t.Helper()
		overwrite()
		p := make([]byte, length)
		if n, err := s.Get("a", 0, p, mode); err != nil || !bytes.Equal(p[:n], bytes.Repeat([]byte{want}, length)) {
			t.Errorf("%s: got %d bytes of version %d and error %v, want version %d", what, n, p[0], err, want)
		}
		clear(p) // the cache must have its own copy
	}
	const small, large = smallRangeBytes, smallRangeBytes + 1
	read(s, "first read of a small range", small, env.GetCached, 1)
	read(s, "second read of a small range", small, env.GetCached, 1)
	read(s, "first read of a large range", large, env.GetCached, 3)
	read(s, "second read of a large range", large, env.GetCached, 4)
	read(s, "third read of a large range", large, env.GetCached, 4)
	if got, want := s.CacheCounts(), (CacheCounts{2, 3, small + large, small + 2*large}); got != want {
		t.Errorf("counts: got %+v, want %+v", got, want)
	}
	read(s, "fresh read", 1, env.GetFresh, 6)
	read(s, "another range after a fresh read", small, env.GetCached, 7)
	if err := s.Put("a", nil); err != nil {
		t.Fatal(err)
	}
	read(s, "read after a Put", small, env.GetCached, 8)
	if err := s.Delete("a"); err != nil {
		t.Fatal(err)
	}
	read(s, "read after a Delete", small, env.GetCached, 9)
	uncached := open(t, ".url=file://"+dir, ".cache.bytes=0")
	read(uncached, "first read without a cache", small, env.GetCached, 10)
	read(uncached, "second read without a cache", small, env.GetCached, 11)
}

func TestHTTPSVerifiesTheServer(t *testing.T) {
	server := httptest.NewUnstartedServer(s3test.Handler(t.TempDir()))
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // the rejected handshake
	server.StartTLS()
	defer server.Close()
	configs := append(s3Configs(t), ".s3.endpoint="+server.URL)
	if err := open(t, configs...).Put("a", []byte("a")); !errors.Is(err, env.ErrStoreUnavailable) || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("with an unknown CA: got error %v, want one about the certificate", err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", file)
	if err := open(t, configs...).Put("a", []byte("a")); err != nil {
		t.Errorf("with SSL_CERT_FILE: %v", err)
	}
}
