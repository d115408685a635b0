package console

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxHits is the largest number of results of one kind, such as payments.
const maxHits = 8

// searchPlace is a kind of records that a search goes through, such as payments.
type searchPlace struct {
	name string
	find func(v *visit, s *client.SearchText) ([]hit, error)
}

// findEach searches for a line of the typed text as a whole. If nothing is found, it searches for
// each number in the line.
func (d *searchDesk) findEach(v *visit, s *client.SearchText, isOrder bool) []resultsPart {
	lineResults := d.findLine(v, s, isOrder)
	if len(lineResults.Hits) > 0 {
		return []resultsPart{lineResults}
	}
	list, err := s.SplitNumbers()
	if err != nil {
		lineResults.Gaps = append(lineResults.Gaps, v.faultOf(err).Text)
	}
	if len(list) == 0 {
		return []resultsPart{lineResults}
	}
	var parts []resultsPart
	for i := range list {
		parts = append(parts, d.findLine(v, &list[i], isOrder))
	}
	return parts
}

// findLine searches all places at the same time.
func (d *searchDesk) findLine(v *visit, s *client.SearchText, isOrder bool) resultsPart {
	places := d.places(v, s, isOrder)
	found, faults := make([][]hit, len(places)), make([]error, len(places))
	var group sync.WaitGroup
	for i, p := range places {
		group.Go(func() { found[i], faults[i] = p.find(v, s) })
	}
	group.Wait()
	part := resultsPart{Text: s.Text, AsksIfOrder: d.hasPayments() && s.NeedsConfirmation && !isOrder}
	var names []string
	for i, p := range places {
		if !slices.Contains(names, p.name) {
			names = append(names, p.name)
		}
		if part.Hits = append(part.Hits, found[i]...); faults[i] != nil && !isMissing(faults[i]) {
			f := v.faultOf(faults[i])
			part.Gaps = append(part.Gaps, v.either(p.name+" cannot be searched now. ", p.name+"暂时无法查找。")+f.Hint+f.Text)
		}
	}
	part.Places = strings.Join(names, v.either(", ", "、"))
	switch {
	case len(part.Hits) > 0:
	case s.Listing != "":
		part.MissingReason = d.missingListingReason(v, s.Listing)
	case slices.Contains(names, v.either("the ledger", "账本")):
		part.MissingReason = d.ledgerEnd(v, s.Entry)
	}
	return part
}

// maxEntryDigits is the largest number of digits in the number of a ledger entry. A longer number
// is an identifier.
const maxEntryDigits = 9

// ledgerEnd returns a text with the number of the last entry of the ledger. The page shows it if a
// person searches for an entry that does not exist yet.
func (d *searchDesk) ledgerEnd(v *visit, entry string) string {
	if len(entry) > maxEntryDigits {
		return ""
	}
	log, err := d.ledger()
	if err != nil {
		return "" // the page shows this error already
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(v.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	return v.lastEntry(checkpoint.Size)
}

func (l locale) lastEntry(size uint64) string {
	return fmt.Sprintf(l.either("The last entry of the ledger is %d.", "账本的最后一条记录为第 %d 条。"), size-1)
}

// missingListingReason explains why there is no listing with the given id. The ledger can be too
// short, the entry can have no such listing, or the listing was deleted after its end. The text is
// empty if the ledger cannot be read.
func (c *Console) missingListingReason(v *visit, text string) string {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return ""
	}
	log, err := c.ledger()
	if err != nil {
		return ""
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(v.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	if id.Leaf >= checkpoint.Size {
		return v.lastEntry(checkpoint.Size)
	}
	bodies, err := log.Bodies(v.Context(), id.Leaf)
	switch {
	case err != nil:
		return ""
	case int(id.Item) < len(bodies) && bodies[id.Item].Erased():
		return v.either("The text of this listing is deleted: it was taken back, or ended half a year ago. Search for its subject to see what is still kept. If the entry has only renewed an older listing, that one keeps its own number.", "该名单记录的内容已清除：该记录已被撤回，或已终止满半年。可查找其主体，查看仍保留的信息。若该条目仅为续期，原名单记录沿用原编号。")
	}
	return fmt.Sprintf(v.either("Entry %d of the ledger has no listing with this number.", "账本第 %d 条中没有该编号的名单记录。"), id.Leaf)
}

// places returns the places where a search looks for s. It leaves out places whose records cannot
// match the form of s, and places that the person's role is not allowed to see.
func (d *searchDesk) places(v *visit, s *client.SearchText, isOrder bool) (all []searchPlace) {
	addPlace := func(english, chinese string, find func(*visit, *client.SearchText) ([]hit, error)) {
		all = append(all, searchPlace{v.either(english, chinese), find})
	}
	hasPayments := d.hasPayments()
	if hasPayments && s.Order != "" && (isOrder || !s.NeedsConfirmation) {
		addPlace("payments", "交易", d.findPayments)
		addPlace("hold requests", "止付请求", d.findHolds)
		addPlace("warnings", "风险提醒", d.findWarnings)
	}
	if isOrder {
		return all
	}
	if s.Listing != "" {
		addPlace("listings", "名单记录", d.findListing)
	}
	if s.ID != "" {
		if hasPayments {
			addPlace("payments", "交易", d.findDecision)
			addPlace("hold requests", "止付请求", d.findHold)
		}
		addPlace("complaints", "申诉", d.findComplaint)
	}
	if s.Entry != "" && !hasPayments {
		addPlace("the ledger", "账本", d.findEntry)
	}
	for i, kind := range s.Kinds {
		isLikely := i == 0 && (s.IsIdentifier || s.NeedsConfirmation)
		addPlace("listings", "名单记录", func(v *visit, s *client.SearchText) ([]hit, error) { return d.findSubject(v, s.Text, kind, isLikely) })
	}
	if s.ID != "" || strings.ContainsFunc(s.Text, unicode.IsLetter) {
		addPlace("institutions", "机构", d.findInstitutions)
		addPlace("rules", "规则", d.findRules)
		addPlace("pages", "页面", d.findPages)
	}
	return all
}

func (d *searchDesk) findPayments(v *visit, s *client.SearchText) (hits []hit, err error) {
	var answers []*apiv1.Decision
	_, err = d.node.Decisions(v.Context(), &apiv1.ListDecisionsRequest{TransactionId: s.Order, Limit: 100}, func(page *apiv1.ListDecisionsResponse) error {
		answers = append(answers, page.Decisions...)
		return nil
	})
	if len(answers) == 0 {
		return nil, err
	}
	if apiv1.OnePayment(answers) { // the newest answer counts
		return []hit{v.paymentHit(answers[0])}, nil
	}
	for _, a := range answers[:min(len(answers), maxHits)] {
		hits = append(hits, v.paymentHit(a))
	}
	return hits, nil
}

func (v *visit) paymentHit(d *apiv1.Decision) hit {
	r, colour := decisionRowOf(d), "badge good"
	switch r.Advice {
	case risk.Allow.String(), risk.Observe.String():
	case risk.Deny.String():
		colour = "badge bad"
	default:
		colour = "badge warn"
	}
	return hit{Badge: v.word(r.Advice), Colour: colour, Text: strings.TrimSpace(v.either("Payment ", "交易 ") + r.Transaction),
		AtMS: r.AtMS, More: v.paymentAmount(d), Address: "decisions/" + r.ID}
}

// paymentAmount returns the amount of a payment. The text is empty if the amount is not known.
func (l locale) paymentAmount(d *apiv1.Decision) string {
	if d.Payment.GetAmount() == 0 {
		return ""
	}
	return l.money(d.Payment.Amount, d.Payment.Currency)
}

func (d *searchDesk) findDecision(v *visit, s *client.SearchText) ([]hit, error) {
	decision, err := d.node.Decision(v.Context(), s.ID)
	if err != nil {
		return nil, err
	}
	return []hit{v.paymentHit(decision)}, nil
}

func (d *searchDesk) findHolds(v *visit, s *client.SearchText) ([]hit, error) {
	return d.holdHits(v, &apiv1.ListHoldsRequest{Order: s.Order, NewestFirst: true})
}

func (d *searchDesk) findHold(v *visit, s *client.SearchText) ([]hit, error) {
	return d.holdHits(v, &apiv1.ListHoldsRequest{Id: s.ID, NewestFirst: true})
}

func (d *searchDesk) holdHits(v *visit, in *apiv1.ListHoldsRequest) (hits []hit, err error) {
	err = d.node.Holds(v.Context(), in, func(hold *apiv1.Hold) error {
		if len(hits) == maxHits {
			return errLimitReached
		}
		row := v.holdRow(hold)
		hits = append(hits, hit{Badge: v.either("hold", "止付"), Colour: "badge", Text: row.StateText, More: hold.Partner + v.either(", ", "，") + v.money(hold.Amount, hold.Currency), Address: "holds/" + hold.Id})
		return nil
	})
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	return hits, err
}

// findWarnings looks through the newest warnings, because nodes cannot find warnings by their
// orders.
func (d *searchDesk) findWarnings(v *visit, s *client.SearchText) (hits []hit, err error) {
	readCount := 0
	err = d.node.Warnings(v.Context(), &apiv1.ListWarningsRequest{NewestFirst: true}, func(warning *apiv1.OrderWarning) error {
		if readCount++; readCount > maxReadHolds || len(hits) == maxHits {
			return errLimitReached
		}
		if slices.Contains(warning.Orders, s.Order) {
			row := v.warningRow(warning)
			hits = append(hits, hit{Badge: v.either("warning", "提醒"), Colour: "badge", Text: row.StateText, More: warning.Partner + v.either(", ", "，") + row.Type, Address: "warnings/" + warning.Id})
		}
		return nil
	})
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	return hits, err
}

// findComplaint finds a complaint by the id that our pages show, or by the receipt that a merchant
// has.
func (d *searchDesk) findComplaint(v *visit, s *client.SearchText) ([]hit, error) {
	found, err := d.node.Complaint(v.Context(), s.ID, 0)
	if isMissing(err) {
		found, err = d.node.Complaint(v.Context(), s.Complaint, 0)
	}
	if isMissing(err) {
		if e := d.objectionAtHub(v.Context(), s.Complaint); e != nil {
			return []hit{{Badge: v.either("complaint", "申诉"), Colour: "badge", Text: v.either("With the hub, not opened yet", "待清算机构受理"), More: v.translate("listing %s", e.Listing), Address: "complaints/" + e.Complaint}}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return []hit{{Badge: v.either("complaint", "申诉"), Colour: "badge", Text: v.labelOf(stateTexts, found.State), More: v.translate("listing %s", found.Listing), Address: "complaints/" + found.Id}}, nil
}

// findListing finds a listing by its ID. The ledger has the token (keyed hash) of the listing's
// subject, and the node finds the listing by that token.
func (d *searchDesk) findListing(v *visit, s *client.SearchText) ([]hit, error) {
	l, err := d.listingBy(v.Context(), s.Listing)
	if err != nil || l == nil {
		return nil, err
	}
	return []hit{{Badge: v.either("listing", "名单"), Colour: "badge", Text: v.kindTitle(l.Kind) + v.either(": ", "：") + v.riskType(l.Code), More: v.word(l.State), Address: listingPage(l)}}, nil
}

// listingBy finds a listing by its id. It returns nil if the network has no such listing, or has it
// no longer.
func (c *Console) listingBy(ctx context.Context, text string) (*apiv1.Listing, error) {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return nil, err
	}
	log, err := c.ledger()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	return audit.FindListing(ctx, log, c.node, id)
}

func (d *searchDesk) findEntry(v *visit, s *client.SearchText) ([]hit, error) {
	log, err := d.ledger()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(v.Context())
	number, invalid := strconv.ParseUint(s.Entry, 10, 64)
	if err != nil || invalid != nil || number >= checkpoint.Size {
		return nil, err
	}
	entry := strconv.FormatUint(number, 10) // without zeros in front
	return []hit{{Badge: v.either("entry", "账本"), Colour: "badge", Text: v.either("Entry "+entry+" of the ledger", "账本第 "+entry+" 条"), Address: "ledger/" + entry}}, nil
}

// findSubject finds an identifier that has listings. If the text is likely an identifier of this
// kind, findSubject returns a result even if there are no listings. The result has the number of
// stopped payments of the subject.
func (d *searchDesk) findSubject(v *visit, text string, kind risk.Kind, isLikely bool) ([]hit, error) {
	s, err := d.node.ListedSubject(v.Context(), kind, text)
	if err != nil {
		return nil, err
	}
	list, err := d.node.ListingsOf(v.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	stopped, hasMore := 0, false
	if d.hasPayments() && (isLikely || len(list) > 0) {
		stopped, hasMore = d.countStopped(v.Context(), s)
	}
	if !isLikely && len(list) == 0 {
		return nil, nil
	}
	d.remember(s, text)
	result := hit{Badge: v.either("not listed", "未列入"), Colour: "badge", Text: v.kindTitle(s.Kind), Address: aboutPage(s)}
	if current := slices.DeleteFunc(slices.Clone(list), hasEnded); len(current) > 0 {
		result.Badge, result.Colour = v.either("listed", "已列入"), "badge bad"
		result.Text += v.either(": ", "：") + v.typesOf(current)
	}
	if stopped > 0 {
		suffix := ""
		if hasMore {
			suffix = "+"
		}
		result.More = fmt.Sprintf(v.either("Payments stopped here in 30 days: %d%s", "近 30 天本机构拦截 %d%s 笔"), stopped, suffix)
	}
	return []hit{result}, nil
}

// kindTitle returns the name of a kind of identifier, for the beginning of a line.
func (l locale) kindTitle(kind string) string {
	name := l.subject("", kind)
	if l.chinese || name == "" {
		return name
	}
	return strings.ToUpper(name[:1]) + name[1:]
}

func hasEnded(l *apiv1.Listing) bool { return !slices.Contains(currentStates, l.State) }

// maxNamedTypes is the largest number of risk types that a sentence names.
const maxNamedTypes = 3

// typesOf returns a text with the risk types of some listings. It names the first types, and gives
// the number of the others.
func (l locale) typesOf(list []*apiv1.Listing) string {
	var types []string
	for _, listing := range list {
		if name := l.riskType(listing.Code); name != "" && !slices.Contains(types, name) {
			types = append(types, name)
		}
	}
	if unnamedCount := len(types) - maxNamedTypes; unnamedCount > 0 {
		types = append(types[:maxNamedTypes], fmt.Sprintf(l.either("%d more", "另有 %d 类"), unnamedCount))
	}
	return strings.Join(types, l.either(", ", "、"))
}

// countStopped counts the stopped payments of a subject. It stops after briefWait or 100 payments,
// and hasMore is then true. The page about the subject counts more of them.
func (d *searchDesk) countStopped(ctx context.Context, s *apiv1.Subject) (n int, hasMore bool) {
	ctx, stop := context.WithTimeout(ctx, briefWait)
	defer stop()
	next, err := d.node.Decisions(ctx, stoppedPayments(s, 100), func(page *apiv1.ListDecisionsResponse) error {
		n += len(page.Decisions)
		return nil
	})
	return n, next != "" || err != nil
}

func stoppedPayments(s *apiv1.Subject, limit uint32) *apiv1.ListDecisionsRequest {
	return &apiv1.ListDecisionsRequest{Subject: s, Advice: risk.StepUp.String(), FromMs: dayOf(wallclock.Now()).AddDate(0, 0, 1-shownDays).UnixMilli(), Limit: limit}
}

// remember keeps an identifier in memory under its tokens. So pages that know only the tokens can
// show the identifier.
func (d *searchDesk) remember(s *apiv1.Subject, text string) {
	named := client.Named{}
	for _, t := range s.Tokens {
		named[hex.EncodeToString(t.Token)] = text
	}
	d.identifiers.add(named)
}

// findInstitutions finds institutions by their id, or by a part of their name. A member finds only
// its partners.
func (d *searchDesk) findInstitutions(v *visit, s *client.SearchText) (hits []hit, err error) {
	sought := strings.ToLower(s.Text)
	badge := v.either("institution", "机构")
	matches := func(name string) bool { return strings.Contains(strings.ToLower(name), sought) }
	if d.openings == "" {
		list, err := d.node.Partners(v.Context())
		for _, p := range list {
			if matches(p.Institution) {
				hits = append(hits, hit{Badge: badge, Colour: "badge", Text: p.Institution, More: v.either("hold requests from it and to it", "与该机构往来的止付请求"), Address: address("holds", map[string][]string{"partner": {p.Institution}, "state": {"all"}})})
			}
		}
		return hits[:min(len(hits), maxHits)], err
	}
	reporterNames, err := d.namesOf(v)
	for reporter, name := range reporterNames {
		if matches(name) || s.ID == reporter {
			page := "institutions/" + reporter
			if !d.hasPayments() {
				page = address("ledger", map[string][]string{"institution": {reporter}})
			}
			hits = append(hits, hit{Badge: badge, Colour: "badge", Text: name, Address: page})
		}
	}
	slices.SortFunc(hits, func(a, b hit) int { return strings.Compare(a.Text, b.Text) })
	return hits[:min(len(hits), maxHits)], err
}
