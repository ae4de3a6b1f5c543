package text

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

var sample = &kgo.Record{
	Topic: "orders", Partition: 3, Offset: 42, Timestamp: time.UnixMilli(1700000000123), Key: []byte("k"), Value: []byte("v\xff"),
	Headers: []kgo.RecordHeader{{Key: "a", Value: []byte("1")}, {Key: "b"}},
}

func TestFormat(t *testing.T) {
	for _, c := range []struct{ format, want string }{
		{"", ""},
		{`%t[%p]@%o %T %k=%s\n`, "orders[3]@42 1700000000123 k=v\xff\n"},
		{`%K %S %%|%h|\t\x41\\`, "1 2 %|a=1,b=NULL|\tA\\"},
		{`%R`, "\x00\x00\x00\x02"},
		{`%q`, "error: unknown verb %q"},
		{`100%`, "error: trailing %"},
		{`\`, "error: trailing backslash"},
		{`\q`, `error: unknown escape "\\q"`},
		{`\x4`, `error: "\\x4": \x needs two`},
		{`\xzz`, `error: "\\xzz": \x needs two`},
	} {
		f, err := NewFormat(c.format, "NULL")
		got := ""
		if err != nil {
			got = "error: " + err.Error()
		} else {
			got = string(f.Append(nil, sample))
		}
		if got != c.want && (err == nil || !strings.HasPrefix(got, c.want)) {
			t.Errorf("%s:\n got %q\nwant %q", c.format, got, c.want)
		}
	}
	f, _ := NewFormat("%k %K %s %S", "-")
	if got := string(f.Append(nil, &kgo.Record{Value: []byte{}})); got != "- -1  0" {
		t.Errorf("null and empty: %q", got)
	}
	f, _ = NewFormat("%R", "")
	if got := string(f.Append(nil, &kgo.Record{})); got != "\xff\xff\xff\xff" {
		t.Errorf("null: %q", got)
	}
}

func TestJSON(t *testing.T) {
	want := `{"topic":"orders","partition":3,"offset":42,"timestamp":1700000000123,"timestamp_type":"CreateTime","key":"k",` +
		`"value":null,"value_base64":"dv8=","headers":[{"key":"a","value":"1"},{"key":"b","value":null}]}` + "\n"
	if got := string(AppendJSON(nil, sample)); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
	want = `{"topic":"","partition":0,"offset":0,"timestamp":0,"timestamp_type":"CreateTime","key":null,"value":"<&>","headers":[]}` + "\n"
	if got := string(AppendJSON(nil, &kgo.Record{Value: []byte("<&>"), Timestamp: time.UnixMilli(0)})); got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

// readAll reads all lines and formats the records for comparison.
func readAll(l *LineReader) string {
	var b strings.Builder
	for {
		r, number, err := l.Next()
		switch {
		case errors.Is(err, io.EOF):
			return b.String()
		case err != nil:
			fmt.Fprintf(&b, "%d:%v ", number, err)
		default:
			fmt.Fprintf(&b, "%d:%s/%s ", number, formatNullable(r.Key), formatNullable(r.Value))
		}
	}
}

func formatNullable(b []byte) string {
	if b == nil {
		return "null"
	}
	return fmt.Sprintf("%q", b)
}

func TestLines(t *testing.T) {
	null := "NULL"
	for _, c := range []struct {
		text, separator string
		null            *string
		want            string
	}{
		{"", "", nil, ""},
		{"\n", "", nil, `1:null/"" `},
		{"a\nb", "", nil, `1:null/"a" 2:null/"b" `},
		{"a\n\nb\n", "", nil, `1:null/"a" 2:null/"" 3:null/"b" `},
		{"a\r\n", "", nil, `1:null/"a\r" `},
		{"k:v:w\nno\n:v\nk:\n", ":", nil, `1:"k"/"v:w" 2:null/"no" 3:""/"v" 4:"k"/"" `},
		{"NULL=>NULL\n", "=>", &null, `1:null/null `},
		{"\n", "", new(string), `1:null/null `},
		{strings.Repeat("x", 99999) + "\n1234567890\n12345678901", "", nil, `1:the line is too long: more than 10 bytes 2:null/"1234567890" 3:the line is too long: more than 10 bytes `},
	} {
		l := NewLineReader(strings.NewReader(c.text))
		l.Separator, l.Null, l.MaxBytes = c.separator, c.null, 10
		if got := readAll(l); got != c.want {
			t.Errorf("%q:\n got %s\nwant %s", c.text, got, c.want)
		}
	}
}

// TestTypedLines covers CRLF line endings, byte-order marks and UTF-16.
func TestTypedLines(t *testing.T) {
	null := "NULL"
	for _, c := range []struct{ text, want string }{
		{"", ""},
		{"\xEF\xBB\xBFid1:one\r\nid2:NULL\r\n", `1:"id1"/"one" 2:"id2"/null `},
		{"\xEF\xBB\xBF", ""},
		{"a\r\n\r\nb\rc\r\r\nd\r", `1:null/"a" 2:null/"" 3:null/"b\rc\r" 4:null/"d" `},
		{"a\n\xEF\xBB\xBFb\n", `1:null/"a" 2:null/"\ufeffb" `},
		{"1234567890\r\n12345678901\r\n123456789012\n", `1:null/"1234567890" 2:the line is too long: more than 10 bytes 3:the line is too long: more than 10 bytes `},
		{"\xFF\xFE\x41\x01:\x001\x00\n\x00", `1:"Ł"/"1" `},
		{"\xFC:\x00a\x00\n", `1:"\xfc"/"\x00a\x00" `},
		{"\xFFx", `1:null/"\xffx" `},
		{"\xFF\xFEa\x00:\x00\xFC\x00\r\x00\n\x00\x3D\xD8\x00\xDE", `1:"a"/"ü" 2:null/"😀" `},
		{"\xFE\xFF\x00a\x00\n\xD8\x3D\x00b", `1:null/"a" 2:null/"` + "\uFFFD" + `b" `},
	} {
		l := NewLineReader(strings.NewReader(c.text))
		l.Separator, l.Null, l.MaxBytes, l.Text = ":", &null, 10, true
		if got := readAll(l); got != c.want {
			t.Errorf("%q:\n got %s\nwant %s", c.text, got, c.want)
		}
	}
}

// TestLongWideLines covers UTF-16 input that exceeds the buffers, and input that ends within a
// character.
func TestLongWideLines(t *testing.T) {
	l := NewLineReader(strings.NewReader("\xFF\xFE" + strings.Repeat("\xFC\x00", 200_000) + "\n\x00x"))
	l.Text = true
	if r, _, err := l.Next(); err != nil || string(r.Value) != strings.Repeat("ü", 200_000) {
		t.Errorf("%v", err)
	}
	if _, _, err := l.Next(); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("half a character: %v", err)
	}
}

// TestLinesComeBack checks that arbitrary values survive formatting and reading.
func TestLinesComeBack(t *testing.T) {
	f, _ := NewFormat(`%k\t%s\n`, "~")
	null := "~"
	rapid.Check(t, func(t *rapid.T) {
		value := rapid.StringMatching(`[^\n]{0,20}`)
		key := rapid.StringMatching(`[^\n\t]{0,5}`)
		var text []byte
		var want []string
		for range rapid.IntRange(0, 5).Draw(t, "records") {
			r := &kgo.Record{Key: []byte(key.Draw(t, "key")), Value: []byte(value.Draw(t, "value"))}
			if rapid.Bool().Draw(t, "null") {
				r.Value = nil
			}
			if string(r.Key) == "~" || string(r.Value) == "~" {
				continue
			}
			want = append(want, formatNullable(r.Key)+"/"+formatNullable(r.Value))
			text = f.Append(text, r)
		}
		l := NewLineReader(strings.NewReader(string(text)))
		l.Separator, l.Null = "\t", &null
		for _, w := range want {
			r, _, err := l.Next()
			if err != nil || formatNullable(r.Key)+"/"+formatNullable(r.Value) != w {
				t.Fatalf("%s came back as %v, %v", w, r, err)
			}
		}
		if _, _, err := l.Next(); !errors.Is(err, io.EOF) {
			t.Fatal("more came back")
		}
	})
}

func TestHeaders(t *testing.T) {
	got, err := ParseHeaders([]string{"a=b=c", "e="})
	if err != nil || len(got) != 2 || got[0].Key != "a" || string(got[0].Value) != "b=c" || string(got[1].Value) != "" {
		t.Error(got, err)
	}
	for _, invalid := range []string{"", "a", "=b"} {
		if _, err := ParseHeaders([]string{invalid}); err == nil {
			t.Errorf("%q is taken", invalid)
		}
	}
}
