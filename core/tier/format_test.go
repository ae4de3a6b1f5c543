package tier

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math"
	"reflect"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

const sampleName = "00000000000000000120-100-3-1700000000000-300-00c0ffee-0000002a"

func TestNames(t *testing.T) {
	o := Object{Base: 100, End: 120, Epoch: 3, MaxTimestamp: 1_700_000_000_000, BatchBytes: 300, FirstCRC: 0xc0ffee, TrailerCRC: 42, Size: 400}
	if got, ok := ParseObject(sampleName, 400); o.Name() != sampleName || !ok || got != o {
		t.Errorf("got the name %q and the object %+v", o.Name(), got)
	}
	if sampleName <= namesAbove(119) || sampleName > namesAbove(120) {
		t.Error("a listing must begin with the first object that ends above the offset")
	}
	k, name := StartMarker{120, 3}, "start/00000000000000000120-3"
	if got, ok := ParseStartMarker(name); k.Name() != name || !ok || got != k {
		t.Errorf("got the name %q and the marker %+v", k.Name(), got)
	}
	if got, want := PartitionPrefix("c", protocol.UUID{1}, 7), "c/AQAAAAAAAAAAAAAAAAAAAA/7/"; got != want {
		t.Errorf("prefix: got %q, want %q", got, want)
	}
	for _, size := range []int64{-1, 300, math.MaxInt32 + 1} {
		if _, ok := ParseObject(sampleName, size); ok {
			t.Errorf("the size %d was accepted", size)
		}
	}
}

// FuzzNames checks that each value has one name, because names are rebuilt from parsed values.
func FuzzNames(f *testing.F) {
	for _, name := range []string{
		sampleName, sampleName + "-", sampleName + "-0", sampleName + ".tmp", sampleName[1:], sampleName[:len(sampleName)-9], "",
		"00000000000000000120-0100-3-1-300-00c0ffee-0000002a", "00000000000000000120-+10-3-1-300-00c0ffee-0000002a",
		"00000000000000000120-100-3-1-300-00C0FFEE-0000002a", "00000000000000000120-120-3-1-300-00c0ffee-0000002a",
		"00000000000000000120-100-4294967299-1-300-00c0ffee-0000002a", "18446744073709551615-100-3-1-300-00c0ffee-0000002a",
		"start/00000000000000000120-3", "start/120-3", "start/00000000000000000120--1", "00000000000000000120-3",
		"AQAAAAAAAAAAAAAAAAAAAA", "AQAAAAAAAAAAAAAAAAAAAB", "AQ",
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if o, ok := ParseObject(name, math.MaxInt32); ok && (o.Name() != name || o.Base < 0 || o.Base >= o.End || o.Epoch < 0) {
			t.Errorf("got the object %+v", o)
		}
		if k, ok := ParseStartMarker(name); ok && (k.Name() != name || k.Offset < 0 || k.Epoch < 0) {
			t.Errorf("got the marker %+v", k)
		}
		if id, ok := ParseTopicID(name); ok && id.String() != name {
			t.Errorf("got the topic ID %s", id)
		}
	})
}

func sampleTrailer() *Trailer {
	return &Trailer{
		TopicID: protocol.UUID{1}, Partition: 7, Snapshot: []byte{0xaa},
		Chunks: []Chunk{
			{Base: 100, End: 110, Bytes: 200, MaxTimestamp: -1, CRC: 5},
			{Base: 110, End: 120, Position: 200, Bytes: 100, MaxTimestamp: 9, CRC: 6},
		},
		Aborted: []storage.AbortedTransaction{{Producer: 1, First: 2, Marker: 3, Stable: 4}},
	}
}

func sampleObject(trailer []byte) Object {
	return Object{Base: 100, End: 120, BatchBytes: 300, TrailerCRC: record.Checksum(trailer)}
}

func TestTrailerFormat(t *testing.T) {
	const want = "0001" + "01000000000000000000000000000000" + "00000007" +
		"00000002" + "0000000000000064" + "0000000000000000" + "ffffffffffffffff" + "00000005" +
		"000000000000006e" + "00000000000000c8" + "0000000000000009" + "00000006" +
		"00000001" + "0000000000000001" + "0000000000000002" + "0000000000000003" + "0000000000000004" +
		"00000001" + "aa"
	p := sampleTrailer().AppendTo(nil)
	o := sampleObject(p)
	if got, err := DecodeTrailer(o, p); hex.EncodeToString(p) != want || err != nil || !reflect.DeepEqual(got, sampleTrailer()) {
		t.Errorf("got %x, which decodes to %+v, %v", p, got, err)
	}
	for i := range p {
		p[i] ^= 1
		if _, err := DecodeTrailer(o, p); err == nil {
			t.Errorf("a wrong byte at position %d was accepted", i)
		}
		p[i] ^= 1
	}
}

// addVariants seeds a fuzz target with the input, its prefixes, and copies with one byte set.
func addVariants(f *testing.F, p []byte) {
	f.Add(p)
	for i := range p {
		f.Add(p[:i])
		f.Add(append(append(bytes.Clone(p[:i]), 0xff), p[i+1:]...))
	}
}

// FuzzTrailer gives each input a valid checksum, so that it reaches the decoder.
func FuzzTrailer(f *testing.F) {
	addVariants(f, sampleTrailer().AppendTo(nil))
	f.Fuzz(func(t *testing.T, p []byte) {
		o := sampleObject(p)
		trailer, err := DecodeTrailer(o, p)
		if err != nil {
			return
		}
		offset, position := o.Base, int64(0)
		for _, c := range trailer.Chunks {
			if c.Base != offset || c.End <= c.Base || c.Position != position || c.Bytes <= 0 {
				t.Fatalf("got the chunks %+v", trailer.Chunks)
			}
			offset, position = c.End, position+c.Bytes
		}
		if offset != o.End || position != o.BatchBytes || !bytes.Equal(trailer.AppendTo(nil), p) {
			t.Errorf("got the trailer %+v", trailer)
		}
	})
}

func sampleTopic() Topic {
	return Topic{ID: protocol.UUID{1}, ImageEnd: 9, Partitions: 4, ReplicationFactor: 3, Name: "t", Configs: []TopicConfig{{"a", "bc"}}}
}

func TestTopicFormat(t *testing.T) {
	const want = "0001" + "01000000000000000000000000000000" + "0000000000000009" + "00000004" + "0003" +
		"0000000174" + "00000001" + "0000000161" + "000000026263"
	p := sampleTopic().Encode()
	if got, err := DecodeTopic(p); hex.EncodeToString(p[:len(p)-4]) != want || err != nil || !reflect.DeepEqual(got, sampleTopic()) {
		t.Errorf("got %x, which decodes to %+v, %v", p, got, err)
	}
	for n := range p {
		if _, err := DecodeTopic(p[:n]); err == nil {
			t.Errorf("the first %d bytes were accepted", n)
		}
	}
}

func FuzzTopic(f *testing.F) {
	p := sampleTopic().Encode()
	addVariants(f, p[:len(p)-4])
	f.Fuzz(func(t *testing.T, p []byte) {
		p = binary.BigEndian.AppendUint32(bytes.Clone(p), record.Checksum(p))
		if topic, err := DecodeTopic(p); err == nil && !bytes.Equal(topic.Encode(), p) {
			t.Errorf("got the topic %+v", topic)
		}
	})
}
