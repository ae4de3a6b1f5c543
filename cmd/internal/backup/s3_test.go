package backup_test

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"barnabas/net/objectstore/s3test"
)

const s3Location = "s3://" + s3test.Bucket + "/backups"

var s3Keys = []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey}

// s3Server counts the requests to a fake S3 server.
type s3Server struct {
	url, dir string
	requests atomic.Int64
	isDown   atomic.Pointer[func(*http.Request) bool] // selects the requests that get 503 SlowDown
}

func startS3(t testing.TB) *s3Server {
	s := &s3Server{dir: t.TempDir()}
	bucket := s3test.Handler(s.dir)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.requests.Add(1)
		if isDown := s.isDown.Load(); isDown != nil && (*isDown)(r) {
			s3test.WriteError(w, http.StatusServiceUnavailable, "SlowDown", "reduce your request rate")
			return
		}
		bucket.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *s3Server) run(args ...string) result { return run(append(args, "--s3-endpoint", s.url)...) }
