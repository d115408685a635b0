package store

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// maxUnpackedBytes is the maximum uncompressed size of a pack.
const maxUnpackedBytes = 256 << 10

var packCodec = sync.OnceValues(func() (*zstd.Encoder, *zstd.Decoder) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(maxUnpackedBytes))
	if err != nil {
		panic(err) // cannot happen, because the options are constant
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*maxUnpackedBytes))
	if err != nil {
		panic(err)
	}
	return encoder, decoder
})

// CompressPack returns the pack for a bundle of entries. It is safe for concurrent use.
func CompressPack(bundle []byte) []byte {
	encoder, _ := packCodec()
	return encoder.EncodeAll(bundle, nil)
}

// decompressPack reverses [CompressPack]. It is safe for concurrent use.
func decompressPack(pack []byte) ([]byte, error) {
	_, decoder := packCodec()
	return decoder.DecodeAll(pack, nil)
}
