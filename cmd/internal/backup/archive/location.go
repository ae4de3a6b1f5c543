package archive

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/disk"
	"barnabas/net/objectstore"
)

// Location holds the flags that select an archive.
type Location struct {
	Path string // a directory, file:///DIRECTORY or s3://BUCKET/PREFIX

	endpoint, region string
	usesRole         bool
}

// RegisterS3 declares the flags other than the one for Path.
func (l *Location) RegisterS3(flags *pflag.FlagSet) {
	flags.StringVar(&l.endpoint, "s3-endpoint", "", "the `URL` of the backup's S3 server (default: Amazon S3)")
	flags.StringVar(&l.region, "s3-region", "us-east-1", "the `region` of the backup's bucket")
	flags.BoolVar(&l.usesRole, "s3-role", false, "use the IAM role instead of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
}

// IsInDirectory reports whether a local directory holds an archive.
func IsInDirectory(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, formatName))
	return dir != "" && err == nil
}

// Open returns the archive without accessing it, so an error is a usage error.
func (l *Location) Open(getenv func(string) string) (*Archive, error) {
	dir := l.Path
	switch u, err := url.Parse(l.Path); {
	case strings.HasPrefix(l.Path, "s3://"):
		return l.openS3(getenv)
	case strings.HasPrefix(l.Path, "file:///") && err == nil:
		dir = u.Path
		if filepath.VolumeName(dir[1:]) != "" { // file:///C:/backups
			dir = dir[1:]
		}
	case l.Path == "" || strings.Contains(l.Path, "://") || strings.HasPrefix(l.Path, "s3:"):
		return nil, cli.Usagef("the location of the backup must be a directory or s3://BUCKET/PREFIX")
	}
	if l.endpoint != "" || l.usesRole {
		return nil, cli.Usagef("--s3-endpoint and --s3-role need a location of the form s3://BUCKET/PREFIX")
	}
	// The store creates the subdirectory with mode 0700, whatever the mode of the user's directory.
	root, err := filepath.Abs(filepath.Join(dir, formatName))
	if err != nil {
		return nil, err
	}
	store := directory{disk.NewStore(disk.StoreOptions{Root: root, MayCreate: true}), root}
	// The unresolved path still identifies the location once a link points elsewhere or nowhere.
	addresses := slices.Compact([]string{root, resolveLinks(root)})
	return &Archive{Name: l.Path, Addresses: addresses, Store: store, Timeout: DefaultTimeout}, nil
}

// resolveLinks resolves the symbolic links in the part of an absolute path that exists.
func resolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolveLinks(parent), filepath.Base(path))
	}
	return path
}

func (l *Location) openS3(getenv func(string) string) (*Archive, error) {
	if strings.ContainsAny(l.Path+l.endpoint, "@?#") {
		return nil, cli.Usagef("an S3 URL must not contain credentials or a query (@, ? or #)")
	}
	pairs := []config.Pair{
		{Name: "remote.log.storage.url", Value: strings.TrimSuffix(l.Path, "/") + "/" + formatName},
		{Name: "remote.log.storage.s3.endpoint", Value: l.endpoint},
		{Name: "remote.log.storage.s3.region", Value: l.region},
		{Name: "remote.log.storage.cache.bytes", Value: "0"},
	}
	switch {
	case strings.Trim(l.Path, "/") == "s3:":
		return nil, cli.Usagef("the location of the backup has no bucket: want s3://BUCKET/PREFIX")
	case l.usesRole:
		pairs = append(pairs, config.Pair{Name: "remote.log.storage.s3.credentials", Value: "role"})
	case getenv("AWS_ACCESS_KEY_ID") == "" || getenv("AWS_SECRET_ACCESS_KEY") == "":
		return nil, cli.Usagef("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add --s3-role")
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		return nil, withFlagNames(err)
	}
	store, err := objectstore.Open(settings, objectstore.Options{Getenv: getenv})
	if err != nil {
		return nil, withFlagNames(err)
	}
	return &Archive{Name: l.Path, Addresses: []string{store.String()}, Store: store, bucket: store, Timeout: DefaultTimeout}, nil
}

// withFlagNames replaces the broker configs that the errors of a store refer to.
func withFlagNames(err error) error { return flagNamesError{err} }

type flagNamesError struct{ cause error }

func (e flagNamesError) Unwrap() error { return e.cause }

func (e flagNamesError) Error() string {
	return strings.NewReplacer(
		"remote.log.storage.s3.endpoint", "--s3-endpoint", "remote.log.storage.s3.region", "--s3-region",
		"remote.log.storage.s3.access.key.id", "AWS_ACCESS_KEY_ID",
		"remote.log.storage.s3.secret.access.key", "AWS_SECRET_ACCESS_KEY",
		"remote.log.storage.url", "the backup's location",
	).Replace(e.cause.Error())
}

// directory adapts a disk.Store to Store.
type directory struct {
	*disk.Store
	root string
}

func (d directory) Put(name string, p []byte) error {
	defer dropFromPageCache(filepath.Join(d.root, name))
	return d.Store.Put(context.Background(), name, p)
}

func (d directory) Delete(name string) error { return d.Store.Delete(context.Background(), name) }

func (d directory) Get(name string, offset int64, p []byte, _ env.GetMode) (int, error) {
	return d.Store.Get(context.Background(), name, offset, p)
}

func (d directory) List(prefix, after string, limit int) (env.Listing, error) {
	return d.Store.List(context.Background(), prefix, after, limit)
}
