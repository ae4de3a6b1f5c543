package compress

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"runtime"
	"testing"

	_ "barnabas/fuzz/seeded"
	"github.com/klauspost/compress/snappy"
	"pgregory.net/rapid"
)

// elements splits a block into its elements and its decoded size.
func elements(block []byte) (p []byte, size int) {
	n, head := binary.Uvarint(block)
	return block[head:], int(n)
}

func TestABlockInPiecesHoldsWhatTheLibraryFinds(t *testing.T) {
	var b snappyBlockStream // shared between cases
	rapid.Check(t, func(t *rapid.T) {
		want := randomContent(t)
		p, size := elements(snappy.Encode(nil, want))
		for range rapid.IntRange(0, 2).Draw(t, "changes") {
			p[rapid.IntRange(0, len(p)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		}
		block := append(binary.AppendUvarint(nil, uint64(size)), p...)
		whole, wrong := snappy.Decode(nil, block)
		err := b.open(p, size)
		if (err == nil) != (wrong == nil) {
			t.Fatalf("in pieces: %v; as a whole: %v", err, wrong)
		}
		if err != nil {
			return
		}
		if got, err := io.ReadAll(&b); err != nil || !bytes.Equal(got, whole) {
			t.Fatalf("%d bytes, %v, want %d", len(got), err, len(whole))
		}
	})
}

// A block can be as large as the compressor's whole input, but decoding it needs memory only for
// its largest copy offset.
func TestALargeBlockTakesLittleMemory(t *testing.T) {
	want := bytes.Repeat([]byte("some text that repeats itself, and again"), 1_000_000)
	packed := snappy.Encode(nil, want)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var d Decoder
	stream, err := d.Open(int(Snappy), packed, Unbounded)
	if err != nil {
		t.Fatal(err)
	}
	piece, at := make([]byte, 10_000), 0
	for err == nil {
		var n int
		n, err = stream.Read(piece)
		if !bytes.Equal(piece[:n], want[at:at+n]) {
			t.Fatalf("output differs from byte %d", at)
		}
		at += n
	}
	runtime.ReadMemStats(&after)
	if err != io.EOF || at != len(want) {
		t.Errorf("%d bytes of %d: %v", at, len(want), err)
	}
	if taken := after.TotalAlloc - before.TotalAlloc; taken > 1<<20 {
		t.Errorf("decompressing 40 MB allocates %d KiB", taken>>10)
	}
}

func TestOutputIsBounded(t *testing.T) {
	p := bytes.Repeat([]byte("0123456789"), 20_000)
	var e Encoder
	for codec := None; codec < numCodecs; codec++ {
		pack := func(most int) ([]byte, error) {
			return e.Append([]byte("before"), codec, 1, bytes.NewReader(p), int64(len(p)), most)
		}
		all, err := pack(len(p))
		if err != nil {
			t.Fatal(err)
		}
		size := len(all) - len("before")
		if again, err := pack(size); err != nil || !bytes.Equal(again, all) {
			t.Errorf("%v at the limit: %v", codec, err)
		}
		if _, err := pack(size - 1); !errors.Is(err, ErrOutput) {
			t.Errorf("%v, one byte over the limit: %v", codec, err)
		}
	}
}
