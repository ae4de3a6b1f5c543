package producers

import (
	"encoding/binary"
	"slices"
	"sort"
)

// table maps producer IDs to short byte strings. A broker holds millions of such entries, so they
// are packed into pages, without a pointer or an allocation per entry. The zero value is empty.
//
// An entry is the ID (int64), the length of the value (uint8) and the value.
type table struct {
	pages      []page // ascending
	emptyPages int
	entries    int
	bytes      int
}

// page holds the entries from its first ID up to that of the next page, in ascending order. The
// first page also holds all lower IDs.
type page struct {
	first  int64
	data   []byte
	shared bool // a checkpoint may refer to data, so it is copied before it is changed
}

const (
	entryHeaderBytes = 9
	maxPageBytes     = 1024 // a larger page is split
)

// nextEntry splits the first entry off the entries in p.
func nextEntry(p []byte) (id int64, value, rest []byte) {
	end := entryHeaderBytes + int(p[entryHeaderBytes-1])
	return int64(binary.BigEndian.Uint64(p)), p[entryHeaderBytes:end], p[end:]
}

func appendEntry(p []byte, id int64, value []byte) []byte {
	return append(append(binary.BigEndian.AppendUint64(p, uint64(id)), byte(len(value))), value...)
}

// find returns the index of the page for the ID, and the byte range of its entry in that page. If
// there is no entry, the range is empty and is where the entry belongs. Requires: there is a page.
func (t *table) find(id int64) (index, from, to int) {
	index = sort.Search(len(t.pages)-1, func(i int) bool { return t.pages[i+1].first > id })
	data := t.pages[index].data
	for from < len(data) {
		found, _, rest := nextEntry(data[from:])
		if found == id {
			return index, from, len(data) - len(rest)
		}
		if found > id {
			break
		}
		from = len(data) - len(rest)
	}
	return index, from, from
}

// get returns the value of the ID. It is valid until the table changes.
func (t *table) get(id int64) (value []byte, ok bool) {
	if t.entries == 0 {
		return nil, false
	}
	i, from, to := t.find(id)
	if from == to {
		return nil, false
	}
	return t.pages[i].data[from+entryHeaderBytes : to], true
}

// set stores a copy of the value.
func (t *table) set(id int64, value []byte) {
	if len(t.pages) == 0 {
		t.pages, t.emptyPages = []page{{}}, 1
	}
	i, from, to := t.find(id)
	p := &t.pages[i]
	if len(p.data) == 0 {
		t.emptyPages--
	}
	if from == to {
		t.entries++
	}
	t.bytes += entryHeaderBytes + len(value) - (to - from)
	p.resize(from, to, entryHeaderBytes+len(value))
	appendEntry(p.data[:from], id, value)
	if len(p.data) > maxPageBytes {
		t.pages = slices.Insert(t.pages, i+1, p.split())
	}
}

// remove deletes the entry of the ID, if there is one.
func (t *table) remove(id int64) {
	if t.entries == 0 {
		return
	}
	i, from, to := t.find(id)
	if from == to {
		return
	}
	t.entries, t.bytes = t.entries-1, t.bytes-(to-from)
	p := &t.pages[i]
	if p.resize(from, to, 0); len(p.data) > 0 {
		return
	}
	// Empty pages are dropped in bulk, so that removing many entries takes linear time.
	if t.emptyPages++; 2*t.emptyPages > len(t.pages) {
		t.pages = append([]page(nil), slices.DeleteFunc(t.pages, func(p page) bool { return len(p.data) == 0 })...)
		t.emptyPages = 0
	}
}

// resize gives a byte range of the page a new size, and leaves its contents undefined. The page
// keeps little unused capacity.
func (p *page) resize(from, to, size int) {
	old, length := p.data, len(p.data)-(to-from)+size
	if p.shared || length > cap(old) || length < cap(old)/2 {
		p.data, p.shared = append(slices.Grow([]byte(nil), length+length/8), old[:from]...), false
	}
	p.data = p.data[:length]
	copy(p.data[from+size:], old[to:])
}

// split moves the upper half of the page's entries to a new page.
func (p *page) split() page {
	rest := p.data
	for len(rest) > len(p.data)/2 {
		_, _, rest = nextEntry(rest)
	}
	first, _, _ := nextEntry(rest)
	p.data = slices.Clone(p.data[:len(p.data)-len(rest)])
	return page{first: first, data: slices.Clone(rest)}
}

// cursor reads a table's entries in ascending order. The table must not change meanwhile.
type cursor struct {
	id    int64
	value []byte
	rest  []byte
	pages []page
}

// next moves to the next entry and reports whether there is one.
func (c *cursor) next() bool {
	for len(c.rest) == 0 {
		if len(c.pages) == 0 {
			return false
		}
		c.rest, c.pages = c.pages[0].data, c.pages[1:]
	}
	c.id, c.value, c.rest = nextEntry(c.rest)
	return true
}

// all yields the entries in ascending order.
func (t *table) all(yield func(id int64, value []byte) bool) {
	for c := (cursor{pages: t.pages}); c.next() && yield(c.id, c.value); {
	}
}
