package chaos

import "testing"

func TestJSONFieldSkipsASchemaID(t *testing.T) {
	if got, _ := jsonField([]byte("\x00\x00\x00\x00\x07"+`{"id":"a"}`), "id"); got != "a" {
		t.Errorf("got %q, want a", got)
	}
}
