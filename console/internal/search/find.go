package search

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxHits limits the results for each kind of record.
const maxHits = 8

// searchSource is one kind of record to search, such as payments.
type searchSource struct {
	name string
	find func(pc *web.Page, s *client.SearchText) ([]searchHit, error)
}

// searchLine searches for one whole line of input. If nothing matches, it searches for each number
// in the line separately.
//
// If the input might be a personal identifier, s.NeedsConfirmation is set. The input is then treated
// as an order number only if isConfirmedOrderNumber is true.
func (h *Handlers) searchLine(pc *web.Page, s *client.SearchText, isConfirmedOrderNumber bool) []resultGroup {
	lineResults := h.searchText(pc, s, isConfirmedOrderNumber)
	if len(lineResults.Hits) > 0 {
		return []resultGroup{lineResults}
	}
	numbers, err := s.SplitNumbers()
	if err != nil {
		lineResults.Failures = append(lineResults.Failures, pc.ExplainError(err).Text)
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
func (h *Handlers) searchText(pc *web.Page, s *client.SearchText, isConfirmedOrderNumber bool) resultGroup {
	sources := h.searchSources(pc, s, isConfirmedOrderNumber)
	results := make([][]searchHit, len(sources))
	errs := make([]error, len(sources))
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
		group.Hits = append(group.Hits, results[i]...)
		if errs[i] != nil && !web.IsNotFound(errs[i]) {
			errView := pc.ExplainError(errs[i])
			group.Failures = append(group.Failures,
				pc.Translate("%s cannot be searched now. %s", source.name, errView.Hint+errView.Text))
		}
	}
	group.Failures = slices.Compact(group.Failures) // each kind of identifier fails in the same way
	group.SearchedKinds = strings.Join(names, pc.Translate("{cases}, "))
	switch {
	case len(group.Hits) > 0:
	case s.Listing != "":
		group.MissingReason = h.listings.MissingListingReason(pc, s.Listing)
	case tagPattern.MatchString(s.Text) && s.Text[0] == '#':
		group.MissingReason = pc.Translate("A tag is found only after a page has shown it to you. Open the table that it comes from.")
	case slices.Contains(names, pc.Translate("the ledger")):
		group.MissingReason = h.ledgerEndHint(pc, s.Entry)
	default:
		group.MayHaveExpired = len(group.Failures) == 0 && slices.Contains(names, pc.Translate("payments"))
	}
	return group
}

// maxEntryDigits limits the length of a ledger entry number. Longer numbers are treated as
// identifiers.
const maxEntryDigits = 9

// ledgerEndHint returns a hint with the number of the last ledger entry. It is shown when the user
// searches for an entry that does not exist yet.
func (h *Handlers) ledgerEndHint(pc *web.Page, entry string) string {
	if len(entry) > maxEntryDigits {
		return ""
	}
	log, err := h.OpenLedgerReader()
	if err != nil {
		return "" // findEntry has already reported this error
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(pc.Context())
	if err != nil || checkpoint.Size == 0 {
		return ""
	}
	return listings.LastEntryText(pc.Locale, checkpoint.Size)
}

// searchSources returns the kinds of records to search for s. It skips kinds that s cannot match
// and kinds that the user is not allowed to see.
func (h *Handlers) searchSources(pc *web.Page, s *client.SearchText, isConfirmedOrderNumber bool) (sources []searchSource) {
	addSource := func(english string, find func(*web.Page, *client.SearchText) ([]searchHit, error)) {
		sources = append(sources, searchSource{pc.Translate(english), find})
	}
	canSeePayments := h.canSeePayments()
	if canSeePayments && s.Order != "" && (isConfirmedOrderNumber || !s.NeedsConfirmation) {
		addSource("payments", h.findPayments)
		addSource("hold requests", h.findHoldsByOrder)
		addSource("warnings", h.findWarnings)
	}
	if canSeePayments && s.WholeOrder != "" {
		addSource("payments", func(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
			return h.findPayments(pc, &client.SearchText{Order: s.WholeOrder})
		})
	}
	if isConfirmedOrderNumber {
		return sources
	}
	if tagPattern.MatchString(s.Text) {
		addSource("tags", h.findTagged)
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
		addSource("listings", func(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
			return h.findSubject(pc, s.Text, kind, isLikely)
		})
	}
	if h.Identifiers.Merchants != nil && !s.IsIdentifier {
		addSource("{searchfind}merchants", h.findMerchants)
	}
	if s.ID != "" || strings.ContainsFunc(s.Text, unicode.IsLetter) {
		addSource("institutions", h.findInstitutions)
		addSource("{searchfind}rules", h.findRules)
		addSource("pages", h.findPages)
	}
	return sources
}

func (h *Handlers) findPayments(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	var decisions []*apiv1.Decision
	var unreachable []string
	_, err = h.Node.Decisions(pc.Context(), &apiv1.ListDecisionsRequest{
		TransactionId: s.Order,
		Limit:         100,
	}, func(page *apiv1.ListDecisionsResponse) error {
		decisions, unreachable = append(decisions, page.Decisions...), page.Unreachable
		return nil
	})
	if len(decisions) == 0 {
		if err == nil && len(unreachable) > 0 {
			err = web.Errorf("%s may have this payment; not all its decisions have been copied to this node yet", strings.Join(unreachable, ", "))
		}
		return nil, err
	}
	found := activity.NewestFirst(stored.GroupAll(decisions))
	for _, p := range found[:min(len(found), maxHits)] {
		hits = append(hits, paymentHit(pc, activity.Row(p)))
	}
	return hits, nil
}

func paymentHit(pc *web.Page, d *apiv1.Decision) searchHit {
	r := payments.NewDecisionRow(d)
	badgeClass := "badge good"
	switch r.Advice {
	case risk.Allow.String(), risk.Observe.String():
	case risk.Deny.String():
		badgeClass = "badge bad"
	default:
		badgeClass = "badge warn"
	}
	return searchHit{
		Badge:      pc.TermLabel(r.Advice),
		BadgeClass: badgeClass,
		Text:       strings.TrimSpace(pc.Translate("{search hit}Payment %s", r.Transaction)),
		AtMS:       r.AtMS,
		Details:    payments.PaymentAmount(pc.Locale, d),
		URL:        "decisions/" + r.ID,
	}
}

func (h *Handlers) findDecision(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	decision, err := h.Node.Decision(pc.Context(), s.ID)
	if err != nil {
		return nil, err
	}
	return []searchHit{paymentHit(pc, decision)}, nil
}

func (h *Handlers) findHoldsByOrder(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	return h.holdHits(pc, &apiv1.ListHoldsRequest{Order: s.Order, NewestFirst: true})
}

func (h *Handlers) findHoldByID(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	return h.holdHits(pc, &apiv1.ListHoldsRequest{Id: s.ID, NewestFirst: true})
}

func (h *Handlers) holdHits(pc *web.Page, request *apiv1.ListHoldsRequest) (hits []searchHit, err error) {
	err = h.Node.Holds(pc.Context(), request, func(hold *apiv1.Hold) error {
		if len(hits) == maxHits {
			return web.ErrLimitReached
		}
		row := holds.NewHoldRow(pc.Locale, hold)
		hits = append(hits, searchHit{
			Badge:      pc.Translate("hold"),
			BadgeClass: "badge",
			Text:       row.StateText,
			Details:    pc.JoinWords(hold.Partner, pc.FormatMoney(hold.Amount, hold.Currency)),
			URL:        "holds/" + hold.Id,
		})
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
		err = nil
	}
	return hits, err
}

// findWarnings scans the newest warnings, because nodes do not index them by order number.
func (h *Handlers) findWarnings(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	readCount := 0
	err = h.Node.Warnings(pc.Context(), &apiv1.ListWarningsRequest{NewestFirst: true}, func(warning *apiv1.OrderWarning) error {
		readCount++
		if readCount > holds.MaxPartnerRecords || len(hits) == maxHits {
			return web.ErrLimitReached
		}
		if slices.Contains(warning.Orders, s.Order) {
			row := holds.NewWarningRow(pc.Locale, warning)
			hits = append(hits, searchHit{
				Badge:      pc.Translate("warning"),
				BadgeClass: "badge",
				Text:       row.StateText,
				Details:    pc.JoinWords(warning.Partner, row.RiskType),
				URL:        "warnings/" + warning.Id,
			})
		}
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
		err = nil
	}
	return hits, err
}

// findComplaint finds a complaint by its id or by the complainant's receipt.
func (h *Handlers) findComplaint(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	complaint, err := h.Node.Complaint(pc.Context(), s.ID, 0)
	if web.IsNotFound(err) {
		complaint, err = h.Node.Complaint(pc.Context(), s.Complaint, 0)
	}
	if web.IsNotFound(err) {
		if e := h.complaints.FindForwardedObjection(pc.Context(), s.Complaint); e != nil {
			return []searchHit{
				{
					Badge:      pc.Translate("complaint"),
					BadgeClass: "badge",
					Text:       pc.Translate("Waiting for the hub to open a case"),
					Details:    pc.Translate("listing %s", e.Listing),
					URL:        "complaints/" + e.Complaint,
				},
			}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return []searchHit{
		{
			Badge:      pc.Translate("complaint"),
			BadgeClass: "badge",
			Text:       pc.LookupLabel(complaints.StateLabels, complaint.State),
			Details:    pc.Translate("listing %s", complaint.Listing),
			URL:        "complaints/" + complaint.Id,
		},
	}, nil
}

// findListing finds a listing by its id. Nodes index listings only by subject, so the subject is
// first looked up in the ledger.
func (h *Handlers) findListing(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	l, err := h.listings.ListingByID(pc.Context(), s.Listing)
	if err != nil || l == nil {
		return nil, err
	}
	return []searchHit{
		{
			Badge:      pc.Translate("listing"),
			BadgeClass: "badge",
			Text:       pc.Translate("%s: %s", pc.KindTitle(l.Kind), pc.RiskTypeName(l.Code)),
			Details:    pc.ListingStateText(l),
			URL:        listings.ListingURL(l),
		},
	}, nil
}

func (h *Handlers) findEntry(pc *web.Page, s *client.SearchText) ([]searchHit, error) {
	log, err := h.OpenLedgerReader()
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
	return []searchHit{
		{
			Badge:      pc.Translate("entry"),
			BadgeClass: "badge",
			Text:       pc.Translate("Ledger entry %s", entry),
			URL:        "ledger/" + entry,
		},
	}, nil
}

// findSubject looks up text as an identifier of the given kind. isLikely means that text is probably
// of that kind. If so, findSubject returns a hit even if the identifier has no listings.
func (h *Handlers) findSubject(pc *web.Page, text string, kind risk.Kind, isLikely bool) ([]searchHit, error) {
	s, err := h.Node.ListedSubject(pc.Context(), kind, text)
	if err != nil {
		return nil, err
	}
	found, err := h.Node.ListingsOf(pc.Context(), s.Kind, s.Tokens)
	if err != nil {
		return nil, err
	}
	now := h.listings.ReadAdviceNow(pc, s, found)
	if !isLikely && len(found) == 0 && !now.HasOwnAdvice {
		return nil, nil
	}
	h.RememberIdentifier(s, text)
	stopped, hasMore := 0, false
	if h.canSeePayments() {
		stopped, hasMore = h.countStopped(pc.Context(), pc.SearchedSubject(s))
	}
	result := searchHit{
		Badge:      describeListings(pc.Locale, found, "").Badge,
		BadgeClass: "badge",
		Text:       pc.JoinWords(pc.KindTitle(s.Kind), h.Identifiers.Merchant(s).Name),
		URL:        web.SubjectURL(s),
	}
	if current := slices.DeleteFunc(slices.Clone(found), listings.ListingHasEnded); len(current) > 0 {
		result.Text = pc.Translate("%s: %s", result.Text, summarizeRiskTypes(pc.Locale, current))
	}
	switch isListed := slices.ContainsFunc(found, isActiveAccusation); {
	case now.Advice == "" && now.Tone == "" && isListed: // the advice is not known
		result.BadgeClass, result.Details = "badge bad", now.Text
	case now.Advice == "": // terminated, or not known
		result.Badge, result.BadgeClass, result.Details = now.Badge, "badge "+now.Tone, now.Text
	case now.HasOwnAdvice || now.Advice != risk.Allow.String() && !now.IsFromListings:
		result.Badge, result.BadgeClass, result.Details = pc.TermLabel(now.Advice), "advice "+now.Advice, now.Text
	case isListed:
		result.BadgeClass = "badge bad"
	}
	result.Caveat = strings.Join(now.Notices, " ")
	if stopped > 0 {
		suffix := ""
		if hasMore {
			suffix = "+"
		}
		result.Details = pc.JoinSentences(result.Details, pc.Translate("Payments stopped at your institution in the last 30 days: %d%s", stopped, suffix))
	}
	return []searchHit{result}, nil
}

// maxNamedTypes limits how many risk types a sentence lists by name.
const maxNamedTypes = 3

// summarizeRiskTypes lists the risk types of the listings, abbreviating a long list to "N more".
func summarizeRiskTypes(l web.Locale, listings []*apiv1.Listing) string {
	var types []string
	for _, listing := range listings {
		if name := l.RiskTypeName(listing.Code); name != "" && !slices.Contains(types, name) {
			types = append(types, name)
		}
	}
	if unnamedCount := len(types) - maxNamedTypes; unnamedCount > 0 {
		types = append(types[:maxNamedTypes], l.Translate("%d more", unnamedCount))
	}
	return strings.Join(types, l.Translate("{cases}, "))
}

// countStopped counts a subject's stopped payments. It stops after 100 checks or when SlowDataTimeout
// has elapsed. hasMore reports whether the count may be incomplete.
func (h *Handlers) countStopped(ctx context.Context, s *apiv1.Subject) (n int, hasMore bool) {
	ctx, cancel := context.WithTimeout(ctx, web.SlowDataTimeout)
	defer cancel()
	var decisions []*apiv1.Decision
	next, err := h.Node.Decisions(ctx, stoppedPaymentsRequest(s, 100), func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.Decisions...)
		hasMore = page.SearchedFromMs > 0
		return nil
	})
	return len(activity.Stopped(decisions)), hasMore || next != "" || err != nil
}

func stoppedPaymentsRequest(s *apiv1.Subject, limit uint32) *apiv1.ListDecisionsRequest {
	return &apiv1.ListDecisionsRequest{
		Subject: s,
		Advice:  risk.StepUp.String(),
		FromMs:  web.StartOfDay(wallclock.Now()).AddDate(0, 0, 1-web.ActivityDays).UnixMilli(),
		Limit:   limit,
	}
}

// findInstitutions finds institutions by id or by part of their name. Members can find only their
// partners.
func (h *Handlers) findInstitutions(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	query := strings.ToLower(s.Text)
	badge := pc.Translate("institution")
	matches := func(name string) bool { return strings.Contains(strings.ToLower(name), query) }
	if h.InstitutionNamesPath == "" { // members have no file of institution names
		partners, err := h.Node.Partners(pc.Context())
		for _, p := range partners {
			if matches(p.Institution) {
				hits = append(hits, searchHit{
					Badge:      badge,
					BadgeClass: "badge",
					Text:       p.Institution,
					Details:    pc.Translate("hold requests to and from this institution"),
					URL:        web.URL("holds", map[string][]string{"partner": {p.Institution}, "state": {"all"}}),
				})
			}
		}
		return hits[:min(len(hits), maxHits)], err
	}
	reporterNames, err := h.LoadNames(pc)
	for reporter, name := range reporterNames {
		if matches(name) || s.ID == reporter {
			page := "institutions/" + reporter
			if !h.canSeePayments() {
				page = web.URL("ledger", map[string][]string{"institution": {reporter}})
			}
			hits = append(hits, searchHit{Badge: badge, BadgeClass: "badge", Text: name, URL: page})
		}
	}
	slices.SortFunc(hits, func(a, b searchHit) int { return strings.Compare(a.Text, b.Text) })
	return hits[:min(len(hits), maxHits)], err
}

// pageTopics maps search terms to sections within pages.
var pageTopics = []struct {
	keywords string // search terms in both languages
	text     web.Phrase
	page     string
}{
	{"certificates keys expiry 证书到期 密钥到期", web.Phrase("Certificates and keys: upcoming expirations"), "network#ends"},
}

// minASCIIQueryLength is the minimum length of an ASCII query. Other queries need only two
// characters, because Chinese words are shorter.
const minASCIIQueryLength = 3

// findPages searches pageTopics and the titles of the pages in the user's menu.
func (h *Handlers) findPages(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	query := strings.ToLower(s.Text)
	if n := utf8.RuneCountInString(query); n < minASCIIQueryLength && n == len(query) || n < 2 {
		return nil, nil
	}
	add := func(keywords, text, page string) {
		if len(hits) < maxHits && strings.Contains(strings.ToLower(keywords), query) {
			hits = append(hits, searchHit{Badge: pc.Translate("page"), BadgeClass: "badge", Text: text, URL: page})
		}
	}
	for _, entry := range h.Menu {
		for _, tab := range entry.Tabs {
			title := pc.Translate(tab.Title)
			add(tab.Title+" "+title, title, tab.Path)
		}
	}
	for _, t := range pageTopics {
		if _, tab := h.FindMenuEntry(strings.Split(t.page, "#")[0]); tab != "" {
			add(t.keywords, pc.Translate(string(t.text)), t.page)
		}
	}
	return hits, nil
}

// findRules searches the ids and explanations of the active rules.
func (h *Handlers) findRules(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil || sets.GetActive() == 0 || utf8.RuneCountInString(s.Text) < 2 {
		return nil, err
	}
	_, set, err := h.signing.ReadRuleSet(pc, sets.Active)
	if err != nil {
		return nil, err
	}
	query := strings.ToLower(s.Text)
	for _, rule := range set.Rules {
		if len(hits) < maxHits && strings.Contains(strings.ToLower(rule.ID+" "+rule.ReasonEN+" "+rule.ReasonZH), query) {
			hits = append(hits, searchHit{
				Badge:      pc.Translate("rule"),
				BadgeClass: "badge",
				Text:       rule.ID,
				Details:    pc.Localize(rule.ReasonEN, rule.ReasonZH),
				URL:        "rules#rule-" + rule.ID,
			})
		}
	}
	return hits, nil
}
