package enrol_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/risk"
)

func TestEveryHubProfileHasThePublishedSealingKey(t *testing.T) {
	options := validCreateOptions(t)
	options.Institution = "clearing"
	if _, err := enrol.CreateNetwork(options); err != nil {
		t.Fatal(err)
	}
	public := foundingSealingKey(t, filepath.Join(options.Dir, "n1", "founding.bin"))
	for _, name := range []string{"clearing.yaml", "signer-1/profile.yaml", "signer-2/profile.yaml", "signer-3/profile.yaml"} {
		profile, err := client.LoadProfile(filepath.Join(options.Dir, name))
		if err != nil || !profile.HasSealingKey(public) {
			t.Errorf("%s lacks the published key: %+v, %v", name, profile, err)
		}
	}
	for _, folder := range []string{"n1", "payments"} {
		if files, _ := filepath.Glob(filepath.Join(options.Dir, folder, "*seal*")); len(files) > 0 {
			t.Errorf("%s must not get the private key, but has %v", folder, files)
		}
	}
}

func TestScriptCanAppendItsOwnSealingKeys(t *testing.T) {
	for _, line := range []string{"sealing_keys: [hub.seal]\n", "sealing_keys: [hub.seal, hub.sealing-key]\n"} {
		options := validCreateOptions(t)
		created, err := enrol.CreateNetwork(options)
		if err != nil {
			t.Fatal(err)
		}
		want := []string{filepath.Join(options.Dir, "hub.seal"), filepath.Join(options.Dir, "hub.sealing-key")}
		if _, err := client.NewSealingKey(want[0]); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(created.Profile)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(created.Profile, append(text, line...), 0o600); err != nil {
			t.Fatal(err)
		}
		profile, err := client.LoadProfile(created.Profile)
		if err != nil || !slices.Equal(profile.SealingKeys, want) {
			t.Errorf("with %q: got %+v, %v; want the keys %v", line, profile, err, want)
		}
	}
}

// foundingSealingKey returns the key that a founding file publishes.
func foundingSealingKey(t *testing.T, path string) []byte {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for len(file) > 0 {
		end := 4 + binary.BigEndian.Uint32(file)
		signed, err := risk.DecodeSigned(file[4:end])
		if err != nil {
			t.Fatal(err)
		}
		command, err := risk.DecodeCommand(signed.Header)
		if err != nil {
			t.Fatal(err)
		}
		if params, ok := command.Params.(*risk.SetSealingKey); ok {
			return params.Public
		}
		file = file[end:]
	}
	t.Fatal("no founding command publishes a sealing key")
	return nil
}
