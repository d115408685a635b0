package admin

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Rescue is a request to replace the hub's lost signing keys; see [risk.ReplaceHubKeys]. It is a
// JSON file without secrets. The hub creates it, the operator of each voting node signs a copy, and
// the hub merges the copies.
type Rescue struct {
	Network string       `json:"network"`
	Until   time.Time    `json:"until"`
	Keys    []string     `json:"keys"`       // new public keys, in hex
	Ended   []string     `json:"ended_keys"` // IDs of the keys to retire
	Nodes   []RescueNode `json:"nodes"`      // all voting nodes
}

// RescueNode is one voting node.
type RescueNode struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Institution string `json:"institution"`
	// Spared is set if the node is exempt from signing. The hub's own nodes are exempt if the other nodes form
	// a majority.
	Spared    bool   `json:"spared,omitempty"`
	Signature []byte `json:"signature,omitempty"`
}

// NewRescue creates a request to replace the hub's keys. The client must use the hub's profile.
func NewRescue(ctx context.Context, c *client.Client, keys []risk.PublicKey) (*Rescue, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	hub, err := risk.ParseID(network.Hub)
	if err != nil {
		return nil, fmt.Errorf("network: %w", err)
	}
	if len(keys) < int(network.Threshold) {
		return nil, problem.Errorf("key: too few keys (%d); %d of the hub's keys must sign together, so specify at least that many, plus a spare in case one is lost",
			len(keys), network.Threshold)
	}
	r := &Rescue{
		Network: hex.EncodeToString(network.NetworkId),
		Until:   wallclock.Now().Add(rescueValidityDays * 24 * time.Hour).UTC().Truncate(time.Second),
	}
	for _, key := range keys {
		r.Keys = append(r.Keys, hex.EncodeToString(key.Bytes[:]))
	}
	hubKeys, err := c.AuthorKeys(ctx, hub)
	if err != nil {
		return nil, err
	}
	for _, key := range hubKeys {
		if key.RetiredAtMs == 0 || key.RetiredAtMs > wallclock.Now().UnixMilli() {
			r.Ended = append(r.Ended, key.Id)
		}
	}
	r.Nodes = votingNodes(network.Nodes, c.Profile().Institution)
	return r, nil
}

// rescueValidityDays is how long a request is valid, slightly below the network's limit.
const rescueValidityDays = 6

// votingNodes returns the voting nodes. It sets Spared for the hub's own nodes if the other nodes
// are a majority.
func votingNodes(networkNodes []*apiv1.Node, hub string) (nodes []RescueNode) {
	hubNodes := 0
	for _, n := range networkNodes {
		if n.Suffrage != risk.Voter.String() {
			continue
		}
		nodes = append(nodes, RescueNode{ID: n.Id, Name: n.Name, Institution: n.Institution, Spared: n.Institution == hub})
		if n.Institution == hub {
			hubNodes++
		}
	}
	if 2*(len(nodes)-hubNodes) <= len(nodes) {
		for i := range nodes {
			nodes[i].Spared = false
		}
	}
	return nodes
}

// ParseRescue parses the JSON form of a request.
func ParseRescue(text []byte) (*Rescue, error) {
	r := &Rescue{}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(r); err != nil {
		return nil, problem.Errorf("is not a request to replace the hub's keys: %w", err)
	}
	if _, err := r.command(); err != nil {
		return nil, err
	}
	return r, nil
}

// command builds the ledger command, which the hub has yet to sign.
func (r *Rescue) command() (*risk.ReplaceHubKeys, error) {
	params := &risk.ReplaceHubKeys{Until: r.Until.UnixMilli()}
	for _, text := range r.Keys {
		key, err := client.ParsePublicKey(text)
		if err != nil {
			return nil, fmt.Errorf("keys: %w", err)
		}
		params.Keys = append(params.Keys, key)
	}
	for _, text := range r.Ended {
		id, err := risk.ParseID(text)
		if err != nil {
			return nil, fmt.Errorf("ended_keys: %w", err)
		}
		params.Ended = append(params.Ended, id)
	}
	if len(params.Keys) == 0 || len(params.Ended) == 0 || len(r.Nodes) == 0 {
		return nil, problem.Errorf("keys, ended_keys, nodes: at least one of these fields is empty; ask the hub for a new request")
	}
	for _, n := range r.Nodes {
		id, err := risk.ParseID(n.ID)
		if err != nil {
			return nil, fmt.Errorf("nodes: %w", err)
		}
		switch {
		case n.Spared:
			params.Absent = append(params.Absent, id)
		case len(n.Signature) == ed25519.SignatureSize:
			params.Consent = append(params.Consent, risk.Consent{Node: id, Signature: [ed25519.SignatureSize]byte(n.Signature)})
		}
	}
	return params, nil
}

// consentBytes returns the bytes that a node signs.
func (r *Rescue) consentBytes() ([]byte, error) {
	network, err := risk.ParseHash(r.Network)
	if err != nil {
		return nil, fmt.Errorf("network: %w", err)
	}
	params, err := r.command()
	if err != nil {
		return nil, err
	}
	return params.ConsentBytes(network), nil
}

// Code returns a short fingerprint of the request. The hub reads the fingerprint aloud to each
// node's operator, who can then verify that the request has not been tampered with.
func (r *Rescue) Code() (string, error) {
	message, err := r.consentBytes()
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(message)
	text := hex.EncodeToString(sum[:10])
	var groups []string
	for group := range slices.Chunk([]byte(text), 4) {
		groups = append(groups, string(group))
	}
	return strings.Join(groups, " "), nil
}

// Sign signs the request on behalf of a node, using the node's log-signing key.
func (r *Rescue) Sign(node string, network risk.Hash, key ed25519.PrivateKey) error {
	index := slices.IndexFunc(r.Nodes, func(n RescueNode) bool { return n.ID == node })
	message, err := r.consentBytes()
	switch {
	case err != nil:
		return err
	case r.Network != network.String():
		return problem.Errorf("network: the request is for network %s, but this node is in %s", r.Network, network)
	case index < 0:
		return problem.Errorf("this node is not a voter; only voters need to sign")
	case r.Nodes[index].Spared:
		return problem.Errorf("this node belongs to the hub; only member nodes need to sign")
	case wallclock.Now().After(r.Until):
		return problem.Errorf("until: the request expired on %s; ask the hub for a new one", r.Until.Format(time.RFC3339))
	}
	r.Nodes[index].Signature = ed25519.Sign(key, message)
	return nil
}

// MergeSignatures adds the signatures of another copy of the request. If it returns an error, r is
// unchanged.
func (r *Rescue) MergeSignatures(other *Rescue) error {
	ownCode, err := r.Code()
	if err != nil {
		return err
	}
	if otherCode, err := other.Code(); err != nil || otherCode != ownCode {
		return errors.Join(problem.Errorf("belongs to a different request; send only copies of the same request"), err)
	}
	// The fingerprint excludes the list of signing nodes, so that list may differ between copies.
	merged := slices.Clone(r.Nodes)
	for _, signer := range other.Nodes {
		if len(signer.Signature) == 0 {
			continue
		}
		index := slices.IndexFunc(merged, func(n RescueNode) bool { return n.ID == signer.ID })
		if index < 0 {
			return problem.Errorf("nodes: %q has signed this copy, but the first copy does not list that node; send only unedited copies of the request", signer.Name)
		}
		merged[index].Signature = signer.Signature
	}
	copy(r.Nodes, merged)
	return nil
}

// MissingSigners returns the names of the nodes that have not signed yet.
func (r *Rescue) MissingSigners() (names []string) {
	for _, n := range r.Nodes {
		if !n.Spared && len(n.Signature) == 0 {
			names = append(names, n.Name+" of "+n.Institution)
		}
	}
	return names
}

// Done reports whether the hub already has the new keys.
func (r *Rescue) Done(ctx context.Context, c *client.Client) (bool, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return false, err
	}
	hub, err := risk.ParseID(network.Hub)
	if err != nil {
		return false, fmt.Errorf("network: %w", err)
	}
	hubKeys, err := c.AuthorKeys(ctx, hub)
	return err == nil && !slices.ContainsFunc(r.Keys, func(key string) bool {
		return !slices.ContainsFunc(hubKeys, func(k *apiv1.AuthorKey) bool { return hex.EncodeToString(k.Public) == key })
	}), err
}

// Send activates the new keys, signing with as many of them as the threshold requires.
func (r *Rescue) Send(ctx context.Context, c *client.Client, keys []ed25519.PrivateKey) (*apiv1.Receipt, error) {
	return r.signAndSend(ctx, c, keys, nil)
}

// Draft is like Send, but creates a draft for the holders of the other new keys to cosign. On
// success it returns an [client.AddedToDraftError].
func (r *Rescue) Draft(ctx context.Context, c *client.Client, keys []ed25519.PrivateKey, cosigners ...risk.ID) error {
	_, err := r.signAndSend(ctx, c, keys, cosigners)
	return err
}

func (r *Rescue) signAndSend(
	ctx context.Context, c *client.Client, keys []ed25519.PrivateKey, cosigners []risk.ID,
) (*apiv1.Receipt, error) {
	if missing := r.MissingSigners(); len(missing) > 0 {
		return nil, problem.Errorf("not signed yet by %s", strings.Join(missing, ", "))
	}
	params, err := r.command()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	hub, err := risk.ParseID(network.Hub)
	if err != nil {
		return nil, fmt.Errorf("network: %w", err)
	}
	threshold := int(network.Threshold)
	if len(keys)+len(cosigners) < threshold {
		return nil, problem.Errorf("key: too few keys (%d); %d of the new keys must sign; if other people hold the remaining keys, add --draft FILE", len(keys), threshold)
	}
	author := &client.Author{Network: risk.Hash(network.NetworkId), Reporter: hub, Keys: keys[:min(len(keys), threshold)], To: c}
	if len(cosigners) > 0 {
		author = author.Drafting(cosigners...)
	}
	if author.Outbox, err = c.Outbox(); err != nil {
		return nil, err
	}
	return author.Do(ctx, params, nil, nil)
}

// LostCommand is a listing command that was accepted, but was lost when the network was restored
// from a backup.
type LostCommand struct {
	Leaf   uint64 // its ledger index before the loss
	Signed *risk.Signed
}

// RepublishResult counts the items of lost commands by outcome. Each item concerns one listing.
type RepublishResult struct {
	Accepted int `json:"accepted"`
	Refused  int `json:"refused"`
	// Ended counts listings that were skipped because a later lost command lifted them.
	Ended int `json:"ended"`
	// NotSendable counts items that cannot be resent, because either the body was erased or the
	// target listing was also lost.
	NotSendable int `json:"left"`
}

// Republish re-signs and resends lost reports, extensions and lifts, in order. It needs no raw
// identifiers, because the commands already contain the tokens.
//
// The slice must contain all of the institution's lost commands. If a lift is omitted, Republish
// may restore a listing that should have ended.
func Republish(ctx context.Context, author *client.Author, lost []LostCommand) (RepublishResult, error) {
	var result RepublishResult
	run := republishRun{commands: map[uint64]*risk.Command{}, lifted: map[risk.ListingID]bool{}}
	for i, lostCommand := range lost {
		if err := run.add(author, lostCommand); err != nil {
			return result, problem.Errorf("command %d: %w", i+1, err)
		}
	}
	for _, lostCommand := range lost {
		command := run.commands[lostCommand.Leaf]
		var items []risk.Item
		var bodies []risk.Body
		count := 0
		switch params := command.Params.(type) {
		case *risk.Listings:
			items, bodies = run.itemsToSend(lostCommand, &result)
			count = len(items)
		case *risk.Extend:
			run.removeLostListings(params, &result)
			count = len(params.Listings)
		}
		if count == 0 {
			continue
		}
		receipt, err := author.Do(ctx, command.Params, items, bodies)
		if _, isRefused := errors.AsType[*client.RefusedError](err); isRefused {
			result.Refused += count
			continue
		}
		if err != nil {
			return result, err
		}
		for _, outcome := range receipt.Outcomes {
			if outcome.Status == risk.Refused.String() {
				result.Refused++
			} else {
				result.Accepted++
			}
		}
	}
	return result, nil
}

// republishRun is an index of all lost commands.
type republishRun struct {
	firstLeaf uint64                   // ledger index of the earliest lost command
	commands  map[uint64]*risk.Command // by ledger index
	lifted    map[risk.ListingID]bool  // reports that a later lost command has ended, keyed by their first item
}

func (r *republishRun) add(author *client.Author, lostCommand LostCommand) error {
	command, err := risk.DecodeCommand(lostCommand.Signed.Header)
	if err != nil {
		return err
	}
	if command.Author != author.Reporter {
		return problem.Errorf("belongs to reporter id %s, but the profile signs for %s; use the profile of the command's author",
			command.Author, author.Reporter)
	}
	if len(lostCommand.Signed.Bodies) != len(command.Items) {
		return problem.Errorf("has %d bodies for %d items", len(lostCommand.Signed.Bodies), len(command.Items))
	}
	r.recordCommand(lostCommand.Leaf, command)
	return nil
}

// recordCommand indexes a command and marks the lost reports that it lifts.
func (r *republishRun) recordCommand(leaf uint64, command *risk.Command) {
	if len(r.commands) == 0 || leaf < r.firstLeaf {
		r.firstLeaf = leaf
	}
	r.commands[leaf] = command
	for _, item := range command.Items {
		if report := r.commands[item.Target.Leaf]; item.Op == risk.ItemLift && report != nil {
			r.lifted[risk.ListingID{Leaf: item.Target.Leaf, Item: reportStartIndex(report.Items, item.Target.Item)}] = true
		}
	}
}

// itemsToSend returns the items of a command that should be resent, and counts the rest in result.
func (r *republishRun) itemsToSend(
	lostCommand LostCommand, result *RepublishResult,
) (items []risk.Item, bodies []risk.Body) {
	command := r.commands[lostCommand.Leaf]
	for i, item := range command.Items {
		isReport := item.Op == risk.ItemPublish || item.Op == risk.ItemAddIdentifier
		hasEnded := isReport &&
			r.lifted[risk.ListingID{Leaf: lostCommand.Leaf, Item: reportStartIndex(command.Items, uint16(i))}]
		switch {
		case item.Op == risk.ItemLift && r.commands[item.Target.Leaf] != nil: // skip: the lifted report is not resent either
		case hasEnded:
			result.Ended++
		case lostCommand.Signed.Bodies[i].Erased() || !isReport && item.Target.Leaf >= r.firstLeaf:
			result.NotSendable++
		default:
			items = append(items, item)
			bodies = append(bodies, lostCommand.Signed.Bodies[i])
		}
	}
	return items, bodies
}

// removeLostListings removes lost listings from an Extend command, because their IDs may since have
// been reused. It also limits params.Size to the size of the ledger before the first lost command.
func (r *republishRun) removeLostListings(params *risk.Extend, result *RepublishResult) {
	countBefore := len(params.Listings)
	params.Listings = slices.DeleteFunc(params.Listings, func(id risk.ListingID) bool { return id.Leaf >= r.firstLeaf })
	result.NotSendable += countBefore - len(params.Listings)
	params.Size = min(params.Size, r.firstLeaf)
}

// reportStartIndex returns the index of the first item of the report that contains item.
func reportStartIndex(items []risk.Item, item uint16) uint16 {
	for item > 0 && int(item) < len(items) && items[item].Op == risk.ItemAddIdentifier {
		item--
	}
	return item
}
