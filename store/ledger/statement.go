package ledger

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// Besides checkpoints, a node signs two kinds of statements about commands. They are notes with
// the log's name, too. Their first line is the origin, followed by a word, so that
// they cannot be mistaken for a checkpoint or for each other.

// Promise is the promise of a leader that a command will be a leaf by a certain time. Times are in
// milliseconds since 1970.
type Promise struct {
	Origin  string
	Command Hash
	At      int64 // stamp of the command
	By      int64 // the command is a leaf at this time
	// NotAfter is the time until which the command is valid and its outcome is kept.
	NotAfter int64
}

// Text returns the text to sign: <origin>/promise, the command's id in hex, At, By and NotAfter.
func (p Promise) Text() string {
	return fmt.Sprintf("%s/promise\n%x\n%d\n%d\n%d\n", p.Origin, p.Command, p.At, p.By, p.NotAfter)
}

// Hash returns the SHA-256 of the promise's text, which identifies it.
func (p Promise) Hash() Hash { return sha256.Sum256([]byte(p.Text())) }

// Absence is the statement of a node that a command was not a leaf of its ledger at some time, when
// the ledger had this size and root. It refers to one promise. Otherwise somebody could later make
// up a promise for a command that the node has forgotten, and use the statement against it.
type Absence struct {
	Origin  string
	Command Hash
	Promise Hash  // see [Promise.Hash]
	Time    int64 // time of the node's clock, in milliseconds since 1970
	Size    uint64
	Root    Hash
}

// Text returns the text to sign: <origin>/absence, the command's id and the promise's hash in hex,
// the time, the size, and the root in base64.
func (a Absence) Text() string {
	return fmt.Sprintf("%s/absence\n%x\n%x\n%d\n%d\n%s\n", a.Origin, a.Command, a.Promise, a.Time, a.Size, base64.StdEncoding.EncodeToString(a.Root[:]))
}

// SignPromise returns a promise as a signed note.
func SignPromise(p Promise, signer Signer) ([]byte, error) {
	return signStatement(p.Origin, p.Text(), signer)
}

// SignAbsence returns an absence as a signed note.
func SignAbsence(a Absence, signer Signer) ([]byte, error) {
	return signStatement(a.Origin, a.Text(), signer)
}

func signStatement(origin, text string, signer Signer) ([]byte, error) {
	if err := checkName("origin", origin); err != nil {
		return nil, err
	}
	return note.Sign(&note.Note{Text: text}, signer)
}

// OpenPromise verifies a note and returns its promise.
func OpenPromise(signed []byte, verifier Verifier) (Promise, error) {
	lines, err := openStatement(signed, "promise", 5, verifier)
	if err != nil {
		return Promise{}, err
	}
	return parsePromise(verifier.Name(), lines)
}

// ReadPromise returns the promise of a note without verifying the signature.
func ReadPromise(signed []byte, origin string) (Promise, error) {
	text, _, ok := strings.Cut(string(signed), "\n\n")
	lines := strings.Split(text, "\n")
	if !ok || len(lines) != 5 || lines[0] != origin+"/promise" {
		return Promise{}, fmt.Errorf("this note is not a promise of %s", origin)
	}
	return parsePromise(origin, lines)
}

func parsePromise(origin string, lines []string) (Promise, error) {
	p := Promise{Origin: origin}
	err := errors.Join(hexInto(&p.Command, lines[1]), decimal(&p.At, lines[2]), decimal(&p.By, lines[3]), decimal(&p.NotAfter, lines[4]))
	if err == nil && p.Text() != strings.Join(lines, "\n")+"\n" {
		err = errSpelling
	}
	return p, err
}

// OpenAbsence verifies a note and returns its absence.
func OpenAbsence(signed []byte, verifier Verifier) (Absence, error) {
	var a Absence
	lines, err := openStatement(signed, "absence", 6, verifier)
	if err != nil {
		return a, err
	}
	a.Origin = verifier.Name()
	root, err := base64.StdEncoding.DecodeString(lines[5])
	if err == nil && len(root) != len(a.Root) {
		err = fmt.Errorf("root has %d bytes", len(root))
	}
	if err != nil {
		return a, err
	}
	a.Root = Hash(root)
	var size int64
	err = errors.Join(hexInto(&a.Command, lines[1]), hexInto(&a.Promise, lines[2]), decimal(&a.Time, lines[3]), decimal(&size, lines[4]))
	a.Size = uint64(size)
	if err == nil && a.Text() != strings.Join(lines, "\n")+"\n" {
		err = errSpelling
	}
	return a, err
}

var errSpelling = errors.New("statement is not in canonical form")

func openStatement(signed []byte, word string, count int, verifier Verifier) ([]string, error) {
	opened, err := note.Open(signed, note.VerifierList(verifier))
	if err != nil {
		return nil, fmt.Errorf("open %s of %s: %w", word, verifier.Name(), err)
	}
	lines := strings.Split(strings.TrimSuffix(opened.Text, "\n"), "\n")
	if len(lines) != count || lines[0] != verifier.Name()+"/"+word {
		return nil, fmt.Errorf("this note is no %s of %s", word, verifier.Name())
	}
	return lines, nil
}

func hexInto(into *Hash, text string) error {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(into) {
		return fmt.Errorf("%q is not a hash in hex", text)
	}
	*into = Hash(raw)
	return nil
}

func decimal(into *int64, text string) (err error) {
	if *into, err = strconv.ParseInt(text, 10, 64); err != nil || *into < 0 {
		return fmt.Errorf("%q is not a decimal number", text)
	}
	return nil
}
