package simulation

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// member is one institution, with its signing keys and the checker of its node.
type member struct {
	reporter risk.ID
	keys     []ed25519.PrivateKey
	checker  *check.Checker
	query    check.Query
	verdict  risk.Verdict
	lookups  [risk.MaxSubjects][1]risk.TokenLookup // the memory of the query's tokens
}

// network simulates a ledger and one node for each member. All nodes would have the same state, so
// they share one store. Each node has its own checker.
type network struct {
	*plan
	dir       string
	store     *store.Store
	cache     listingCache
	hub       member
	members   map[uint32]*member // by institution number
	id        risk.Hash
	now       int64 // the simulated clock, in Unix milliseconds
	lastIndex uint64
	madeUpIDs int   // for payments without a transaction id
	alarm     error // of a checker; it fails the replay
}

// day is one day in milliseconds.
const day = int64(24 * time.Hour / time.Millisecond)

// newNetwork creates a network with the given institutions. Its clock starts at
// startMs, in Unix milliseconds.
func newNetwork(p *plan, startMs int64, institutions []uint32) (n *network, err error) {
	n = &network{plan: p, now: startMs, members: map[uint32]*member{}}
	if n.dir, err = os.MkdirTemp("", "risknet-replay-"); err != nil {
		return nil, temporaryFolderError(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.close())
		}
	}()
	n.store, err = store.Open(n.dir, store.Options{Logger: slog.New(slog.DiscardHandler), MemTableBytes: 16 << 20,
		OnCut: func(changes store.TransactionChanges) { // called after each commit
			batch := n.batchOf(changes)
			n.cache.takeChangedKeys(&batch)
			for _, m := range n.members {
				m.checker.ApplyBatch(batch)
			}
		}})
	if err != nil {
		return n, temporaryFolderError(err)
	}
	reader := n.store.Reader()
	n.cache = listingCache{
		Source: serving.Source(reader), reader: reader, wasListed: map[check.Key]bool{}, byKey: map[check.Key][]risk.ListingDetail{},
	}
	secret := sha256.Sum256([]byte("risknet replay"))
	n.hub = newMember("hub", 0, 2) // the hub signs network-wide changes with two keys
	err = n.send(&n.hub, &risk.FoundNetwork{Name: "replay", Origin: "replay.example/log", Protocol: risk.ProtocolVersion, Threshold: 2,
		HubKeys: n.hub.publicKeys(), EpochKey: risk.CommitEpochKey(secret)}, nil, nil)
	if err != nil {
		return n, err
	}
	if err := n.send(&n.hub, &risk.SetPolicy{Policy: *risk.InitialPolicy()}, nil, nil); err != nil {
		return n, err
	}
	joining := map[uint32]*member{}
	for _, i := range institutions {
		m := newMember("member", i, 1)
		if err := n.send(&n.hub, &risk.Admit{Reporter: m.reporter, Role: risk.RoleMember, Keys: m.publicKeys()}, nil, nil); err != nil {
			return n, err
		}
		joining[i] = &m
	}
	return n, n.startCheckers(joining)
}

// temporaryFolderError replaces an error of the store, whose remedies are for a node.
func temporaryFolderError(err error) error {
	if durable.IsOutOfMemory(err) {
		return problem.Errorf("memory: the simulated network does not fit into the available memory; raise the limit")
	}
	if pathErr, isAboutFile := errors.AsType[*fs.PathError](err); isAboutFile {
		err = pathErr
	} else if errors.Is(err, store.ErrDamaged) {
		err = problem.Errorf("a write has failed")
	}
	return problem.Errorf("the temporary directory %s cannot hold the simulated network (%w); free some space there, or set TMPDIR", os.TempDir(), err)
}

// batchOf converts the changes of one store transaction into an update for the checkers.
func (n *network) batchOf(changes store.TransactionChanges) check.Batch {
	batch := serving.BatchOf(changes)
	if changes.ProtectionsChanged {
		list, _, err := n.store.Protections()
		if err != nil {
			panic(err) // unexpected in a new temporary store
		}
		batch.Protected = append([]*risk.ProtectionDetail{}, list...)
	}
	if changes.PolicyChanged {
		policy, err := n.store.Policy()
		if err != nil {
			panic(err)
		}
		batch.Policy = policy
	}
	return batch
}

// startCheckers creates a checker for each joining member, and adds the member to the network.
func (n *network) startCheckers(joining map[uint32]*member) error {
	for i, m := range joining {
		checker, err := check.New(check.Config{Self: m.reporter, Alarm: func(err error) { n.alarm = err }, MaxAge: 100 * 366 * 24 * time.Hour,
			Known: isDeclaredWord, Dynamics: n.newCounters(i), Now: func() time.Time { return time.UnixMilli(n.now) }})
		if err != nil {
			return err
		}
		first := check.Batch{Version: n.store.Version(), Head: n.store.Head(), Time: n.now, Protocol: risk.ProtocolVersion,
			Rules: []check.RuleSet{{Version: 1, Text: n.networkRules}}, Policy: risk.InitialPolicy()}
		checker.Begin(&n.cache, first)
		if n.alarm != nil {
			return n.alarm
		}
		checker.SetOwnRules(check.OwnRules{Program: n.ownRules})
		checker.SetNamedLists(n.options.NamedLists)
		checker.MarkViewComplete(time.UnixMilli(n.now))
		m.checker, n.members[i] = checker, m
	}
	return nil
}

// isDeclaredWord simulates an institution that has declared all its custom channels and scenes. Otherwise a node
// would take each for a misspelling, and stop the payment.
func isDeclaredWord(_, _ string) bool { return true }

func (n *network) close() error {
	var err error
	if n.store != nil {
		err = n.store.Close()
	}
	return errors.Join(err, os.RemoveAll(n.dir))
}

func newMember(name string, number uint32, keys int) member {
	seed := sha256.Sum256(binary.BigEndian.AppendUint32([]byte("risknet replay "+name), number))
	id := sha256.Sum256(seed[:])
	m := member{reporter: risk.ID(id[:16])}
	for range keys {
		seed = sha256.Sum256(seed[:])
		m.keys = append(m.keys, ed25519.NewKeyFromSeed(seed[:]))
	}
	return m
}

func (m *member) publicKeys() []risk.PublicKey {
	var all []risk.PublicKey
	for _, key := range m.keys {
		all = append(all, publicKeyOf(key))
	}
	return all
}

func publicKeyOf(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

// send signs a command with m's keys and applies it at the simulated time. It returns an error if the
// command or one of its items is refused.
func (n *network) send(m *member, params risk.Params, items []risk.Item, bodies []risk.Body) error {
	n.cache.forgetAll()
	return n.apply(m, params, items, bodies)
}

// apply is like send, for a report.
func (n *network) apply(m *member, params risk.Params, items []risk.Item, bodies []risk.Body) error {
	command := &risk.Command{Network: n.id, Author: m.reporter, Time: n.now, NotAfter: n.now + 15*60_000, Params: params, Items: items}
	for _, key := range m.publicKeys() {
		command.Signers = append(command.Signers, risk.Signer{Reporter: m.reporter, Key: key.ID(), Algorithm: risk.Ed25519})
	}
	signed, err := risk.Sign(command, bodies, m.keys...)
	if err != nil {
		return err
	}
	entry := risk.Entry{At: n.now, Proposer: n.hub.reporter, Signed: signed}
	n.lastIndex++
	applied := n.store.Apply([]store.Entry{{Index: n.lastIndex, Term: 1, Kind: store.Command, Data: entry.Encode()}})[0]
	if applied.Err != nil {
		return temporaryFolderError(applied.Err)
	}
	if refusal := applied.Result.Refusal; refusal != nil {
		return refusal
	}
	for i, out := range applied.Result.Outcomes {
		if out.Status == risk.Refused {
			english, chinese := i18n.Both("{item}refused")
			return &risk.Error{Kind: out.Refusal, Field: fmt.Sprintf("items[%d]", i), Text: english, InChinese: chinese}
		}
	}
	if params.Kind() == risk.KindFoundNetwork {
		n.id = applied.Result.ID
	}
	return nil
}

// publish adds a payee to the blacklist on behalf of member m.
func (n *network) publish(m *member, payee history.ID, item risk.Item, body risk.ListingBody) error {
	lookup := n.token(payee)
	item.Op, item.Kind, item.Scope, item.Level, item.List = risk.ItemPublish, lookup.Kind, lookup.Scope, 2, risk.ListBlack
	if item.Origin.Kind == 0 {
		item.Origin.Kind = risk.OriginOwn
	}
	body.Token, body.Epoch, body.Part, body.Action, body.Purposes = lookup.Token, lookup.Epoch, risk.CaseRoleSuspect, cmp.Or(body.Action, risk.Deny), risk.AllPurposes
	data, err := body.Encode()
	if err != nil {
		return err
	}
	sealed := risk.Body{Data: data}
	binary.BigEndian.PutUint64(sealed.Salt[:], n.lastIndex) // a simulation needs no secret salt
	item.Commitment = sealed.Commit()
	return n.apply(m, &risk.Listings{}, []risk.Item{item}, []risk.Body{sealed})
}

func (n *network) token(id history.ID) risk.TokenLookup { return n.history.Identifiers[id].Lookup }

// listingsOf returns the listings of an identifier, also those that have ended.
func (n *network) listingsOf(id history.ID) ([]risk.ListingDetail, error) {
	lookup := n.token(id)
	listings, _, err := n.cache.StandingAt(n.store.Version(), lookup.Kind, lookup.Token, n.now)
	return listings, err
}
