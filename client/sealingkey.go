package client

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/settings"
)

// AddSealingKey generates an encryption key in a new file next to the profile, and prepends it to
// the profile's sealing_keys. It returns the command that publishes the key.
//
// publishedKey is the public key currently on the network, if any. If the profile's first key is
// different, an earlier attempt failed to publish it. AddSealingKey then reuses that key
// instead of generating a new one.
func (p *Profile) AddSealingKey(profilePath string, publishedKey []byte) (file string, command *risk.SetSealingKey, err error) {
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
	block, _ := pem.Decode(text)
	if block == nil || block.Type != sealingBlock {
		return nil, problem.Errorf("the file contains no sealing key")
	}
	return sealed.Public(block.Bytes)
}

// addKeyToProfile prepends a file name to a profile's sealing_keys. The profile is replaced
// atomically.
func addKeyToProfile(path, keyFile string) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return fmt.Errorf("profile: %w", err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("profile: %w", err)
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
	before, after := &Profile{}, &Profile{}
	if err := settings.Decode(text, before); err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	name, lineEnd := "'"+strings.ReplaceAll(keyFile, "'", "''")+"'", "\n"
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
