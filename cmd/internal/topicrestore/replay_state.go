package topicrestore

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"slices"
	"strings"
)

// replayState is the progress of a copy, which all of its runs share.
type replayState struct {
	nonce       int64 // random, so that no other copy has the same producer IDs
	began       int64 // in Unix milliseconds
	round       int64 // the number of the last announced round
	records     int64 // of all announced rounds
	partitioner string
	ranges      []sourceRange // only those that were not empty
	bounds      []int64       // by partition of the target: no batch of the announced round is below this offset
}

// sourceRange is the progress in one partition of the source. The records from start to next are stored,
// and those from there to announced belong to the announced round.
type sourceRange struct {
	partition                   int32
	start, next, announced, end int64
}

func (s sourceRange) remaining() offsetRange { return offsetRange{s.next, s.end} }

// commonOffsets counts the offsets that are in the ranges of both copies.
func (s *replayState) commonOffsets(other *replayState) (sum int64) {
	byPartition := make(map[int32]sourceRange)
	for _, r := range other.ranges {
		byPartition[r.partition] = r
	}
	for _, r := range s.ranges {
		o := byPartition[r.partition]
		sum += max(min(r.end, o.end)-max(r.start, o.start), 0)
	}
	return sum
}

func (s *replayState) remainingOffsets() (sum int64) {
	for _, r := range s.ranges {
		sum += r.end - r.next
	}
	return sum
}

func (s *replayState) isComplete() bool { return s.remainingOffsets() == 0 }

// announceRound begins a round that ends at these offsets of the ranges.
func (s *replayState) announceRound(ends []int64, records int64) {
	s.round, s.records = s.round+1, s.records+records
	for i := range s.ranges {
		s.ranges[i].announced = ends[i]
	}
}

// completeRound records that the announced round is stored, and returns the number of its offsets.
func (s *replayState) completeRound() int64 {
	before := s.remainingOffsets()
	for i := range s.ranges {
		s.ranges[i].next = s.ranges[i].announced
	}
	return before - s.remainingOffsets()
}

// producer returns the producer ID and epoch of the announced round, which no other round has.
func (s *replayState) producer() (id int64, epoch int16) {
	return firstProducerID | int64(hashOf(s.nonce, s.round/math.MaxInt16)>>13), int16(s.round % math.MaxInt16)
}

// An encoded state is statePrefix, the partitioner, a blank, the numbers and stateSuffix. The numbers are
// varints with a CRC-32, in base64.
const (
	statePrefix = "barnabas-copy-1 "
	stateSuffix = "."
)

var errInvalidState = errors.New("its offsets are not the progress of a copy of this release")

func (s *replayState) encode() string {
	numbers := []int64{s.nonce, s.began, s.round, s.records, int64(len(s.ranges))}
	for _, r := range s.ranges {
		numbers = append(numbers, int64(r.partition), r.start, r.next, r.announced, r.end)
	}
	var data []byte
	for _, n := range append(numbers, s.bounds...) {
		data = binary.AppendUvarint(data, uint64(n))
	}
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
	return statePrefix + s.partitioner + " " + base64.RawStdEncoding.EncodeToString(data) + stateSuffix
}

// maxEncodedBytes returns the size that no later state of this copy exceeds.
func (s *replayState) maxEncodedBytes() int {
	last := *s
	last.round, last.records = math.MaxInt64, math.MaxInt64
	last.bounds, last.ranges = slices.Repeat([]int64{math.MaxInt64}, len(s.bounds)), slices.Clone(s.ranges)
	for i, r := range last.ranges {
		last.ranges[i].next, last.ranges[i].announced = r.end, r.end
	}
	return len(last.encode())
}

// decodeState ignores what follows the state in text.
func decodeState(text string) (*replayState, error) {
	text, hasPrefix := strings.CutPrefix(text, statePrefix)
	partitioner, text, _ := strings.Cut(text, " ")
	text, _, _ = strings.Cut(text, stateSuffix)
	data, err := base64.RawStdEncoding.DecodeString(text)
	end := len(data) - crc32.Size
	isIntact := hasPrefix && err == nil && end > 0 && binary.BigEndian.Uint32(data[end:]) == crc32.ChecksumIEEE(data[:end])
	if !isIntact || !slices.Contains(partitionerNames(), partitioner) {
		return nil, errInvalidState
	}
	var numbers []int64
	for data = data[:end]; len(data) > 0; {
		n, size := binary.Uvarint(data)
		if size <= 0 || n > math.MaxInt64 {
			return nil, errInvalidState
		}
		numbers, data = append(numbers, int64(n)), data[size:]
	}
	const headerNumbers, rangeNumbers = 5, 5
	if len(numbers) <= headerNumbers || numbers[4] > int64(len(numbers)-headerNumbers-1)/rangeNumbers {
		return nil, errInvalidState
	}
	s := &replayState{nonce: numbers[0], began: numbers[1], round: numbers[2], records: numbers[3], partitioner: partitioner}
	s.bounds = numbers[headerNumbers+rangeNumbers*numbers[4]:]
	for n := range slices.Chunk(numbers[headerNumbers:len(numbers)-len(s.bounds)], rangeNumbers) {
		s.ranges = append(s.ranges, sourceRange{int32(n[0]), n[1], n[2], n[3], n[4]})
	}
	return s, nil
}
