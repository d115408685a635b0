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

// Checkpoint is the size and the root of a log at some time. Origin is the name of the log: a host
// and a path, without spaces and plus signs.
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

// ParseCheckpoint parses the text of a checkpoint. It refuses extension lines, because nobody
// should sign what is not verified. The text alone proves nothing. Use [OpenCheckpoint] for data
// from other machines.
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
		return Checkpoint{}, fmt.Errorf("checkpoint root %q is not the base64 of 32 bytes", lines[2])
	}
	c.Root = Hash(root)
	if err := c.check(); err != nil {
		return Checkpoint{}, err
	}
	if c.Text() != text {
		return Checkpoint{}, errors.New("checkpoint is not in canonical form, which has no leading zeros, no sign, and padded base64")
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
		return errors.New("checkpoint of an empty tree does not have the root of an empty tree")
	}
	return nil
}

// SignCheckpoint returns a signed note of the checkpoint. The signer must never sign another
// history, so it must save the [Anchor] first.
func SignCheckpoint(c Checkpoint, signers ...Signer) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	if len(signers) == 0 {
		return nil, errors.New("checkpoint has no signer; give the log's key")
	}
	signed, err := note.Sign(&note.Note{Text: c.Text()}, signers...)
	if err != nil {
		return nil, fmt.Errorf("sign checkpoint at size %d: %w", c.Size, err)
	}
	return signed, nil
}

// Signature names a key that has signed: its name and the first 4 bytes of its hash.
type Signature struct {
	Name    string
	KeyHash uint32
	Time    time.Time // time of a cosignature, in whole seconds; zero for other signatures
}

// MaxCheckpointBytes is the largest checkpoint that a reader should accept from a node: it has room
// for a thousand cosignatures. Nodes with an older version add one for every other node.
const MaxCheckpointBytes = 256 << 10

// maxSignatures is the number of signatures up to which the library opens a note.
const maxSignatures = 100

// keepSignaturesOf removes signatures of other names from a checkpoint that has more signatures
// than the library accepts. This hides nothing, because each signature covers only the text and no
// other signature. Lines that are no signatures stay, so that the library refuses the note. It also
// refuses a note with too many signatures of the given names.
func keepSignaturesOf(signed []byte, verifiers []Verifier) []byte {
	lines := bytes.LastIndex(signed, []byte("\n\n")) + 2
	if lines < 2 || len(signed) > MaxCheckpointBytes || bytes.Count(signed[lines:], []byte("\n")) <= maxSignatures {
		return signed
	}
	kept := slices.Clone(signed[:lines])
	for line := range bytes.Lines(signed[lines:]) {
		rest, marked := bytes.CutPrefix(line, []byte("— "))
		name, _, named := bytes.Cut(rest, []byte(" "))
		if !marked || !named || slices.ContainsFunc(verifiers, func(v Verifier) bool { return v.Name() == string(name) }) {
			kept = append(kept, line...)
		}
	}
	return kept
}

// ErrOtherKeys means that a checkpoint is signed, but by none of the given keys.
var ErrOtherKeys = errors.New("none of the given keys has signed it")

// OpenCheckpoint verifies a signed note, and returns the checkpoint of the log with this origin. At
// least one of the verifiers must have signed, and none of their signatures may be wrong.
// OpenCheckpoint returns those that have signed, each once, in the order of the note, so a caller
// can count them for a quorum. It ignores the signatures of other keys. Each verifier may be given
// only once.
func OpenCheckpoint(signed []byte, origin string, verifiers ...Verifier) (Checkpoint, []Signature, error) {
	opened, err := note.Open(keepSignaturesOf(signed, verifiers), note.VerifierList(verifiers...))
	if _, other := errors.AsType[*note.UnverifiedNoteError](err); other {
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
		return Checkpoint{}, nil, fmt.Errorf("checkpoint is of log %q, not of %q; check the log's address and key", c.Origin, origin)
	}
	by := make([]Signature, len(opened.Sigs))
	for i, sig := range opened.Sigs {
		by[i] = Signature{Name: sig.Name, KeyHash: sig.Hash, Time: timeOf(sig)}
	}
	return c, by, nil
}
