package testnet

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// planWriter writes a plan's files and makes them readable only by their owner.
type planWriter struct {
	plan         *Plan
	ca           *identity.Authority
	now          time.Time
	names        map[string]string // see Options
	tokenKey     [32]byte
	institutions map[string]*institution // by profile
	order        []string                // the profiles, in the order of creation
	logKeys      map[string]ed25519.PrivateKey
	spareKey     ed25519.PrivateKey // spare signing key of the hub, the network's operator
}

func (w *planWriter) writeAuthority() error {
	key, err := w.ca.KeyPEM()
	if err != nil {
		return err
	}
	if err := writePrivateFile(filepath.Join(w.plan.Dir, "ca.key"), key); err != nil {
		return err
	}
	return writePrivateFile(w.caFile(), w.ca.CertificatePEM())
}

func (w *planWriter) caFile() string { return filepath.Join(w.plan.Dir, "ca.pem") }

// nameOf returns the name of a profile's institution.
func (w *planWriter) nameOf(profile string) string { return cmp.Or(w.names[profile], profile) }

// createInstitutions creates the hub (the network's operator), the members and an auditor.
func (w *planWriter) createInstitutions(members int) {
	hub := w.addInstitution(hubName, risk.RoleHub, 3) // two signing keys and a spare
	client.SortKeys(hub.keys)
	hub.keys, w.spareKey = hub.keys[:2], hub.keys[2]
	for i := range members {
		w.addInstitution(institutionOf(i+1), risk.RoleMember, 1)
	}
	w.addInstitution(auditorName, risk.RoleAuditor, 1)
}

// writeProfiles writes a client profile for each institution, the hub's spare key, and the file
// that maps pseudonyms to institutions. No profile refers to the spare key.
func (w *planWriter) writeProfiles() error {
	for _, name := range w.order {
		if err := w.writeProfile(name, w.institutions[name]); err != nil {
			return err
		}
	}
	spare, err := identity.KeyPEM(w.spareKey)
	if err != nil {
		return err
	}
	return errors.Join(writePrivateFile(filepath.Join(w.plan.Dir, "profiles", hubName, "spare.key"), spare), w.writeOpenings())
}

func (w *planWriter) addInstitution(profile string, role risk.InstitutionRole, keyCount int) *institution {
	w.institutions[profile] = newInstitution(w.nameOf(profile), role, keyCount)
	w.order = append(w.order, profile)
	return w.institutions[profile]
}

// homeNode returns the node that serves an institution: its own node, or the first node if it has
// none.
func (w *planWriter) homeNode(name string) *PlannedNode {
	for i := range w.plan.Nodes {
		if w.plan.Nodes[i].Institution == name {
			return &w.plan.Nodes[i]
		}
	}
	return &w.plan.Nodes[0]
}

// writeOpenings writes openings.txt, which the hub keeps and shows to the auditor. The ledger
// identifies an institution only by a pseudonym (its reporter id) and a salted hash of its name. An
// opening is a line with the reporter id, the salt and the name.
func (w *planWriter) writeOpenings() error {
	var text bytes.Buffer
	for _, name := range w.order {
		inst := w.institutions[name]
		fmt.Fprintf(&text, "%s %x %s\n", inst.reporter, inst.salt, inst.name)
	}
	return writePrivateFile(filepath.Join(w.plan.Dir, "profiles", "openings.txt"), text.Bytes())
}

// appendToOpeningsFile appends an institution's line to openings.txt.
func (w *planWriter) appendToOpeningsFile(inst *institution) error {
	file := filepath.Join(w.plan.Dir, "profiles", "openings.txt")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return writePrivateFile(file, fmt.Appendf(text, "%s %x %s\n", inst.reporter, inst.salt, inst.name))
}

func (w *planWriter) writeProfile(name string, inst *institution) error {
	dir := filepath.Join(w.plan.Dir, "profiles", name)
	cert, key, err := w.ca.Issue(identity.Identity{Network: w.plan.Network, Institution: inst.name, Role: inst.role.String(), Name: inst.name}, nil, w.now)
	if err != nil {
		return err
	}
	var keyFiles []string
	for i, k := range inst.keys {
		text, err := identity.KeyPEM(k)
		if err != nil {
			return err
		}
		file := fmt.Sprintf("%s/signing-%d.key", name, i+1)
		if err := writePrivateFile(filepath.Join(w.plan.Dir, "profiles", file), text); err != nil {
			return err
		}
		keyFiles = append(keyFiles, file)
	}
	if err := writePrivateFile(filepath.Join(dir, "tls.pem"), cert); err != nil {
		return err
	}
	if err := writePrivateFile(filepath.Join(dir, "tls.key"), key); err != nil {
		return err
	}
	// With this copy, the folder is all that a program needs to connect.
	if err := writePrivateFile(filepath.Join(dir, "ca.pem"), w.ca.CertificatePEM()); err != nil {
		return err
	}
	home := w.homeNode(name)
	profile := map[string]any{
		"endpoint": home.API, "http": home.HTTP, "ca": "../ca.pem",
		"certificate": name + "/tls.pem", "key": name + "/tls.key",
		"signing_key": keyFiles[0], "outbox": name + "/outbox.ndjson", "institution": inst.name, "reporter": inst.reporter.String(),
		"network": w.plan.ID.String(), "log_key": node.LogVerifier(w.plan.origin(), w.logKeys[home.Name]),
	}
	if len(keyFiles) > 1 {
		profile["cosigning_keys"] = keyFiles[1:]
	}
	file := filepath.Join(w.plan.Dir, "profiles", name+".yaml")
	w.plan.Profiles[name] = file
	return writeYAML(file, profile)
}

func (w *planWriter) writeNodeKeys(n *PlannedNode) error {
	id := identity.Identity{Network: w.plan.Network, Institution: w.nameOf(n.Institution), Role: identity.RoleNode, Name: n.Name}
	host, _, err := net.SplitHostPort(n.API)
	if err != nil {
		return err
	}
	cert, key, err := w.ca.Issue(id, []string{host, "127.0.0.1", "::1", "localhost", n.Name}, w.now)
	if err != nil {
		return err
	}
	logPEM, err := identity.KeyPEM(w.logKeys[n.Name])
	if err != nil {
		return err
	}
	files := map[string][]byte{
		"tls.pem": cert, "tls.key": key, "log.key": logPEM,
		"token.keys": node.FormatTokenKeys([]serving.TokenKey{{Epoch: 1, Secret: w.tokenKey}}),
	}
	for name, text := range files {
		if err := writePrivateFile(filepath.Join(n.Dir, name), text); err != nil {
			return err
		}
	}
	return nil
}

func (w *planWriter) writeNodeConfig(i int, tune func(*config.Config)) error {
	n := &w.plan.Nodes[i]
	cfg := config.Default()
	cfg.Name, cfg.ID, cfg.Network = n.Name, n.ID.String(), w.plan.ID.String()
	cfg.Reporter = w.institutions[n.Institution].reporter.String()
	cfg.Data, cfg.TokenKeys, cfg.LogKey = "data", "token.keys", "log.key"
	cfg.FaultControl = "fault.sock"
	cfg.Disk.Reserve = 256 << 20 // small, because several nodes with little data share a disk
	cfg.Listen = config.Listen{Raft: n.Raft, API: n.API, HTTP: n.HTTP, Redis: n.Redis}
	cfg.Redis.Plain = true
	cfg.TLS = config.TLS{CA: "../../ca.pem", Certificate: "tls.pem", Key: "tls.key"}
	for _, name := range w.order {
		if w.homeNode(name) == n && name != n.Institution {
			cfg.Serves = append(cfg.Serves, w.nameOf(name)+"="+w.institutions[name].reporter.String())
		}
	}
	if i == 0 {
		cfg.Founding = "founding.bin"
	}
	if tune != nil {
		tune(&cfg)
	}
	text, err := cfg.YAML()
	if err != nil {
		return err
	}
	return writePrivateFile(n.Config, text)
}

// writeFounding signs the commands that create the network and add its nodes, institutions and
// rules. It writes them to the hub's outbox and to founding.bin. The first node submits the
// commands from founding.bin.
func (w *planWriter) writeFounding(o Options) error {
	hub := w.institutions[hubName]
	first := &risk.FoundNetwork{Name: w.plan.Network, Origin: w.plan.origin(),
		Protocol: cmp.Or(o.Protocol, risk.ProtocolVersion), Threshold: 2, HubKeys: append(hub.publicKeys(), publicKey(w.spareKey)),
		HubCommitment: hub.commitment(), EpochKey: risk.CommitEpochKey(w.tokenKey)}
	founding, err := w.sign(first, nil)
	if err != nil {
		return err
	}
	w.plan.ID = founding.ID()
	commands := []*risk.Signed{founding}
	for _, params := range w.setupCommands(first.Protocol, o.Rules) {
		var document []byte
		if params.Kind() == risk.KindPublishRules {
			document = o.Rules
		}
		signed, err := w.sign(params, document)
		if err != nil {
			return err
		}
		commands = append(commands, signed)
	}
	outbox, err := client.OutboxOf(commands) // the hub has signed all of them
	if err != nil {
		return err
	}
	return errors.Join(writePrivateFile(filepath.Join(w.plan.Dir, "profiles", hubName, "outbox.ndjson"), outbox),
		writePrivateFile(filepath.Join(w.plan.Nodes[0].Dir, "founding.bin"), node.FormatFounding(commands)))
}

// firstProtocolWithInitialPolicy is the first protocol that [risk.InitialPolicy] fits.
const firstProtocolWithInitialPolicy = 3

func (w *planWriter) setupCommands(protocol uint32, rules []byte) []risk.Params {
	var list []risk.Params
	if protocol >= firstProtocolWithInitialPolicy {
		list = append(list, &risk.SetPolicy{Policy: *risk.InitialPolicy()})
	}
	for i := range w.plan.Nodes {
		n := &w.plan.Nodes[i]
		suffrage := risk.NonVoter
		if n.Voter {
			suffrage = risk.Voter
		}
		list = append(list, &risk.NodeRecord{Node: n.ID, Name: n.Name, Institution: w.nameOf(n.Institution),
			Raft: n.Raft, API: n.API, HTTP: n.HTTP, Suffrage: suffrage, LogKey: publicKey(w.logKeys[n.Name])})
	}
	for _, name := range w.order[1:] {
		inst := w.institutions[name]
		list = append(list, &risk.Admit{Reporter: inst.reporter, Role: inst.role, Commitment: inst.commitment(), Keys: inst.publicKeys()})
	}
	if len(rules) > 0 {
		list = append(list, &risk.PublishRules{Hash: sha256.Sum256(rules)}, &risk.ActivateRules{Version: 1})
	}
	return list
}

func (w *planWriter) sign(params risk.Params, document []byte) (*risk.Signed, error) {
	hub := w.institutions[hubName]
	now := w.now.UnixMilli()
	c := &risk.Command{Network: w.plan.ID, Author: hub.reporter, Time: now,
		NotAfter: now + risk.MaxCommandValidityMillis, Params: params}
	var bodies []risk.Body
	if document != nil {
		bodies = []risk.Body{risk.NewBody(document)}
		c.Items = []risk.Item{{Op: risk.ItemDocument, Commitment: bodies[0].Commit()}}
	}
	for _, key := range hub.publicKeys() {
		c.Signers = append(c.Signers, risk.Signer{Reporter: hub.reporter, Key: key.ID(), Algorithm: risk.Ed25519})
	}
	return risk.Sign(c, bodies, hub.keys...)
}

func writePrivateFile(path string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o600)
}

func writeYAML(path string, fields map[string]any) error {
	text, err := yaml.Marshal(fields)
	if err != nil {
		return err
	}
	return writePrivateFile(path, text)
}

// profileNames returns the profile names, sorted.
func (p *Plan) profileNames() []string {
	var names []string
	for name := range p.Profiles {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
