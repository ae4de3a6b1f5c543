package textfile

import (
	"bufio"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestDecode(t *testing.T) {
	const zeroByte = "error: line 1 has a zero byte, as in UTF-32, or in UTF-16 without a byte-order mark; save the file as UTF-8"
	for _, c := range []struct{ file, want string }{
		{"", ""},
		{"a", "a"},
		{"a=ü\n", "a=ü\n"},
		{"\xEF\xBB\xBFa=b", "a=b"},
		{"\xFF\xFEa\x00=\x00\xFC\x00=\xD8\x00\xDE", "a=ü\U0001F600"},
		{"\xFE\xFF\x00a\x00=\x00\xFC", "a=ü"},
		{"\n", "\n"},
		{"\xFF\xFE", ""},
		{"a=\uFFFD", "a=\uFFFD"},
		{"a=b\nc=\xFC", "error: line 2 is not UTF-8; save the file as UTF-8"},
		{"\xEF\xBB\xBFc=\xFC", "error: line 1 is not UTF-8; save the file as UTF-8"},
		{"a\x00=\x00", zeroByte},
		{"\x00a\x00=", zeroByte},
		{"\xFF\xFE\x00\x00a\x00\x00\x00", zeroByte}, // UTF-32
		{"\xFF\xFEa", "error: the UTF-16 text ends in the middle of a character"},
		{"\xFF\xFEa\x00=\xD8", "error: the UTF-16 text ends in the middle of a character"},
		{"\xFF\xFE\n\x00=\xD8a\x00", "error: line 2 is not UTF-8; save the file as UTF-8"},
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

func TestFirstLine(t *testing.T) {
	const withReplacement = "\xFF\xFEt\x00\xE9\x00\n\x00\xFD\xFF" // in a comment
	for _, file := range []string{withReplacement, "té\n", "\xEF\xBB\xBFté\r\n", "\xFF\xFEt\x00\xE9\x00\r\x00\n\x00", "té\r\xE9"} {
		if got, err := DecodeFirstLine([]byte(file)); got != "té" || err != nil {
			t.Errorf("%q: got %q, %v", file, got, err)
		}
	}
	if _, err := DecodeFirstLine([]byte("t\xE9\n")); err == nil {
		t.Error("a line in ISO 8859-1 is accepted")
	}
}

func TestReaderOfSingleBytes(t *testing.T) {
	for input, want := range map[string]string{
		"\xFF\n\x00\xFE\xFF":                  "\xFF\n\x00\xFE\xFF",
		"\n\xEF\xBB\xBF":                      "\n\uFEFF",
		"\xEF\xBB":                            "\xEF\xBB",
		"\xEF\xBB\xBF\xE9":                    "\xE9",
		"\xFF\xFE\n\x00\x41\x01=\xD8\x0A\xDE": "\nŁ😊",
		"\xFE\xFF\x00\n\x01\x41\xD8=\xDE\x0A": "\nŁ😊",
	} {
		got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(input))))
		if string(got) != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", input, got, err, want)
		}
	}
}

// A terminal blocks the read that follows a line.
func TestShortFirstLineNeedsNoMoreInput(t *testing.T) {
	for _, line := range []string{"\n", "a\n", "\xFF\n", "ab\n"} {
		rest := strings.NewReader("more")
		got, err := bufio.NewReader(NewReader(io.MultiReader(strings.NewReader(line), rest))).ReadString('\n')
		if got != line || err != nil || rest.Len() == 0 {
			t.Errorf("%q: got %q, %v, with %d later bytes unread", line, got, err, rest.Len())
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
