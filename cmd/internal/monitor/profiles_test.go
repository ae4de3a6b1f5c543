package monitor

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestProfilesNeedTheConfigAndTheToken(t *testing.T) {
	for _, c := range []struct {
		isEnabled   bool
		name, token string
		want        int
	}{
		{true, "heap", "secret", http.StatusOK},
		{true, "goroutine", "secret", http.StatusOK},
		{true, "heap", "", http.StatusUnauthorized},
		{true, "cmdline", "secret", http.StatusNotFound},
		{false, "heap", "secret", http.StatusNotFound},
		{false, "profile", "secret", http.StatusNotFound},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/debug/pprof/"+c.name, nil)
		r.Header.Set("Authorization", "Bearer "+c.token)
		(&Auth{Token: "secret"}).requireToken(handler("devel", &fakeBroker{}, c.isEnabled)).ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%+v: got status %d", c, w.Code)
		}
	}
}
