package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// SealingKeys returns the institutions' public encryption keys, by reporter ID. A reporter ID is an
// institution's pseudonym in the ledger. SealingKeys also returns the reporter of each given
// listing, or "" for an unknown listing.
func (c *Client) SealingKeys(
	ctx context.Context, listings ...risk.ListingID,
) (keys map[string][]byte, reporters []string, err error) {
	response, err := c.fetchKeysAndRefusals(ctx, listings)
	keys = map[string][]byte{}
	for _, k := range response.GetKeys() {
		if k.Algorithm == uint32(risk.HPKE1) { // newer programs may use other algorithms
			keys[k.Reporter] = k.Public
		}
	}
	return keys, response.GetReporters(), err
}

// CurrentListings replaces each listing that a new token key has moved by its successor.
func (c *Client) CurrentListings(ctx context.Context, listings ...risk.ListingID) ([]risk.ListingID, error) {
	current := slices.Clone(listings)
	for batch := range slices.Chunk(current, risk.MaxItems) {
		response, err := c.fetchKeysAndRefusals(ctx, batch)
		for i := 0; err == nil && i < min(len(batch), len(response.CurrentListings)); i++ {
			batch[i], err = risk.ParseItemID(response.CurrentListings[i])
		}
		if err != nil {
			return nil, err
		}
	}
	return current, nil
}

func (c *Client) fetchKeysAndRefusals(
	ctx context.Context, listings []risk.ListingID,
) (*apiv1.SealingKeysResponse, error) {
	request := &apiv1.SealingKeysRequest{}
	for _, id := range listings {
		request.Listings = append(request.Listings, id.String())
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.SealingKeysResponse, error) {
		return apiv1.NewComplaintsClient(conn).SealingKeys(ctx, request)
	})
}

// Seal masks phone numbers and other personal numbers in content, then encrypts it for the
// readers. keyless lists the readers that were left out because they have no key.
func Seal(
	content ComplaintContent, keys map[string][]byte, readers ...string,
) (body risk.Body, keyless []string, err error) {
	content.Text = mask.Text(content.Text)
	content.Papers = slices.Clone(content.Papers)
	for i := range content.Papers {
		content.Papers[i].Name = mask.Text(content.Papers[i].Name)
	}
	if content.IsEmpty() && content.ReplyKey == nil {
		return risk.NewBody(nil), nil, nil
	}
	var publicKeys [][]byte
	slices.Sort(readers)
	for _, reader := range slices.Compact(readers) {
		if key := keys[reader]; key != nil {
			publicKeys = append(publicKeys, key)
		} else if reader != "" && !content.IsEmpty() {
			keyless = append(keyless, reader)
		}
	}
	if len(publicKeys) == 0 {
		return body, keyless, problem.Errorf("note: no recipient has a sealing key yet, so the note cannot be sent; omit the note, or ask the hub to run risknet key seal")
	}
	text, err := json.Marshal(content)
	if err != nil {
		return body, keyless, err
	}
	data, err := sealed.Seal(text, publicKeys...)
	return risk.NewBody(data), keyless, err
}

// NewSealingKey writes a private key to a new file that only its owner can read, and returns the public key.
func NewSealingKey(file string) (public []byte, err error) {
	private, public, err := sealed.NewKey()
	if err != nil {
		return nil, err
	}
	return public, createPEMFile(file, keyfile.SealingBlock(private), 0o600)
}

// errNoSealingKeys means that the profile has no private encryption key. Without a key we cannot
// tell whether the text was encrypted for us, so the message lists all possible readers.
var errNoSealingKeys = problem.Errorf("words: the text is encrypted, and this profile has no sealing_keys. The reporter, the hub, the auditor and the institution that filed the complaint can read it. If you are one of them, add your institution's key file to sealing_keys. You can create a key with risknet key seal, but a new key cannot decrypt earlier texts")

// addDefaultSealingKey adds the key that creating or joining a network saved in dir, as the oldest key.
func (p *Profile) addDefaultSealingKey(dir string) {
	path := filepath.Join(dir, keyfile.SealingName(p.Institution))
	if fileExists(path) && !slices.Contains(p.SealingKeys, path) {
		p.SealingKeys = append(p.SealingKeys, path)
	}
}

// LoadSealingKeys loads the profile's private encryption keys. It skips unreadable files, and fails
// only if no key can be loaded.
func (p *Profile) LoadSealingKeys() (keys [][]byte, err error) {
	for i, path := range p.SealingKeys {
		text, readErr := os.ReadFile(path)
		if readErr != nil {
			err = errors.Join(err, problem.Errorf("profile: sealing_keys[%d]: %w", i, readErr))
			continue
		}
		private := keyfile.SealingKey(text)
		if private == nil {
			err = errors.Join(err, problem.Errorf("profile: sealing_keys[%d]: %s contains no sealing key; use a file created by risknet key seal", i, path))
			continue
		}
		keys = append(keys, private)
	}
	if len(keys) > 0 {
		return keys, nil
	}
	return nil, cmp.Or(err, errNoSealingKeys)
}

// HasSealingKey reports whether the profile's sealing_keys include the private key for public.
func (p *Profile) HasSealingKey(public []byte) bool {
	return slices.ContainsFunc(p.SealingKeys, func(file string) bool {
		derived, err := publicSealingKey(file)
		return err == nil && bytes.Equal(derived, public)
	})
}

// KeyCoverage reports how much of a complaint can be decrypted with one of the profile's keys.
// public identifies that key. needsOtherKey is true if a step requires another of the profile's
// keys. hasUnreadable is true if a step cannot be decrypted with any of them.
func (p *Profile) KeyCoverage(c *apiv1.Complaint, public []byte) (needsOtherKey, hasUnreadable bool, err error) {
	privateKeys, err := p.LoadSealingKeys()
	if err != nil {
		return false, false, err
	}
	var oneKey [][]byte // empty if the profile does not have the key
	for _, key := range privateKeys {
		if derived, err := sealed.Public(key); err == nil && bytes.Equal(derived, public) {
			oneKey = append(oneKey, key)
		}
	}
	withOneKey := decryptSteps(c, oneKey, nil)
	for i, withAllKeys := range decryptSteps(c, privateKeys, nil) {
		needsOtherKey = needsOtherKey || withAllKeys.Err == nil && withOneKey[i].Err != nil
		hasUnreadable = hasUnreadable || withAllKeys.Err != nil
	}
	return needsOtherKey, hasUnreadable, nil
}

// AddSealingKey generates an encryption key in a new file next to the profile, and prepends it to
// the profile's sealing_keys. It returns the command that publishes the key.
//
// publishedKey is the public key currently on the network, if any. If the profile's first key is
// different, an earlier attempt failed to publish it. AddSealingKey then reuses that key
// instead of generating a new one.
func (p *Profile) AddSealingKey(
	profilePath string, publishedKey []byte,
) (file string, command *risk.SetSealingKey, err error) {
	if len(p.SealingKeys) > 0 {
		if public, err := publicSealingKey(p.SealingKeys[0]); err == nil && !bytes.Equal(public, publishedKey) {
			return p.SealingKeys[0], &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil
		}
	}
	base := strings.TrimSuffix(profilePath, filepath.Ext(profilePath))
	file = base + ".seal"
	for i := 2; fileExists(file); i++ {
		file = fmt.Sprintf("%s-%d.seal", base, i)
	}
	public, err := NewSealingKey(file)
	if err != nil {
		return "", nil, fmt.Errorf("sealing key: %w", err)
	}
	if err := addKeyToProfile(profilePath, filepath.Base(file)); err != nil {
		return "", nil, errors.Join(err, os.Remove(file))
	}
	p.SealingKeys = append([]string{file}, p.SealingKeys...)
	return file, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil
}

func fileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func publicSealingKey(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	private := keyfile.SealingKey(text)
	if private == nil {
		return nil, problem.Errorf("the file contains no sealing key")
	}
	return sealed.Public(private)
}

// addKeyToProfile prepends a file name to a profile's sealing_keys. The profile is replaced
// atomically.
func addKeyToProfile(path, keyFile string) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return problem.InField("profile", err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return problem.InField("profile", err)
	}
	newText, err := withSealingKey(text, keyFile)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err == nil {
		err = durable.Replacement{Mode: info.Mode().Perm()}.Write(path, newText)
	}
	if err != nil {
		return problem.Errorf("profile: cannot be written, so no sealing key was created: %w", err)
	}
	return nil
}

// The two YAML forms of sealing_keys: a flow sequence and a block sequence.
var (
	flowKeysPattern  = regexp.MustCompile(`(?m)^sealing_keys[ \t]*:[ \t]*\[[ \t]*`)
	blockKeysPattern = regexp.MustCompile(`(?m)^sealing_keys[ \t]*:[ \t]*(?:#.*)?\r?\n(?:[ \t]*(?:#.*)?\r?\n)*([ \t]*-[ \t]+)`)
)

// withSealingKey edits the profile text to add a key, preserving comments. It reparses the result
// and returns an error if anything else changed.
func withSealingKey(text []byte, keyFile string) ([]byte, error) {
	before := &Profile{}
	after := &Profile{}
	if err := settings.Decode(text, before); err != nil {
		return nil, problem.InField("profile", err)
	}
	name := "'" + strings.ReplaceAll(keyFile, "'", "''") + "'"
	lineEnd := "\n"
	if bytes.Contains(text, []byte("\r\n")) {
		lineEnd = "\r\n"
	}
	var out []byte
	if match := flowKeysPattern.FindIndex(text); match != nil {
		if len(before.SealingKeys) > 0 {
			name += ", "
		}
		out = slices.Concat(text[:match[1]], []byte(name), text[match[1]:])
	} else if match := blockKeysPattern.FindSubmatchIndex(text); match != nil {
		out = slices.Concat(text[:match[2]], text[match[2]:match[3]], []byte(name+lineEnd), text[match[2]:])
	} else {
		out = slices.Clone(text)
		if len(out) > 0 && out[len(out)-1] != '\n' {
			out = append(out, lineEnd...)
		}
		out = append(out, "sealing_keys: ["+name+"]"+lineEnd...)
	}
	want := *before
	want.SealingKeys = append([]string{keyFile}, before.SealingKeys...)
	if err := settings.Decode(out, after); err != nil || !reflect.DeepEqual(&want, after) {
		return nil, problem.Errorf("profile: this program cannot edit the profile's YAML layout; run risknet key seal --out %s, and add the key file to sealing_keys yourself", keyFile)
	}
	return out, nil
}
