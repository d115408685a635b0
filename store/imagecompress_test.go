package store

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

// v0.1.0 and v0.2.0 cannot decompress a snapshot, and they may run until protocol 8 is activated.
func TestSnapshotIsCompressedFromProtocol8On(t *testing.T) {
	for protocol, wantPrefix := range map[uint32]string{7: imageMagic, 8: compressedMagic} {
		log := newTestLogWithProtocol(protocol)
		log.publish(log.acquirer, "", 1, 2, 3)
		source := openStore(t, t.TempDir(), Options{})
		mustApply(t, source, log.entries)
		if sent := sentImageOf(t, source); !bytes.HasPrefix(sent, []byte(wantPrefix)) {
			t.Errorf("protocol %d: the snapshot starts with %q, want %q", protocol, sent[:len(wantPrefix)], wantPrefix)
		}
		mustClose(t, source)
	}
}

func TestDamagedCompressedSnapshotIsRefused(t *testing.T) {
	source, _ := openWithAllKindsOfBodies(t)
	sent := sentImageOf(t, source)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	for offset := 0; offset < len(sent); offset += 1 + offset/2 {
		flipped := bytes.Clone(sent)
		flipped[offset] ^= 1
		for name, damaged := range map[string][]byte{"flipped": flipped, "truncated": sent[:offset], "extended": append(bytes.Clone(sent), sent[:offset+1]...)} {
			isOnlyPadded := name == "extended" && offset+1 == len(compressedMagic) // S2 allows its magic to repeat
			if err := install(s, damaged, source.Position()); !errors.Is(err, ErrDamagedImage) && !isOnlyPadded {
				t.Fatalf("%s at byte %d: got %v, want ErrDamagedImage", name, offset, err)
			}
		}
	}
}

// A small snapshot must not be able to fill the disk.
func TestDecompressionStopsWithoutDiskSpace(t *testing.T) {
	var compressed bytes.Buffer
	err := writeCompressed(&compressed, func(w io.Writer) error {
		_, err := w.Write(make([]byte, 8<<20))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	const freeBytes = 2 << 20
	reserved := uint64(0)
	n, err := io.Copy(io.Discard, decompressIfNeeded(&compressed, func(bytes uint64) error {
		if reserved += bytes; reserved > freeBytes {
			return errNoRoom
		}
		return nil
	}))
	if !errors.Is(err, errNoRoom) || n > freeBytes {
		t.Errorf("got %d bytes and %v, want at most %d and %v", n, err, freeBytes, errNoRoom)
	}
}
