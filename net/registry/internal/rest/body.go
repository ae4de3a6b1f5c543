package rest

import (
	"bytes"
	"encoding/json"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"barnabas/net/registry/internal/state"
	"barnabas/net/textfile"
)

const (
	// maxBodyBytes leaves room for the formatting of a schema whose record has the maximum size.
	maxBodyBytes = 4 << 20
	// maxBodyValues bounds references, rules and tags, which are much larger in memory than as text.
	maxBodyValues = 20_000

	// A client that holds a reservation must keep sending or receiving, because others wait for it.
	stallTimeout    = 5 * time.Second
	transferTimeout = time.Minute
)

var errBodyTooLarge = state.Errorf(state.SchemaTooLarge, "Register operation failed because schema is too large: "+
	"a request may have %d MiB, and %d JSON values besides the schema", maxBodyBytes>>20, maxBodyValues)

func invalidBody(err error) error {
	return state.Errorf(state.BadRequest, "Invalid request body: %.300v", err)
}

// decode reads the JSON body.
func (r *request) decode(target any) error {
	if header := r.Header.Get("Content-Type"); header != "" {
		media, _, _ := mime.ParseMediaType(header)
		if media != "application/json" && media != "application/octet-stream" && !strings.HasSuffix(media, "+json") {
			return state.Errorf(http.StatusUnsupportedMediaType, "HTTP 415 Unsupported Media Type: want %s", contentType)
		}
	}
	body, err := r.readBody()
	if err != nil {
		return err
	}
	if len(body) > maxBodyBytes {
		return errBodyTooLarge
	}
	text, err := textfile.Decode(body)
	if err != nil {
		return invalidBody(err)
	}
	body = append(body[:0], text...)
	if len(body) > maxBodyBytes || countValues(body) > maxBodyValues {
		return errBodyTooLarge
	}
	if err := json.Unmarshal(body, target); err != nil {
		return invalidBody(err)
	}
	return nil
}

// readBody reserves memory once the body turns out not to be small. It returns at most one byte more
// than the limit.
func (r *request) readBody() ([]byte, error) {
	size := r.ContentLength
	switch {
	case size > maxBodyBytes:
		return nil, errBodyTooLarge
	case size <= 0: // unknown
		size = maxBodyBytes
	}
	limited := io.LimitReader(r.Body, size+1)
	start, err := io.ReadAll(io.LimitReader(limited, smallBytes+1))
	if err != nil {
		return nil, invalidBody(err)
	}
	if len(start) <= smallBytes {
		return start, nil
	}
	if err := r.reserveTransfer(size); err != nil {
		return nil, err
	}
	body, began := bytes.NewBuffer(start), time.Now()
	body.Grow(int(max(r.ContentLength, 0)))
	for err == nil {
		_ = r.control.SetReadDeadline(nextDeadline(began)) // not every server supports deadlines
		_, err = io.CopyN(body, limited, smallBytes)
	}
	if err != io.EOF {
		return nil, invalidBody(err)
	}
	_ = r.control.SetReadDeadline(time.Time{}) // it would cancel the request's context
	return body.Bytes(), nil
}

// nextDeadline returns the deadline for the next part of a transfer.
func nextDeadline(began time.Time) time.Time {
	return began.Add(min(time.Since(began)+stallTimeout, transferTimeout))
}

// countValues counts the items and members in a JSON text, without allocating.
func countValues(text []byte) (count int) {
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case !inString && (c == ',' || c == '[' || c == '{'):
			count++
		}
	}
	return count
}
