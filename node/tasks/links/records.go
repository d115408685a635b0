package links

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// A question asks an acquirer whether one of its merchants belongs to a reported case. A request is
// an acquirer's "yes" as stored at the hub. Both are stored as a MerchantLink, and kept until their
// case ends. Only a request has Institution set; it identifies the acquirer that sent the request.

// The states of a question or request.
const (
	stateAsked    = "asked"   // waiting for the acquirer's answer
	stateNo       = "no"      // the acquirer has answered no
	stateYes      = "yes"     // the acquirer has answered yes; the hub has yet to decide
	stateInLedger = "entered" // the hub has listed the merchant number in the ledger
	stateRefused  = "refused" // the hub has refused the request
	stateEnded    = "ended"   // the listing has ended, or the link is no longer needed
)

// entryKinds maps the state of a question to the kind of its inbox entry. "link_passed" means that
// the answer is being forwarded to the hub.
var entryKinds = map[string]string{stateAsked: "link_asked", stateNo: "link_asked", stateYes: "link_passed",
	stateInLedger: "link_entered", stateRefused: "link_refused", stateEnded: "link_ended"}

const (
	maxLinks    = 20_000
	entryPrefix = "link-"
)

// linkID returns the id of a question if institution is empty, or else the id of that institution's request.
func linkID(institution string, number []byte, caseListing string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%x %s %s", number, caseListing, institution)))
}

// decodeLink returns nil if a record is damaged.
func decodeLink(r shared.Record) *apiv1.MerchantLink {
	link := &apiv1.MerchantLink{}
	if link.UnmarshalVT([]byte(r.Value)) != nil || len(link.Merchant.GetToken()) != len(risk.Token{}) {
		return nil
	}
	return link
}

// get returns a question or a request, given its id or the id of its inbox entry. It returns nil if
// there is none.
func (k *Keeper) get(id string) *apiv1.MerchantLink {
	if r, exists := k.links.Get(strings.TrimPrefix(id, entryPrefix)); exists {
		return decodeLink(r)
	}
	return nil
}

// selectLinks returns the matching links, sorted by answer time. If matches is nil, it returns all
// links.
func (k *Keeper) selectLinks(matches func(*apiv1.MerchantLink) bool) (links []*apiv1.MerchantLink) {
	for r := range k.links.All() {
		if link := decodeLink(r); link != nil && (matches == nil || matches(link)) {
			links = append(links, link)
		}
	}
	slices.SortFunc(links, func(a, b *apiv1.MerchantLink) int {
		return cmp.Or(cmp.Compare(a.AnsweredMs, b.AnsweredMs), cmp.Compare(a.Id, b.Id))
	})
	return links
}

// changeOrigin distinguishes a change that every node derives independently from a change made at a
// single node. A derived change never overwrites a later change made at a single node.
type changeOrigin bool

const computedByEveryNode, madeAtThisNode changeOrigin = true, false

// save stores a link and updates its inbox entry. If the node crashes in between,
// [Keeper.repairEntry] fixes the entry later.
func (k *Keeper) save(link *apiv1.MerchantLink, origin changeOrigin) error {
	link.Version++
	data, err := link.MarshalVT()
	if err != nil {
		return err
	}
	if err := k.links.Put(shared.Record{ID: link.Id, Value: string(data), IsDerived: bool(origin)}); err != nil {
		return err
	}
	return k.putEntry(link, needsAttention(link))
}

// needsAttention reports whether the link's state requires an open inbox entry.
func needsAttention(link *apiv1.MerchantLink) bool {
	if link.Institution != "" {
		return link.State == stateYes
	}
	return link.State != stateNo
}

// remove deletes a link that is no longer needed. It erases the tokens from the inbox entry,
// because the case may have been a false report. The entry is reopened only if this institution
// answered yes.
func (k *Keeper) remove(link *apiv1.MerchantLink, reason string) error {
	mustNotify := link.Institution == "" && (link.State == stateYes || link.State == stateInLedger)
	if k.inbox.Get(entryPrefix+link.Id) != nil || mustNotify {
		endedLink := &apiv1.MerchantLink{Id: link.Id, State: stateEnded, Reason: reason, Acquirer: link.Acquirer, CaseListing: link.CaseListing,
			Code: link.Code, Institution: link.Institution, Version: link.Version + 1}
		if err := k.putEntry(endedLink, mustNotify); err != nil {
			return err
		}
	}
	return k.links.Put(shared.Record{ID: link.Id, IsRemoved: true, IsDerived: true})
}

// repairEntry updates a link's inbox entry if the entry is older than the link. If the entry is
// missing, repairEntry creates it only for a link in stateAsked or stateYes.
func (k *Keeper) repairEntry(link *apiv1.MerchantLink) error {
	entry := k.inbox.Get(entryPrefix + link.Id)
	if entry == nil && link.State != stateAsked && link.State != stateYes || entry != nil && entry.MerchantLink.GetVersion() >= link.Version {
		return nil
	}
	return k.putEntry(link, needsAttention(link))
}

// putEntry copies a link into its inbox entry. If isOpen is false, it closes the entry. Otherwise
// it marks the entry as new if the link's state has changed.
func (k *Keeper) putEntry(link *apiv1.MerchantLink, isOpen bool) error {
	return k.inbox.Put(entryPrefix+link.Id, func(e *apiv1.InboxEntry) bool {
		hasNewState := e.MerchantLink.GetState() != link.State
		e.What, e.MerchantLink = entryKinds[link.State], proto.CloneOf(link)
		e.Kind, e.Token, e.Listing, e.Code = risk.KindMerchant.String(), e.MerchantLink.Merchant, cmp.Or(link.Listing, link.CaseListing), link.Code
		if link.Institution != "" {
			e.What = "link_requested"
		}
		if !isOpen {
			e.State = inbox.StateDone
		}
		return isOpen && hasNewState
	})
}
