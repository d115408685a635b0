package client

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/token"
)

// Report holds the content of a listing before its identifier is hashed into a token. [NewReport]
// sets the defaults, and [Report.Set] changes a field.
type Report struct {
	Kind  risk.Kind
	Value string // the raw identifier; it never leaves this process
	Item  risk.Item
	Body  risk.ListingBody
	// Delisted is the time at which the source removes the identifier from its own list, or zero if
	// unset. If that time has passed, the identifier is not listed.
	Delisted int64
	// Anybody allows identifiers that cover many subjects, such as com.cn or 11.0.0.0/8. Such
	// listings take effect only if the hub reports them.
	Anybody bool
	// CodeTable selects the table in which [Report.Set] looks up numeric risk types. If it is zero,
	// no table was chosen and the merchant table is used.
	CodeTable risk.CodeTable

	ambiguousTypeText string // the risk type as entered, if its meaning depends on CodeTable
	hasRole           bool
	hasOrigin         bool // in an import, the row has an origin of its own
	hasExpiry         bool // in an import, the row has an expiry of its own
	hasPastExpiry     bool // that expiry was rejected, because it has passed
	refusal           refusedRemoval
	doubts            listfile.Doubts

	extraIdentifiers          []identifier // additional identifiers in the same case
	acceptsSeveralIdentifiers bool         // the network accepts several identifiers per report

	isImported         bool  // the report is a record of an import
	cardWithoutLuhnErr error // the import's error for a card without a Luhn digit; nil if it lists them

	maskedField string // the first free-text field in which a personal number was masked
	cutsNotes   bool   // a note that is too long is shortened instead of rejected
	hasCutNote  bool

	chain        string // blockchain of a wallet address that has no chain prefix
	isDryRun     bool   // the report will not be signed, so it needs no commitment
	now          time.Time
	usedTimeZone bool // a date was interpreted in the report's time zone

	inspections *inspectionImport // set if the report is a merchant inspection; see inspections.go
	result      string            // result of the inspection
	inspectedOn span              // day of the inspection; zero if not known

	// isUndated is set if the user specified no source date. The date is then derived from
	// fileTime, which is the file's timestamp, or zero if unknown.
	isUndated bool
	fileTime  int64
}

// NewReport returns a report with these defaults: risk code 99, level 2, the black list, origin
// "own", evidence tier 2 (established), all purposes, and expiry after 30 days. Unless the advice is set, it is
// derived from the list and level. The argument now is the starting point for durations, and
// supplies the time zone for dates that have none.
func NewReport(kind risk.Kind, now time.Time) Report {
	return Report{
		Kind: kind,
		Item: risk.Item{Op: risk.ItemPublish, Code: 99, Level: 2, List: risk.ListBlack,
			Origin: risk.Origin{Kind: risk.OriginOwn}, Expiry: now.Add(720 * time.Hour).UnixMilli()},
		Body: risk.ListingBody{Part: risk.CaseRoleSuspect, Purposes: risk.AllPurposes, Tier: 2, Exit: risk.DefaultAppealInstructions()},
		now:  now,
	}
}

// Set parses text into the named field. If text is empty, Set does nothing.
func (r *Report) Set(field, text string) error {
	if text == "" {
		return nil
	}
	set := reportFields[field]
	if r.inspections != nil {
		set = inspectionFields[field]
	}
	if set == nil {
		return problem.Errorf("%s: unknown listing field", field)
	}
	if err := set(r, text); err != nil {
		return listfile.AddFieldName(field, err)
	}
	return nil
}

// ReportFields returns the listing fields to which a column can be mapped. The identifier goes in
// the field "value", or in a field named after its kind, such as "phone".
func ReportFields() []string {
	fields := []string{"value"}
	for _, kind := range risk.AllKinds() {
		fields = append(fields, kind.String())
	}
	var others []string
	for field := range reportFields {
		if !slices.Contains(fields, field) {
			others = append(others, field)
		}
	}
	slices.Sort(others)
	return append(fields, others...)
}

var reportFields = func() map[string]func(*Report, string) error {
	fields := map[string]func(*Report, string) error{
		"value":         func(r *Report, v string) error { return r.addIdentifier(r.Kind, v) },
		"code":          (*Report).setRiskType,
		"level":         (*Report).setLevel,
		"list":          func(r *Report, v string) error { return parseInto(&r.Item.List, v, risk.ParseList) },
		"expires":       (*Report).setExpiry,
		"source_date":   (*Report).setSourceDate,
		"origin":        (*Report).setOrigin,
		"advice":        func(r *Report, v string) error { return parseInto(&r.Body.Action, v, risk.ParseAdvice) },
		"tier":          func(r *Report, v string) error { return setNumber(&r.Body.Tier, v, 0, int(risk.MaxTier)) },
		"role":          (*Report).setRole,
		"phases":        func(r *Report, v string) error { return parseInto(&r.Body.Phases, v, parsePhases) },
		"purposes":      func(r *Report, v string) error { return parseInto(&r.Body.Purposes, v, parsePurposes) },
		"handling":      func(r *Report, v string) error { return setNumber(&r.Body.Handling, v, 0, 65535) },
		"exit_days":     func(r *Report, v string) error { return setNumber(&r.Body.Exit.Days, v, 0, 65535) },
		"effective":     func(r *Report, v string) error { return parseInto(&r.Body.Effective, v, r.parseStart) },
		"found":         func(r *Report, v string) error { return parseInto(&r.Body.Found, v, r.parseStart) },
		"occurred_to":   func(r *Report, v string) error { return parseInto(&r.Body.OccurredTo, v, r.parseEnd) },
		"review":        func(r *Report, v string) error { return parseInto(&r.Body.Review, v, r.parseStart) },
		"category":      func(r *Report, v string) error { return setText(&r.Body.Category, v, risk.MaxNameBytes) },
		"channel":       func(r *Report, v string) error { return setText(&r.Body.Channel, v, risk.MaxNameBytes) },
		"reference":     func(r *Report, v string) error { return setText(&r.Body.Reference, v, risk.MaxNameBytes) },
		"legal_basis":   func(r *Report, v string) error { return setText(&r.Body.LegalBasis, v, risk.MaxTextBytes) },
		"note":          func(r *Report, v string) error { return r.setNote(&r.Body.Note, v) },
		"note_zh":       func(r *Report, v string) error { return r.setNote(&r.Body.NoteZH, v) },
		"exit_how":      func(r *Report, v string) error { return setText(&r.Body.Exit.How, v, risk.MaxTextBytes) },
		"exit_papers":   func(r *Report, v string) error { return setText(&r.Body.Exit.Papers, v, risk.MaxTextBytes) },
		"exit_whom":     func(r *Report, v string) error { return setText(&r.Body.Exit.Whom, v, risk.MaxTextBytes) },
		"occurred_from": func(r *Report, v string) error { return parseInto(&r.Body.OccurredFrom, v, r.parseStart) },
		"listed":        (*Report).setListed,
		"delisted":      func(r *Report, v string) error { return parseInto(&r.Delisted, v, r.parseDelisted) },
		"chain":         func(r *Report, v string) error { return setText(&r.chain, v, risk.MaxNameBytes) },
	}
	for _, kind := range risk.AllKinds() {
		fields[kind.String()] = func(r *Report, v string) error { return r.addIdentifier(kind, v) }
	}
	return fields
}()

// addIdentifier sets the report's identifier. Any additional identifiers in the record join the
// same case.
func (r *Report) addIdentifier(kind risk.Kind, value string) error {
	switch {
	case r.Value != "" && !r.acceptsSeveralIdentifiers:
		return errTwoIdentifiers
	case r.Value != "":
		r.extraIdentifiers = append(r.extraIdentifiers, identifier{kind: kind, value: value})
		return nil
	}
	r.Kind, r.Value = kind, value
	return nil
}

// parseStart parses a start time. A bare date means the start of that day in the report's time
// zone.
func (r *Report) parseStart(text string) (int64, error) {
	s, err := parseSpan(text, r.now.Location())
	r.usedTimeZone = r.usedTimeZone || s.day
	return s.first, err
}

// parseEnd parses an end time. A bare date means the end of that day.
func (r *Report) parseEnd(text string) (int64, error) {
	s, err := parseSpan(text, r.now.Location())
	r.usedTimeZone = r.usedTimeZone || s.day
	return s.last, err
}

func (r *Report) setExpiry(text string) error {
	r.hasExpiry = true
	return parseInto(&r.Item.Expiry, text, r.parseUntil)
}

func (r *Report) setOrigin(text string) error {
	r.hasOrigin = true
	return parseInto(&r.Item.Origin, text, parseOrigin)
}

// parseUntil parses an expiry, which is either a duration from now or a future time.
func (r *Report) parseUntil(text string) (int64, error) {
	if end, isPeriod, err := listfile.ParsePeriod(text, r.now); isPeriod {
		return end.UnixMilli(), err
	}
	if d, err := ParseDuration(text); err == nil {
		return r.now.Add(d).UnixMilli(), nil
	}
	at, err := r.parseEnd(text)
	switch {
	case err != nil:
		return 0, problem.Errorf("%q is neither a duration nor a time; write 30d, 3 months, 2026-12-31 or permanent", text)
	case at <= r.now.UnixMilli():
		r.hasPastExpiry = true
		return 0, problem.Errorf("%q is %s, which is in the past; use a future date",
			text, time.UnixMilli(at).In(r.now.Location()).Format(time.DateOnly))
	}
	return at, nil
}

// setListed parses the date on which the source listed the identifier. That date becomes both the
// event date and the listing's effective date. It may be up to a day in the future, because the
// source may be in another time zone. In that case the listing takes effect when it is reported.
func (r *Report) setListed(text string) error {
	at, err := r.parseStart(text)
	switch {
	case err != nil:
		return err
	case at > r.now.Add(24*time.Hour).UnixMilli():
		return problem.Errorf("%s is in the future; check that the column contains the date of listing", text)
	case at <= r.now.UnixMilli():
		r.Body.OccurredFrom, r.Body.Effective = at, at
	}
	return nil
}

// setSourceDate parses an explicit source date.
func (r *Report) setSourceDate(text string) error {
	r.isUndated = false
	return parseInto(&r.Item.SourceDate, text, r.parseStart)
}

// parseDelisted parses the time at which the source ended its listing. The prefix "after " is
// optional. Without it, today's date means that the listing has already ended.
func (r *Report) parseDelisted(text string) (int64, error) {
	text, isAfter := strings.CutPrefix(text, "after ")
	s, err := parseSpan(text, r.now.Location())
	r.usedTimeZone = r.usedTimeZone || s.day
	if now := r.now.UnixMilli(); !isAfter && s.first <= now {
		return min(s.last, now), err
	}
	return s.last, err
}

// isDelisted reports whether the source has ended its listing.
func (r *Report) isDelisted() bool { return r.Delisted != 0 && r.Delisted <= r.now.UnixMilli() }

// setLevel parses a risk level, written as a number or as a word such as "high".
func (r *Report) setLevel(text string) error {
	if err := setNumber(&r.Item.Level, listfile.NormaliseLevel(text), 1, 3); err != nil {
		return problem.Errorf("%w; write 1 for high (高), 2 for medium (中) or 3 for low (低)", err)
	}
	return nil
}

func setNumber[N ~uint8 | ~uint16](into *N, text string, low, high int) error {
	n, err := strconv.Atoi(strings.TrimSuffix(text, ".0")) // some programs write 2 as 2.0
	if err != nil || n < low || n > high {
		return problem.Errorf("%q is not a whole number from %d to %d", text, low, high)
	}
	*into = N(n)
	return nil
}

func parseInto[V any](into *V, text string, parse func(string) (V, error)) error {
	v, err := parse(text)
	if err == nil {
		*into = v
	}
	return err
}

func setText(into *string, text string, limit int) error {
	if len(text) > limit {
		return problem.Errorf("has %d bytes; at most %d are allowed", len(text), limit)
	}
	*into = text
	return nil
}

// setNote leaves the shortening to makeListing, because a personal number that is cut first could not be masked.
func (r *Report) setNote(into *string, text string) error {
	if r.cutsNotes {
		*into = text
		return nil
	}
	return setText(into, text, risk.MaxTextBytes)
}

// cutNote shortens a masked note to the limit. It masks again, because the start of a long number can look personal.
func (r *Report) cutNote(note string) string {
	if len(note) <= risk.MaxTextBytes {
		return note
	}
	r.hasCutNote = true
	return mask.Text(strings.ToValidUTF8(note[:risk.MaxTextBytes], ""))
}

// parseOrigin parses own, own:NAME, authority:NAME or copy:NAME.
func parseOrigin(text string) (risk.Origin, error) {
	name, source, _ := strings.Cut(text, ":")
	kind, err := risk.ParseOriginKind(name)
	switch {
	case err != nil || kind == risk.OriginLink:
		return risk.Origin{}, problem.Errorf("%q is not known; use own, own:NAME, authority:NAME or copy:NAME", text)
	case text == name && kind == risk.OriginOwn:
		return risk.Origin{Kind: kind}, nil
	case strings.TrimSpace(source) == "":
		return risk.Origin{}, problem.Errorf("%s needs the name of the source; write %s:NAME", name, name)
	}
	return risk.OriginNamed(kind, strings.TrimSpace(source)), nil
}

func parsePhases(text string) (set uint8, err error) {
	for _, name := range splitList(text) {
		phase, err := risk.ParsePhase(name)
		if err != nil {
			return 0, err
		}
		set |= 1 << phase
	}
	return set, nil
}

func parsePurposes(text string) (set risk.Purpose, err error) {
	if text == "all" {
		return risk.AllPurposes, nil
	}
	for _, name := range splitList(text) {
		purpose, err := risk.ParsePurpose(name)
		if err != nil {
			return 0, err
		}
		set |= purpose
	}
	return set, nil
}

// splitList splits text at plus signs, spaces, semicolons and commas.
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return c == '+' || c == ' ' || c == ';' || c == ',' })
}

// subject returns the normalised identifier.
func (r *Report) subject() (token.Subject, error) {
	switch {
	case r.Kind == 0:
		return token.Subject{}, problem.Errorf("kind: no identifier kind was specified; %s, or map a column to a kind",
			problem.Remedy("specify it with --kind", "choose it under “Kind”"))
	case r.Value == "":
		return token.Subject{}, problem.Errorf("%s: is empty; enter a value", r.Kind)
	}
	value := r.Value
	if r.chain != "" {
		if r.Kind != risk.KindWallet {
			return token.Subject{}, problem.Errorf("chain: applies only to wallets, not to the kind %s; omit the chain", r.Kind)
		}
		value = r.chain + ":" + value
	}
	s, err := token.Normalise(r.Kind, value)
	if card, isCard := cardWithoutLuhn(r.Kind, value, err); isCard && r.isImported {
		s, err = card, explainRoundedCard(card, r.cardWithoutLuhnErr)
	}
	if err != nil {
		return s, AsFieldError(err)
	}
	if r.Anybody {
		return s, nil
	}
	return s, RefuseBroadIdentifier(s)
}

// RefuseBroadIdentifier returns an error if an identifier covers many subjects, because a listing would
// affect all of them.
func RefuseBroadIdentifier(s token.Subject) error {
	why := token.WhyNonIdentifying(s)
	switch {
	case why != token.Identifying:
		return problem.Errorf("%s: %s; %s", s.Kind, why, placeholderHint(why))
	case s.Scope.Broad(): // an IP range; the case above handles top-level domains
		return problem.Errorf("%s: the range covers many institutions and households; list smaller ranges, with a prefix of /%d or longer (IPv6: /%d)",
			s.Kind, risk.BroadIPv4Bits, risk.BroadIPv6Bits)
	}
	return nil
}

// makeListing builds the item and body that list an identifier's token. Many people share a name,
// so a listing by name gets a special category, and its advice is capped at step_up.
func (r *Report) makeListing(s token.Subject, asked risk.TokenLookup, keys *Keyring) (risk.Item, risk.Body, error) {
	it, content := r.Item, r.Body
	it.SourceDate = r.sourceDate()
	if r.Delisted != 0 && r.Delisted < it.Expiry {
		// The network ignores an earlier expiry unless the listing's content changes too. So the
		// delisting date also becomes the review date, if there is none yet.
		it.Expiry = r.Delisted
		content.Review = cmp.Or(content.Review, r.Delisted)
	}
	it.Kind, it.Scope = asked.Kind, asked.Scope
	content.Token = asked.Token
	content.Epoch = asked.Epoch
	if keys != nil { // nil in a dry run
		content.PlainToken = keys.plainToken(s)
		content.AddFormerTokens(keys.ring.FormerTokens(s, asked.Epoch)...)
	}
	if content.Action == 0 {
		content.Action = DefaultAdvice(it.List, it.Level)
	}
	if err := r.protectVictim(&content); err != nil {
		return it, risk.Body{}, err
	}
	if s.Weak() {
		content.Category, content.Action = risk.CategoryName, min(content.Action, risk.StepUp)
	}
	if mayHavePersonalNumbers(&content) {
		masked := content // copy, so that content does not escape to the heap
		r.maskedField = maskListing(&masked)
		content = masked
	}
	content = r.withoutIdentifiers(content)
	content.Note, content.NoteZH = r.cutNote(content.Note), r.cutNote(content.NoteZH)
	if err := risk.CheckPublish(&it, r.now.UnixMilli()); err != nil {
		return it, risk.Body{}, AsFieldError(err)
	}
	data, err := content.Encode()
	if err != nil {
		return it, risk.Body{}, AsFieldError(err)
	}
	if r.isDryRun {
		return it, risk.Body{Data: data}, nil
	}
	body := risk.NewBody(data)
	it.Commitment = body.Commit()
	return it, body, nil
}

// DefaultAdvice returns the advice to use if the reporter specified none.
func DefaultAdvice(list risk.List, level risk.Level) risk.Advice {
	switch {
	case list == risk.ListWatch:
		return risk.Observe
	case list == risk.ListHint || level >= 3:
		return risk.StepUp
	default:
		return risk.Deny
	}
}

// Every member can read the free text in listings and commands, and some of it stays in the ledger
// for years. Personal numbers, such as phone and ID numbers, are therefore masked before signing;
// see package mask. Appeal instructions are exempt, because they contain hotline numbers.

// mayHavePersonalNumbers is a quick pre-check. If it returns false, the listing needs no masking.
func mayHavePersonalNumbers(body *risk.ListingBody) bool {
	return mask.MayContainNumber(body.Note) ||
		mask.MayContainNumber(body.NoteZH) ||
		mask.MayContainNumber(body.Reference) ||
		mask.MayContainNumber(body.Category) || mask.MayContainNumber(body.Channel) || mask.MayContainNumber(body.LegalBasis)
}

// maskListing masks the text fields of a listing and returns the name of the first field that
// changed.
func maskListing(body *risk.ListingBody) (firstField string) {
	for _, field := range []struct {
		name string
		text *string
		mask func(string) string
	}{
		{"note", &body.Note, mask.Text}, {"note_zh", &body.NoteZH, mask.Text}, {"reference", &body.Reference, mask.Reference},
		{"category", &body.Category, mask.Text}, {"channel", &body.Channel, mask.Text}, {"legal_basis", &body.LegalBasis, mask.Text},
	} {
		if masked := field.mask(*field.text); masked != *field.text {
			*field.text = masked
			if firstField == "" {
				firstField = field.name
			}
		}
	}
	return firstField
}

// personalNumberError returns the error that a strict import reports when field contains a personal
// number.
func personalNumberError(field string) error {
	return problem.Errorf("%s: the text contains a personal number, such as a phone or ID number, which every member could read; %s", field,
		problem.Remedy("remove the number, or import without --strict to mask it", "remove the number"))
}

// countMasked counts a record whose text was masked, or returns an error in a strict import. A
// record may produce several listings, but counts only once. previousField is the field that was
// masked in an earlier listing of the record, or "".
func (run *importRun) countMasked(report *Report, previousField string) error {
	switch {
	case report.maskedField == "":
		return nil
	case run.Strict:
		return personalNumberError(report.maskedField)
	case previousField == "":
		run.count(&run.result.Masked)
	}
	return nil
}

// maskParams masks the text in a command's parameters, which stay in the ledger forever.
func maskParams(params risk.Params) risk.Params {
	switch p := params.(type) {
	case *risk.ChangeStage:
		masked := *p
		masked.Comment = mask.Text(p.Comment)
		return &masked
	case *risk.SetPurposes:
		masked := *p
		masked.Comment = mask.Text(p.Comment)
		return &masked
	case *risk.StrikeErrors:
		masked := *p
		masked.Comment = mask.Text(p.Comment)
		return &masked
	case *risk.RevokeCertificate:
		masked := *p
		masked.Reason = mask.Text(p.Reason)
		return &masked
	default:
		return params
	}
}

// maskBodies masks the texts in the bodies of items. It does not change the caller's slices.
func maskBodies(items []risk.Item, bodies []risk.Body) ([]risk.Item, []risk.Body, error) {
	if len(items) != len(bodies) {
		return items, bodies, nil // the network refuses such a command
	}
	cloned := false
	for i := range bodies {
		if !mask.MayContainNumber(bodies[i].Data) {
			continue
		}
		data, err := maskBody(items[i].Op, bodies[i].Data)
		if err != nil {
			return nil, nil, err
		}
		if bytes.Equal(data, bodies[i].Data) {
			continue
		}
		if !cloned {
			items = slices.Clone(items)
			bodies = slices.Clone(bodies)
			cloned = true
		}
		bodies[i].Data = data
		items[i].Commitment = bodies[i].Commit()
	}
	return items, bodies, nil
}

func maskBody(op risk.ItemOp, data []byte) ([]byte, error) {
	switch op {
	case risk.ItemPublish, risk.ItemAddIdentifier:
		body, err := risk.DecodeListingBody(data)
		if err != nil {
			return data, nil // the network refuses an invalid body
		}
		if hasLabelledNumber(body.Reference) {
			body.Reference = "" // if it were masked, it could pass as new evidence against a cleared subject
		}
		maskListing(body)
		return body.Encode()
	case risk.ItemProtect:
		body, err := risk.DecodeProtectionBody(data)
		if err != nil {
			return data, nil
		}
		body.Covers, body.Comment = mask.Text(body.Covers), mask.Text(body.Comment)
		return body.Encode()
	case risk.ItemLift, risk.ItemSuspend, risk.ItemResume, risk.ItemUnprotect:
		return []byte(mask.Text(string(data))), nil
	default: // rule sets are masked earlier, by MaskComments
		return data, nil
	}
}

// MaskComments masks personal numbers in the comments of a rule set. Numbers in expressions are
// part of the rule and stay unchanged. It is for this module's use.
func MaskComments(source []byte) []byte {
	if !mask.MayContainNumber(source) {
		return source
	}
	lines := bytes.SplitAfter(source, []byte("\n"))
	for i, line := range lines {
		if start := commentStart(line); start >= 0 {
			lines[i] = append(slices.Clone(line[:start]), mask.Text(string(line[start:]))...)
		}
	}
	return bytes.Join(lines, nil)
}

func isLetterOrDigit(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' }

// commentStart returns the index of the # that begins a comment, or -1. Such a # is at the
// beginning of the line or after white space, and not inside quotes.
func commentStart(line []byte) int {
	quote := byte(0)
	for i, c := range line {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '"' || c == '\'') && (i == 0 || !isLetterOrDigit(line[i-1])): // not an apostrophe, as in don't
			quote = c
		case c == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t'):
			return i
		}
	}
	return -1
}

// Listing returns the item and the body that publish the report. Unlike an import, it ignores existing listings.
func (r *Report) Listing(keys *Keyring) (risk.Item, risk.Body, error) {
	subject, err := r.subject()
	if err != nil {
		return risk.Item{}, risk.Body{}, err
	}
	return r.makeListing(subject, keys.ring.ListSubject(subject), keys)
}
