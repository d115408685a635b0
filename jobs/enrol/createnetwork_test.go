package enrol_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/enrol"
	"github.com/risknet/risknet/node/base/config"
)

func validCreateOptions(t *testing.T) enrol.CreateNetworkOptions {
	return enrol.CreateNetworkOptions{Name: "risk.example", Dir: filepath.Join(t.TempDir(), "founding"), Institution: "hub", Node: "n1",
		Raft: "n1.example:7001", API: "n1.example:7002", HTTP: "n1.example:7003", Keys: 3, Threshold: 2, Now: time.Now()}
}

func TestCreateNetworkWritesAllFiles(t *testing.T) {
	options := validCreateOptions(t)
	created, err := enrol.CreateNetwork(options)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(created.Config)
	if err != nil {
		t.Fatal(err)
	}
	profile, err := client.LoadProfile(created.Profile)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Network != created.Network || cfg.Reporter != profile.Reporter || profile.Endpoint != options.API || profile.HubKeys() != 2 {
		t.Errorf("the node's configuration and the hub's profile do not match the options:\n%+v\n%+v", cfg, profile)
	}
	// The outbox records every command that the hub has sent. The first command founds the network.
	outbox, err := os.ReadFile(filepath.Join(options.Dir, "hub", "outbox.ndjson"))
	if err != nil || !strings.Contains(string(outbox), created.Network) {
		t.Errorf("the founding command is not in the hub's outbox: %s, %v", outbox, err)
	}
	err = filepath.WalkDir(options.Dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s: got mode %s, want access for the owner only", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestCreateNetworkRejectsInvalidOptions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*enrol.CreateNetworkOptions)
		want   string
	}{
		"a name with spaces":                 {func(options *enrol.CreateNetworkOptions) { options.Name = "my network" }, "name"},
		"an unspecified address":             {func(options *enrol.CreateNetworkOptions) { options.Raft = "0.0.0.0:7001" }, "raft"},
		"too few keys":                       {func(options *enrol.CreateNetworkOptions) { options.Keys = 1 }, "threshold"},
		"an existing directory":              {func(options *enrol.CreateNetworkOptions) { options.Dir = filepath.Dir(options.Dir) }, "exists"},
		"a node without a name":              {func(options *enrol.CreateNetworkOptions) { options.Node = "" }, "node"},
		"the same address for two listeners": {func(options *enrol.CreateNetworkOptions) { options.API = options.Raft }, ""},
	} {
		options := validCreateOptions(t)
		c.change(&options)
		if _, err := enrol.CreateNetwork(options); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v", name, err)
		}
	}
}
