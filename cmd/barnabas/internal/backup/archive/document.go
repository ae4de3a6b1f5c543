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
)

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

// decodeDocument verifies a document, and returns its JSON.
func decodeDocument(data []byte) ([]byte, error) {
	line, body, _ := bytes.Cut(data, []byte("\n"))
	var version int
	var checksum string
	_, _ = fmt.Sscanf(string(line), formatName+" %d %s", &version, &checksum) // both are checked below
	switch {
	case version > formatVersion:
		return nil, fmt.Errorf("it has format version %d, which needs a later release of Barnabas", version)
	case version < 1 || checksum != fmt.Sprintf("%x", sha256.Sum256(body)):
		return nil, fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	case version == 1:
		return body, nil
	}
	decompressor, err := gzip.NewReader(bytes.NewReader(body))
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(decompressor, maxDocumentBytes))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return body, nil
}

// readDocument returns the JSON of one copy, which is expected to have this size.
func (a *Archive) readDocument(name string, size int64) ([]byte, error) {
	for limit := min(max(size, 0), maxDocumentBytes) + 1; ; limit = min(16*limit, maxDocumentBytes) {
		data, err := a.get(name, 0, limit)
		if err != nil {
			return nil, err
		}
		if int64(len(data)) == limit && limit < maxDocumentBytes {
			continue // the size came from a truncated copy
		}
		text, err := decodeDocument(data)
		if err != nil {
			return nil, fmt.Errorf("object %s: %w", name, err)
		}
		return text, nil
	}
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
