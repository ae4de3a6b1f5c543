package client

import (
	"fmt"
	"net/http"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

func TestEmbeddedRegistrySeesOnlyTheClientsIdentity(t *testing.T) {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		fmt.Fprintf(w, `["%s:%s"]`, user, password)
	})
	login := &config.Login{User: "viewer", Password: "sasl"}
	for want, security := range map[string]Security{
		":":           {},
		"viewer:sasl": {credentials: login},
		"other:basic": {credentials: login, Properties: map[string]string{userInfoConfig: "other:basic"}},
	} {
		registry, err := (&ClusterFlags{p: &cli.Program{}, Security: security}).OpenEmbeddedSchemaRegistry(echo)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := registry.Registry().Subjects(t.Context()); err != nil || got[0] != want {
			t.Errorf("got %q and error %v, want %q", got, err, want)
		}
		if got := security.HasRegistryIdentity(); got != (want == "other:basic") {
			t.Errorf("%s: HasRegistryIdentity: got %v", want, got)
		}
	}
}
