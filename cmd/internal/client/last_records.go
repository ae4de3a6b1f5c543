package client

import "errors"

// maxWindowOffsets bounds the memory of FindLast.
const maxWindowOffsets = 1 << 20

// ErrCannotCount means that a position of -N was denied. Offsets alone do not tell records from
// transaction markers and gaps.
var ErrCannotCount = errors.New("TOPIC_AUTHORIZATION_FAILED: counting records needs the Read permission on the topic")

// FindLast returns the offset of the nth record before the end of a range, or the start of the
// range if it has fewer records. Transaction markers, aborted records and compaction leave gaps, so
// it reads growing windows from the end backward. list returns the offsets of a window's records.
func FindLast(n int64, in OffsetRange, list func(OffsetRange) ([]int64, error)) (int64, error) {
	for width := min(n, maxWindowOffsets); in.End-in.Start > n; width = min(4*width, maxWindowOffsets) {
		window := OffsetRange{max(in.Start, in.End-width), in.End}
		offsets, err := list(window)
		if err != nil {
			return 0, err
		}
		if n -= int64(len(offsets)); n <= 0 {
			return offsets[-n], nil
		}
		in.End = window.Start
	}
	return in.Start, nil
}
