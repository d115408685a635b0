package replay

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/token"
)

// member is one institution, with its signing keys and the checker of its node.
type member struct {
	reporter risk.ID
	keys     []ed25519.PrivateKey
	checker  *check.Checker
	query    check.Query
	verdict  risk.Verdict
}

// network simulates a ledger and one node for each member. All nodes would have the same state, so
// they share one store. Each node has its own checker.
type network struct {
	dir       string
	store     *store.Store
	keyring   *token.Keyring
	hub       member
	members   map[uint32]*member // by institution number
	id        risk.Hash
	now       int64 // the simulated clock, in Unix milliseconds
	lastIndex uint64
	tokens    map[identifier]risk.TokenLookup

	customers int // capacity of each member's payment counters
}

type identifier struct {
	kind   risk.Kind
	number uint32
}

// day is one day in milliseconds.
const day = int64(24 * time.Hour / time.Millisecond)

// currency is the currency of all payments.
const currency = "EUR"

// newNetwork creates a network with the given institutions and rule set. Its clock starts at
// startMs, in Unix milliseconds.
func newNetwork(startMs int64, institutions []uint32, rules []byte, customers int) (n *network, err error) {
	n = &network{now: startMs, customers: customers, members: map[uint32]*member{}, tokens: map[identifier]risk.TokenLookup{}}
	if n.dir, err = os.MkdirTemp("", "risknet-replay-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.close())
		}
	}()
	n.store, err = store.Open(n.dir, store.Options{Logger: slog.New(slog.DiscardHandler), MemTableBytes: 16 << 20,
		OnCut: func(changes store.TransactionChanges) { // called after each commit
			batch := n.batchOf(changes)
			for _, m := range n.members {
				m.checker.ApplyBatch(batch)
			}
		}})
	if err != nil {
		return n, err
	}
	secret := sha256.Sum256([]byte("risknet replay"))
	if n.keyring, err = token.NewKeyring(token.NewKey(1, secret)); err != nil {
		return n, err
	}
	n.hub = newMember("hub", 0, 2) // the hub signs network-wide changes with two keys
	err = n.send(&n.hub, &risk.FoundNetwork{Name: "replay", Origin: "replay.example/log", Protocol: risk.ProtocolVersion, Threshold: 2,
		HubKeys: n.hub.publicKeys(), EpochKey: risk.CommitEpochKey(secret)}, nil, nil)
	if err != nil {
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
	return n, n.startCheckers(joining, rules)
}

// batchOf converts the changes of one store transaction into an update for the checkers.
func (n *network) batchOf(changes store.TransactionChanges) check.Batch {
	batch := node.BatchOf(changes)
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
func (n *network) startCheckers(joining map[uint32]*member, rules []byte) error {
	for i, m := range joining {
		var alarm error // an alarm during Reset fails the replay
		checker, err := check.New(check.Config{Self: m.reporter, Alarm: func(err error) { alarm = err }, MaxAge: 100 * 366 * 24 * time.Hour,
			Dynamics: check.NewVelocityCounters(n.customers), Now: func() time.Time { return time.UnixMilli(n.now) }})
		if err != nil {
			return err
		}
		first := check.Batch{Version: n.store.Version(), Head: n.store.Head(), Time: n.now, Protocol: risk.ProtocolVersion,
			Rules: []check.RuleSet{{Version: 1, Text: rules}}, Policy: risk.PolicyOf(risk.ProtocolVersion)}
		if err := checker.Reset(context.Background(), node.SourceOf(n.store.Reader()), first); err != nil {
			return err
		}
		if alarm != nil {
			return alarm
		}
		checker.MarkViewComplete(time.UnixMilli(n.now))
		m.checker, n.members[i] = checker, m
	}
	return nil
}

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
		return applied.Err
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

// publish adds a terminal to the blacklist on behalf of member m.
func (n *network) publish(m *member, terminal uint32, item risk.Item, body risk.ListingBody) error {
	lookup, err := n.token(risk.KindTerminal, terminal)
	if err != nil {
		return err
	}
	item.Op, item.Kind, item.Scope, item.Level, item.List = risk.ItemPublish, risk.KindTerminal, lookup.Scope, 2, risk.ListBlack
	if item.Origin.Kind == 0 {
		item.Origin.Kind = risk.OriginOwn
	}
	body.Token, body.Epoch, body.Part, body.Action, body.Purposes = lookup.Token, lookup.Epoch, risk.CaseRoleSuspect, risk.Deny, risk.AllPurposes
	data, err := body.Encode()
	if err != nil {
		return err
	}
	sealed := risk.Body{Data: data}
	binary.BigEndian.PutUint64(sealed.Salt[:], n.lastIndex) // a simulation needs no secret salt
	item.Commitment = sealed.Commit()
	return n.send(m, &risk.Listings{}, []risk.Item{item}, []risk.Body{sealed})
}

// token returns the token (keyed hash) of the terminal or account with the given number.
func (n *network) token(kind risk.Kind, number uint32) (risk.TokenLookup, error) {
	id := identifier{kind, number}
	lookup, known := n.tokens[id]
	if known {
		return lookup, nil
	}
	lookup, err := n.keyring.TokenForListing(kind, fmt.Sprintf("replay/%d", number))
	n.tokens[id] = lookup
	return lookup, err
}

// recordOutcome updates the payer's counters at m's node, once m knows whether the payment was a
// fraud.
func (n *network) recordOutcome(m *member, payment checkedPayment) error {
	outcome := blame.OutcomeGood
	if payment.Fraud {
		outcome = blame.OutcomeFraud
	}
	customer, err := n.token(risk.KindAccount, payment.Customer)
	if err != nil {
		return err
	}
	// Asked holds the tokens to look up.
	payer := &check.Subject{Kind: risk.KindAccount, Role: risk.RolePayer, Asked: []risk.TokenLookup{customer}}
	if looksStolen := blame.SuggestsStolenCard(payment.stop, outcome); looksStolen != blame.SuggestsStolenCard(payment.stop, blame.OutcomeUnknown) {
		m.checker.VelocityCounters().SetStolenCardSign(payer, payment.At, looksStolen)
	}
	if payment.Fraud && payment.hasPassed {
		m.checker.VelocityCounters().SetFraud(payer, check.PassedPayment{At: payment.At, Amount: payment.Amount, Currency: currency}, true)
	}
	return nil
}

// checkPayment checks a payment at m's node. The next check at that node overwrites the verdict.
func (n *network) checkPayment(m *member, p *Payment) (*risk.Verdict, error) {
	n.now = max(n.now, p.At)
	terminal, err := n.token(risk.KindTerminal, p.Terminal)
	if err != nil {
		return nil, err
	}
	customer, err := n.token(risk.KindAccount, p.Customer)
	if err != nil {
		return nil, err
	}
	q := &m.query
	q.Payment = risk.Payment{Time: p.At, Amount: p.Amount, Currency: currency, Phase: risk.PhaseIn, Purpose: risk.PurposeScreening}
	if cap(q.Subjects) == 0 {
		q.Subjects = []check.Subject{{Kind: risk.KindTerminal, Role: risk.RolePayee, Asked: make([]risk.TokenLookup, 1)},
			{Kind: risk.KindAccount, Role: risk.RolePayer, Asked: make([]risk.TokenLookup, 1)}}
	}
	q.Subjects[0].Asked[0], q.Subjects[1].Asked[0] = terminal, customer
	return &m.verdict, m.checker.Check(q, &m.verdict)
}
