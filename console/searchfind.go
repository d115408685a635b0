package console

import (
	"context"
	"encoding/hex"
	"errors"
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

// maxHits limits the results for each kind of record.
const maxHits = 8

// searchSource is one kind of record to search, such as payments.
type searchSource struct {
	name string
	find func(pc *pageContext, s *client.SearchText) ([]searchHit, error)
}

// searchLine searches for one whole line of input. If nothing matches, it searches for each number
// in the line separately.
//
// If the input might be a personal identifier, s.NeedsConfirmation is set. The input is then treated
// as an order number only if isConfirmedOrderNumber is true.
func (h *searchHandlers) searchLine(pc *pageContext, s *client.SearchText, isConfirmedOrderNumber bool) []resultGroup {
	lineResults := h.searchText(pc, s, isConfirmedOrderNumber)
	if len(lineResults.Hits) > 0 {
		return []resultGroup{lineResults}
	}
	numbers, err := s.SplitNumbers()
	if err != nil {
		lineResults.Failures = append(lineResults.Failures, pc.explainError(err).Text)
	}
	if len(numbers) == 0 {
		return []resultGroup{lineResults}
	}
	var groups []resultGroup
	for i := range numbers {
		groups = append(groups, h.searchText(pc, &numbers[i], isConfirmedOrderNumber))
	}
	return groups
}

// searchText searches all applicable kinds of records concurrently.
func (h *searchHandlers) searchText(pc *pageContext, s *client.SearchText, isConfirmedOrderNumber bool) resultGroup {
	sources := h.searchSources(pc, s, isConfirmedOrderNumber)
	results, errs := make([][]searchHit, len(sources)), make([]error, len(sources))
	var wg sync.WaitGroup
	for i, source := range sources {
		wg.Go(func() { results[i], errs[i] = source.find(pc, s) })
	}
	wg.Wait()
	group := resultGroup{Text: s.Text, AsksIfOrder: h.canSeePayments() && s.NeedsConfirmation && !isConfirmedOrderNumber}
	var names []string
	for i, source := range sources {
		if !slices.Contains(names, source.name) {
			names = append(names, source.name)
		}
		if group.Hits = append(group.Hits, results[i]...); errs[i] != nil && !isNotFound(errs[i]) {
			errView := pc.explainError(errs[i])
			group.Failures = append(group.Failures, pc.translate("%s cannot be searched now. ", source.name)+errView.Hint+errView.Text)
		}
	}
	group.SearchedKinds = strings.Join(names, pc.translate("{cases}, "))
	switch {
	case len(group.Hits) > 0:
	case s.Listing != "":
		group.MissingReason = h.missingListingReason(pc, s.Listing)
	case slices.Contains(names, pc.translate("the ledger")):
		group.MissingReason = h.ledgerEndHint(pc, s.Entry)
	}
	return group
}

// maxEntryDigits limits the length of a ledger entry number. Longer numbers are treated as
// identifiers.
const maxEntryDigits = 9

// ledgerEndHint returns a hint with the number of the last ledger entry. It is shown when the user
// searches for an entry that does not exist yet.
func (h *searchHandlers) ledgerEndHint(pc *pageContext, entry string) string {
	if len(entry) > maxEntryDigits {
		return ""
	}
	log, err := h.openLedgerReader()
	if err != nil {
		return "" // findEntry has already reported this error
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(pc.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	return pc.lastEntryText(checkpoint.Size)
}

func (l locale) lastEntryText(size uint64) string {
	return l.translate("The last entry of the ledger is %d.", size-1)
}

// missingListingReason explains why there is no listing with the given id. It returns "" if the
// ledger cannot be read.
func (c *Console) missingListingReason(pc *pageContext, text string) string {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return ""
	}
	log, err := c.openLedgerReader()
	if err != nil {
		return ""
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(pc.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	if id.Leaf >= checkpoint.Size {
		return pc.lastEntryText(checkpoint.Size)
	}
	bodies, err := log.Bodies(pc.Context(), id.Leaf)
	switch {
	case err != nil:
		return ""
	case int(id.Item) < len(bodies) && bodies[id.Item].Erased():
		return pc.translate("The text of this listing is deleted. Either the listing was withdrawn, or it ended at least six months ago. Search for its subject to see the remaining information. If this number belongs to a renewal, search for the number of the original listing instead.")
	}
	return pc.translate("Entry %d of the ledger has no listing with this number.", id.Leaf)
}

// searchSources returns the kinds of records to search for s. It skips kinds that s cannot match
// and kinds that the user is not allowed to see.
func (h *searchHandlers) searchSources(pc *pageContext, s *client.SearchText, isConfirmedOrderNumber bool) (sources []searchSource) {
	addSource := func(english string, find func(*pageContext, *client.SearchText) ([]searchHit, error)) {
		sources = append(sources, searchSource{pc.translate(english), find})
	}
	canSeePayments := h.canSeePayments()
	if canSeePayments && s.Order != "" && (isConfirmedOrderNumber || !s.NeedsConfirmation) {
		addSource("payments", h.findPayments)
		addSource("hold requests", h.findHoldsByOrder)
		addSource("warnings", h.findWarnings)
	}
	if isConfirmedOrderNumber {
		return sources
	}
	if s.Listing != "" {
		addSource("listings", h.findListing)
	}
	if s.ID != "" {
		if canSeePayments {
			addSource("payments", h.findDecision)
			addSource("hold requests", h.findHoldByID)
		}
		addSource("complaints", h.findComplaint)
	}
	if s.Entry != "" && !canSeePayments {
		addSource("the ledger", h.findEntry)
	}
	for i, kind := range s.Kinds {
		isLikely := i == 0 && (s.IsIdentifier || s.NeedsConfirmation)
		addSource("listings", func(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
			return h.findSubject(pc, s.Text, kind, isLikely)
		})
	}
	if s.ID != "" || strings.ContainsFunc(s.Text, unicode.IsLetter) {
		addSource("institutions", h.findInstitutions)
		addSource("{searchfind}rules", h.findRules)
		addSource("pages", h.findPages)
	}
	return sources
}

func (h *searchHandlers) findPayments(pc *pageContext, s *client.SearchText) (hits []searchHit, err error) {
	var decisions []*apiv1.Decision
	_, err = h.node.Decisions(pc.Context(), &apiv1.ListDecisionsRequest{TransactionId: s.Order, Limit: 100}, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.Decisions...)
		return nil
	})
	if len(decisions) == 0 {
		return nil, err
	}
	if apiv1.AreOnePayment(decisions) { // show only the newest answer
		return []searchHit{pc.paymentHit(decisions[0])}, nil
	}
	for _, decision := range decisions[:min(len(decisions), maxHits)] {
		hits = append(hits, pc.paymentHit(decision))
	}
	return hits, nil
}

func (pc *pageContext) paymentHit(d *apiv1.Decision) searchHit {
	r, badgeClass := newDecisionRow(d), "badge good"
	switch r.Advice {
	case risk.Allow.String(), risk.Observe.String():
	case risk.Deny.String():
		badgeClass = "badge bad"
	default:
		badgeClass = "badge warn"
	}
	return searchHit{Badge: pc.termLabel(r.Advice), BadgeClass: badgeClass, Text: strings.TrimSpace(pc.translate("Payment ") + r.Transaction),
		AtMS: r.AtMS, Details: pc.paymentAmount(d), URL: "decisions/" + r.ID}
}

// paymentAmount formats a payment's amount, or returns "" if it is unknown.
func (l locale) paymentAmount(d *apiv1.Decision) string {
	if d.Payment.GetAmount() == 0 {
		return ""
	}
	return l.formatMoney(d.Payment.Amount, d.Payment.Currency)
}

func (h *searchHandlers) findDecision(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	decision, err := h.node.Decision(pc.Context(), s.ID)
	if err != nil {
		return nil, err
	}
	return []searchHit{pc.paymentHit(decision)}, nil
}

func (h *searchHandlers) findHoldsByOrder(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	return h.holdHits(pc, &apiv1.ListHoldsRequest{Order: s.Order, NewestFirst: true})
}

func (h *searchHandlers) findHoldByID(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	return h.holdHits(pc, &apiv1.ListHoldsRequest{Id: s.ID, NewestFirst: true})
}

func (h *searchHandlers) holdHits(pc *pageContext, request *apiv1.ListHoldsRequest) (hits []searchHit, err error) {
	err = h.node.Holds(pc.Context(), request, func(hold *apiv1.Hold) error {
		if len(hits) == maxHits {
			return errLimitReached
		}
		row := pc.newHoldRow(hold)
		hits = append(hits, searchHit{Badge: pc.translate("hold"), BadgeClass: "badge", Text: row.StateText, Details: hold.Partner + pc.translate(", ") + pc.formatMoney(hold.Amount, hold.Currency), URL: "holds/" + hold.Id})
		return nil
	})
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	return hits, err
}

// findWarnings scans the newest warnings, because nodes do not index them by order number.
func (h *searchHandlers) findWarnings(pc *pageContext, s *client.SearchText) (hits []searchHit, err error) {
	readCount := 0
	err = h.node.Warnings(pc.Context(), &apiv1.ListWarningsRequest{NewestFirst: true}, func(warning *apiv1.OrderWarning) error {
		if readCount++; readCount > maxPartnerRecords || len(hits) == maxHits {
			return errLimitReached
		}
		if slices.Contains(warning.Orders, s.Order) {
			row := pc.newWarningRow(warning)
			hits = append(hits, searchHit{Badge: pc.translate("warning"), BadgeClass: "badge", Text: row.StateText, Details: warning.Partner + pc.translate(", ") + row.RiskType, URL: "warnings/" + warning.Id})
		}
		return nil
	})
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	return hits, err
}

// findComplaint finds a complaint by its id or by the complainant's receipt.
func (h *searchHandlers) findComplaint(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	complaint, err := h.node.Complaint(pc.Context(), s.ID, 0)
	if isNotFound(err) {
		complaint, err = h.node.Complaint(pc.Context(), s.Complaint, 0)
	}
	if isNotFound(err) {
		if e := h.findForwardedObjection(pc.Context(), s.Complaint); e != nil {
			return []searchHit{{Badge: pc.translate("complaint"), BadgeClass: "badge", Text: pc.translate("Waiting for the hub to open a case"), Details: pc.translate("listing %s", e.Listing), URL: "complaints/" + e.Complaint}}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return []searchHit{{Badge: pc.translate("complaint"), BadgeClass: "badge", Text: pc.lookupLabel(stateLabels, complaint.State), Details: pc.translate("listing %s", complaint.Listing), URL: "complaints/" + complaint.Id}}, nil
}

// findListing finds a listing by its id. Nodes index listings only by subject, so the subject is
// first looked up in the ledger.
func (h *searchHandlers) findListing(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	l, err := h.listingByID(pc.Context(), s.Listing)
	if err != nil || l == nil {
		return nil, err
	}
	return []searchHit{{Badge: pc.translate("listing"), BadgeClass: "badge", Text: pc.kindTitle(l.Kind) + pc.translate(": ") + pc.riskTypeName(l.Code), Details: pc.termLabel(l.State), URL: listingURL(l)}}, nil
}

// listingByID returns the listing with the given id, or nil if there is none.
func (c *Console) listingByID(ctx context.Context, text string) (*apiv1.Listing, error) {
	id, err := risk.ParseItemID(text)
	if err != nil {
		return nil, err
	}
	log, err := c.openLedgerReader()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	return audit.FindListing(ctx, log, c.node, id)
}

func (h *searchHandlers) findEntry(pc *pageContext, s *client.SearchText) ([]searchHit, error) {
	log, err := h.openLedgerReader()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(pc.Context())
	number, parseErr := strconv.ParseUint(s.Entry, 10, 64)
	if err != nil || parseErr != nil || number >= checkpoint.Size {
		return nil, err
	}
	entry := strconv.FormatUint(number, 10) // strips leading zeros
	return []searchHit{{Badge: pc.translate("entry"), BadgeClass: "badge", Text: pc.translate("Entry %s of the ledger", entry), URL: "ledger/" + entry}}, nil
}

// findSubject looks up text as an identifier of the given kind. isLikely means that text is probably
// of that kind. If so, findSubject returns a hit even if the identifier has no listings.
func (h *searchHandlers) findSubject(pc *pageContext, text string, kind risk.Kind, isLikely bool) ([]searchHit, error) {
	s, err := h.node.ListedSubject(pc.Context(), kind, text)
	if err != nil {
		return nil, err
	}
	listings, err := h.node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	stopped, hasMore := 0, false
	if h.canSeePayments() && (isLikely || len(listings) > 0) {
		stopped, hasMore = h.countStopped(pc.Context(), s)
	}
	if !isLikely && len(listings) == 0 {
		return nil, nil
	}
	h.rememberIdentifier(s, text)
	result := searchHit{Badge: pc.translate("{searchfind}not listed"), BadgeClass: "badge", Text: pc.kindTitle(s.Kind), URL: subjectURL(s)}
	if current := slices.DeleteFunc(slices.Clone(listings), listingHasEnded); len(current) > 0 {
		result.Badge, result.BadgeClass = pc.translate("listed"), "badge bad"
		result.Text += pc.translate(": ") + pc.summarizeRiskTypes(current)
	}
	if stopped > 0 {
		suffix := ""
		if hasMore {
			suffix = "+"
		}
		result.Details = pc.translate("Payments stopped at your institution in the last 30 days: %d%s", stopped, suffix)
	}
	return []searchHit{result}, nil
}

// kindTitle returns the capitalized name of an identifier kind.
func (l locale) kindTitle(kind string) string {
	name := l.subjectLabel("", kind)
	if l.chinese || name == "" {
		return name
	}
	return strings.ToUpper(name[:1]) + name[1:]
}

func listingHasEnded(l *apiv1.Listing) bool { return !slices.Contains(currentListingStates, l.State) }

// maxNamedTypes limits how many risk types a sentence lists by name.
const maxNamedTypes = 3

// summarizeRiskTypes lists the risk types of the listings, abbreviating a long list to "N more".
func (l locale) summarizeRiskTypes(listings []*apiv1.Listing) string {
	var types []string
	for _, listing := range listings {
		if name := l.riskTypeName(listing.Code); name != "" && !slices.Contains(types, name) {
			types = append(types, name)
		}
	}
	if unnamedCount := len(types) - maxNamedTypes; unnamedCount > 0 {
		types = append(types[:maxNamedTypes], l.translate("%d more", unnamedCount))
	}
	return strings.Join(types, l.translate("{cases}, "))
}

// countStopped counts a subject's stopped payments. It stops after 100 payments or when slowDataTimeout
// has elapsed. hasMore reports whether the count may be incomplete.
func (h *searchHandlers) countStopped(ctx context.Context, s *apiv1.Subject) (n int, hasMore bool) {
	ctx, cancel := context.WithTimeout(ctx, slowDataTimeout)
	defer cancel()
	next, err := h.node.Decisions(ctx, stoppedPaymentsRequest(s, 100), func(page *apiv1.ListDecisionsResponse) error {
		n += len(page.Decisions)
		return nil
	})
	return n, next != "" || err != nil
}

func stoppedPaymentsRequest(s *apiv1.Subject, limit uint32) *apiv1.ListDecisionsRequest {
	return &apiv1.ListDecisionsRequest{Subject: s, Advice: risk.StepUp.String(), FromMs: startOfDay(wallclock.Now()).AddDate(0, 0, 1-activityDays).UnixMilli(), Limit: limit}
}

// rememberIdentifier caches a raw identifier in memory, indexed by its tokens (keyed hashes). Pages
// can then show the identifier instead of a token.
func (c *Console) rememberIdentifier(s *apiv1.Subject, text string) {
	byToken := client.IdentifiersByToken{}
	for _, t := range s.Tokens {
		byToken[hex.EncodeToString(t.Token)] = text
	}
	c.identifiers.add(byToken)
}

// findInstitutions finds institutions by id or by part of their name. Members can find only their
// partners.
func (h *searchHandlers) findInstitutions(pc *pageContext, s *client.SearchText) (hits []searchHit, err error) {
	query := strings.ToLower(s.Text)
	badge := pc.translate("institution")
	matches := func(name string) bool { return strings.Contains(strings.ToLower(name), query) }
	if h.institutionNamesPath == "" { // members have no file of institution names
		partners, err := h.node.Partners(pc.Context())
		for _, p := range partners {
			if matches(p.Institution) {
				hits = append(hits, searchHit{Badge: badge, BadgeClass: "badge", Text: p.Institution, Details: pc.translate("hold requests to and from this institution"), URL: pageURL("holds", map[string][]string{"partner": {p.Institution}, "state": {"all"}})})
			}
		}
		return hits[:min(len(hits), maxHits)], err
	}
	reporterNames, err := h.loadNames(pc)
	for reporter, name := range reporterNames {
		if matches(name) || s.ID == reporter {
			page := "institutions/" + reporter
			if !h.canSeePayments() {
				page = pageURL("ledger", map[string][]string{"institution": {reporter}})
			}
			hits = append(hits, searchHit{Badge: badge, BadgeClass: "badge", Text: name, URL: page})
		}
	}
	slices.SortFunc(hits, func(a, b searchHit) int { return strings.Compare(a.Text, b.Text) })
	return hits[:min(len(hits), maxHits)], err
}
