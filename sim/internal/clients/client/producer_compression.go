package client

import (
	"bytes"
	"slices"

	"barnabas/core/compress"
	"barnabas/core/record"
)

// compress returns the batch compressed with the producer's codec, if it has one.
func (p *Producer) compress(plain []byte) []byte {
	codec, ok := compress.ByName(p.plan.Codec)
	if !ok {
		return plain
	}
	h, err := record.ParseHeader(plain)
	if err != nil {
		panic(err)
	}
	records := plain[record.HeaderBytes:]
	packed, err := p.client.encoder.Append(
		slices.Clone(plain[:record.HeaderBytes]), codec, 1, bytes.NewReader(records), int64(len(records)), 2*len(records)+1000)
	if err != nil {
		panic(err)
	}
	record.Repack(packed, &h, int(codec))
	return packed
}
