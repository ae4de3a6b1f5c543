package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
)

// MaxBytes limits a config, a password file or another file that is written by hand.
const MaxBytes = 16 << 20

// ReadBytes is os.ReadFile with a size limit, which also applies to pipes and devices.
func ReadBytes(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := Limit(f, path, limit)
	if r.err != nil {
		return nil, r.err
	}
	content := bytes.NewBuffer(make([]byte, 0, r.size+bytes.MinRead))
	if _, err := content.ReadFrom(r); err != nil {
		return nil, err
	}
	return content.Bytes(), nil
}

// LimitedReader fails, instead of ending, if its input exceeds a limit.
type LimitedReader struct {
	from        io.Reader
	name        string
	limit, read int64
	size        int64 // 0 unless the input is a regular file
	err         error
}

// Limit returns a reader of at most limit bytes, whose errors call the input name. For a regular
// file that is too large, the first read fails.
func Limit(from io.Reader, name string, limit int64) *LimitedReader {
	r := &LimitedReader{from: from, name: name, limit: limit}
	if f, ok := from.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			r.size = info.Size()
		}
	}
	if r.size > limit {
		r.err = fmt.Errorf("%s has %d bytes; the limit is %d", name, r.size, limit)
	}
	return r
}

// Read implements io.Reader.
func (r *LimitedReader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.from.Read(p)
	if r.read += int64(n); r.read > r.limit {
		r.err = fmt.Errorf("%s exceeds the limit of %d bytes", r.name, r.limit)
		return 0, r.err
	}
	return n, err
}
