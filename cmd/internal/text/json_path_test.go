package text

import "testing"

func TestParseJSONPath(t *testing.T) {
	for path, want := range map[string]string{
		"": "", "$": "", "a": "a", "$ref": "$ref", "$.ref": "ref", ".a.b": "a.b", "items.0.sku": "items.0.sku",
		"items[0].sku": "items.0.sku", "$[10][0]": "10.0", "[0].a": "0.a", "a[*].b": "a.b", ".a[].b": "a.b",
		`a["b[c"]`: "a.b[c", "$['a b'].c": "a b.c",
	} {
		if got, err := ParseJSONPath(path); got != want || err != nil {
			t.Errorf("%s: got %q and error %v, want %q", path, got, err, want)
		}
	}
	for _, path := range []string{"$..a", "a.", "a.*", "a[-1]", "a[0", "a[0]b", "a[1:2]", "a[?(@.b)]"} {
		if got, err := ParseJSONPath(path); err == nil {
			t.Errorf("%s: got %q, want an error", path, got)
		}
	}
}
