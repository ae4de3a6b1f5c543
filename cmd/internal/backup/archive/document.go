package archive

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"barnabas/core/env"
)

// A document is a manifest or an index. Each that a restore point needs is stored twice, because its
// loss would take intact records with it.

const (
	formatName    = "barnabas-backup"
	formatVersion = 2

	// maxDocumentBytes bounds what a corrupt archive can make a command allocate.
	maxDocumentBytes = 1<<31 - 1
	// smallDocumentBytes is how much is loaded unchecked. Anything larger is first checked in pieces.
	smallDocumentBytes = 16 << 20
)

var errDocumentTooLarge = fmt.Errorf("%w: it has more than %d bytes", ErrCorrupt, maxDocumentBytes)

func encodeDocument(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	if len(text) > maxDocumentBytes {
		return nil, fmt.Errorf("the manifest would exceed %d bytes; add --full to store fewer chunks", maxDocumentBytes)
	}
	var body bytes.Buffer
	compressor := gzip.NewWriter(&body)
	_, err = compressor.Write(text)
	err = errors.Join(err, compressor.Close())
	line := fmt.Appendf(nil, "%s %d %x\n", formatName, formatVersion, sha256.Sum256(body.Bytes()))
	return append(line, body.Bytes()...), err
}

// parseHeader splits the start of a document into its first line's fields and the rest.
func parseHeader(data []byte) (version int, checksum string, body []byte, err error) {
	line, body, _ := bytes.Cut(data, []byte("\n"))
	_, _ = fmt.Sscanf(string(line[:min(len(line), 200)]), formatName+" %d %s", &version, &checksum) // a failure leaves 0 or ""
	switch {
	case version > formatVersion:
		err = fmt.Errorf("it has format version %d, which needs a later release of Barnabas", version)
	case version < 1:
		err = errWrongChecksum
	}
	return version, checksum, body, err
}

var errWrongChecksum = fmt.Errorf("%w: wrong checksum", ErrCorrupt)

// decodeDocument verifies a document, and returns its JSON.
func decodeDocument(data []byte) ([]byte, error) {
	version, checksum, body, err := parseHeader(data)
	switch {
	case err != nil:
		return nil, err
	case checksum != fmt.Sprintf("%x", sha256.Sum256(body)):
		return nil, errWrongChecksum
	case version == 1:
		return body, nil
	}
	// The first pass only measures the text, so that one that is too large takes no memory.
	size, err := decompress(io.Discard, body)
	if err != nil {
		return nil, err
	}
	text := bytes.NewBuffer(make([]byte, 0, size))
	_, err = decompress(struct{ io.Writer }{text}, body) // ReadFrom would grow the buffer
	return text.Bytes(), err
}

func decompress(to io.Writer, body []byte) (size int64, err error) {
	decompressor, err := gzip.NewReader(bytes.NewReader(body))
	if err == nil {
		size, err = io.Copy(to, io.LimitReader(decompressor, maxDocumentBytes+1))
	}
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w: %w", ErrCorrupt, err)
	case size > maxDocumentBytes:
		return 0, errDocumentTooLarge
	}
	return size, nil
}

// readDocument returns the JSON of one copy, which is expected to have this size. That may be wrong,
// because it can come from a damaged copy.
func (a *Archive) readDocument(name string, size int64) ([]byte, error) {
	limit := min(max(size, 0)+1, smallDocumentBytes)
	data, err := a.get(name, 0, limit)
	if err == nil && int64(len(data)) == limit && limit < smallDocumentBytes {
		data, err = a.get(name, 0, smallDocumentBytes)
	}
	if err == nil && len(data) == smallDocumentBytes {
		data, err = a.getLargeDocument(name, data)
	}
	if err != nil {
		return nil, err
	}
	text, err := decodeDocument(data)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", name, err)
	}
	return text, nil
}

// getLargeDocument returns the whole of a document that starts with first, once its checksum is known
// to match. So a huge foreign or damaged object is rejected without being loaded.
func (a *Archive) getLargeDocument(name string, first []byte) ([]byte, error) {
	_, checksum, body, err := parseHeader(first)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", name, err)
	}
	excess, err := a.get(name, maxDocumentBytes, 1)
	if err != nil {
		return nil, err
	}
	if len(excess) > 0 {
		return nil, fmt.Errorf("object %s: %w", name, errDocumentTooLarge)
	}
	hash, size := sha256.New(), int64(len(first))
	for len(body) > 0 && size <= maxDocumentBytes {
		hash.Write(body)
		if body, err = a.get(name, size, smallDocumentBytes); err != nil {
			return nil, err
		}
		size += int64(len(body))
	}
	if checksum != fmt.Sprintf("%x", hash.Sum(nil)) {
		return nil, fmt.Errorf("object %s: %w", name, errWrongChecksum)
	}
	return a.get(name, 0, size)
}

// readCopies decodes the first intact copy of a document into value, and returns the errors of the
// damaged copies that it has met. With readsAll, it also reads the copies that it does not need.
func (a *Archive) readCopies(names []string, size int64, readsAll bool, value any) (damage []error, err error) {
	var intact []byte
	for _, name := range names {
		text, err := a.readDocument(name, size)
		switch {
		case errors.Is(err, env.ErrStoreUnavailable), errors.Is(err, env.ErrStoreDenied):
			return nil, err
		case err != nil: // a flipped bit can also pass for a later version
			damage = append(damage, err)
		default:
			intact = text
		}
		if intact != nil && !readsAll {
			break
		}
	}
	if intact == nil {
		return nil, damage[0]
	}
	if err := json.Unmarshal(intact, value); err != nil {
		return nil, fmt.Errorf("object %s: %w: %w", names[0], ErrCorrupt, err)
	}
	return damage, nil
}
