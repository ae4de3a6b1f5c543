package s3

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
)

// listingChecker fails a listing whose response has status 200 and another document, such as an
// error. minio-go would decode it as an empty last page.
type listingChecker struct{ http.RoundTripper }

func (c listingChecker) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.RoundTripper.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK || !request.URL.Query().Has("list-type") {
		return response, err
	}
	var head bytes.Buffer
	const maxHeadBytes = 1 << 20
	if rootElement(io.TeeReader(io.LimitReader(response.Body, maxHeadBytes), &head)) != "ListBucketResult" {
		_ = response.Body.Close()
		return nil, errors.New("the response to a listing has status 200, but no ListBucketResult")
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&head, response.Body), response.Body}
	return response, nil
}

// rootElement returns the name of an XML document's first element, or "".
func rootElement(r io.Reader) string {
	for decoder := xml.NewDecoder(bufio.NewReader(r)); ; {
		token, err := decoder.Token()
		if err != nil {
			return ""
		}
		if start, ok := token.(xml.StartElement); ok {
			return start.Name.Local
		}
	}
}
