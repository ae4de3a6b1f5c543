package core

import "testing"

func TestControllerAddress(t *testing.T) {
	for _, c := range []struct{ bound, advertised, want string }{
		{"10.0.0.1:9093", "", "10.0.0.1:9093"},
		{"[::]:9093", "", ""},
		{"[::]:9093", "one:19093", "one:19093"},
		{"10.0.0.1:9093", "[fd00::1]:0", "[fd00::1]:9093"},
	} {
		if got := controllerAddress(c.bound, c.advertised); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
