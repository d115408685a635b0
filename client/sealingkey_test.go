package client

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSealingKeyIsAddedToProfile(t *testing.T) {
	for _, c := range []struct{ name, before, after string }{
		{"no key yet", "# ours\nendpoint: a:1 # node\n", "# ours\nendpoint: a:1 # node\nsealing_keys: ['b.seal']\n"},
		{"last line without a line feed", "endpoint: a:1", "endpoint: a:1\nsealing_keys: ['b.seal']\n"},
		{"CRLF line endings", "endpoint: a:1\r\n", "endpoint: a:1\r\nsealing_keys: ['b.seal']\r\n"},
		{"one key in brackets", "sealing_keys: [a.seal] # old\nendpoint: a:1\n", "sealing_keys: ['b.seal', a.seal] # old\nendpoint: a:1\n"},
		{"empty brackets", "sealing_keys: []\n", "sealing_keys: ['b.seal']\n"},
		{"keys on lines of their own", "sealing_keys: # ours\n  - a.seal\n  - o.seal\nendpoint: a:1\n", "sealing_keys: # ours\n  - 'b.seal'\n  - a.seal\n  - o.seal\nendpoint: a:1\n"},
		{"keys that are not indented", "sealing_keys:\n- a.seal\n", "sealing_keys:\n- 'b.seal'\n- a.seal\n"},
		{"keys only in a comment", "# sealing_keys: [x]\n", "# sealing_keys: [x]\nsealing_keys: ['b.seal']\n"},
		{"a YAML anchor", "sealing_keys: &k [a.seal]\n", ""},
		{"a second YAML document", "endpoint: a:1\n---\n", ""},
		{"a profile in braces", "{endpoint: a:1}\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, err := withSealingKey([]byte(c.before), "b.seal")
			if string(out) != c.after || (err == nil) != (c.after != "") {
				t.Errorf("got %q, %v; want %q", out, err, c.after)
			}
			if err != nil && !strings.Contains(err.Error(), "add the key file to sealing_keys yourself") {
				t.Errorf("the error %v does not say what to do", err)
			}
		})
	}
}

func TestUnpublishedSealingKeyIsReused(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "acme.yaml")
	if err := os.WriteFile(file, []byte("endpoint: a:1\n"), 0o640); err != nil {
		t.Fatal(err)
	}
	p := &Profile{}
	firstKeyFile, registration, err := p.AddSealingKey(file, nil)
	if err != nil || firstKeyFile != filepath.Join(dir, "acme.seal") {
		t.Fatal(firstKeyFile, err)
	}
	if reusedKeyFile, reused, err := p.AddSealingKey(file, nil); err != nil || reusedKeyFile != firstKeyFile || string(reused.Public) != string(registration.Public) {
		t.Errorf("%s, %v: a second key was made", reusedKeyFile, err)
	}
	nextKeyFile, _, err := p.AddSealingKey(file, registration.Public)
	if err != nil || nextKeyFile != filepath.Join(dir, "acme-2.seal") || len(p.SealingKeys) != 2 || p.SealingKeys[0] != nextKeyFile {
		t.Errorf("got %s, %v, %v", nextKeyFile, p.SealingKeys, err)
	}
	text, _ := os.ReadFile(file)
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o640 || string(text) != "endpoint: a:1\nsealing_keys: ['acme-2.seal', 'acme.seal']\n" {
		t.Errorf("got %q %v %v", text, info, err)
	}
	if err := os.WriteFile(file, []byte("{endpoint: a:1}"), 0o600); err != nil {
		t.Fatal(err)
	}
	other := &Profile{}
	if _, _, err := other.AddSealingKey(file, nil); err == nil || fileExists(filepath.Join(dir, "acme-3.seal")) {
		t.Errorf("%v: an orphaned key file was left behind", err)
	}
}
