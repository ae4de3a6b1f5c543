package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/disk"
	"barnabas/net/internal/s3"
)

const (
	urlConfig      = "remote.log.storage.url"
	endpointConfig = "remote.log.storage.s3.endpoint"
	regionConfig   = "remote.log.storage.s3.region"
	keyConfigs     = "remote.log.storage.s3.access.key.id and remote.log.storage.s3.secret.access.key"

	amazonEndpoint = "https://s3.amazonaws.com" // the client derives the regional host

	// resolveTimeout bounds the wait for an unresponsive file system at startup.
	resolveTimeout = 500 * time.Millisecond
)

// CheckConfig returns the error with which a broker would reject its object store configs. URLs
// with credentials are rejected even if tiered storage is off, because DescribeConfigs shows them.
func CheckConfig(settings *config.Settings, getenv func(string) string) error {
	if !settings.HasTieredStorage() {
		return checkNoSecrets(settings)
	}
	_, _, err := newBackend(settings, Options{Getenv: getenv})
	return err
}

// checkNoSecrets rejects URLs with a user or a query, without quoting them. It does not parse them,
// because a secret key may contain a slash, and because parse errors quote their input.
func checkNoSecrets(settings *config.Settings) error {
	for _, name := range []string{urlConfig, endpointConfig} {
		text := settings.String(name)
		if strings.ContainsAny(text, "?#") || strings.Contains(text, "@") && !strings.HasPrefix(text, "file:///") {
			return fmt.Errorf("%s must not contain credentials or a query (@, ? or #); keys belong in %s", name, keyConfigs)
		}
	}
	return nil
}

func newBackend(settings *config.Settings, options Options) (b backend, description string, err error) {
	if err := checkNoSecrets(settings); err != nil {
		return nil, "", err
	}
	text := settings.String(urlConfig)
	switch u, err := url.Parse(text); {
	case err == nil && u.Scheme == "s3" && u.Host != "" && !strings.Contains(u.Host, ":"):
		return newS3(u, settings, options)
	case err == nil && u.Scheme == "file" && u.Host == "" && len(filepath.Clean(u.Path)) > 1:
		root := filepath.Clean(u.Path)
		if filepath.VolumeName(root[1:]) != "" { // file:///C:/store
			root = root[1:]
		}
		if isWithin(root, settings.DataDir()) {
			return nil, "", fmt.Errorf("%s=%s is inside the data directory %s; choose a directory outside it",
				urlConfig, text, settings.DataDir())
		}
		return disk.NewStore(disk.StoreOptions{
			Root: root, DataDir: settings.DataDir(), MayCreate: options.MayCreate, NoSync: options.NoSync,
		}), text, nil
	}
	return nil, "", fmt.Errorf("%s: got %s, want s3://BUCKET/PREFIX or file:///DIRECTORY (with three slashes)", urlConfig, quoteURL(text))
}

// quoteURL quotes a malformed URL, unless it could be a pair of keys.
func quoteURL(text string) string {
	if _, rest, _ := strings.Cut(text, "://"); strings.Contains(cmp.Or(rest, text), ":") {
		return "a value that is not shown because it may contain a key"
	}
	return strconv.Quote(text)
}

// isWithin is disk.IsWithin, but false if the file system does not respond.
func isWithin(name, dir string) bool {
	result := make(chan bool, 1)
	go func() { result <- disk.IsWithin(name, dir) }()
	select {
	case within := <-result:
		return within
	case <-time.After(resolveTimeout):
		return false
	}
}

func newS3(u *url.URL, settings *config.Settings, options Options) (b backend, description string, err error) {
	o := s3.Options{
		Bucket: u.Host, Region: settings.String(regionConfig),
		UseRole:   settings.String("remote.log.storage.s3.credentials") == "role",
		DualStack: settings.String(endpointConfig) == "",
	}
	if prefix := strings.Trim(u.Path, "/"); prefix != "" {
		if !fs.ValidPath(prefix) || prefix == "." {
			return nil, "", fmt.Errorf("%s: the prefix %q has an empty, . or .. element", urlConfig, prefix)
		}
		o.Prefix = prefix + "/"
	}
	if o.Region == "" {
		return nil, "", fmt.Errorf("%s is empty; name the bucket's region, or remove the config", regionConfig)
	}
	text := strings.TrimSuffix(cmp.Or(settings.String(endpointConfig), amazonEndpoint), "/")
	o.Endpoint, err = url.Parse(text)
	if err != nil || o.Endpoint.Scheme != "http" && o.Endpoint.Scheme != "https" || o.Endpoint.Hostname() == "" || o.Endpoint.Path != "" {
		return nil, "", fmt.Errorf("%s: want https://HOST[:PORT] or http://HOST[:PORT], without a path", endpointConfig)
	}
	if o.Keys, err = readKeys(settings, o.UseRole, options.Getenv); err != nil {
		return nil, "", err
	}
	client, err := s3.New(o)
	if err != nil {
		return nil, "", fmt.Errorf("%s=%s at %s: %w", urlConfig, u, o.Endpoint, err)
	}
	return client, fmt.Sprintf("%s at %s", u, o.Endpoint), nil
}

// readKeys returns the configured keys, or else those in the environment. It never mixes the two.
func readKeys(settings *config.Settings, useRole bool, getenv func(string) string) (s3.Keys, error) {
	id, secret := settings.S3Keys()
	switch {
	case useRole && id+secret != "":
		return s3.Keys{}, errors.New("remote.log.storage.s3.credentials=role cannot be combined with " + keyConfigs)
	case useRole || id != "" && secret != "":
		return s3.Keys{ID: id, Secret: secret}, nil
	case id+secret != "":
		return s3.Keys{}, errors.New("only one of " + keyConfigs + " is set; set both")
	}
	keys := s3.Keys{ID: getenv("AWS_ACCESS_KEY_ID"), Secret: getenv("AWS_SECRET_ACCESS_KEY"), SessionToken: getenv("AWS_SESSION_TOKEN")}
	if keys.ID == "" || keys.Secret == "" {
		return s3.Keys{}, errors.New("the S3 store has no keys: set " + keyConfigs +
			", or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or remote.log.storage.s3.credentials=role")
	}
	return keys, nil
}
