package check

import (
	"cmp"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A reason whose Chinese says less than its English has a shorter sentence as its key, because a constant
// text needs no allocation.

// noSubject is the subject index for a reason that concerns no particular subject.
const noSubject = -1

// listingReason returns the reason for a listing. advice is the listing's contribution to the
// verdict. That is allow if the listing applies to another phase or is overridden by an exception.
func listingReason(found subjectListing, role risk.Role, advice risk.Advice, state risk.ListingState) risk.Reason {
	listing, body := &found.Listing, &found.Body
	r := risk.Reason{
		Listing: listing.ID, Code: listing.Item.Code, Level: listing.Item.Level, Advice: advice,
		Text: body.Note, TextZH: body.NoteZH, Subject: found.subject,
		List: listing.Item.List, Part: body.Part, Reporter: listing.Reporter,
		ReportedAt: listing.ReportedAt, Expires: listing.Item.Expiry, State: state, Taken: listing.Taken,
		Kind: listing.Item.Kind, Role: role, Case: listing.Case, Witnesses: uint16(found.support.Witnesses),
	}
	if r.Text == "" || r.TextZH == "" {
		text := defaultTextOf(&listing.Item)
		r.Text, r.TextZH = cmp.Or(r.Text, text.english), cmp.Or(r.TextZH, text.chinese)
	}
	// Exit holds the appeal instructions.
	if body.Exit != (risk.AppealInstructions{}) {
		r.Exit = &body.Exit
	}
	return r
}

// defaultText describes a listing that has no note.
type defaultText struct {
	key              uint64
	english, chinese string
}

// defaultTexts is a direct-mapped cache, because formatting takes a fifth of a check that finds a listing.
var defaultTexts [1021]atomic.Pointer[defaultText]

func defaultTextOf(item *risk.Item) *defaultText {
	key := uint64(item.Kind)<<32 | uint64(item.List)<<24 | uint64(item.Level)<<16 | uint64(item.Code)
	cached := &defaultTexts[key%uint64(len(defaultTexts))]
	if text := cached.Load(); text != nil && text.key == key {
		return text
	}
	text := &defaultText{key: key}
	text.english, text.chinese = risk.DefaultListingText(item)
	cached.Store(text)
	return text
}

func overrideReason(e *Exception, subject int) risk.Reason {
	text := e.Comment
	if text == "" {
		text = "this institution's own exception"
	}
	return risk.Reason{Rule: risk.ReasonOverride, Advice: e.Advice, Text: text,
		TextZH: i18n.Chinese("this institution's own exception"), Subject: subject, Expires: e.Expires}
}

func identityReason(subject int, expires int64, isForOnePayment bool) risk.Reason {
	r := risk.Reason{Rule: risk.ReasonIdentity, Advice: risk.Allow, Subject: subject, Expires: expires}
	if isForOnePayment {
		r.Text, r.TextZH = i18n.Both("the payer is already verified for this payment, so no further step_up is required")
	} else {
		r.Text, r.TextZH = i18n.Both("the payer is already verified on this device, so no further step_up is required")
	}
	return r
}

func waiverReason(subject int, expires int64) risk.Reason {
	r := risk.Reason{Rule: risk.ReasonIdentity, Advice: risk.Allow, Subject: subject, Expires: expires}
	r.Text, r.TextZH = i18n.Both("the payer is already verified on this device, so the payer's own listings require no further step_up")
	return r
}

func protectedReason(p *risk.ProtectionDetail, subject int) risk.Reason {
	return risk.Reason{Rule: risk.ReasonProtected, Advice: risk.Allow, Subject: subject, Expires: p.Expiry,
		Text:   fmt.Sprintf("%s is protected (%s), so reports alone cannot raise the advice above step_up; %s", p.Kind, p.Body.Covers, p.Body.Comment),
		TextZH: i18n.Chinese("the subject is protected, so reports alone cannot raise the advice above step_up")}
}

func damageReason(kind risk.Kind, subject int, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: risk.ReasonDamage, Advice: advice, Subject: subject,
		Text:   fmt.Sprintf("%s is listed, but this node cannot read its listings", kind),
		TextZH: i18n.Chinese("the subject is listed, but this node cannot read its listings")}
}

func staleReason(age, limit time.Duration, advice risk.Advice) risk.Reason {
	text := fmt.Sprintf("this node's data was last up to date %v ago; the limit is %v", age.Round(time.Millisecond), limit)
	if age == math.MaxInt64 {
		text = fmt.Sprintf("this node has not yet confirmed that its data is up to date; the age limit is %v", limit)
	}
	return risk.Reason{Rule: risk.ReasonStale, Advice: advice, Subject: noSubject,
		Text: text, TextZH: i18n.Chinese("this node's data is older than the limit")}
}

func ruleReason(r *rules.Rule, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: r.ID, Code: r.Code, Advice: advice, Text: r.ReasonEN, TextZH: r.ReasonZH, Subject: noSubject,
		PublicText: r.PublicReasonEN, PublicTextZH: r.PublicReasonZH}
}

func failedReason(r *rules.Rule, advice risk.Advice) risk.Reason {
	english, chinese := i18n.Both("rule %q failed, so the rule set's on_error advice applies", r.ID)
	return risk.Reason{Rule: risk.ReasonError, Code: r.Code, Advice: advice, Subject: noSubject, Text: english, TextZH: chinese}
}

func noProgramReason(version uint32, advice risk.Advice) risk.Reason {
	english, chinese := i18n.Both("rule set %d does not compile on this node, and no older rule set is available", version)
	return risk.Reason{Rule: risk.ReasonError, Advice: advice, Subject: noSubject, Text: english, TextZH: chinese}
}
