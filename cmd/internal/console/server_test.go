package console

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"barnabas/net/fault"
)

func startServer(t *testing.T, o Options) *Server {
	s, err := Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// exposedListener is a loopback listener that claims to be on all interfaces.
type exposedListener struct{ net.Listener }

func (l exposedListener) Addr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4zero, Port: l.Listener.Addr().(*net.TCPAddr).Port}
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func TestAccess(t *testing.T) {
	t.Parallel()
	address := startBroker(t).Address()
	const kill, create = `{"broker": 7, "action": "kill"}`, `{"name": "new"}`
	plain := func(*Options) {}
	withFaults := func(o *Options) { o.Faults = &fault.Set{Target: &fault.Machines{}} }
	wildcard := func(o *Options) { o.Listen = "0.0.0.0:0" }
	for _, c := range []struct {
		name       string
		configure  func(*Options)
		path, body string
		header     string // "token" sends the one in the URL
		status     int
		text       string
	}{
		{"loopback", plain, "api/topics", "", "", 200, `"topics"`},
		{"rebinding", plain, "api/topics", "", "Host: example.com", 403, "use localhost"},
		{"other origin", plain, "api/topics", create, "Origin: http://127.0.0.1:1", 403, "other web pages"},
		{"opaque origin", plain, "api/topics", create, "Origin: null", 403, "other web pages"},
		{"other site", plain, "api/topics", "", "Sec-Fetch-Site: same-site", 403, "other web pages"},
		{"form", plain, "api/topics", create, "Content-Type: text/plain", 415, "application/json"},
		{"read-only topics", func(o *Options) { o.AllowsWrites = false }, "api/topics", create, "", 403, "--writes"},
		{"read-only records", func(o *Options) { o.AllowsWrites = false }, "api/records", "{}", "", 403, "--writes"},
		{"read-only offsets", func(o *Options) { o.AllowsWrites = false }, "api/offsets", "{}", "", 403, "--writes"},
		{"read-only configs", func(o *Options) { o.AllowsWrites = false }, "api/configs", "{}", "", 403, "--writes"},
		{"read-only elections", func(o *Options) { o.AllowsWrites = false }, "api/elections", "{}", "", 403, "--writes"},
		{"flip outside the demo", withFaults, "api/faults", `{"broker": 1, "action": "flip"}`, "token", 400, "unknown action"},
		{"no faults", plain, "api/faults", kill, "", 403, "--faults"},
		{"fault without token", withFaults, "api/faults", kill, "", 401, "token"},
		{"fault", withFaults, "api/faults", kill, "token", 409, "broker 7 does not exist"},
		{"other fault", withFaults, "api/faults", `{"action": "kill for=1s"}`, "token", 400, "unknown action"},
		{"exposed", wildcard, "api/topics", "", "", 401, "token"},
		{"exposed with wrong token", wildcard, "api/topics", "", "Authorization: Bearer ", 401, "token"},
		{"exposed with token", wildcard, "api/topics", "", "token", 200, `"topics"`},
		{"exposed page", wildcard, "", "", "", 200, "<title>"},
		{"chosen token", func(o *Options) { o.Token = "mine" }, "api/topics", "", "", 401, "token"},
		{"with chosen token", func(o *Options) { o.Token = "mine" }, "api/topics", "", "Authorization: Bearer mine", 200, `"topics"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := testOptions(t, address)
			c.configure(&o)
			l := listen(t)
			if o.Listen != "" {
				l = exposedListener{l}
			}
			s := serve(l, o)
			defer s.Close()
			page, token, _ := strings.Cut(s.URL, "#token=")
			r, _ := http.NewRequest(http.MethodGet, page+c.path, strings.NewReader(c.body))
			if r.Close = true; c.body != "" {
				r.Method = http.MethodPost
				r.Header.Set("Content-Type", "application/json")
			}
			switch name, value, _ := strings.Cut(c.header, ": "); name {
			case "":
			case "token":
				r.Header.Set("Authorization", "Bearer "+token)
			case "Host":
				r.Host = value
			default:
				r.Header.Set(name, value)
			}
			response, err := new(http.Transport).RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if text, _ := io.ReadAll(response.Body); response.StatusCode != c.status || !strings.Contains(string(text), c.text) {
				t.Errorf("got %d %s, want %d with %q", response.StatusCode, text, c.status, c.text)
			}
			if policy := response.Header.Get("Content-Security-Policy"); c.status == 200 && !strings.HasPrefix(policy, "default-src 'none'") {
				t.Errorf("content security policy: got %q", policy)
			}
		})
	}
}

func TestBusyPort(t *testing.T) {
	l := listen(t)
	o := testOptions(t, l.Addr().String())
	if first, second := startServer(t, o), startServer(t, o); first.URL == second.URL {
		t.Errorf("two consoles have the URL %s", first.URL)
	}
	o.Listen = l.Addr().String()
	if _, err := Start(o); err == nil || !strings.Contains(err.Error(), "choose another address") {
		t.Errorf("a chosen port that is in use: got %v", err)
	}
}

func TestUnreachableCluster(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	f := newFixture(t, b.Address())
	await[clusterView](f, "cluster", nil)
	b.Kill()
	want := "cannot reach the cluster at " + b.Address() + ": connection refused"
	var last clusterView
	if f.call("cluster", "", &last); last.Error != want || len(last.Brokers) != 1 || last.Brokers[0].Error == "" {
		t.Errorf("cluster: got %+v, want the last state and %q", last, want)
	}
	for _, r := range []response{f.call("groups", "", nil), newFixture(t, b.Address()).call("cluster", "", nil)} {
		if r.Error != want {
			t.Errorf("got error %q, want %q", r.Error, want)
		}
	}
	b.Restart()
	await(f, "cluster", func(v clusterView) bool { return v.Error == "" && v.Brokers[0].Error == "" })
}

// A request fault reaches the console only through a client filter, and a stalled coordinator does
// not make its broker unreachable.
func TestRequestFaults(t *testing.T) {
	t.Parallel()
	b := startBroker(t)
	f := newFixture(t, b.Address())
	happened := b.Fail("ListGroups error=GROUP_AUTHORIZATION_FAILED times=1")
	if r := f.call("groups", "", nil); r.Warnings != nil || happened() != 0 {
		t.Errorf("the console used up a fault: %+v", r)
	}
	happened = b.Fail("ListGroups client=barnabas-console delay=1h")
	go f.handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/api/groups", nil))
	for happened() == 0 {
		await[any](f, "topics", nil)
	}
	if r := f.call("topics", "", nil); r.Error != "" || r.Warnings != nil {
		t.Errorf("behind a stalled ListGroups: %+v", r)
	}
}
