package ledger

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
)

// Checkpoint records the size and root hash of a log at one point in time. Origin is the name of the
// log: a host and a path, with no spaces or plus signs.
type Checkpoint struct {
	Origin string
	Size   uint64
	Root   Hash
}

// Text returns the text to sign. It has three lines: the origin, the size in decimal, and the root
// in base64.
func (c Checkpoint) Text() string {
	return c.Origin + "\n" + strconv.FormatUint(c.Size, 10) + "\n" + base64.StdEncoding.EncodeToString(c.Root[:]) + "\n"
}

// ParseCheckpoint parses the text of a checkpoint. It rejects extra lines after the root, so that a
// signer never signs content that it has not checked. ParseCheckpoint does not verify signatures; use
// [OpenCheckpoint] for data from other machines.
func ParseCheckpoint(text string) (Checkpoint, error) {
	lines := strings.Split(text, "\n")
	if len(lines) != 4 || lines[3] != "" {
		return Checkpoint{}, errors.New("checkpoint must be three lines: origin, size and root")
	}
	c := Checkpoint{Origin: lines[0]}
	size, err := strconv.ParseUint(lines[1], 10, 64)
	if err != nil {
		return Checkpoint{}, fmt.Errorf("checkpoint size %q is not a decimal number", lines[1])
	}
	c.Size = size
	root, err := base64.StdEncoding.DecodeString(lines[2])
	if err != nil || len(root) != len(c.Root) {
		return Checkpoint{}, fmt.Errorf("checkpoint root %q is not a 32-byte hash in base64", lines[2])
	}
	c.Root = Hash(root)
	if err := c.check(); err != nil {
		return Checkpoint{}, err
	}
	if c.Text() != text {
		return Checkpoint{}, errors.New("checkpoint is not in canonical form: the size must have no sign or leading zeros, and the root must be padded base64")
	}
	return c, nil
}

func (c Checkpoint) check() error {
	if err := checkName("checkpoint origin", c.Origin); err != nil {
		return err
	}
	if c.Size > MaxSize {
		return fmt.Errorf("checkpoint size %d %w", c.Size, errTooLarge)
	}
	if c.Size == 0 && c.Root != EmptyRoot() {
		return errors.New("checkpoint has size 0, but its root is not the hash of an empty tree")
	}
	return nil
}

// SignCheckpoint returns the checkpoint as a signed note. The caller must first record the
// checkpoint on disk in an [Anchor], so that it never signs a conflicting history after a restart.
func SignCheckpoint(c Checkpoint, signers ...Signer) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	if len(signers) == 0 {
		return nil, errors.New("checkpoint has no signer; provide the log's key")
	}
	signed, err := note.Sign(&note.Note{Text: c.Text()}, signers...)
	if err != nil {
		return nil, fmt.Errorf("sign checkpoint at size %d: %w", c.Size, err)
	}
	return signed, nil
}

// Signature identifies a signing key by its name and the first 4 bytes of its hash.
type Signature struct {
	Name    string
	KeyHash uint32
	Time    time.Time // time of a cosignature, in whole seconds; zero for other signatures
}

// MaxCheckpointBytes is the size of the largest checkpoint that a reader should accept from a node.
// It leaves room for a thousand cosignatures, because older releases include a cosignature from every
// peer.
const MaxCheckpointBytes = 256 << 10

// maxSignatures is the maximum number of signatures that note.Open accepts.
const maxSignatures = 100

// dropUnknownSignatures shortens a checkpoint that has too many signatures for note.Open. It drops
// those whose names match no verifier. The others stay valid, because each covers only the text.
//
// If a line is malformed or too many signatures remain, note.Open still rejects the result.
func dropUnknownSignatures(signed []byte, verifiers []Verifier) []byte {
	sigStart := bytes.LastIndex(signed, []byte("\n\n")) + 2
	if sigStart < 2 || len(signed) > MaxCheckpointBytes || bytes.Count(signed[sigStart:], []byte("\n")) <= maxSignatures {
		return signed
	}
	kept := slices.Clone(signed[:sigStart])
	for line := range bytes.Lines(signed[sigStart:]) {
		rest, hasDash := bytes.CutPrefix(line, []byte("— "))
		name, _, hasName := bytes.Cut(rest, []byte(" "))
		if !hasDash || !hasName || slices.ContainsFunc(verifiers, func(v Verifier) bool { return v.Name() == string(name) }) {
			kept = append(kept, line...)
		}
	}
	return kept
}

// ErrOtherKeys means that a checkpoint is signed, but by none of the given keys.
var ErrOtherKeys = errors.New("none of the given keys has signed it")

// OpenCheckpoint verifies a signed note and returns its checkpoint, which must have the given origin.
// The note must be signed by at least one of the verifiers' keys, and all signatures by those keys
// must be valid. Signatures by other keys are ignored. The returned signatures are in note order, one
// per key, so a caller can count them toward a quorum. verifiers must not contain duplicates.
func OpenCheckpoint(signed []byte, origin string, verifiers ...Verifier) (Checkpoint, []Signature, error) {
	opened, err := note.Open(dropUnknownSignatures(signed, verifiers), note.VerifierList(verifiers...))
	if _, unverified := errors.AsType[*note.UnverifiedNoteError](err); unverified {
		err = ErrOtherKeys
	}
	if err != nil {
		return Checkpoint{}, nil, fmt.Errorf("open checkpoint of %s: %w", origin, err)
	}
	c, err := ParseCheckpoint(opened.Text)
	if err != nil {
		return Checkpoint{}, nil, err
	}
	if c.Origin != origin {
		return Checkpoint{}, nil, fmt.Errorf("checkpoint belongs to log %q, not %q; check the log's address and key", c.Origin, origin)
	}
	signatures := make([]Signature, len(opened.Sigs))
	for i, sig := range opened.Sigs {
		signatures[i] = Signature{Name: sig.Name, KeyHash: sig.Hash, Time: timeOf(sig)}
	}
	return c, signatures, nil
}
