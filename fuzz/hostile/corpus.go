// Package hostile generates a deterministic corpus of malformed and abusive client input.
//
// Each case is the byte stream of one connection. For every case a broker must survive, respond or
// close the connection, use little memory, and keep serving other clients. The families are:
//
//	length      invalid frame lengths, and other protocols
//	header      invalid API keys, versions and lengths in request headers
//	body        for every API: truncated bodies, trailing bytes, false counts, random bytes
//	tags        tagged fields that claim huge counts or sizes
//	records     inconsistent batches with every codec, and decompression bombs
//	rows        valid requests that are very expensive
package hostile

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"

	"barnabas/core/protocol"
)

// Case is the input of one connection.
type Case struct {
	Name   string
	Stream []byte
	// Open reports that the broker may wait for more input, and so need neither respond nor close
	// the connection.
	Open bool
}

// Corpus returns all cases, deterministically. The topic must exist.
func Corpus(topic string) []Case {
	c := &corpus{topic: topic, random: rand.New(rand.NewPCG(1, 2))}
	c.lengths()
	c.headers()
	c.bodies()
	c.tags()
	c.records()
	c.rows()
	return c.cases
}

type corpus struct {
	topic  string
	random *rand.Rand
	cases  []Case
}

func (c *corpus) add(name string, stream []byte) {
	c.cases = append(c.cases, Case{Name: name, Stream: stream})
}

func (c *corpus) addOpen(name string, stream []byte) {
	c.cases = append(c.cases, Case{Name: name, Stream: stream, Open: true})
}

// noise returns n pseudorandom bytes.
func (c *corpus) noise(n int) []byte {
	p := make([]byte, n)
	for i := range p {
		p[i] = byte(c.random.Uint32())
	}
	return p
}

// framed concatenates the parts and prefixes their length.
func framed(parts ...[]byte) []byte {
	p := make([]byte, 4)
	for _, part := range parts {
		p = append(p, part...)
	}
	binary.BigEndian.PutUint32(p, uint32(len(p)-4))
	return p
}

// requestHeader returns a request header without a client ID.
func requestHeader(key, version int16, flexible bool) []byte {
	p := binary.BigEndian.AppendUint16(nil, uint16(key))
	p = binary.BigEndian.AppendUint16(p, uint16(version))
	p = append(p, 0, 0, 0, 7, 0xff, 0xff) // correlation id, no client id
	if flexible {
		p = append(p, 0)
	}
	return p
}

// lengths adds the cases about the frame length prefix.
func (c *corpus) lengths() {
	for _, n := range []uint32{0, 1, 2, 3, 7, 8, 9, 1 << 31, 1<<31 - 1, 1<<32 - 1, 104857601, 0x80000001} {
		c.cases = append(c.cases, Case{
			Name: fmt.Sprintf("length/%d", int32(n)), Stream: binary.BigEndian.AppendUint32(nil, n), Open: n > 0 && n < 104857601,
		})
	}
	for _, n := range []uint32{8, 100, 1 << 20, 104857600} {
		c.addOpen(fmt.Sprintf("length/%d, and a little of it", n), append(binary.BigEndian.AppendUint32(nil, n), requestHeader(3, 1, false)...))
	}
	for _, s := range [][2]string{
		{"HTTP", "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"},
		{"HTTP with a body", "POST /topics HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc"},
		{"HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"},
		{"TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"},
		{"SSH", "SSH-2.0-OpenSSH_9.9\r\n"},
		{"Redis", "*1\r\n$4\r\nPING\r\n"},
		{"text", "hello, is anybody there?\n"},
	} {
		c.add("length/"+s[0], []byte(s[1]))
	}
	c.addOpen("length/PostgreSQL", []byte("\x00\x00\x00\x08\x04\xd2\x16\x2f")) // an SSLRequest
	c.addOpen("length/nothing at all", nil)
	c.addOpen("length/half a length", []byte{0, 0})
	for i := range 40 {
		c.add(fmt.Sprintf("length/noise %d", i), framed(c.noise(8+i*37)))
	}
}

// headers adds the cases about request headers.
func (c *corpus) headers() {
	for _, key := range []int16{-1, -32768, 32767, 95, 1000, 4, 5, 6, 7} {
		c.add(fmt.Sprintf("header/key %d", key), framed(requestHeader(key, 0, false)))
	}
	for api := range protocol.APIs {
		for _, version := range []int16{-1, api.Max + 1, 32767} {
			c.add(fmt.Sprintf("header/%s version %d", api.Name, version), framed(requestHeader(api.Key, version, false)))
		}
	}
	for _, length := range []int16{-2, -32768, 1, 32767} {
		p := requestHeader(3, 1, false)
		binary.BigEndian.PutUint16(p[8:], uint16(length))
		c.add(fmt.Sprintf("header/a client id of %d bytes", length), framed(p))
	}
	for cut := range 10 {
		c.add(fmt.Sprintf("header/cut off after %d bytes", cut), framed(requestHeader(18, 0, false)[:cut]))
	}
}

// bodies adds the cases about the request body of each API.
func (c *corpus) bodies() {
	for api := range protocol.APIs {
		for _, version := range slices.Compact([]int16{api.Min, api.Max}) {
			whole := encodeRequest(protocol.NewRequest(api.Key), version)
			flexible := api.RequestHeaderVersion(version) == 2
			header := requestHeader(api.Key, version, flexible)
			name := fmt.Sprintf("body/%s version %d ", api.Name, version)
			c.add(name+"without its last byte", framed(whole[4:len(whole)-1]))
			// As in Kafka, trailing bytes are ignored and the request gets a response. The
			// exception is Produce, whose default is acks=0.
			if more := framed(whole[4:], []byte{0}); api.Key == protocol.KeyProduce {
				c.addOpen(name+"and a byte more", more)
			} else {
				c.add(name+"and a byte more", more)
			}
			c.add(name+"of ones", framed(header, repeat(0xff, 64)))
			c.add(name+"of greatest counts", framed(header, repeat(0x7f, 64)))
			c.add(name+"of noise", framed(header, c.noise(200)))
		}
	}
	c.add("body/a request twice, and noise", append(append(encodeRequest(protocol.NewMetadataRequest(), 1), encodeRequest(protocol.NewMetadataRequest(), 1)...), framed(c.noise(30))...))
}

// encodeRequest returns the frame of a request.
func encodeRequest(m protocol.Message, version int16) []byte {
	w := protocol.NewWriter(nil)
	if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: version, CorrelationId: 7}, m); err != nil {
		return framed(requestHeader(m.APIKey(), version, false)) // the defaults cannot be encoded in this version
	}
	return w.Bytes()
}

func repeat(b byte, n int) []byte {
	p := make([]byte, n)
	for i := range p {
		p[i] = b
	}
	return p
}

// tags adds the cases about tagged fields.
func (c *corpus) tags() {
	const limit = "\xff\xff\xff\xff\x0f"
	for _, s := range [][2]string{
		{"4 billion of them in the header", limit},
		{"a varint that does not end", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"},
		{"one of 4 billion bytes", "\x01\x05" + limit},
		{"one of more bytes than there are", "\x01\x05\x40abc"},
		{"the same twice", "\x02\x05\x00\x05\x00"},
		{"descending", "\x02\x05\x00\x04\x00"},
		{"50 million of them", "\x80\xe1\xeb\x17"},
	} {
		for _, api := range []struct{ key, version int16 }{{18, 3}, {3, 12}, {1, 12}, {0, 9}, {19, 5}} {
			p := requestHeader(api.key, api.version, true)
			c.add(fmt.Sprintf("tags/key %d, header: %s", api.key, s[0]), framed(p[:len(p)-1], []byte(s[1])))
			c.add(fmt.Sprintf("tags/key %d, body: %s", api.key, s[0]), framed(p, []byte(s[1])))
		}
		// In ApiVersions the tags follow two short strings. Tag-count bombs were first found in
		// this request.
		c.add("tags/ApiVersions: "+s[0], framed(requestHeader(18, 3, true), []byte("\x02a\x02b"+s[1])))
	}
}
