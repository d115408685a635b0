package exceptions

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// FuzzExceptionsFile checks that rewriting a file preserves its contents, and that trailing garbage
// never causes a complete frame to be lost.
func FuzzExceptionsFile(f *testing.F) {
	// The field Keep says until when a change stays stored, even if it has expired.
	withoutListing := check.ExceptionChange{Tokens: []risk.Token{{1}, {2}}, Exception: check.Exception{Kind: risk.KindIP, Epoch: 1, Advice: risk.Deny,
		Scope: risk.Scope{Family: risk.FamilyIPv4, Length: 24}, Expires: 9, Keep: 9, Changed: 3, By: 4, Comment: "fraud ring"}}
	withListing := withoutListing
	withListing.Reporter, withListing.Leaf = risk.ID{7}, 12
	var allFrames []byte
	for part := range encodeParts([]check.ExceptionChange{withoutListing, withListing}, scopeSet{withoutListing.Scope}) {
		message, err := part.MarshalVT()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(message, []byte(nil))
		frame, err := encodeFrame(part)
		if err != nil {
			f.Fatal(err)
		}
		allFrames = append(allFrames, frame...)
	}
	f.Add([]byte(nil), allFrames)
	f.Add([]byte(nil), allFrames[:len(allFrames)-1])
	f.Add([]byte(nil), make([]byte, frameHeaderSize))
	f.Fuzz(func(t *testing.T, message, tail []byte) {
		dir, firstPart := t.TempDir(), &apiv1.ExceptionsPart{}
		if firstPart.UnmarshalVT(message) != nil {
			firstPart = &apiv1.ExceptionsPart{}
		}
		frame, err := encodeFrame(firstPart)
		if err != nil {
			return // invalid UTF-8 in a string field
		}
		path := filepath.Join(dir, "exceptions")
		if err := os.WriteFile(path, append(frame, tail...), 0o600); err != nil {
			t.Fatal(err)
		}
		want, err := readExceptions(path)
		if err != nil {
			return
		}
		file := exceptionsFile{path: filepath.Join(dir, "again")}
		err = file.rewrite(func(yield func(*apiv1.ExceptionsPart) error) error {
			for part := range encodeParts(want, nil) {
				if err := yield(part); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := readExceptions(file.path); err != nil || !reflect.DeepEqual(groupByToken(got), groupByToken(want)) {
			t.Fatalf("after rewriting: got %+v, %v; want %+v", got, err, want)
		}
		if firstChanges, _, err := decodePart(firstPart); err == nil && len(want) < len(firstChanges) {
			t.Fatalf("got %d changes, want at least %d", len(want), len(firstChanges))
		}
	})
}

func readExceptions(path string) (result []check.ExceptionChange, err error) {
	file := exceptionsFile{path: path}
	_, err = file.load(func(part *apiv1.ExceptionsPart) error {
		changes, _, err := decodePart(part)
		result = append(result, changes...)
		return err
	})
	return result, err
}

func groupByToken(changes []check.ExceptionChange) map[risk.Token][]check.Exception {
	exceptions := map[risk.Token][]check.Exception{}
	for _, c := range changes {
		for _, token := range c.Tokens {
			exceptions[token] = append(exceptions[token], c.Exception)
		}
	}
	return exceptions
}
