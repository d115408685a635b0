package client_test

import (
	"bytes"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// FuzzPolicy checks that every accepted text is a valid policy that survives a round trip, and that
// errors are a single line.
func FuzzPolicy(f *testing.F) {
	p := risk.DefaultPolicy()
	p.Cases = []risk.CaseLife{{Code: 99, Days: 30}}
	for _, p := range []*risk.Policy{risk.DefaultPolicy(), p} {
		text, err := yaml.Marshal(client.WritePolicy(p))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte("version: 1\ntiers: [1]\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := client.ReadPolicy(bytes.NewReader(text))
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("the error has several lines: %v", err)
			}
			return
		}
		if err := p.Check(); err != nil {
			t.Fatalf("ReadPolicy accepted an invalid policy: %v", err)
		}
		encoded, err := yaml.Marshal(client.WritePolicy(p))
		if err != nil {
			t.Fatal(err)
		}
		if decoded, err := client.ReadPolicy(bytes.NewReader(encoded)); err != nil || !bytes.Equal(decoded.Encode(), p.Encode()) {
			t.Fatalf("round trip of\n%s\ngot %+v, %v\nwant %+v", encoded, decoded, err, p)
		}
	})
}
