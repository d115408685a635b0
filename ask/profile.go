package ask

import (
	"errors"
	"net"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
)

// Open reads a profile of the command-line tool and returns a client for its http address. It does
// not wait for a connection. The caller must call [Client.Close].
//
// The client discovers the institution's other nodes and fails over to them. It caches their
// addresses next to the profile, in profile.yaml.nodes, so that the program can restart while the
// first node is down. If that file is not writable, or the node may be down on the very first
// start, use [New] with two addresses.
func Open(path string) (*Client, error) {
	config, err := readProfile(path)
	var c *Client
	if err == nil {
		c, err = New(config)
	}
	if err != nil {
		return nil, problem.Errorf("profile %s: %w", path, err)
	}
	return c, nil
}

func readProfile(path string) (Config, error) {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if errors.Is(err, os.ErrNotExist) {
		return Config{}, problem.Errorf("there is no such file; specify the path of your institution's profile")
	}
	if err != nil {
		return Config{}, err
	}
	var p settings.Profile
	if err := settings.Decode(text, &p); err != nil {
		return Config{}, err
	}
	if p.HTTP == "" {
		return Config{}, problem.Errorf("http: an address is required; use your node's listen.http address (host:port)")
	}
	if _, _, err := net.SplitHostPort(p.HTTP); err != nil {
		return Config{}, problem.Errorf("http: %q is not host:port", p.HTTP)
	}
	for _, file := range []*string{&p.CA, &p.Certificate, &p.Key} {
		if *file != "" && !filepath.IsAbs(*file) {
			*file = filepath.Join(filepath.Dir(path), *file)
		}
	}
	return Config{Nodes: []string{p.HTTP}, CA: p.CA, Certificate: p.Certificate, Key: p.Key, Institution: p.Institution, nodesFile: path + ".nodes"}, nil
}
