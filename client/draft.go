package client

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/textform"
)

// CommandDraft holds commands that several people must sign, each with their own key. The first
// signer writes it to a file, which is then passed around.
//
// The file contains the exact bytes that the network will receive. These bytes list all signers, so
// no signer can be added or removed later. The file deliberately has no description of the
// commands: each signer's program decodes and explains the bytes itself.
type CommandDraft struct {
	// Comment is an unsigned note to the other signers.
	Comment string
	// Trial is an unsigned summary of how the draft's rule set would have treated past payments. It
	// is nil unless the draft activates a rule set.
	Trial *DraftTrial

	signed   []*risk.Signed // pending signatures are all zeros
	commands []*risk.Command
}

// DraftTrial is the result of running a rule set against past payments.
type DraftTrial struct {
	Set  string `json:"set"`  // the rule set's SHA-256 hash, as 64 hex digits
	Text string `json:"text"` // the results, or the reason they are missing
	// Stopped is how many payments per million this rule set would stop although the active rule
	// set allows them. It is nil if unknown, as in a draft loaded from a file.
	Stopped *uint32 `json:"-"`
}

const (
	draftVersion = 1
	// maxDraftCommands is enough to register the codes of 3,000 institutions in one draft.
	maxDraftCommands = 64
	maxDraftBytes    = 8 << 20
	// maxDraftComment is the maximum length of a comment or a trial's text, in bytes.
	maxDraftComment = risk.MaxTextBytes
)

// draftFile is the JSON form of a draft. Later versions may change everything except the version
// field.
type draftFile struct {
	Version  int         `json:"risknet_draft"`
	Comment  string      `json:"comment,omitempty"`
	Trial    *DraftTrial `json:"trial,omitempty"`
	Commands [][]byte    `json:"commands"` // encoded by [risk.Signed.Encode]
}

// ParseCommandDraft parses a draft file, even if an editor has changed its text encoding. The error
// messages read as the rest of a sentence that starts with the file name.
func ParseCommandDraft(text []byte) (*CommandDraft, error) {
	if len(text) > maxDraftBytes {
		return nil, problem.Errorf("has %d bytes; a draft has at most %d", len(text), maxDraftBytes)
	}
	text = textform.AsUTF8(text)
	var header struct {
		Version int `json:"risknet_draft"`
	}
	if err := json.Unmarshal(text, &header); err != nil && bytes.Contains(text, []byte("risknet_draft")) {
		return nil, errChangedDraft
	} else if err != nil || header.Version == 0 {
		return nil, problem.Errorf("is not a draft of a command; %s",
			problem.Remedy("use a file that was written with --draft", "choose the file of a draft"))
	}
	if header.Version != draftVersion {
		return nil, problem.Errorf("has version %d of the draft format, but this program reads version %d; use the program that wrote it", header.Version, draftVersion)
	}
	var file draftFile
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&file); err != nil {
		return nil, errChangedDraft
	}
	// Require the file to round-trip exactly. Otherwise a signer could see content that this
	// program ignores, such as a duplicate field or trailing text.
	var compact, encodedAgain bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return nil, errChangedDraft
	}
	if err := json.NewEncoder(&encodedAgain).Encode(&file); err != nil || !bytes.Equal(bytes.TrimSpace(encodedAgain.Bytes()), compact.Bytes()) {
		return nil, errChangedDraft
	}
	if len(file.Commands) > maxDraftCommands {
		return nil, problem.Errorf("contains %d commands; a draft has at most %d", len(file.Commands), maxDraftCommands)
	}
	d := &CommandDraft{Comment: file.Comment, Trial: file.Trial}
	for _, data := range file.Commands {
		signed, err := risk.DecodeSigned(data)
		if err != nil {
			return nil, errChangedDraft
		}
		if err := d.add(signed); err != nil {
			return nil, err
		}
	}
	if err := d.validate(); err != nil {
		return nil, err
	}
	return d, nil
}

// errChangedDraft has no subject because callers prepend the file name.
var errChangedDraft = problem.Errorf("was changed after it was written; ask the person who wrote it for a new copy")

// add validates a command and appends it to the draft.
func (d *CommandDraft) add(signed *risk.Signed) error {
	command, err := risk.DecodeCommand(signed.Header)
	switch {
	case err != nil:
		return problem.Errorf("contains a command that this program cannot read (%w); use the version that wrote it", asFieldError(err))
	case len(signed.Signatures) != len(command.Signers) || len(signed.Bodies) != len(command.Items):
		return errChangedDraft
	}
	for i := range signed.Bodies { // the bodies shown to signers must be the signed ones
		if signed.Bodies[i].Erased() || signed.Bodies[i].Commit() != command.Items[i].Commitment {
			return errChangedDraft
		}
	}
	d.signed, d.commands = append(d.signed, signed), append(d.commands, command)
	return nil
}

// validate checks the comment and the trial. The commands are signed and sent together, so they
// must also have the same network, author and signers, and the same signatures must be pending.
func (d *CommandDraft) validate() error {
	if len(d.commands) == 0 || len(d.Comment) > maxDraftComment || !utf8.ValidString(d.Comment) ||
		d.Trial != nil && (len(d.Trial.Text) > maxDraftComment || len(d.Trial.Set) != 2*len(risk.Hash{})) {
		return errChangedDraft
	}
	first := d.commands[0]
	for i, c := range d.commands {
		if c.Network != first.Network || c.Author != first.Author || !slices.Equal(c.Signers, first.Signers) {
			return errChangedDraft
		}
		for k := range c.Signers {
			if d.hasSigned(i, k) != d.hasSigned(0, k) {
				return errChangedDraft
			}
		}
	}
	return nil
}

// Encode returns the text of the file.
func (d *CommandDraft) Encode() ([]byte, error) {
	file := draftFile{Version: draftVersion, Comment: d.Comment, Trial: d.Trial}
	for _, signed := range d.signed {
		file.Commands = append(file.Commands, signed.Encode())
	}
	text, err := json.MarshalIndent(file, "", "  ")
	switch {
	case err != nil:
		return nil, err
	case len(d.Comment) > maxDraftComment:
		return nil, problem.Errorf("comment: the text has %d bytes; at most %d are allowed", len(d.Comment), maxDraftComment)
	case len(text) >= maxDraftBytes:
		return nil, problem.Errorf("draft: the file would have %d bytes; at most %d are allowed, so split the change into several drafts", len(text), maxDraftBytes)
	}
	return append(text, '\n'), nil
}

// Commands returns the commands in both decoded and signed form.
func (d *CommandDraft) Commands() ([]*risk.Command, []*risk.Signed) { return d.commands, d.signed }

// ID returns the id of the draft, which is the id of its first command.
func (d *CommandDraft) ID() risk.Hash { return d.signed[0].ID() }

// Author returns the institution that issues the draft's commands.
func (d *CommandDraft) Author() risk.ID { return d.commands[0].Author }

// EndsAt returns when the draft expires.
func (d *CommandDraft) EndsAt() time.Time {
	end := d.commands[0].NotAfter
	for _, c := range d.commands {
		end = min(end, c.NotAfter)
	}
	return time.UnixMilli(end)
}

func (d *CommandDraft) hasSigned(command, signer int) bool {
	return !bytes.Equal(d.signed[command].Signatures[signer], emptySignature[:])
}

// emptySignature is the placeholder for a pending signature.
var emptySignature [ed25519.SignatureSize]byte

// Signers returns the keys that have signed and the keys that have yet to sign.
func (d *CommandDraft) Signers() (signed, missing []risk.ID) {
	for i, signer := range d.commands[0].Signers {
		if d.hasSigned(0, i) {
			signed = append(signed, signer.Key)
		} else {
			missing = append(missing, signer.Key)
		}
	}
	return signed, missing
}

// Verify checks that the draft is for this network and has not expired. None of its signing keys
// may be retired, and it must have at least one signature and no invalid ones. keys are the
// author's registered keys.
func (d *CommandDraft) Verify(network risk.Hash, keys []*apiv1.AuthorKey, now time.Time) error {
	return d.verify(network, now, func(reporter risk.ID) []*apiv1.AuthorKey {
		if reporter != d.Author() {
			return nil
		}
		return keys
	})
}

// verify is like [CommandDraft.Verify], but allows signers from several institutions.
func (d *CommandDraft) verify(network risk.Hash, now time.Time, lookupKeys func(reporter risk.ID) []*apiv1.AuthorKey) error {
	first := d.commands[0]
	switch {
	case first.Network != network:
		return problem.Errorf("is for network %.16s, but this profile is for %.16s; use a profile of that network", first.Network, network)
	case now.After(d.EndsAt()):
		return problem.Errorf("expired at %s, because a draft is valid for 24 hours; ask for a new draft", d.EndsAt().UTC().Format(time.RFC3339))
	}
	for i, command := range d.commands {
		for k, signer := range command.Signers {
			key, inUse := signerKey(command, signer, lookupKeys(signer.Reporter), now)
			if !inUse {
				return problem.Errorf("requires key %s, which is not in use; see risknet key list, and ask for a new draft with another key", signer.Key)
			}
			if d.hasSigned(i, k) && !ed25519.Verify(key, risk.SigningBytes(d.signed[i].Header), d.signed[i].Signatures[k]) {
				return errChangedDraft
			}
		}
	}
	if signed, _ := d.Signers(); len(signed) == 0 {
		return problem.Errorf("has no signature; ask the person who wrote it for a new copy")
	}
	return nil
}

// signerKey returns the public key of a signer. When the hub replaces lost keys, the new keys are
// not registered yet, so they are taken from the command itself.
func signerKey(command *risk.Command, signer risk.Signer, keys []*apiv1.AuthorKey, now time.Time) (key ed25519.PublicKey, inUse bool) {
	if p, ok := command.Params.(*risk.ReplaceHubKeys); ok {
		index := slices.IndexFunc(p.Keys, func(k risk.PublicKey) bool { return k.ID() == signer.Key })
		if index < 0 {
			return nil, false
		}
		return p.Keys[index].Bytes[:], true
	}
	index := slices.IndexFunc(keys, func(k *apiv1.AuthorKey) bool { return k.Id == signer.Key.String() })
	if index < 0 || len(keys[index].Public) != ed25519.PublicKeySize || !IsKeyInUse(keys[index], now) {
		return nil, false
	}
	return keys[index].Public, true
}

// IsKeyInUse reports whether key is still valid for signing at time now.
func IsKeyInUse(key *apiv1.AuthorKey, now time.Time) bool {
	return key.RetiredAtMs == 0 || key.RetiredAtMs > now.UnixMilli()
}

// KeysInUse returns the IDs of the keys that are valid for signing at time now.
func KeysInUse(keys []*apiv1.AuthorKey, now time.Time) (ids []risk.ID, err error) {
	for _, key := range keys {
		id, err := risk.ParseID(key.Id)
		if err != nil {
			return nil, err
		}
		if IsKeyInUse(key, now) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// MaySign reports whether any of the given keys can add a missing signature. It returns an error if
// none of them is a signer.
func (d *CommandDraft) MaySign(keys ...risk.ID) (bool, error) {
	signed, missing := d.Signers()
	isGiven := func(id risk.ID) bool { return slices.Contains(keys, id) }
	if !slices.ContainsFunc(signed, isGiven) && !slices.ContainsFunc(missing, isGiven) {
		return false, problem.Errorf("must be signed by key %s, not by %s; %s", joinIDs(missing), joinIDs(keys),
			problem.Remedy("use a profile with the required key, or ask for a new draft with a different --cosigner", "ask the holder of the required key to sign, or ask for a new draft with another second signer"))
	}
	return slices.ContainsFunc(missing, isGiven), nil
}

// sign adds signatures for the given keys, skipping keys that are not signers or have already
// signed.
func (d *CommandDraft) sign(keys ...ed25519.PrivateKey) {
	for _, key := range keys {
		id := publicKey(key.Public().(ed25519.PublicKey)).ID()
		index := slices.IndexFunc(d.commands[0].Signers, func(s risk.Signer) bool { return s.Key == id })
		if index < 0 || d.hasSigned(0, index) {
			continue
		}
		for _, command := range d.signed {
			command.Signatures[index] = ed25519.Sign(key, risk.SigningBytes(command.Header))
		}
	}
}

func joinIDs(ids []risk.ID) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = id.String()
	}
	return strings.Join(texts, ", ")
}
