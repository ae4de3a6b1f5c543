// Package s3 is the object store for s3:// URLs: Amazon S3, or a server with its API.
//
// Each call makes one attempt, because the broker does its own retries, where the simulator sees
// them. Responses are not trusted to come from an S3 server: a proxy or a wrong endpoint must not
// make an object look stored, missing or shorter than it is.
package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"barnabas/core/env"
)

const (
	// defaultStallTimeout ends a Get that transfers no bytes. Other requests get slowFactor times as
	// long, because the server has more to do before it responds.
	defaultStallTimeout = 10 * time.Second
	slowFactor          = 3
	// requestTimeout ends a request even if it makes progress.
	requestTimeout = 10 * time.Minute
	// maxKeys is the largest page that S3 returns.
	maxKeys = 1000
)

// Options configure a Client.
type Options struct {
	Endpoint *url.URL // scheme and host
	Region   string
	Bucket   string
	Prefix   string // "" or ends with a slash
	// DualStack selects Amazon's dual-stack host for the region, even if Endpoint is not one.
	DualStack bool
	// Keys sign the requests, unless UseRole is set.
	Keys Keys
	// UseRole takes temporary keys from the IAM role of the machine or pod.
	UseRole bool
	// StallTimeout replaces defaultStallTimeout if it is not zero.
	StallTimeout time.Duration
}

// Client accesses the objects under one prefix of a bucket. Its methods block, may be called
// concurrently, and otherwise behave like those of env.Store.
type Client struct {
	options     Options
	core        *minio.Core
	keys        *keyProvider
	transport   *http.Transport
	isVersioned atomic.Bool

	needsVirtualHost atomic.Bool // the server has rejected the bucket's name in the path
}

// New returns a client. It does not use the network.
func New(options Options) (*Client, error) {
	if err := s3utils.CheckValidBucketName(options.Bucket); err != nil {
		return nil, fmt.Errorf("invalid bucket name: %w", err)
	}
	if s3utils.IsS3ExpressBucket(options.Bucket) {
		return nil, errors.New("directory buckets are not supported, because their listings are not sorted")
	}
	if options.StallTimeout == 0 {
		options.StallTimeout = defaultStallTimeout
	}
	isSecure := options.Endpoint.Scheme == "https"
	transport, err := minio.DefaultTransport(isSecure)
	if err != nil {
		return nil, err
	}
	// Amazon S3 closes idle connections after 20 s, which would fail a Put that starts just then.
	transport.IdleConnTimeout, transport.MaxIdleConnsPerHost = 15*time.Second, 32
	c := &Client{options: options, transport: transport, keys: newKeyProvider(options)}
	c.core, err = minio.NewCore(options.Endpoint.Host, &minio.Options{
		Creds: credentials.New(c.keys), Secure: isSecure, Transport: listingChecker{transport},
		Region: options.Region, MaxRetries: 1, BucketLookupViaURL: c.addressingStyle,
	})
	if err != nil {
		return nil, fmt.Errorf("invalid endpoint: %w", err)
	}
	c.chooseAmazonHost()
	return c, nil
}

// IsVersioned reports whether the response to a Get has shown that the bucket keeps the versions of
// deleted objects. Unlike asking for the bucket's config, that needs no further permission. A Put
// shows nothing, because Cloudflare R2 responds with a version id although it keeps no versions.
func (c *Client) IsVersioned() bool { return c.isVersioned.Load() }

// Close closes the idle connections.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// do runs one request, and cancels it when no reader that was passed to watch has made progress for
// the timeout.
func (c *Client) do(
	ctx context.Context, timeout time.Duration, request func(ctx context.Context, watch func(io.Reader) io.Reader) error,
) error {
	ctx, stop := context.WithTimeout(ctx, requestTimeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(timeout, func() { cancel(fmt.Errorf("no response for %v", timeout)) })
	defer stall.Stop()
	watch := func(r io.Reader) io.Reader { return progressReader{r, func() { stall.Reset(timeout) }} }
	err := request(ctx, watch)
	if isPathStyleRejected(err) {
		c.needsVirtualHost.Store(true)
		err = request(ctx, watch)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return c.classify(err)
}

// progressReader calls onRead after each read.
type progressReader struct {
	io.Reader
	onRead func()
}

func (r progressReader) Read(p []byte) (int, error) {
	defer r.onRead()
	return r.Reader.Read(p)
}

// Put stores p in one request. The server verifies its MD5.
func (c *Client) Put(ctx context.Context, name string, p []byte) error {
	sum := contentMD5(p)
	return c.do(ctx, slowFactor*c.options.StallTimeout, func(ctx context.Context, watch func(io.Reader) io.Reader) error {
		info, err := c.core.PutObject(ctx, c.options.Bucket, c.options.Prefix+name, watch(bytes.NewReader(p)), int64(len(p)),
			sum, "", minio.PutObjectOptions{DisableContentSha256: true})
		if err == nil && info.ETag == "" {
			return errors.New("the response to a PUT has no ETag" + notS3)
		}
		return err
	})
}

func contentMD5(p []byte) string {
	sum := md5.Sum(p)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Get reads len(p) bytes at offset, or fewer at the end of the object.
func (c *Client) Get(ctx context.Context, name string, offset int64, p []byte) (n int, err error) {
	err = c.do(ctx, c.options.StallTimeout, func(ctx context.Context, watch func(io.Reader) io.Reader) error {
		var options minio.GetObjectOptions
		if err := options.SetRange(offset, offset+int64(max(len(p), 1))-1); err != nil {
			return err
		}
		body, info, header, err := c.core.GetObject(ctx, c.options.Bucket, c.options.Prefix+name, options)
		switch {
		case serverCode(err) == minio.NoSuchKey:
			return env.ErrNotExist
		case minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable:
			return nil // the offset is at or beyond the end
		case err != nil:
			return err
		}
		defer body.Close()
		if info.VersionID != "" && info.VersionID != "null" { // "null" means that versioning is suspended
			c.isVersioned.Store(true)
		}
		length, err := rangeLength(header.Get("Content-Range"), info.Size, offset, int64(len(p)))
		if err == nil {
			n, err = io.ReadFull(watch(body), p[:length])
		}
		return err
	})
	return n, err
}

// rangeLength verifies that a response has the requested range, and returns its length.
func rangeLength(contentRange string, contentLength, offset, length int64) (int64, error) {
	if contentRange == "" {
		if contentLength < 0 || offset > 0 && contentLength > 0 {
			return 0, errors.New("the server ignored the Range header of a GET")
		}
		return min(length, contentLength), nil
	}
	var first, last, size int64
	_, err := fmt.Sscanf(contentRange, "bytes %d-%d/%d", &first, &last, &size)
	if err != nil || first != offset || size < offset || last != min(offset+max(length, 1), size)-1 {
		return 0, fmt.Errorf("range of a GET: got %q, want %d bytes at %d", contentRange, length, offset)
	}
	return min(length, size-offset), nil
}

// List returns up to limit objects under the prefix whose names sort after the name after.
func (c *Client) List(ctx context.Context, prefix, after string, limit int) (env.Listing, error) {
	return c.ListWithClasses(ctx, prefix, after, limit, nil)
}

// ListWithClasses is like List. Unless classes is nil, it adds each object's storage class to it.
func (c *Client) ListWithClasses(
	ctx context.Context, prefix, after string, limit int, classes map[string]string,
) (page env.Listing, err error) {
	// One name more than the limit shows whether the listing continues, within the same request.
	limit = min(limit, maxKeys-1)
	options := minio.ListObjectsOptions{
		Prefix: c.options.Prefix + prefix, Recursive: true, MaxKeys: limit + 1, FetchOwner: new(false),
	}
	if after != "" {
		options.StartAfter = c.options.Prefix + after
	}
	err = c.do(ctx, slowFactor*c.options.StallTimeout, func(ctx context.Context, _ func(io.Reader) io.Reader) error {
		previous := options.StartAfter
		for o := range c.core.ListObjectsIter(ctx, c.options.Bucket, options) {
			switch {
			case o.Err != nil:
				return o.Err
			case strings.HasSuffix(o.Key, "/"): // a directory placeholder, as S3 consoles create them
				continue
			case !strings.HasPrefix(o.Key, options.Prefix) || o.Key <= previous:
				return fmt.Errorf("the listing of %q is not sorted or not filtered: got %q after %q", options.Prefix, o.Key, previous)
			case len(page.Objects) == limit:
				page.More = true
				return nil
			}
			previous = o.Key
			page.Objects = append(page.Objects, env.ListedObject{Name: o.Key[len(c.options.Prefix):], Bytes: o.Size})
			if classes != nil {
				classes[o.Key[len(c.options.Prefix):]] = o.StorageClass
			}
		}
		return ctx.Err() // a canceled iterator ends like a complete one
	})
	if err != nil {
		return env.Listing{}, err
	}
	return page, nil
}

// Delete removes an object. A missing object is not an error.
func (c *Client) Delete(ctx context.Context, name string) error {
	return c.do(ctx, slowFactor*c.options.StallTimeout, func(ctx context.Context, _ func(io.Reader) io.Reader) error {
		err := c.core.RemoveObject(ctx, c.options.Bucket, c.options.Prefix+name, minio.RemoveObjectOptions{})
		if serverCode(err) == minio.NoSuchKey {
			return nil
		}
		return err
	})
}
