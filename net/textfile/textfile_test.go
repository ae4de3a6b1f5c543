package textfile

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"", ""},
		{"a", "a"},
		{"a=ü\n", "a=ü\n"},
		{"\xEF\xBB\xBFa=b", "a=b"},
		{"\xFF\xFEa\x00=\x00\xFC\x00=\xD8\x00\xDE", "a=ü\U0001F600"},
		{"\xFE\xFF\x00a\x00=\x00\xFC", "a=ü"},
		{"a=\xFC\xC3\xBC", "a=üü"}, // ISO 8859-1, then UTF-8
		{"a\x00=\x00", "a="},
		{"\x00a\x00=", "a="},
		{"\xFF\xFEa", "error: it is truncated UTF-16; save it as UTF-8"},
		{"\xFF\xFE\x00\x00a\x00\x00\x00", "error: it is neither UTF-8 nor UTF-16; save it as UTF-8"}, // UTF-32
	} {
		got, err := Decode([]byte(c.file))
		if err != nil {
			got = "error: " + err.Error()
		}
		if got != c.want {
			t.Errorf("%q:\n got %q\nwant %q", c.file, got, c.want)
		}
	}
}

func TestFirstLineAndReader(t *testing.T) {
	path := filepath.Join(t.TempDir(), "password")
	for _, file := range []string{"t\u00e9\n", "\xEF\xBB\xBFt\u00e9\r\n", "\xFF\xFEt\x00\xE9\x00\r\x00\n\x00", "t\u00e9\rx"} {
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := FirstLine(path); got != "t\u00e9" || err != nil {
			t.Errorf("FirstLine of %q: got %q, %v", file, got, err)
		}
		r, err := NewReader(strings.NewReader(file))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(r)
		if want, _ := Decode([]byte(file)); string(got) != want || err != nil {
			t.Errorf("NewReader of %q: got %q, %v; want %q", file, got, err, want)
		}
	}
}

func TestReadRejectsLargeFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, []byte(strings.Repeat("a", MaxBytes+1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path); err == nil || !strings.Contains(err.Error(), "the limit is") {
		t.Errorf("a file past the limit: got %v", err)
	}
	if file, err := ReadBytes(path, MaxBytes+1); err != nil || len(file) != MaxBytes+1 {
		t.Errorf("a file at the limit: got %d bytes and %v", len(file), err)
	}
	if _, err := io.ReadAll(Limit(strings.NewReader("abc"), "pipe", 2)); err == nil {
		t.Error("a stream past the limit is accepted")
	}
}
