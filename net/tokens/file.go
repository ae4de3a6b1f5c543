package tokens

import (
	"fmt"
	"io"
	"net/url"
	"os"

	"barnabas/net/textfile"
)

// PathOf returns the path in a URL such as file:/etc/keys.json. It fails if the URL does not name a
// local file.
func PathOf(address string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "file" || u.Host != "" && u.Host != "localhost" {
		return "", fmt.Errorf("%q is not a local file; want file:/PATH", address)
	}
	path := u.Path
	if u.Opaque != "" { // file:keys.json
		path, err = url.PathUnescape(u.Opaque)
	}
	if err != nil || path == "" {
		return "", fmt.Errorf("%q has no path; want file:/PATH", address)
	}
	return path, nil
}

// bytesMax bounds a JWKS or a token file.
const bytesMax = 1 << 20

// ReadFile reads the text of a file: URL.
func ReadFile(address string) (string, error) {
	path, err := PathOf(address)
	if err != nil {
		return "", err
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := readLimited(f)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

func readLimited(r io.Reader) (string, error) {
	content, err := io.ReadAll(textfile.Limit(r, "it", bytesMax))
	if err != nil {
		return "", err
	}
	return textfile.Decode(content)
}
