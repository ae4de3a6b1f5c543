package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/net/objectstore/s3test"
)

// The conformance suite runs against Client in package objectstore. These tests cover servers that
// misbehave.

var testKeys = Keys{ID: "secret-id", Secret: "secret-key", SessionToken: "secret-token"}

func newClient(t *testing.T, options Options, handler http.HandlerFunc) *Client {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	options.Endpoint, _ = url.Parse(server.URL)
	options.Region, options.Bucket, options.Keys = "us-east-1", "bucket", testKeys
	c, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

var operations = map[string]func(context.Context, *Client) error{
	"Put":    func(ctx context.Context, c *Client) error { return c.Put(ctx, "p/a", []byte("data")) },
	"Delete": func(ctx context.Context, c *Client) error { return c.Delete(ctx, "p/a") },
	"Get": func(ctx context.Context, c *Client) error {
		_, err := c.Get(ctx, "p/a", 2, make([]byte, 4))
		return err
	},
	"List": func(ctx context.Context, c *Client) error {
		_, err := c.List(ctx, "p/", "p/a", 10)
		return err
	},
}

func s3Error(status int, code string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s3test.WriteError(w, status, code, fmt.Sprint("quoting\n", r.Header["X-Amz-Security-Token"], r.Header["Authorization"]))
	}
}

func respond(status int, body string, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		for _, line := range header {
			name, value, _ := strings.Cut(line, ": ")
			w.Header().Set(name, value)
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func listing(keys ...string) http.HandlerFunc {
	return respond(200, "<ListBucketResult><Contents><Key>"+strings.Join(keys, "</Key></Contents><Contents><Key>")+
		"</Key></Contents></ListBucketResult>")
}

func TestResponses(t *testing.T) {
	const all = "Put Get List Delete"
	denied, unavailable := env.ErrStoreDenied, env.ErrStoreUnavailable
	for _, c := range []struct {
		name, operations string
		handler          http.HandlerFunc
		want             error
		text             string
	}{
		{"missing object", "Get", s3Error(404, "NoSuchKey"), env.ErrNotExist, ""},
		{"missing object", "Delete", s3Error(404, "NoSuchKey"), nil, ""},
		{"missing bucket", all, s3Error(404, "NoSuchBucket"), denied, "create the bucket"},
		{"404 of a proxy", all, respond(404, "<html>not found</html>"), unavailable, "s3.endpoint"},
		{"empty 404", all, respond(404, ""), unavailable, "s3.endpoint"},
		{"403 of a proxy", all, respond(403, "forbidden"), denied, "HTTP 403"},
		{"wrong secret", all, s3Error(403, "SignatureDoesNotMatch"), denied, "secret.access.key"},
		{"wrong region", all, s3Error(301, "PermanentRedirect"), denied, "s3.region"},
		{"expired token", all, s3Error(400, "ExpiredToken"), denied, "expired"},
		{"throttled", all, s3Error(503, "SlowDown"), unavailable, "SlowDown"},
		{"web server", "Put Get", respond(200, "<html>welcome</html>"), unavailable, ""},
		{"range ignored", "Get", respond(200, "abcdefgh"), unavailable, "ignored the Range"},
		{"another range", "Get", respond(206, "abcd", "Content-Range: bytes 0-3/8"), unavailable, "range of a GET"},
		{"shortened range", "Get", respond(206, "cd", "Content-Range: bytes 2-3/8"), unavailable, "range of a GET"},
		{"short body", "Get", respond(206, "cd", "Content-Range: bytes 2-5/8"), unavailable, "EOF"},
		{"error with status 200", "List", s3Error(200, "InternalError"), unavailable, "ListBucketResult"},
		{"unsorted listing", "List", listing("p/c", "p/b"), unavailable, "not sorted"},
		{"start ignored", "List", listing("p/a", "p/b"), unavailable, "not sorted"},
		{"prefix ignored", "List", listing("p/b", "q/b"), unavailable, "not filtered"},
		{"folder placeholder", "List", listing("p/", "p/b"), nil, ""},
	} {
		for _, op := range strings.Fields(c.operations) {
			t.Run(c.name+"/"+op, func(t *testing.T) {
				var requests atomic.Int32
				err := operations[op](t.Context(), newClient(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
					requests.Add(1)
					c.handler(w, r)
				}))
				text := fmt.Sprint(err)
				if !errors.Is(err, c.want) || !strings.Contains(text, c.text) || strings.Contains(text, "secret-") || strings.Contains(text, "\n") {
					t.Errorf("got error %q, want %v with %q, in one line and without keys", text, c.want, c.text)
				}
				if n := requests.Load(); n != 1 {
					t.Errorf("requests: got %d, want 1", n)
				}
			})
		}
	}
}

func TestStalledRequestsEnd(t *testing.T) {
	for op, run := range operations {
		for _, sendsHeader := range []bool{false, true} {
			c := newClient(t, Options{StallTimeout: 10 * time.Millisecond}, func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				if sendsHeader {
					respond(206, "c", "Content-Range: bytes 2-5/8", "Content-Length: 4")(w, r)
					_ = http.NewResponseController(w).Flush()
				}
				<-r.Context().Done()
			})
			if err := run(t.Context(), c); !errors.Is(err, env.ErrStoreUnavailable) || !strings.Contains(err.Error(), "no response for") {
				t.Errorf("%s, header sent %v: got error %v, want a timeout", op, sendsHeader, err)
			}
		}
	}
}

func TestCanceledListingIsNotEmpty(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := operations["List"](ctx, newClient(t, Options{}, listing("p/b"))); !errors.Is(err, env.ErrStoreUnavailable) {
		t.Errorf("got error %v, want %v", err, env.ErrStoreUnavailable)
	}
}

// mockRole directs the role provider to a loopback mock of a container's credential endpoint. Its
// keys expire an hour after start.
func mockRole(t *testing.T, start time.Time) (status, asked *atomic.Int32) {
	status, asked = new(atomic.Int32), new(atomic.Int32)
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.WriteHeader(int(status.Load()))
		fmt.Fprintf(w, `{"AccessKeyId":"secret-role-id","SecretAccessKey":"secret-role-key","Token":"secret-role-token","Expiration":%q}`,
			start.Add(time.Hour).Format(time.RFC3339Nano))
	}))
	t.Cleanup(mock.Close)
	for _, name := range []string{
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
		"AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
	} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", mock.URL)
	return status, asked
}

func TestRoleKeysAreUsedUntilTheyExpire(t *testing.T) {
	start := time.Now()
	status, asked := mockRole(t, start)
	c := newClient(t, Options{UseRole: true}, respond(http.StatusNoContent, ""))
	for _, step := range []struct {
		at            time.Duration
		status, asked int32
		want          error
	}{
		{0, 200, 1, nil},
		{47 * time.Minute, 500, 1, nil},
		{49 * time.Minute, 500, 2, nil},
		{49*time.Minute + refreshBackoff/2, 500, 2, nil},
		{time.Hour - time.Second, 500, 3, nil},
		{time.Hour, 500, 4, env.ErrStoreUnavailable},
		{time.Hour, 429, 5, env.ErrStoreUnavailable},
		{time.Hour, 403, 6, env.ErrStoreDenied},
		{time.Hour, 200, 7, nil},
	} {
		c.keys.now = func() time.Time { return start.Add(step.at) }
		status.Store(step.status)
		if err := c.Delete(t.Context(), "a"); !errors.Is(err, step.want) || asked.Load() != step.asked {
			t.Errorf("at %v: got %v after %d requests for keys, want %v after %d", step.at, err, asked.Load(), step.want, step.asked)
		}
	}
}

// Presigning computes a request's URL without sending anything.
func TestAmazonHost(t *testing.T) {
	const plain, dualStack = "s3.eu-central-1.amazonaws.com", "s3.dualstack.eu-central-1.amazonaws.com"
	for _, c := range []struct {
		host      string
		dualStack bool
		region    string
		want      string
	}{
		{plain, false, "eu-central-1", plain},
		{dualStack, false, "eu-central-1", dualStack},
		{"s3.amazonaws.com", true, "eu-central-1", dualStack},
		{"s3.amazonaws.com", true, "eu-future-9", "s3.dualstack.eu-future-9.amazonaws.com"},
		{"s3.eu-future-9.amazonaws.com", false, "eu-future-9", "s3.eu-future-9.amazonaws.com"},
		{"s3.amazonaws.com", false, "cn-north-1", "s3.cn-north-1.amazonaws.com.cn"},
		{"storage.googleapis.com", false, "us-east-1", "storage.googleapis.com"},
	} {
		client, err := New(Options{
			Endpoint: &url.URL{Scheme: "https", Host: c.host}, DualStack: c.dualStack,
			Region: c.region, Bucket: "bucket", Keys: testKeys,
		})
		if err != nil {
			t.Fatal(err)
		}
		client.transport.Proxy = func(*http.Request) (*url.URL, error) { return nil, errors.New("no request may be sent") }
		if u, err := client.core.PresignedGetObject(t.Context(), "bucket", "a", time.Hour, nil); err != nil || u.Host != "bucket."+c.want {
			t.Errorf("%+v: got URL %v and error %v", c, u, err)
		}
	}
}

func TestVirtualHostIsUsedOnDemand(t *testing.T) {
	c := newClient(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.Host, "bucket.") || r.URL.Path != "/a" {
			s3Error(403, "VirtualHostDomainRequired")(w, r)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
	c.transport.Proxy = nil
	c.transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, c.options.Endpoint.Host)
	}
	if err := c.Delete(t.Context(), "a"); err != nil {
		t.Error(err)
	}
}

func TestRoleIsUsedOnlyOnRequest(t *testing.T) {
	status, asked := mockRole(t, time.Now())
	tokens := make(chan string, 1)
	deny := func(w http.ResponseWriter, r *http.Request) {
		tokens <- r.Header.Get("X-Amz-Security-Token")
		s3Error(403, "AccessDenied")(w, r)
	}
	check := func(c *Client, wantToken string, wantAsked int32) {
		t.Helper()
		err := c.Delete(t.Context(), "a")
		if !errors.Is(err, env.ErrStoreDenied) || strings.Contains(err.Error(), "secret-") {
			t.Errorf("got error %v, want a denial without keys", err)
		}
		token := ""
		if len(tokens) > 0 {
			token = <-tokens
		}
		if token != wantToken || asked.Load() != wantAsked {
			t.Errorf("got token %q after %d requests for keys, want %q after %d", token, asked.Load(), wantToken, wantAsked)
		}
	}
	status.Store(http.StatusNotFound)
	check(newClient(t, Options{}, deny), testKeys.SessionToken, 0)
	role := newClient(t, Options{UseRole: true}, deny)
	check(role, "", 1)
	status.Store(http.StatusOK)
	check(role, "secret-role-token", 2)
	check(role, "secret-role-token", 2)
}
