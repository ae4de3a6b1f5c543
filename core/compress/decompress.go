package compress

import "io"

// maxDecompressedBytes bounds what Opened returns.
const maxDecompressedBytes = 64 << 20

// Decompress returns records uncompressed: those given, if they are.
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
