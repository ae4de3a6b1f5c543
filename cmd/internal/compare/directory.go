package compare

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"barnabas/net/textfile"
	"barnabas/sim/campaign"
)

const (
	manifestFile   = "study.json"
	manifestFormat = "barnabas-compare 1"
)

type manifest struct {
	Format string         `json:"format"`
	Build  campaign.Build `json:"build"`
	Study  *Study         `json:"study"`
}

func (m *manifest) id() string {
	encoded, _ := json.Marshal(m) // it has only plain fields
	return fmt.Sprintf("%.8x", sha256.Sum256(encoded))
}

// seedResult is the content of a seed's file.
type seedResult struct {
	Study string   `json:"study"` // the ID of the manifest
	Seed  uint64   `json:"seed"`
	Arms  []Sample `json:"arms"`
}

// Directory keeps the results of a study, in a file for each seed. Files are replaced atomically, and
// any process would write the same content. So shards need no locks, and copying merges directories.
type Directory struct {
	Path string
	manifest
}

// ErrConflict means that a directory belongs to something else.
var ErrConflict = errors.New("specify a new or empty directory")

// Open returns the directory of a new or earlier study. It writes nothing, so a study that fails in its
// first seed can be corrected.
func Open(path string, build campaign.Build, study *Study) (*Directory, error) {
	d := &Directory{path, manifest{manifestFormat, build, study}}
	// The listing comes first, because another shard writes the manifest before any other file.
	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var found manifest
	switch err := d.read(manifestFile, &found); {
	case errors.Is(err, fs.ErrNotExist):
		for _, entry := range entries {
			if name := entry.Name(); name != "lost+found" && !strings.HasPrefix(name, ".") {
				return nil, fmt.Errorf("%s contains %q but no %s; %w", path, name, manifestFile, ErrConflict)
			}
		}
	case err != nil:
		return nil, err
	case found.Build != build:
		return nil, fmt.Errorf("%s belongs to another build (%v), in which seeds mean other runs; %w", path, found.Build, ErrConflict)
	case found.id() != d.id():
		return nil, fmt.Errorf("%s has another load or other arms, which its %s lists; %w", path, manifestFile, ErrConflict)
	}
	return d, nil
}

func seedFile(seed uint64) string { return filepath.Join("seeds", fmt.Sprint(seed, ".json")) }

// readSeed returns nil if the seed has not run yet.
func (d *Directory) readSeed(seed uint64) (*seedResult, error) {
	r := new(seedResult)
	switch err := d.read(seedFile(seed), r); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%w; delete it to run the seed again", err)
	case r.Study != d.id() || r.Seed != seed || len(r.Arms) != len(d.Study.Arms):
		return nil, fmt.Errorf("%s does not belong to this study; move it out of the directory", filepath.Join(d.Path, seedFile(seed)))
	}
	return r, nil
}

func (d *Directory) read(name string, value any) error {
	path := filepath.Join(d.Path, name)
	content, err := textfile.ReadBytes(path, textfile.MaxBytes)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(content, value); err != nil {
		return fmt.Errorf("%s is corrupt: %w", path, err)
	}
	return nil
}

func (d *Directory) writeJSON(name string, value any) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return d.write(name, string(content)+"\n")
}

func (d *Directory) write(name, content string) error {
	path := filepath.Join(d.Path, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".tmp-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(content)
	if err := errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
