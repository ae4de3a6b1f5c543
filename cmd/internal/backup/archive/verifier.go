package archive

import (
	"fmt"
	"slices"
)

// Verifier reads each chunk once, however many restore points share it.
type Verifier struct {
	scanner *scanner
	read    map[chunkKey]bool
	damage  map[chunkKey]error
}

type chunkKey struct {
	pack     string
	position uint32
}

func (c Chunk) key() chunkKey { return chunkKey{c.pack.Name, c.position} }

// NewVerifier returns a Verifier, which is fastest if it gets the restore points in order.
func (a *Archive) NewVerifier() *Verifier {
	return &Verifier{&scanner{archive: a, readsAllCopies: true}, map[chunkKey]bool{}, map[chunkKey]error{}}
}

// Verify describes the damage of a restore point. It returns an error if it cannot tell.
func (v *Verifier) Verify(e Entry) (problems []string, err error) {
	m, err := v.scanner.scan(e)
	if err == nil {
		for _, err := range m.damage {
			problems = append(problems, fmt.Sprintf("%v; its other copy is intact", err))
		}
		err = v.readChunks(m.Manifest.Logs)
	}
	if err == nil && len(v.damage) > 0 {
		m, err = v.scanner.archive.newScanner().scan(e) // with the chunks that earlier restore points share
	}
	var point *Point
	if err == nil {
		point, err = m.point(e)
	}
	if IsDamage(err) {
		return []string{err.Error()}, nil
	}
	if err != nil {
		return nil, err
	}
	for name, topic := range point.Image.Topics.All {
		for index, p := range topic.Partitions.All {
			for _, c := range point.Log(p).Chunks {
				if err := v.damage[c.key()]; err != nil {
					problems = append(problems, fmt.Sprintf("%s-%d, offsets %d to %d: %v", name, index, c.Base, c.End-1, err))
				}
			}
		}
	}
	return problems, nil
}

func (v *Verifier) readChunks(logs []Log) error {
	a, unread, total := v.scanner.archive, make([]*Log, len(logs)), int64(0)
	for i := range logs {
		l := &logs[i]
		l.Chunks = slices.DeleteFunc(l.Chunks, func(c Chunk) bool { return v.read[c.key()] })
		unread[i], total = l, total+l.Bytes()
	}
	a.Progress.Expect(total)
	for reader := a.NewReader(unread); ; {
		pieces, err := reader.Next()
		if len(pieces) == 0 {
			return err
		}
		for _, p := range pieces {
			v.read[p.key()] = true
			if p.Damage != nil {
				v.damage[p.key()] = p.Damage
			}
			a.Progress.Add(p.Bytes, p.Bytes)
		}
	}
}
