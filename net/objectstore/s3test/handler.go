// Package s3test is a fake S3 server for tests and benchmarks that must need nothing but Go.
//
// It has one bucket and the four requests that package s3 makes. It checks the access key ID and
// the Content-MD5, but not the signature. CI also runs the same tests against a real server.
package s3test

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"barnabas/disk"
)

// The fake's bucket and keys.
const (
	Bucket    = "barnabas"
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
)

// EndpointVariable names the environment variable with the URL of a real S3 server for tests. That
// server must have the same bucket and keys as the fake.
const EndpointVariable = "TEST_S3_ENDPOINT"

type handler struct {
	dir   string
	store *disk.Store
}

// Handler serves the bucket from an existing directory, without syncing.
func Handler(dir string) http.Handler {
	return handler{dir, disk.NewStore(disk.StoreOptions{Root: dir, NoSync: true})}
}

// WriteError responds with an S3 error.
func WriteError(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	_ = xml.NewEncoder(w).Encode(struct {
		XMLName       xml.Name `xml:"Error"`
		Code, Message string
	}{Code: code, Message: message})
}

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	switch bucket, name, _ := strings.Cut(r.URL.Path[1:], "/"); {
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+AccessKey+"/"):
		WriteError(w, http.StatusForbidden, "InvalidAccessKeyId", "unknown access key")
	case bucket != Bucket:
		WriteError(w, http.StatusNotFound, "NoSuchBucket", "the bucket does not exist")
	case name == "":
		err = h.list(w, r)
	case r.Method == http.MethodPut:
		err = h.put(w, r, name)
	case r.Method == http.MethodDelete:
		if err = h.store.Delete(r.Context(), name); err == nil {
			w.WriteHeader(http.StatusNoContent)
		}
	default:
		h.get(w, r, name)
	}
	if err != nil {
		WriteError(w, http.StatusInternalServerError, "InternalError", err.Error())
	}
}

func (h handler) put(w http.ResponseWriter, r *http.Request, name string) error {
	p := make([]byte, max(r.ContentLength, 0))
	if _, err := io.ReadFull(r.Body, p); err != nil {
		return err
	}
	sum := md5.Sum(p)
	if r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]) {
		WriteError(w, http.StatusBadRequest, "BadDigest", "the Content-MD5 is missing or wrong")
		return nil
	}
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sum))
	return h.store.Put(r.Context(), name, p)
}

func (h handler) get(w http.ResponseWriter, r *http.Request, name string) {
	f, err := os.OpenInRoot(h.dir, filepath.FromSlash(name))
	if err != nil {
		WriteError(w, http.StatusNotFound, "NoSuchKey", "the object does not exist")
		return
	}
	defer f.Close()
	info, _ := f.Stat()
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", info.ModTime(), f)
}

func (h handler) list(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	limit, err := strconv.Atoi(query.Get("max-keys"))
	if err != nil {
		return err
	}
	after := max(query.Get("start-after"), query.Get("continuation-token"))
	page, err := h.store.List(r.Context(), query.Get("prefix"), after, min(limit, 1000))
	if err != nil {
		return err
	}
	type object struct {
		Key  string
		Size int64
	}
	result := struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		IsTruncated           bool
		NextContinuationToken string
		Contents              []object
	}{IsTruncated: page.More}
	for _, o := range page.Objects {
		result.Contents, result.NextContinuationToken = append(result.Contents, object{o.Name, o.Bytes}), o.Name
	}
	return xml.NewEncoder(w).Encode(result)
}
