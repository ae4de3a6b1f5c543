package backup_test

import (
	"cmp"
	"encoding/binary"
	"flag"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/protocol"
	"barnabas/net/brokertest"
)

var sampleDir = flag.String("sample", "", "write a sample of the current format to this `directory`")

// authorizer is used only for the ACLs, because the schema registry would need SASL with it.
var authorizer = []string{
	"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
}

func produce(t *testing.T, client *kgo.Client, keys ...string) {
	t.Helper()
	for _, key := range keys {
		check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: []byte(key), Value: []byte("v")}).FirstErr())
	}
}

// withoutAccessControls lets a broker serve anonymous clients, although the sample has a user and an ACL.
const withoutAccessControls = "security.downgrade=authentication,authorization"

// register returns the registry's response to a schema.
func register(t *testing.T, b *brokertest.Broker, avroType string) string {
	t.Helper()
	response, err := http.Post(b.SchemaRegistry()+"/subjects/"+avroType+"/versions", "application/json",
		strings.NewReader(`{"schema": "\"`+avroType+`\""}`))
	check(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("the registry responds with %s, %s, %v", response.Status, body, err)
	}
	return string(body)
}

// writeSample creates two restore points. The second has every kind of state.
func writeSample(t *testing.T, target string) {
	b := brokertest.Start(t, authorizer...)
	run("acl", "allow", "ann", "read", "orders", "--yes", "-b", b.Address()).expect(t, 0)
	b.Stop()
	b = brokertest.Start(t, "log.dirs="+b.DataDir(), "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
		"super.users=User:ANONYMOUS", withoutAccessControls)
	client, ctx := connect(t, b), t.Context()
	admin := kadm.NewClient(client)
	_, err := admin.CreateTopic(ctx, 1, 1, map[string]*string{"retention.ms": new("123456789")}, "orders")
	check(t, err)
	produce(t, client, "a", "b")
	run("backup", "--to", target, "-b", b.Address()).expect(t, 0)
	produce(t, client, "c")
	check(t, admin.CommitAllOffsets(ctx, "billing", kadm.Offsets{"orders": {0: {Topic: "orders", At: 2}}}))
	_, err = admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "ann", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "sample"}})
	check(t, err)
	_, err = admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("ann")}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 4321}},
	}})
	check(t, err)
	register(t, b, "string")
	writer := connect(t, b, kgo.TransactionalID("writer"))
	check(t, writer.BeginTransaction())
	produce(t, writer, "open")
	produce(t, client, "d")
	run("backup", "--to", target, "-b", b.Address()).expect(t, 0)
}

func checkSample(t *testing.T, target string) {
	run("backup", "verify", "--from", target).expect(t, 0, "is intact")
	b := startRestored(t, target, "latest", withoutAccessControls)
	if got, want := readTable(t, b, "orders"), (table{"a": "v@0", "b": "v@1", "c": "v@2", "d": "v@4"}); !maps.Equal(got, want) {
		t.Errorf("records: got %v, want %v", got, want)
	}
	admin := kadm.NewClient(connect(t, b))
	offsets, err := admin.FetchOffsets(t.Context(), "billing")
	if err != nil || offsets["orders"][0].At != 2 {
		t.Errorf("group offsets: got %v and %v, want 2", offsets, err)
	}
	run("topic", "describe", "orders", "-b", b.Address()).expect(t, 0, "123456789")
	run("user", "list", "-b", b.Address()).expect(t, 0, "ann")
	run("acl", "list", "-b", startRestored(t, target, "latest", append(authorizer, withoutAccessControls)...).Address()).expect(t, 0, "ann", "orders")
	run("quota", "list", "-b", b.Address()).expect(t, 0, "ann", "4321")
	added, old := register(t, b, "long"), register(t, b, "string")
	if !regexp.MustCompile(`"id":1\b`).MatchString(old) || !regexp.MustCompile(`"id":\d{3}`).MatchString(added) {
		t.Errorf("got %s for the old schema and %s for a new one, want ID 1 and a much higher one", old, added)
	}
	run("backup", "--to", target, "-b", b.Address()).expect(t, 1, "each cluster needs its own location")
}

func copySample(t *testing.T, name string) string {
	target := t.TempDir()
	check(t, os.CopyFS(target, os.DirFS(filepath.Join("testdata", name))))
	return target
}

func TestAllStateIsRestored(t *testing.T) {
	t.Parallel()
	target := cmp.Or(*sampleDir, t.TempDir())
	writeSample(t, target)
	checkSample(t, target)
	check(t, filepath.Walk(target, func(name string, info fs.FileInfo, err error) error {
		if err == nil && name != target && info.Mode()&0o077 != 0 && runtime.GOOS != "windows" {
			t.Errorf("%s has mode %v, want it private", name, info.Mode())
		}
		return err
	}))
}

// The samples must never be rewritten, because later releases must restore them.
func TestEachFormatIsRestored(t *testing.T) {
	t.Parallel()
	checkSample(t, copySample(t, "format-1"))
	checkSample(t, copySample(t, "format-2"))
}

func TestDamageIsFound(t *testing.T) {
	flip := func(p []byte) []byte { return append(p[:len(p)-1], ^p[len(p)-1]) }
	for _, test := range []struct {
		name, pattern, want string
		change              func([]byte) []byte
	}{
		{"chunk", "data/*/*/*", "wrong size or checksum", flip},
		{"empty chunk", "data/*/*/*", "wrong size or checksum", func([]byte) []byte { return nil }},
		{"manifest", "points/*", "wrong checksum", flip},
		{"empty manifest", "points/*", "wrong checksum", func([]byte) []byte { return nil }},
		{"later format", "points/*", "needs a later release", func([]byte) []byte { return []byte("barnabas-backup 3\n") }},
	} {
		t.Run(test.name, func(t *testing.T) {
			target := copySample(t, "format-1")
			files, _ := filepath.Glob(filepath.Join(target, "barnabas-backup", test.pattern))
			data, err := os.ReadFile(files[len(files)-1])
			check(t, err)
			check(t, os.WriteFile(files[len(files)-1], test.change(data), 0o600))
			run("backup", "verify", "--from", target).expect(t, 1, test.want)
			run("restore", "--from", target, "--point", "latest", "--data", t.TempDir(), "--set", smallJournal).
				expect(t, 1, test.want)
			if test.name != "chunk" { // see TestPruneKeepsTheLastIntactPoint
				run("backup", "prune", "--from", target, "--keep", "1", "--yes").expect(t, 1, "nothing was deleted")
			}
		})
	}
}

// serveWithoutExtension responds like Kafka or release 0.7, which skip unknown tagged fields.
func serveWithoutExtension(conn net.Conn) {
	defer conn.Close()
	for size := int32(0); binary.Read(conn, binary.BigEndian, &size) == nil; {
		frame, _ := io.ReadAll(io.LimitReader(conn, int64(size)))
		header, _ := protocol.DecodeRequestHeader(protocol.NewReader(frame, 1<<20))
		response, w := protocol.NewResponse(header.RequestApiKey), protocol.NewWriter(nil)
		if versions, ok := response.(*protocol.ApiVersionsResponse); ok {
			versions.ApiKeys = []protocol.ApiVersion{{ApiKey: protocol.KeyDescribeCluster, MaxVersion: 1}}
		}
		_ = protocol.EncodeResponse(w, header.RequestApiVersion, header.CorrelationId, response)
		_, _ = conn.Write(w.Bytes())
	}
}

func TestBrokerWithoutSupport(t *testing.T) {
	dial := func(string, time.Duration) (net.Conn, error) {
		near, far := net.Pipe()
		go serveWithoutExtension(far)
		return near, nil
	}
	runWith(dial, "backup", "--to", t.TempDir(), "-b", "mock").expect(t, 1, "must run Barnabas 0.8 or later")
}
