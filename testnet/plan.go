package testnet

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Plan is a network that is ready to start: all its files are written and its first commands are
// signed.
type Plan struct {
	Dir     string
	Network string // the network's name
	ID      risk.Hash
	Nodes   []PlannedNode
	// Profiles maps each institution's name to the path of its client profile.
	Profiles map[string]string
}

// PlannedNode is one node of a plan.
type PlannedNode struct {
	Name        string
	ID          risk.ID
	Institution string
	Dir         string // the node's own directory
	Config      string // its configuration file
	Raft        string
	API         string
	HTTP        string
	Redis       string // address of the Redis port, on loopback without TLS
	Voter       bool
}

// Options describe the network to plan.
type Options struct {
	Dir    string
	Nodes  int
	Voters int // 0 means 3, or all nodes if there are fewer
	// Institutions lists the institution that runs each node, in node order. The names
	// are hub (the network's operator), member-1, member-2 and so on. An institution may run
	// several nodes. If Institutions is nil, the hub runs the first node, and a different member runs
	// each of the others.
	Institutions []string
	// Rules is the source of the rule set to publish and activate; nil for none.
	Rules []byte
	// Protocol is the network's initial protocol version. Zero means the newest.
	Protocol uint32
	// Tune may change a node's configuration before it is written.
	Tune func(*config.Config)
	// Hosts are the addresses of the nodes, in order; nil means that all are on
	// 127.0.0.1.
	Hosts []string
	// Prepare may change the command that starts a node process.
	Prepare func(node string, cmd *exec.Cmd)
	// Environment returns the clock, network and disk for a node that runs in this process. Nil
	// means the real ones.
	Environment func(node string) node.Environment
	Now         time.Time

	// minMembers is the least number of members. Those without a node are guests at the first node.
	minMembers int
	// names gives institutions other names than their profiles have, by profile.
	names map[string]string
}

// MaxNodes is the maximum number of nodes in a test network, which runs on one machine.
const MaxNodes = 25

func (o *Options) validate() error {
	if o.Nodes < 1 || o.Nodes > MaxNodes {
		return problem.Errorf("--nodes: %d is out of range; use 1 to %d", o.Nodes, MaxNodes)
	}
	if o.Voters == 0 {
		o.Voters = min(3, o.Nodes)
	}
	if o.Voters < 1 || o.Voters > o.Nodes {
		return problem.Errorf("--voters: %d is out of range; use 1 to %d (the number of nodes)", o.Voters, o.Nodes)
	}
	if err := o.validateInstitutions(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(o.Dir, stateFile)); err == nil {
		return problem.Errorf("--dir: %s already contains a test network; stop it with `risknet testnet down --dir %s` and remove the directory, or use a different directory", o.Dir, o.Dir)
	}
	return nil
}

// validateInstitutions validates o.Institutions, after setting the default if it is nil. The first
// node founds the network, so it has to belong to the hub.
func (o *Options) validateInstitutions() error {
	var defaults []string
	for i := range max(2, o.Nodes) {
		defaults = append(defaults, institutionOf(i))
	}
	if o.Institutions == nil {
		o.Institutions = defaults[:o.Nodes]
	}
	if len(o.Institutions) != o.Nodes || o.Institutions[0] != hubName {
		return problem.Errorf("--institutions: invalid list %s; specify one institution for each of the %d nodes, with the hub first", strings.Join(o.Institutions, ","), o.Nodes)
	}
	for _, name := range o.Institutions {
		if !slices.Contains(defaults, name) {
			return problem.Errorf("--institutions: %q is not in a test network of %d nodes; choose from %s", name, o.Nodes, strings.Join(defaults, ", "))
		}
	}
	return nil
}

// NewPlan writes the files of a network.
func NewPlan(o Options) (*Plan, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	p := &Plan{Dir: dir, Network: "testnet", Profiles: map[string]string{}}
	ca, err := identity.NewAuthority(p.Network, o.Now)
	if err != nil {
		return nil, err
	}
	w := &planWriter{plan: p, names: o.names, ca: ca, now: o.Now, institutions: map[string]*institution{}, logKeys: map[string]ed25519.PrivateKey{}}
	_, _ = rand.Read(w.tokenKey[:]) // never fails since Go 1.24
	if err := w.writeAuthority(); err != nil {
		return nil, err
	}
	if err := p.addNodes(o); err != nil {
		return nil, err
	}
	for _, n := range p.Nodes {
		_, w.logKeys[n.Name], _ = ed25519.GenerateKey(rand.Reader) // never fails since Go 1.24
	}
	w.createInstitutions(max(1, o.Nodes-1, o.minMembers))
	if err := w.writeFounding(o); err != nil {
		return nil, err
	}
	if err := w.writeProfiles(); err != nil { // profiles need the network id from the step above
		return nil, err
	}
	for i := range p.Nodes {
		if err := w.writeNodeKeys(&p.Nodes[i]); err != nil {
			return nil, err
		}
	}
	for i := range p.Nodes {
		if err := w.writeNodeConfig(i, o.Tune); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// addNodes adds the nodes to the plan, each with a name, an institution and free ports.
func (p *Plan) addNodes(o Options) error {
	addresses, err := freeAddresses(p.Dir, 4*o.Nodes) // Raft, API, HTTP and Redis
	if err != nil {
		return err
	}
	for i := range o.Nodes {
		n := PlannedNode{Name: fmt.Sprintf("n%d", i+1), Institution: o.Institutions[i], Voter: i < o.Voters,
			Raft: o.withHostOf(i, addresses[4*i]), API: o.withHostOf(i, addresses[4*i+1]), HTTP: o.withHostOf(i, addresses[4*i+2])}
		if len(o.Hosts) == 0 { // the Redis port has no TLS, so enable it only on loopback
			n.Redis = addresses[4*i+3]
		}
		_, _ = rand.Read(n.ID[:])
		n.Dir = filepath.Join(p.Dir, "nodes", n.Name)
		n.Config = filepath.Join(n.Dir, "node.yaml")
		p.Nodes = append(p.Nodes, n)
	}
	return nil
}

// withHostOf replaces the host in address with the host of the i-th node, if o.Hosts has one.
func (o *Options) withHostOf(i int, address string) string {
	if i >= len(o.Hosts) {
		return address
	}
	_, port, _ := net.SplitHostPort(address)
	return net.JoinHostPort(o.Hosts[i], port)
}

// institutionOf returns the default institution of the i-th node: the hub for the first node, and a
// different member for each other node.
func institutionOf(i int) string {
	if i == 0 {
		return hubName
	}
	return fmt.Sprintf("member-%d", i)
}

const (
	hubName     = "hub"
	auditorName = "auditor"
)

// institution is an institution of the plan, with its secrets.
type institution struct {
	name     string
	role     risk.InstitutionRole
	reporter risk.ID  // pseudonym under which it reports
	salt     [16]byte // prevents guessing the name from its hash
	keys     []ed25519.PrivateKey
}

func newInstitution(name string, role risk.InstitutionRole, keyCount int) *institution {
	p := &institution{name: name, role: role}
	_, _ = rand.Read(p.reporter[:])
	_, _ = rand.Read(p.salt[:])
	for range keyCount {
		_, key, _ := ed25519.GenerateKey(rand.Reader)
		p.keys = append(p.keys, key)
	}
	return p
}

// commitment returns the salted hash that the ledger stores in place of the institution's name.
func (inst *institution) commitment() risk.Hash {
	return risk.CommitInstitution(inst.salt, inst.reporter, inst.name)
}

func (inst *institution) publicKeys() []risk.PublicKey {
	var keys []risk.PublicKey
	for _, key := range inst.keys {
		keys = append(keys, publicKey(key))
	}
	return keys
}

func publicKey(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

// origin returns the name of the network's ledger.
func (p *Plan) origin() string { return "risknet.example/" + p.Network }
