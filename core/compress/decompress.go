package compress

import "io"

// maxDecompressedBytes limits the result of Decompress.
const maxDecompressedBytes = 64 << 20

// Decompress returns the uncompressed records, which are the input itself for codec 0.
func Decompress(codec int, records []byte) ([]byte, error) {
	if codec == 0 {
		return records, nil
	}
	var decoder Decoder
	defer decoder.Close()
	stream, err := decoder.Open(codec, records, maxDecompressedBytes)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(stream)
}
