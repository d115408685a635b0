// Package packcodec compresses the packs in which the store keeps older ledger entries. All stores
// of a process share one encoder and one decoder, which are created on first use.
package packcodec

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// MaxBytes is the maximum uncompressed size of a pack.
const MaxBytes = 256 << 10

var codec = sync.OnceValues(func() (*zstd.Encoder, *zstd.Decoder) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(MaxBytes))
	if err != nil {
		panic(err) // cannot happen, because the options are constant
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*MaxBytes))
	if err != nil {
		panic(err)
	}
	return encoder, decoder
})

// Compress returns the pack for a bundle of entries. It is safe for concurrent use.
func Compress(bundle []byte) []byte {
	encoder, _ := codec()
	return encoder.EncodeAll(bundle, nil)
}

// Decompress reverses [Compress]. It is safe for concurrent use.
func Decompress(pack []byte) ([]byte, error) {
	_, decoder := codec()
	return decoder.DecodeAll(pack, nil)
}
