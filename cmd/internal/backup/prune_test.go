package backup_test

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
	"barnabas/net/objectstore/s3test"
)

// startOrders returns a broker, and a function that produces one record to its topic.
func startOrders(t *testing.T) (*brokertest.Broker, func(value string)) {
	t.Parallel()
	b := brokertest.Start(t)
	run("topic", "create", "orders", "-b", b.Address()).expect(t, 0)
	client := connect(t, b, kgo.DefaultProduceTopic("orders"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	return b, func(value string) { check(t, client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr()) }
}

// fileWith returns the last file below a directory that contains a text.
func fileWith(t *testing.T, dir, text string) (found string) {
	check(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if data, _ := os.ReadFile(name); bytes.Contains(data, []byte(text)) {
			found = name
		}
		return err
	}))
	if found == "" {
		t.Fatalf("no object contains %q", text)
	}
	return found
}

func TestPruneKeepsTheLastIntactPoint(t *testing.T) {
	b, produce := startOrders(t)
	target := t.TempDir()
	backUp := func(flags ...string) string {
		return run(append([]string{"backup", "--to", target, "-b", b.Address(), "--output", "json"}, flags...)...).expect(t, 0).Point
	}
	prune := func(flags ...string) result {
		return run(append([]string{"backup", "prune", "--from", target, "--yes"}, flags...)...)
	}
	produce("the first record")
	intact := backUp()
	produce("the second record")
	backUp()
	damaged := backUp()
	name := fileWith(t, target, "the second record")
	data, err := os.ReadFile(name)
	check(t, err)
	check(t, os.WriteFile(name, bytes.Replace(data, []byte("second"), []byte("secone"), 1), 0o600))

	for _, flags := range [][]string{{"--keep", "1"}, {"--keep", "2", "--dry-run"}, {"--point", intact}} {
		prune(flags...).expect(t, 1, "nothing was deleted", intact)
	}
	prune("--point", damaged).expect(t, 0)
	backUp("--full")
	prune("--keep", "1").expect(t, 0, "deleted 2 restore points")
	run("backup", "verify", "--from", target).expect(t, 0)
}

// startBucket serves a fake bucket through a filter.
func startBucket(t *testing.T, filter func(w http.ResponseWriter, r *http.Request, bucket http.Handler)) *s3Server {
	s := &s3Server{dir: t.TempDir()}
	bucket := s3test.Handler(s.dir)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { filter(w, r, bucket) }))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func TestBackupDoesNotBuildOnArchivedObjects(t *testing.T) {
	for _, test := range []struct{ name, class, pattern string }{
		{"packs", "DEEP_ARCHIVE", `/data/\w+/\d+$`},
		{"packs in an archive tier", "INTELLIGENT_TIERING", `/data/\w+/\d+$`},
		{"all objects", "GLACIER", `/v2/`},
	} {
		t.Run(test.name, func(t *testing.T) {
			b, produce := startOrders(t)
			var oldRun atomic.Pointer[string]
			pattern, keys := regexp.MustCompile(test.pattern), regexp.MustCompile(`<Key>([^<]*)</Key>`)
			isArchived := func(name string) bool {
				return oldRun.Load() != nil && strings.Contains(name, *oldRun.Load()) && pattern.MatchString(name)
			}
			s := startBucket(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
				switch {
				case r.URL.Query().Has("list-type"):
					listing := httptest.NewRecorder()
					bucket.ServeHTTP(listing, r)
					_, _ = w.Write(keys.ReplaceAllFunc(listing.Body.Bytes(), func(key []byte) []byte {
						if !isArchived(string(keys.FindSubmatch(key)[1])) {
							return key
						}
						return []byte(string(key) + "<StorageClass>" + test.class + "</StorageClass>")
					}))
				case r.Method == http.MethodGet && isArchived(r.URL.Path):
					s3test.WriteError(w, http.StatusForbidden, "InvalidObjectState", "the object is archived")
				default:
					bucket.ServeHTTP(w, r)
				}
			})
			produce("a")
			first := s.run("backup", "--to", s3Location, "-b", b.Address(), "--output", "json").expect(t, 0)
			_, id, _ := strings.Cut(first.Point, "-")
			oldRun.Store(&id)
			s.run("backup", "prune", "--from", s3Location, "--keep", "1", "--yes").expect(t, 1, "nothing was deleted")
			produce("b")
			s.run("backup", "--to", s3Location, "-b", b.Address()).expect(t, 0, "warning")
			s.run("backup", "prune", "--from", s3Location, "--keep", "1", "--yes").expect(t, 0, "deleted 1 restore point")
			s.run("backup", "verify", "--from", s3Location).expect(t, 0)
		})
	}
}

func TestPruneFailsIfVersionsRemain(t *testing.T) {
	b, produce := startOrders(t)
	s := startBucket(t, func(w http.ResponseWriter, r *http.Request, bucket http.Handler) {
		w.Header().Set("X-Amz-Version-Id", "v1")
		bucket.ServeHTTP(w, r)
	})
	produce("a")
	for range 3 {
		s.run("backup", "--to", s3Location, "-b", b.Address(), "--full").expect(t, 0)
	}
	prune := []string{"backup", "prune", "--from", s3Location, "--yes", "--keep"}
	s.run(append(prune, "2", "--dry-run")...).expect(t, 1, "would delete 1", "versioned bucket")
	s.run(append(prune, "2")...).expect(t, 1, "deleted 1 restore point, and freed 0 bytes", "versioned bucket")
	s.run(append(prune, "1", "--allow-versions", "--output", "json")...).expect(t, 0, `"versions_remain":true`)
}
