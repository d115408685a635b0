package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/risk"
)

// A checkpoint is a signed statement of the size and root hash of a node's ledger. Each node is run
// by an institution, such as a bank. Nodes of other institutions confirm the checkpoint by
// cosigning it.
//
// If all voters are lost, the network should be recovered from the survivor with the most data. A
// survivor proves its ledger size with a cosigned checkpoint, but by then there may be no node left
// to sign one. So each node saves its latest cosigned checkpoint to disk.

// cosignedInterval is the minimum interval between writes of the file.
const cosignedInterval = 10 * time.Second

// cosignedFile tracks the last saved checkpoint. The file contains the same text that the node
// serves. Only checkpoints.run uses this type.
type cosignedFile struct {
	saved   ledger.Checkpoint
	savedAt time.Time
}

func (c *checkpoints) cosignedPath() string { return filepath.Join(c.cfg.Data, "cosigned") }

// saveCosigned saves a checkpoint if a node of another institution has cosigned it.
func (c *checkpoints) saveCosigned(head *signedHead) error {
	f := &c.cosigned
	if head == nil || head.checkpoint == f.saved || c.now().Sub(f.savedAt) < cosignedInterval {
		return nil
	}
	for _, line := range head.cosignatures {
		if line.institution != c.creds.Identity.Institution {
			f.saved, f.savedAt = head.checkpoint, c.now()
			return env.WriteFile(c.cosignedPath(), head.text())
		}
	}
	return nil
}

// loadSavedSignatures returns the signature lines of other institutions from the saved file,
// provided that the file contains the given checkpoint. It verifies each signature against the
// signer's registered key.
func (c *checkpoints) loadSavedSignatures(checkpoint ledger.Checkpoint) (map[risk.ID]cosignerLine, error) {
	lines := map[risk.ID]cosignerLine{}
	text, err := os.ReadFile(c.cosignedPath())
	if errors.Is(err, os.ErrNotExist) {
		return lines, nil
	}
	if err != nil {
		return lines, err
	}
	nodes, err := c.store.Nodes()
	if err != nil {
		return lines, err
	}
	for _, record := range nodes {
		name := peerledger.CosignerName(checkpoint.Origin, record.Node)
		verifier, err := ledger.NewCosignatureVerifier(name, record.LogKey.Bytes[:])
		if err != nil || record.Institution == c.creds.Identity.Institution {
			continue // invalid key, or our own institution
		}
		saved, signatures, err := ledger.OpenCheckpoint(text, checkpoint.Origin, verifier)
		if err != nil || saved != checkpoint {
			continue
		}
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "— "+name+" ") {
				lines[record.Node] = cosignerLine{line, record.Institution, signatures[0].Time}
			}
		}
	}
	return lines, nil
}
