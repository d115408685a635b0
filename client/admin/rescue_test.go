package admin

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// rescueCopy returns a copy of a request to replace the hub's lost keys. Each letter of nodes is a
// voting node, and a capital letter means that the node has signed.
func rescueCopy(nodes string) *Rescue {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
	r := &Rescue{Network: risk.Hash{1}.String(), Until: time.Unix(1_800_000_000, 0), Keys: []string{hex.EncodeToString(key)}, Ended: []string{risk.ID{1}.String()}}
	for _, letter := range []byte(nodes) {
		name := strings.ToLower(string(letter))
		node := RescueNode{ID: risk.ID{name[0]}.String(), Name: name, Institution: "bank"}
		if name[0] != letter {
			node.Signature = bytes.Repeat([]byte{letter}, ed25519.SignatureSize)
		}
		r.Nodes = append(r.Nodes, node)
	}
	return r
}

// A request's fingerprint does not cover the signing nodes, so copies of the same request may list
// them differently.
func TestRescueSignaturesAreMergedByNode(t *testing.T) {
	for name, c := range map[string]struct{ other, want, wantError string }{
		"the same nodes":          {other: "aBc", want: "ABc"},
		"another order":           {other: "Cab", want: "AbC"},
		"fewer nodes":             {other: "C", want: "AbC"},
		"an extra unsigned node":  {other: "aBcd", want: "ABc"},
		"an extra signed node":    {other: "aBcD", want: "Abc", wantError: `nodes: "d" has signed this copy`},
		"a replaced, signed node": {other: "aDc", want: "Abc", wantError: `nodes: "d" has signed this copy`},
	} {
		t.Run(name, func(t *testing.T) {
			r := rescueCopy("Abc")
			err := r.MergeSignatures(rescueCopy(c.other))
			if (err != nil) != (c.wantError != "") || err != nil && !strings.HasPrefix(err.Error(), c.wantError) {
				t.Errorf("got error %v, want %q", err, c.wantError)
			}
			if !reflect.DeepEqual(r, rescueCopy(c.want)) {
				t.Errorf("got nodes %v, want %s", r.Nodes, c.want)
			}
		})
	}
}
