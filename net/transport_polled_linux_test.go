package net

import (
	"bytes"
	stdnet "net"
	"os"
	"slices"
	"syscall"
	"testing"
)

// The file differs from the memory that stands for its mapping, which shows the source of each byte.
func TestLargeLentPartsAreSentFromTheirFile(t *testing.T) {
	create := func(content []byte) *os.File {
		f, err := os.CreateTemp(t.TempDir(), "")
		if err == nil {
			_, err = f.Write(content)
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return f
	}
	fill := func(letter string) []byte { return bytes.Repeat([]byte(letter), minSendfileBytes) }
	source, sink := create(fill("f")), create(nil)
	s := polledSocket{options: &Options{Lend: func(p []byte, send func(int, int64, int)) bool {
		if p[0] == 'm' {
			send(int(source.Fd()), 0, len(p)-10)
		}
		return p[0] == 'm'
	}}}
	for parts := (stdnet.Buffers{fill("a"), fill("m")[1:], fill("m"), []byte("z")}); len(parts) > 0; {
		n, err := s.writeSome(new(iovecs), int(sink.Fd()), parts)
		if err != nil {
			t.Fatal(err)
		}
		discard(&parts, n)
	}
	want := slices.Concat(fill("a"), fill("m")[1:], fill("f")[10:], fill("m")[:10], []byte("z"))
	if got, _ := os.ReadFile(sink.Name()); !bytes.Equal(got, want) {
		t.Errorf("got %d bytes, of which %d are from the file", len(got), bytes.Count(got, []byte("f")))
	}
	appending, err := os.OpenFile(sink.Name(), os.O_WRONLY|os.O_APPEND, 0) // sendfile rejects such a file
	if err != nil {
		t.Fatal(err)
	}
	defer appending.Close()
	if n, err := s.writeSome(new(iovecs), int(appending.Fd()), [][]byte{fill("m")}); n != minSendfileBytes || err != nil {
		t.Errorf("without sendfile: got %d bytes and error %v, want %d bytes", n, err, minSendfileBytes)
	}
	source = create(nil)
	if _, err := s.writeSome(new(iovecs), int(sink.Fd()), [][]byte{fill("m")}); err != syscall.EFAULT {
		t.Errorf("truncated file: got error %v, want EFAULT", err)
	}
}
