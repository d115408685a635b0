package node

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// knownPeer describes another node of the network.
type knownPeer struct {
	Institution string `json:"institution"`
	Name        string `json:"name"`
	API         string `json:"api"`
	Voter       bool   `json:"voter"`
	Checksum    uint32 `json:"checksum,omitempty"` // of the other fields; releases up to v0.3.0 wrote none
}

func (p *knownPeer) computeChecksum() uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%q %q %q %t", p.Institution, p.Name, p.API, p.Voter))
}

func (p *knownPeer) isDamaged() bool { return p.Checksum != 0 && p.Checksum != p.computeChecksum() }

func knownPeerOf(record *risk.NodeRecord) knownPeer {
	return knownPeer{Institution: record.Institution, Name: record.Name, API: record.API, Voter: record.Suffrage == risk.Voter}
}

// identity returns the identity in the node's certificate.
func (p *knownPeer) identity(network string) Identity {
	return Identity{Network: network, Institution: p.Institution, Role: RoleNode, Name: p.Name}
}

// knownPeers finds the other nodes of the network. The store holds a record for each node. The list
// is also saved in two files, so that peers can be found even if the store is unreadable. A damaged
// file is ignored. Otherwise a rebuild would wait for ever for a voter that does not exist.
type knownPeers struct {
	self     risk.ID
	dirs     []string       // directories that hold peersFile, newest first
	founding []*risk.Signed // the network's first commands
	store    *store.Store   // nil until the store is open
}

const peersFile = "peers.json"

// newKnownPeers uses one file in cfg.Anchor and one in cfg.Data. cfg.Anchor is a directory that is
// never restored from a backup, so its file counts as the newer one.
func newKnownPeers(cfg *Config, self risk.ID, founding []*risk.Signed) *knownPeers {
	return &knownPeers{self: self, dirs: []string{cfg.Anchor, cfg.Data}, founding: founding}
}

// save copies the list of peers from the store to both files.
func (k *knownPeers) save() error {
	peers, err := k.fromStore()
	if err != nil || len(peers) == 0 {
		return err
	}
	for i := range peers {
		peers[i].Checksum = peers[i].computeChecksum()
	}
	text, err := json.Marshal(peers)
	if err != nil {
		return err
	}
	for _, dir := range k.dirs {
		path := filepath.Join(dir, peersFile)
		if old, err := os.ReadFile(path); err == nil && string(old) == string(text) {
			continue
		}
		if err := replaceOrOverwrite(path, text); err != nil && !isDiskFull(err) { // one file is enough
			return err
		}
	}
	return nil
}

// fromStore returns the peers that have a record in the store.
func (k *knownPeers) fromStore() ([]knownPeer, error) {
	nodes, err := k.store.Nodes()
	if err != nil {
		return nil, err
	}
	var peers []knownPeer
	for _, record := range nodes {
		if record.Node != k.self {
			peers = append(peers, knownPeerOf(record))
		}
	}
	return peers, nil
}

func readPeersFile(dir string) []knownPeer {
	var peers []knownPeer
	text, err := os.ReadFile(filepath.Join(dir, peersFile))
	if err != nil || json.Unmarshal(text, &peers) != nil {
		return nil
	}
	if slices.ContainsFunc(peers, func(p knownPeer) bool { return p.isDamaged() }) {
		return nil
	}
	return peers
}

// foundingPeers returns the peers registered by the network's first commands.
func foundingPeers(founding []*risk.Signed, self risk.ID) []knownPeer {
	var peers []knownPeer
	for _, signed := range founding {
		command, err := risk.DecodeCommand(signed.Header)
		if err != nil {
			continue
		}
		if p, ok := command.Params.(*risk.NodeRecord); ok && p.Node != self {
			peers = append(peers, knownPeerOf(p))
		}
	}
	return peers
}

// lists returns the peer lists from all sources, newest first: the two files, the store, and the
// network's first commands.
func (k *knownPeers) lists() (all [][]knownPeer) {
	for _, dir := range k.dirs {
		all = append(all, readPeersFile(dir))
	}
	if k.store != nil {
		peers, _ := k.fromStore() // on error, rely on the files
		all = append(all, peers)
	}
	return append(all, foundingPeers(k.founding, k.self))
}

// newest returns the newest list that is not empty.
func (k *knownPeers) newest() []knownPeer {
	for _, peers := range k.lists() {
		if len(peers) > 0 {
			return peers
		}
	}
	return nil
}

// addresses returns the addresses from all lists, because a node may have moved.
func (k *knownPeers) addresses() []nodeAddress { return uniqueAddresses(k.lists()...) }

// uniqueAddresses returns the distinct addresses in the given lists.
func uniqueAddresses(lists ...[]knownPeer) []nodeAddress {
	var addresses []nodeAddress
	for _, p := range slices.Concat(lists...) {
		addresses = append(addresses, nodeAddress{p.Institution, p.Name, p.API})
	}
	slices.SortFunc(addresses, func(a, b nodeAddress) int {
		return cmp.Or(cmp.Compare(a.api, b.api), cmp.Compare(a.institution, b.institution), cmp.Compare(a.name, b.name))
	})
	return slices.Compact(addresses)
}
