package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"os"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// archive returns a backup of the ledger, and its checkpoint.
func (l *testLedger) archive() ([]byte, *ledger.Checkpoint) {
	l.t.Helper()
	var out bytes.Buffer
	info, err := l.store.WriteArchive(l.t.Context(), &out)
	l.must(err)
	return out.Bytes(), &ledger.Checkpoint{Origin: testOrigin, Size: info.Size, Root: ledger.Hash(info.Root)}
}

// withChecksum completes an archive as a forger would.
func withChecksum(content []byte) []byte {
	sum := sha256.Sum256(content)
	return append(content, sum[:]...)
}

func TestBackupIsVerifiedOffline(t *testing.T) {
	honest := newTestLedger(t)
	older, olderCheckpoint := honest.archive()
	honest.reportMany(2, 1)
	backup, checkpoint := honest.archive()

	fork := newTestLedger(t) // the same network, with genuine signatures on other entries
	fork.tokenCounter = 100
	fork.reportMany(3, 1)
	forked, _ := fork.archive()

	leaf, err := honest.store.Leaf(3)
	honest.must(err)
	changed := bytes.Clone(backup[:len(backup)-sha256.Size])
	changed[bytes.LastIndex(changed, leaf)+len(leaf)/2] ^= 1

	for _, tc := range []struct {
		name    string
		archive []byte
		trusted *ledger.Checkpoint
		network risk.Hash
		want    string // empty if the backup is valid
	}{
		{"matching checkpoint", backup, checkpoint, honest.id, ""},
		{"older checkpoint", backup, olderCheckpoint, honest.id, ""},
		{"no checkpoint", backup, nil, honest.id, ""},
		{"changed entry with a new checksum", withChecksum(changed), nil, honest.id, "the file was changed"},
		{"truncated file", backup[:len(backup)/2], nil, honest.id, "the file was changed"},
		{"another network", backup, nil, risk.Hash{1}, "belongs to network"},
		{"shorter than the checkpoint", older, checkpoint, honest.id, "has 3 ledger entries, but the checkpoint has 5"},
		{"another history", forked, checkpoint, honest.id, "first 5 ledger entries contradict the checkpoint"},
		{"ledger without its beginning", withoutChunks(backup), nil, honest.id, "lacks the ledger's first 4 entries"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			report, err := VerifyArchive(t.Context(), bytes.NewReader(tc.archive), tc.trusted, Options{Network: tc.network, Dir: dir})
			if tc.want == "" && (err != nil || report.Entries != 5 || report.Root != checkpoint.Root) {
				t.Errorf("got %+v, %v; want 5 verified entries", report, err)
			}
			if tc.want != "" && (err == nil || !strings.Contains(err.Error(), tc.want)) {
				t.Errorf("got error %v, want %q", err, tc.want)
			}
			if left, _ := os.ReadDir(dir); len(left) > 0 {
				t.Errorf("%s was left behind", left[0].Name())
			}
		})
	}
}

// withoutChunks keeps only the image of an archive, which contains just the last leaf.
func withoutChunks(archive []byte) []byte {
	start := bytes.IndexByte(archive, '\n') + 1
	end := start + 8 + int(binary.BigEndian.Uint64(archive[start:]))
	return withChecksum(append(bytes.Clone(archive[:end]), 0, 0, 0, 0, 0))
}
