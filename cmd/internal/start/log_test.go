package start

import (
	"errors"
	"strings"
	"testing"

	"barnabas/core/config"
	"barnabas/core/event"
)

// A listener that other machines can reach without authentication causes a warning that names the
// remedy.
func TestAnOpenBrokerIsWarnedOf(t *testing.T) {
	for _, c := range []struct {
		listener, address string
		warned            bool
		more              []string
	}{
		{"PLAINTEXT://:9092", "0.0.0.0:9092", true, nil},
		{"PLAINTEXT://:9092", "[::]:9092", true, nil},
		{"PLAINTEXT://192.0.2.1:9092", "192.0.2.1:9092", true, nil},
		{"PLAINTEXT://localhost:9092", "127.0.0.1:9092", false, nil},
		{"PLAINTEXT://localhost:9092", "[::1]:9092", false, nil},
		{"SASL_SSL://:9092", "0.0.0.0:9092", false, nil},
		{"SASL_PLAINTEXT://:9092", "0.0.0.0:9092", false, nil},
		{"SSL://:9092", "0.0.0.0:9092", true, nil}, // encrypted, but not authenticated
		{"SSL://:9092", "0.0.0.0:9092", true, []string{"requested"}},
		{"SSL://:9092", "0.0.0.0:9092", false, []string{"required"}},
	} {
		pairs := []config.Pair{{Name: "listeners", Value: c.listener}}
		for _, auth := range c.more {
			pairs = append(pairs, config.Pair{Name: "ssl.client.auth", Value: auth})
		}
		settings, _, err := config.Parse(pairs)
		if err != nil {
			t.Fatal(err)
		}
		p, s := newTestProgram(), BrokerSpec{Settings: settings}
		addresses := []string{c.address}
		newLogger(&p.Program, settings).warnUnauthenticated(BrokerInfo{Addresses: addresses, authenticated: s.authenticatedAddresses(settings.Listeners(), addresses)})
		output := p.Err.String()
		isWarned := strings.HasPrefix(output, "warning: "+c.address) && strings.Contains(output, "without authentication") && strings.Contains(output, "barnabas start --tls")
		if isWarned != c.warned || !c.warned && output != "" {
			t.Errorf("%s at %s %v: %q", c.listener, c.address, c.more, output)
		}
	}
}

func TestJSONLinesHaveLevelEventAndAttributes(t *testing.T) {
	settings, _, err := config.Parse([]config.Pair{{Name: "logging.format", Value: "json"}})
	if err != nil {
		t.Fatal(err)
	}
	p := newTestProgram()
	log := newLogger(&p.Program, settings)
	event.ReplicaNoCopy.Logf(log.events, "%d to %d of %s: %v", int64(3), 4, "t-0", errors.New("gone"))
	event.APIRequest.With("Fetch", 4, "", "").Logf(log.events, "%.3s", strings.Repeat("x", 300))
	lines := strings.Split(p.Err.String(), "\n")
	for i, want := range []string{
		`"level":"ERROR","msg":"3 to 4 of t-0: gone","event":"replica.no_copy","logger":"replica",` +
			`"first_offset":3,"last_offset":4,"partition":"t-0","error":"gone"}`,
		`"level":"DEBUG","msg":"xxx","event":"api.request","logger":"api","api":"Fetch","version":4,"address":"",` +
			`"principal":"","client_id":"` + strings.Repeat("x", 256) + `"}`,
	} {
		if !strings.HasSuffix(lines[i], want) {
			t.Errorf("line %d:\n got %s\nwant %s", i, lines[i], want)
		}
	}
}
