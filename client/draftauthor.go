package client

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// draftWriter collects an author's commands in a draft, for other people to cosign.
type draftWriter struct {
	cosigners []risk.Signer
	lifetime  time.Duration // the original Author.Lifetime, restored by WithoutDraft
	mu        sync.Mutex
	draft     CommandDraft
}

// AddedToDraftError reports that a command was added to a draft instead of being sent. If a change needs
// several commands, all their errors refer to the same draft.
type AddedToDraftError struct{ Draft *CommandDraft }

func (e *AddedToDraftError) Error() string {
	_, missing := e.Draft.Signers()
	return fmt.Sprintf("the command was not sent: key %s has to sign it too", joinIDs(missing))
}

// Drafting returns a copy of the author that adds its commands to a draft instead of sending them.
// [Author.Do] then returns an [AddedToDraftError], and the cosigners have a day to sign. The cosigner
// keys must belong to the same institution.
func (a *Author) Drafting(cosigners ...risk.ID) *Author {
	var signers []risk.Signer
	for _, id := range cosigners {
		signers = append(signers, risk.Signer{Reporter: a.Reporter, Key: id, Algorithm: risk.Ed25519})
	}
	return a.DraftingWith(signers...)
}

// DraftingWith is like [Author.Drafting], but accepts cosigners from other institutions. For
// example, an auditor cosigns when the hub decides a complaint about its own listing.
func (a *Author) DraftingWith(cosigners ...risk.Signer) *Author {
	clone := *a
	clone.draftWriter, clone.Lifetime = &draftWriter{cosigners: cosigners, lifetime: a.Lifetime}, time.Duration(risk.MaxCommandValidityMillis)*time.Millisecond
	return &clone
}

// AttachTrial attaches a rule set's trial results to the draft. It does nothing if the author is not
// drafting.
func (a *Author) AttachTrial(trial *DraftTrial) {
	if a.draftWriter == nil || trial == nil {
		return
	}
	a.draftWriter.mu.Lock()
	defer a.draftWriter.mu.Unlock()
	clone := *trial
	if len(clone.Text) > maxDraftComment {
		clone.Text = strings.ToValidUTF8(clone.Text[:maxDraftComment], "")
	}
	a.draftWriter.draft.Trial = &clone
}

// KeyIDs returns the ids of the author's keys.
func (a *Author) KeyIDs() (ids []risk.ID) {
	for _, key := range a.Keys {
		ids = append(ids, publicKey(key.Public().(ed25519.PublicKey)).ID())
	}
	return ids
}

// WithoutDraft returns a copy of the author that sends its commands instead of writing them to a draft.
func (a *Author) WithoutDraft() *Author {
	clone := *a
	if a.draftWriter != nil {
		clone.draftWriter, clone.Lifetime = nil, a.draftWriter.lifetime
	}
	return &clone
}

// addToDraft adds a command to the draft. Success is reported as an [AddedToDraftError].
//
// The command is recorded in the outbox (the local log of sent commands) right away, because a
// cosigner may be the one who sends it.
func (a *Author) addToDraft(signed *risk.Signed) error {
	a.draftWriter.mu.Lock()
	defer a.draftWriter.mu.Unlock()
	if len(a.draftWriter.draft.signed) == maxDraftCommands {
		return problem.Errorf("draft: the change needs more than %d commands; split it into several drafts", maxDraftCommands)
	}
	if err := a.draftWriter.draft.add(signed); err != nil {
		return err
	}
	if err := a.Outbox.recordSending(signed); err != nil {
		return err
	}
	return &AddedToDraftError{Draft: &a.draftWriter.draft}
}

func isAddedToDraft(err error) bool {
	_, ok := errors.AsType[*AddedToDraftError](err)
	return ok
}

// signDraft signs a command with the author's keys, and adds an empty signature for each cosigner.
func (a *Author) signDraft(c *risk.Command, bodies []risk.Body) (*risk.Signed, error) {
	c.Signers = append(c.Signers, a.draftWriter.cosigners...)
	header, err := c.Encode()
	if err != nil {
		return nil, err
	}
	signed := &risk.Signed{Header: header, Bodies: bodies}
	for _, key := range a.Keys {
		signed.Signatures = append(signed.Signatures, ed25519.Sign(key, risk.SigningBytes(header)))
	}
	for range a.draftWriter.cosigners {
		signed.Signatures = append(signed.Signatures, emptySignature[:])
	}
	return signed, nil
}

// NewCosigner returns an author for signing and sending other people's drafts. Sending needs no
// keys.
func NewCosigner(c *Client, keys ...ed25519.PrivateKey) (*Author, error) {
	outbox, err := c.outbox()
	return &Author{Keys: keys, To: c, Outbox: outbox}, err
}

// AuditorKeys returns the keys that may cosign with the hub: the unretired keys of all live
// auditors.
func AuditorKeys(institutions []*apiv1.Institution, now time.Time) (signers []risk.Signer, err error) {
	for _, institution := range institutions {
		if institution.Role != risk.RoleAuditor.String() || institution.Stage != risk.StageLive.String() {
			continue
		}
		reporter, err := risk.ParseID(institution.Reporter)
		if err != nil {
			return nil, err
		}
		keys, err := KeysInUse(institution.AuthorKeys, now)
		if err != nil {
			return nil, err
		}
		for _, id := range keys {
			signers = append(signers, risk.Signer{Reporter: reporter, Key: id, Algorithm: risk.Ed25519})
		}
	}
	return signers, nil
}

// VerifyAllowingAuditors is like [CommandDraft.Verify], but also accepts auditors' keys if the draft contains
// only complaint decisions.
func (d *CommandDraft) VerifyAllowingAuditors(network risk.Hash, institutions []*apiv1.Institution, now time.Time) error {
	return d.verify(network, now, func(reporter risk.ID) []*apiv1.AuthorKey {
		index := slices.IndexFunc(institutions, func(i *apiv1.Institution) bool { return i.Reporter == reporter.String() })
		if index < 0 {
			return nil
		}
		if isAuditor := institutions[index].Role == risk.RoleAuditor.String() && d.hasOnlyComplaintActs(); reporter != d.Author() && !isAuditor {
			return nil
		}
		return institutions[index].AuthorKeys
	})
}

// hasOnlyComplaintActs reports whether every command in the draft acts on complaints.
func (d *CommandDraft) hasOnlyComplaintActs() bool {
	return !slices.ContainsFunc(d.commands, func(c *risk.Command) bool { return c.Params.Kind() != risk.KindAnswerComplaints })
}

// Cosign adds this author's signatures to a draft.
func (a *Author) Cosign(d *CommandDraft) error {
	if _, err := d.MaySign(a.KeyIDs()...); err != nil {
		return err
	}
	for _, command := range d.signed { // record now, as another person may send the draft
		if err := a.Outbox.recordSending(command); err != nil {
			return err
		}
	}
	d.sign(a.Keys...)
	return nil
}

// SentBeforeError means that the draft was already sent.
type SentBeforeError struct{ Receipt *apiv1.Receipt }

func (e *SentBeforeError) Error() string { return e.message().Error() }

// Chinese is like Error, but in Chinese.
func (e *SentBeforeError) Chinese() string { return problem.Chinese(e.message()) }

func (e *SentBeforeError) message() error {
	return problem.Errorf("was sent before and is recorded as leaf %d of the ledger; there is nothing left to do", e.Receipt.Leaf)
}

// Send sends a draft that all keys have signed, and returns a receipt for each command. It returns
// a [SentBeforeError] if all commands were already sent.
func (d *CommandDraft) Send(ctx context.Context, author *Author) (receipts []*apiv1.Receipt, err error) {
	if _, missing := d.Signers(); len(missing) > 0 {
		return nil, problem.Errorf("is not signed by key %s yet; the key's holder must run risknet sign", joinIDs(missing))
	}
	sender, duplicates := author.WithoutDraft(), 0
	for _, signed := range d.signed {
		detector := &duplicateDetector{to: author.To}
		sender.To = detector
		receipt, err := sender.Send(ctx, signed)
		if receipt != nil {
			receipts = append(receipts, receipt)
		}
		if err != nil {
			return receipts, err
		}
		if detector.isRepeated {
			duplicates++
		}
	}
	if duplicates == len(d.signed) {
		return receipts, &SentBeforeError{receipts[len(receipts)-1]}
	}
	return receipts, nil
}

// duplicateDetector is a Submitter that detects whether someone else already sent a command. It looks
// only at the first response, since a retry may be a duplicate of our own first attempt.
type duplicateDetector struct {
	to         Submitter
	hasAnswer  bool
	isRepeated bool
}

func (d *duplicateDetector) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	receipt, err := d.to.Submit(ctx, in)
	if !d.hasAnswer {
		d.hasAnswer, d.isRepeated = true, receipt.GetRepeated()
	}
	return receipt, err
}
