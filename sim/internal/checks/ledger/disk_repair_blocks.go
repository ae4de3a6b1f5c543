package ledger

import "encoding/binary"

// fileUnderRepair returns the segment file that a repair is patching, with the blocks restored that
// the repair has saved because a power loss may tear them (rule J22). It returns nil if there is none.
func fileUnderRepair(image Image) []byte {
	p, _ := image.Read("repair-blocks")
	if len(p) <= 4 || binary.BigEndian.Uint32(p) != checksum(p[4:]) {
		return nil
	}
	nameBytes, n := binary.Uvarint(p[4:])
	s := &fieldReader{rest: p[4+n:]}
	content, _ := image.Read(string(s.take(int(nameBytes))))
	file := make([]byte, max(int(s.uint(8)), len(content)))
	for copy(file, content); len(s.rest) > 0; {
		position := min(int(s.uint(8)), len(file))
		copy(file[position:], s.take(blockBytes))
	}
	return file
}
