package protocol

import (
	"encoding/binary"
	"fmt"
)

// UnsupportedError means that a request's API key or version is not supported. The header has been
// read as far as possible: for an unknown key, up to the correlation ID.
type UnsupportedError struct {
	Key, Version int16
	Known        bool // the key is supported, but the version is not
}

func (e *UnsupportedError) Error() string {
	if e.Known {
		api, _ := APIByKey(e.Key)
		return fmt.Sprintf("%s version %d is not supported", api.Name, e.Version)
	}
	return fmt.Sprintf("API key %d is not supported", e.Key)
}

// DecodeRequestHeader decodes the header of a request frame without its size prefix. After an
// [*UnsupportedError], the header is complete enough for an error response.
func DecodeRequestHeader(r *Reader) (RequestHeader, error) {
	var h RequestHeader
	if len(r.b) < 8 {
		r.failShort("RequestHeader", 8)
		return h, r.err
	}
	key := int16(binary.BigEndian.Uint16(r.b))
	version := int16(binary.BigEndian.Uint16(r.b[2:]))
	api, known := APIByKey(key)
	if !known {
		h.RequestApiKey, h.RequestApiVersion = key, version
		h.CorrelationId = int32(binary.BigEndian.Uint32(r.b[4:]))
		return h, &UnsupportedError{Key: key, Version: version}
	}
	h.Decode(r, api.RequestHeaderVersion(version))
	if r.err == nil && !api.Has(version) {
		return h, &UnsupportedError{Key: key, Version: version, Known: true}
	}
	return h, r.err
}

// DecodeResponse decodes a response frame, without its size prefix, for the given API key and
// version.
func DecodeResponse(r *Reader, key, version int16) (correlationID int32, m Message, err error) {
	api, known := APIByKey(key)
	if !known {
		return 0, nil, &UnsupportedError{Key: key, Version: version}
	}
	var h ResponseHeader
	h.Decode(r, api.ResponseHeaderVersion(version))
	m = NewResponse(key)
	m.Decode(r, version)
	if err := r.Done(); err != nil {
		return h.CorrelationId, nil, err
	}
	return h.CorrelationId, m, nil
}

// EncodeRequest appends a request frame to w: size, header and m. The header's API key is taken
// from m. On error the frame is removed, and w remains usable.
func EncodeRequest(w *Writer, h RequestHeader, m Message) error {
	h.RequestApiKey = m.APIKey()
	api, known := APIByKey(h.RequestApiKey)
	if !known {
		return &UnsupportedError{Key: h.RequestApiKey, Version: h.RequestApiVersion}
	}
	start := w.beginFrame()
	h.Encode(w, api.RequestHeaderVersion(h.RequestApiVersion))
	m.Encode(w, h.RequestApiVersion)
	return w.endFrame(start)
}

// EncodeResponse appends a response frame to w: size, header and m. On error the frame is removed,
// and w remains usable.
func EncodeResponse(w *Writer, version int16, correlationID int32, m Message) error {
	api, known := APIByKey(m.APIKey())
	if !known {
		return &UnsupportedError{Key: m.APIKey(), Version: version}
	}
	start := w.beginFrame()
	h := ResponseHeader{CorrelationId: correlationID}
	h.Encode(w, api.ResponseHeaderVersion(version))
	m.Encode(w, version)
	return w.endFrame(start)
}

// frameStart is the position of a frame in a Writer.
type frameStart struct{ buf, refs, referencedBytes int }

func (w *Writer) beginFrame() frameStart {
	start := frameStart{len(w.buf), len(w.refs), w.referencedBytes}
	w.Int32(0)
	return start
}

func (w *Writer) endFrame(start frameStart) error {
	if err := w.err; err != nil {
		clear(w.refs[start.refs:])
		w.buf, w.refs, w.referencedBytes, w.err = w.buf[:start.buf], w.refs[:start.refs], start.referencedBytes, nil
		return err
	}
	size := len(w.buf) - start.buf - 4 + w.referencedBytes - start.referencedBytes
	binary.BigEndian.PutUint32(w.buf[start.buf:], uint32(size))
	return nil
}
