package disk

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"barnabas/core/env"
)

// cursorLifetime is how long the rest of a directory is kept for a listing's next page.
const cursorLifetime = 10 * time.Second

// listCursors holds the directory entries that follow a page, so that a listing reads and sorts each
// directory once, however many pages it has. Later pages can therefore miss objects that were put
// after the listing began.
type listCursors struct {
	mutex sync.Mutex
	byKey map[cursorKey]*listCursor
}

// cursorKey is a directory and the last name of a page.
type cursorKey struct{ dir, after string }

type listCursor struct {
	entries []fs.DirEntry // sorted by sortKey
	readAt  time.Time
	expiry  *time.Timer
}

// take removes and returns the cursor, or returns nil.
func (l *listCursors) take(key cursorKey) *listCursor {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	c := l.byKey[key]
	if c != nil {
		c.expiry.Stop()
		delete(l.byKey, key)
	}
	return c
}

// keep stores a cursor, unless a listing that began later has left one.
func (l *listCursors) keep(key cursorKey, entries []fs.DirEntry, readAt time.Time) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if other := l.byKey[key]; other != nil {
		if other.readAt.After(readAt) {
			return
		}
		other.expiry.Stop()
	} else if l.byKey == nil {
		l.byKey = make(map[cursorKey]*listCursor)
	}
	l.byKey[key] = &listCursor{entries, readAt, time.AfterFunc(cursorLifetime, func() { l.take(key) })}
}

// List returns up to limit objects under the prefix whose names sort after the name after. The
// prefix is "" or ends with a slash.
func (s *Store) List(ctx context.Context, prefix, after string, limit int) (env.Listing, error) {
	return callStore(ctx, s, func(context.Context) (env.Listing, error) { return s.list(prefix, after, limit) })
}

func (s *Store) list(prefix, after string, limit int) (env.Listing, error) {
	if err := checkObjectName(prefix + "name"); err != nil {
		return env.Listing{}, fmt.Errorf("invalid prefix %q", prefix)
	}
	root, err := s.openRoot(false)
	if err == errStoreEmpty {
		return env.Listing{}, nil
	} else if err != nil {
		return env.Listing{}, err
	}
	defer root.Close()
	var page env.Listing
	if err := s.walk(prefix, after, limit, &page); err != nil {
		return env.Listing{}, err
	}
	// A broker evicts local records once it has listed their object. The process that renamed the
	// object may not have synced its directory yet, or may have been killed before it did.
	names := make([]string, len(page.Objects))
	for i, o := range page.Objects {
		names[i] = o.Name
	}
	return page, s.syncParents(root, names...)
}

// sortKey returns the part of object names that the entry stands for.
func sortKey(e fs.DirEntry) string {
	if e.IsDir() {
		return e.Name() + "/"
	}
	return e.Name()
}

// readAfter returns the sorted entries of a directory that may hold names after the given one.
func (s *Store) readAfter(dir, after string) (*listCursor, error) {
	if c := s.cursors.take(cursorKey{dir, after}); c != nil {
		return c, nil
	}
	readAt := time.Now()
	entries, err := s.readDir(filepath.Join(s.options.Root, dir))
	if isMissing(err) {
		return &listCursor{}, nil
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		name := dir + sortKey(e)
		return strings.HasPrefix(e.Name(), ".") || name == "lost+found/" || !e.IsDir() && !e.Type().IsRegular() ||
			name <= after && !(e.IsDir() && strings.HasPrefix(after, name))
	})
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(sortKey(a), sortKey(b)) })
	return &listCursor{entries: entries, readAt: readAt}, err
}

// walk appends the objects below a directory to the page, in the byte order of their names.
func (s *Store) walk(dir, after string, limit int, page *env.Listing) error {
	c, err := s.readAfter(dir, after)
	if err != nil {
		return err
	}
	for i, e := range c.entries {
		switch name := dir + sortKey(e); {
		case e.IsDir():
			if err := s.walk(name, after, limit, page); err != nil {
				return err
			}
		case len(page.Objects) == limit:
			page.More = true
		default:
			if info, err := e.Info(); err == nil {
				page.Objects = append(page.Objects, env.ListedObject{Name: name, Bytes: info.Size()})
			} else if !isMissing(err) {
				return err
			}
		}
		if page.More {
			if n := len(page.Objects); n > 0 {
				s.cursors.keep(cursorKey{dir, page.Objects[n-1].Name}, c.entries[i:], c.readAt)
			}
			break
		}
	}
	return nil
}
