//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/secure"
)

// registryURL returns the registry's URL from a broker's startup summary.
func registryURL(t testing.TB, b *broker) string {
	t.Helper()
	found := regexp.MustCompile(`\n  registry +(\S+)`).FindStringSubmatch(b.stderr())
	if found == nil {
		t.Fatalf("the summary has no registry:\n%s", b.stderr())
	}
	return found[1]
}

// startRegistry runs barnabas schema-registry on a free port, and returns its URL once it is ready.
func startRegistry(t *testing.T, args ...string) (*process, string) {
	t.Helper()
	p := startCLI(t, append([]string{"schema-registry", "--listen", "127.0.0.1:0"}, args...)...)
	waitFor(t, p, "the registry's URL", func() bool { return strings.HasSuffix(p.stdout(), "\n") })
	return p, strings.TrimSpace(p.stdout())
}

func registryClient(t testing.TB, url string, options ...sr.ClientOpt) *sr.Client {
	t.Helper()
	client, err := sr.NewClient(append([]sr.ClientOpt{sr.URLs(url), sr.HTTPClient(&http.Client{Timeout: waitTimeout})}, options...)...)
	must(t, err)
	return client
}

func requireRegistryError(t *testing.T, err error, code int) {
	t.Helper()
	if response, _ := errors.AsType[*sr.ResponseError](err); response == nil || response.ErrorCode != code {
		t.Errorf("got %v, want the error code %d", err, code)
	}
}

func numberedSchema(n int64) sr.Schema {
	return sr.Schema{Schema: fmt.Sprintf(`{"type":"fixed","name":"F%d","size":1}`, n)}
}

// franz-go's client registers, reads and deletes schemas of each format, with references.
func TestRealRegistryWithFranzGo(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--schema-registry=127.0.0.1:0")
	ctx, url := testContext(t), registryURL(t, b)
	client := registryClient(t, url)
	for kind, c := range map[sr.SchemaType]struct{ name, library, user, incompatible string }{
		sr.TypeAvro: {
			"Item", `{"type":"record","name":"Item","fields":[{"name":"sku","type":"string"}]}`,
			`{"type":"record","name":"Order","fields":[{"name":"item","type":"Item"}]}`, `"int"`,
		},
		sr.TypeProtobuf: {
			"shop/item.proto", `syntax = "proto3"; message Item { string sku = 1; }`,
			`syntax = "proto3"; import "shop/item.proto"; message Order { Item item = 1; }`,
			`syntax = "proto3"; message Order { double item = 1; }`,
		},
		sr.TypeJSON: {
			"item.json", `{"type":"string"}`, `{"type":"object","properties":{"item":{"$ref":"item.json"}}}`, `{"type":"integer"}`,
		},
	} {
		subject := kind.String() + "-value"
		library, err := client.CreateSchema(ctx, c.name, sr.Schema{Type: kind, Schema: c.library})
		must(t, err)
		schema := sr.Schema{Type: kind, Schema: c.user, References: []sr.SchemaReference{{Name: c.name, Subject: c.name, Version: 1}}}
		user, err := client.CreateSchema(ctx, subject, schema)
		must(t, err)
		found, err := client.LookupSchema(ctx, subject, schema)
		must(t, err)
		read, err := client.SchemaByID(ctx, user.ID)
		must(t, err)
		referrers, err := client.SchemaReferences(ctx, c.name, library.Version)
		must(t, err)
		if found.ID != user.ID || read.Type != kind || len(read.References) != 1 || len(referrers) != 1 || referrers[0].ID != user.ID {
			t.Errorf("%v: registered %+v, found %+v, read %+v, referrers %+v", kind, user, found, read, referrers)
		}
		incompatible := sr.Schema{Type: kind, Schema: c.incompatible}
		if result, err := client.CheckCompatibility(ctx, subject, -1, incompatible); err != nil || result.Is {
			t.Errorf("%v: compatibility: got %+v, %v", kind, result, err)
		}
		_, err = client.CreateSchema(ctx, subject, incompatible)
		requireRegistryError(t, err, sr.ErrIncompatibleSchema.Code)
		must(t, client.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, subject)[0].Err)
		_, err = client.CreateSchema(ctx, subject, incompatible)
		must(t, err)
		_, err = client.DeleteSubject(ctx, c.name, sr.SoftDelete)
		requireRegistryError(t, err, sr.ErrReferenceExists.Code)
		must(t, client.DeleteSchema(ctx, subject, 2, sr.SoftDelete))
		must(t, client.DeleteSchema(ctx, subject, 2, sr.HardDelete))
	}

	// A page whose name resolves to this machine gets nothing.
	request, err := http.NewRequestWithContext(ctx, "GET", url+"/subjects", nil)
	must(t, err)
	request.Host = "rebound.example"
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	if response.Body.Close(); response.StatusCode != http.StatusForbidden {
		t.Errorf("a foreign Host: got status %d", response.StatusCode)
	}
	b.stop(t)
}

// Each broker has a registry. One after the other is killed during registrations, and then all are.
func TestRealRegistryKill(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions, smallJournal, "transaction.state.log.num.partitions=1")
	var clients []*sr.Client
	for i, port := range freePorts(t, 3) {
		address := fmt.Sprint("127.0.0.1:", port)
		c.commands[i] = append([]string{"env", "BARNABAS_SCHEMA_REGISTRY=" + address}, c.commands[i]...)
		clients = append(clients, registryClient(t, "http://"+address))
	}
	c.start(1, 2, 3).client()

	var acknowledged sync.Map // the number of a schema, by its id
	var serial, count atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	for i := range 6 {
		writers.Go(func() {
			for attempt := i; ctx.Err() == nil; {
				n := serial.Add(1)
				id, err := clients[attempt%3].RegisterSchema(ctx, fmt.Sprint("s", n), numberedSchema(n), -1, -1)
				if err != nil {
					attempt++
				} else if other, isTaken := acknowledged.LoadOrStore(id, n); isTaken {
					t.Errorf("id %d names the schemas %d and %d", id, other, n)
				} else {
					count.Add(1)
				}
			}
		})
	}
	awaitProgress := func() {
		want := count.Load() + 15
		waitFor(t, c, "registrations", func() bool { return count.Load() >= want })
	}
	for id := int32(1); id <= 3; id++ {
		awaitProgress()
		c.kill(id)
		awaitProgress()
		c.start(id).await("full ISRs", isInSync)
	}
	c.kill(1, 2, 3)
	stop()
	writers.Wait()

	c.start(1, 2, 3).await("full ISRs", isInSync)
	for _, client := range clients {
		all, err := client.AllSchemas(testContext(t))
		must(t, err)
		stored := map[int]sr.SubjectSchema{}
		for _, s := range all {
			if _, isTaken := stored[s.ID]; isTaken {
				t.Errorf("id %d names two schemas", s.ID)
			}
			stored[s.ID] = s
		}
		for id, n := range acknowledged.Range {
			if got := stored[id.(int)]; got.Subject != fmt.Sprint("s", n) || got.Schema.Schema != numberedSchema(n.(int64)).Schema {
				t.Errorf("id %d: got %+v, want schema %d", id, got, n)
			}
		}
	}
	t.Logf("read back %d acknowledged registrations from each registry", count.Load())
}

func TestRealRegistryOnASecuredCluster(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	b := startBroker(t, dir, "--tls", "--acls", "--schema-registry=127.0.0.1:0", "--schema-registry-config", clientConfigFile)
	ctx, admin := testContext(t), filepath.Join(b.Cmd.Dir, clientConfigFile)
	credentials := sr.BasicAuth("admin", strings.TrimSpace(readFile(filepath.Join(dir, "admin-password"))))
	_, err := registryClient(t, registryURL(t, b)).Subjects(ctx)
	requireRegistryError(t, err, http.StatusUnauthorized)
	_, err = registryClient(t, registryURL(t, b), credentials).CreateSchema(ctx, "orders-value", numberedSchema(1))
	must(t, err)

	files := secure.SelfSignedIn(dir)
	_, url := startRegistry(t, "--command-config", admin, "--tls-config", writeConfig(t, "ssl.keystore.location=%s", filepath.ToSlash(files.KeyStoreFile)))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(readFile(files.CAFile)))
	client := registryClient(t, url, credentials,
		sr.HTTPClient(&http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}))
	if subjects, err := client.Subjects(ctx); err != nil || len(subjects) != 1 || !strings.HasPrefix(url, "https://") {
		t.Errorf("subjects at %s: got %q, %v", url, subjects, err)
	}
}

// The procedures of docs/REGISTRY.md for leaving, taking over, and recovering from a deleted topic.
func TestRealRegistryExport(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir(), "--set", smallJournal)
	ctx, cluster := testContext(t), "--bootstrap-server="+b.address()
	register := func(n int64, args ...string) {
		t.Helper()
		p, url := startRegistry(t, append(args, cluster)...)
		if s, err := registryClient(t, url).CreateSchema(ctx, fmt.Sprint("s", n), numberedSchema(n)); err != nil || s.ID != int(n) {
			t.Fatalf("got %+v, %v; want the id %d", s, err, n)
		}
		if p.signal(t, syscall.SIGTERM); p.waitExit(t) != exitOK {
			t.Errorf("the registry did not stop cleanly:\n%s", p.stderr())
		}
	}
	register(1)
	requireCLI(t, exitOK, "exported 2 records", "schema-registry", cluster, "--export-to", "schemas-copy")
	register(2, "--topic", "schemas-copy")
	requireCLI(t, exitOK, "", "topic", "delete", "_schemas", "--yes", cluster)
	requireCLI(t, exitFailed, "topic _schemas was deleted", "schema-registry", "--listen", "127.0.0.1:0", cluster)
	requireCLI(t, exitOK, "reserves the schema ids up to 1", "schema-registry", cluster, "--export-to", "_schemas")
	register(2)
}
