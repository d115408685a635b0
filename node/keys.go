package node

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/tasks/newkey"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// LoadTokenKeys reads a file with one key per line: the epoch, a space and 64 hex digits. It skips
// empty lines and lines that start with "#".
func LoadTokenKeys(path string) ([]serving.TokenKey, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("token_keys: %w", err)
	}
	defer f.Close()
	var keys []serving.TokenKey
	lines := bufio.NewScanner(f)
	for lineNumber := 1; lines.Scan(); lineNumber++ {
		text := strings.TrimSpace(lines.Text())
		if text == "" || strings.HasPrefix(text, "#") {
			continue
		}
		epoch, secret, _ := strings.Cut(text, " ")
		number, err := strconv.ParseUint(epoch, 10, 32)
		raw, hexErr := hex.DecodeString(secret)
		if err != nil || hexErr != nil || len(raw) != 32 {
			return nil, problem.Errorf("token_keys: %s:%d: expected an epoch number, a space and 64 hex digits", path, lineNumber)
		}
		keys = append(keys, serving.TokenKey{Epoch: risk.Epoch(number), Secret: [32]byte(raw)})
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("token_keys: %w", err)
	}
	if len(keys) == 0 {
		return nil, problem.Errorf("token_keys: %s contains no keys; get the network's keys from the hub", path)
	}
	return keys, nil
}

// FormatTokenKeys returns the text that LoadTokenKeys reads.
func FormatTokenKeys(keys []serving.TokenKey) []byte {
	var b strings.Builder
	for _, k := range keys {
		fmt.Fprintf(&b, "%d %x\n", k.Epoch, k.Secret)
	}
	return []byte(b.String())
}

// tokenKeyCommitments returns the epoch and the commitment (hash) of each token key of this node. The
// commitments identify the keys without revealing them.
func (n *Node) tokenKeyCommitments() (epochs []uint32, commitments [][]byte) {
	for _, k := range n.keys.Secrets() {
		commitment := risk.CommitEpochKey(k.Secret)
		epochs, commitments = append(epochs, uint32(k.Epoch)), append(commitments, commitment[:])
	}
	return epochs, commitments
}

// newKeys returns the key set that turns the identifiers in payment checks into tokens. A check also
// looks up wider scopes of an identifier, such as the /24 range of an IP address. The key set covers
// the scopes used by the network's listings and by the institution's own exceptions.
func (n *Node) newKeys(secrets []serving.TokenKey) *serving.Keys {
	return serving.NewKeys(secrets, func() []risk.Scope { return n.features.exceptions.ScopesInUse() })
}

// followTokenKeys opens the feature that tells the institution about a new token key.
func (f *features) followTokenKeys(state *store.Store, checker *check.Checker, ready func() error) error {
	f.newKey = &newkey.Keeper{
		Env: f.env, State: state, Checker: checker, Inbox: f.inbox.Box, Ready: ready,
		OwnLists: f.ownLists.InForce, CountExceptions: f.exceptions.CountWithoutNewestToken,
	}
	return f.newKey.Follow()
}
