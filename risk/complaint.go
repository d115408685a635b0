package risk

import (
	"slices"
)

// A complaint is an objection to a listing and to the other listings from the same report. The
// institution that opens it is the filer. The listing's reporter must answer. The network's
// operator (the hub) makes the decision when the reporter insists on the listing, or when the
// reporter is no longer live (for example, it is suspended).
//
// If the reporter or the hub misses a deadline, the listing's advice becomes less strict.
// No timer is involved. Instead, the deadlines are saved in the listing's record, and payment
// checks compare them with the current time; see [Dispute].

// firstProtocolWithComplaints is the first protocol that has complaints.
const firstProtocolWithComplaints = 6

// The time limits of a complaint, in days. Holidays such as Spring Festival do not count, except in
// RepeatComplaintDays and SealedTextDays; see [Holidays].
const (
	// AnswerDays is how long the reporter has to answer.
	AnswerDays = 7
	// LateDays is how late the reporter's answer may be before the listing ends. While the answer is
	// late, the listing advises at most [StepUp], that is, extra authentication.
	LateDays = 14
	// PapersDays is how long the filer has to send supporting documents ("papers"). The reporter's
	// deadline is postponed by the same time.
	PapersDays = 7
	// DecisionDays is how long the hub has to decide.
	DecisionDays = 14
	// HubLateDays is how late the hub's decision may be. After that, the listing advises at most
	// [StepUp].
	HubLateDays = 30
	// RepeatComplaintDays is the waiting period after a complaint ends. During this period, a new
	// complaint about the same listing is refused, unless the listing was revised.
	RepeatComplaintDays = 90
	// SealedTextDays is how long a complaint's encrypted texts are kept after it ends.
	SealedTextDays = 30
)

// Ground is the reason for a complaint.
type Ground uint8

// The grounds.
const (
	NotMe           Ground = 1 // the identifier does not belong to the reported person
	IdentityStolen  Ground = 2 // somebody else acted under the subject's name
	WrongFacts      Ground = 3
	NoLongerApplies Ground = 4 // the report was true, but no longer applies
	NoReasonGiven   Ground = 5
)

var groundNames = [...]string{NotMe: "not_me", IdentityStolen: "identity_stolen", WrongFacts: "wrong_facts", NoLongerApplies: "cured", NoReasonGiven: "no_reason_given"}

func (g Ground) String() string { return nameOf(groundNames[:], uint8(g), "ground") }

// Valid reports whether g is a known ground.
func (g Ground) Valid() bool { return g > 0 && int(g) < len(groundNames) }

// ParseGround reads a ground's name.
func ParseGround(name string) (Ground, error) {
	n, err := parseName(groundNames[:], name, "ground")
	return Ground(n), err
}

// Basis is the reason why a reporter insists on its listing.
type Basis uint8

// The bases.
const (
	IdentityChecked Basis = 1
	FactsChecked    Basis = 2
	WithPolice      Basis = 3 // the police or a court has opened a case
	StillApplies    Basis = 4
)

var basisNames = [...]string{IdentityChecked: "identity_checked", FactsChecked: "facts_checked", WithPolice: "with_police", StillApplies: "not_cured"}

func (b Basis) String() string { return nameOf(basisNames[:], uint8(b), "basis") }

// Valid reports whether b is a known basis.
func (b Basis) Valid() bool { return b > 0 && int(b) < len(basisNames) }

// ParseBasis reads the name of a basis.
func ParseBasis(name string) (Basis, error) {
	n, err := parseName(basisNames[:], name, "basis")
	return Basis(n), err
}

// ComplaintState is the state of a complaint.
type ComplaintState uint8

// The states. [Conceded] and all later states mean that the complaint is closed.
const (
	Open              ComplaintState = 1  // the reporter has to answer
	AwaitingDocuments ComplaintState = 2  // the reporter is waiting for documents
	Confirmed         ComplaintState = 3  // the reporter insists on the listing; the hub decides
	Referred          ComplaintState = 4  // the reporter is not live, so the hub decides
	Conceded          ComplaintState = 5  // the reporter agrees that the listing is wrong
	Upheld            ComplaintState = 6  // the hub keeps the listing
	Mitigated         ComplaintState = 7  // the hub reduced the advice or ruled the subject a victim
	Overturned        ComplaintState = 8  // the hub has ended the listing
	Cancelled         ComplaintState = 9  // the filer withdrew the complaint
	Lapsed            ComplaintState = 10 // nobody answered in time, so the listing ended
	Void              ComplaintState = 11 // the listing ended for an unrelated reason
)

var complaintStateNames = [...]string{Open: "open", AwaitingDocuments: "more_papers", Confirmed: "confirmed", Referred: "referred", Conceded: "conceded",
	Upheld: "upheld", Mitigated: "amended", Overturned: "overturned", Cancelled: "cancelled", Lapsed: "lapsed", Void: "void"}

func (s ComplaintState) String() string {
	return nameOf(complaintStateNames[:], uint8(s), "complaint state")
}

// ParseComplaintState reads a state's name.
func ParseComplaintState(name string) (ComplaintState, error) {
	n, err := parseName(complaintStateNames[:], name, "complaint state")
	return ComplaintState(n), err
}

// Closed reports whether the complaint has ended.
func (s ComplaintState) Closed() bool { return s >= Conceded }

// WaitsFor returns the party that must act next: "reporter", "filer" or "hub". It returns "" once
// the complaint is closed.
func (s ComplaintState) WaitsFor() string {
	switch s {
	case Open:
		return "reporter"
	case AwaitingDocuments:
		return "filer"
	case Confirmed, Referred:
		return "hub"
	default:
		return ""
	}
}

// Complaint is the stored record of a complaint. Its texts are sealed, that is, encrypted for the
// institutions that may read them. They are stored separately; see [TextRecord].
//
// Listings and texts are identified by a leaf and an item. The leaf is the index of a command in
// the ledger, and the item is a position within that command. The byte layout is:
//
//	key:   'K' | complaint 16
//	value: u64 leaf | u16 item (of the listing) | reporter 16 | filer 16 |
//	       u8 ground | u8 state | u8 basis | i64 by | i64 ends | i64 papers | i64 next |
//	       u16 revisions | u8 steps { u64 leaf | u16 item (of the text) | u8 act | i64 at }
type Complaint struct {
	ID       ID // computed from the receipt; see [ComplaintID]
	Listing  ListingID
	Reporter ID // of the listing
	Filer    ID
	Ground   Ground
	State    ComplaintState
	Basis    Basis  // zero unless the reporter insists on the listing
	By       int64  // the deadline for the next answer; zero once closed
	Ends     int64  // when the listing ends if nobody answers; zero if never
	Papers   int64  // deadline for supporting documents; zero if none were requested
	Next     int64  // when sweepComplaints reads the record again
	Seen     uint16 // the listing's revision count when the complaint was opened
	Steps    []ComplaintStep
}

// ComplaintStep is one event in a complaint's history. The first step is the filing.
type ComplaintStep struct {
	Words ItemID       // the ID of the sealed text
	Act   ComplaintAct // zero for the filing, or if the complaint ended unanswered
	At    int64
}

// StateSince returns the time at which the current state began.
func (c *Complaint) StateSince() int64 {
	for _, step := range slices.Backward(c.Steps) {
		if step.Act != ShareKeys {
			return step.At
		}
	}
	return 0 // unreachable: the filing is always a step
}

// Due returns the deadline of the party that must act at time t; see [ComplaintState.WaitsFor]. It
// returns zero if the complaint is closed by then.
func (c *Complaint) Due(t int64) int64 {
	switch state := c.StateAt(t); {
	case state.Closed():
		return 0
	case state == AwaitingDocuments:
		return c.Papers
	default:
		return c.By
	}
}

// ComplaintID derives a complaint's id from its receipt, a random code that the complainant holds.
func ComplaintID(receipt [16]byte) ID {
	sum := hashWithDomain(domainReceipt, receipt[:])
	return ID(sum[:16])
}

func (c *Complaint) key() []byte { return keyOf(tableComplaint, c.ID[:]) }

func (c *Complaint) appendTo(dst []byte) []byte {
	dst = append(append(c.Listing.AppendTo(dst), c.Reporter[:]...), c.Filer[:]...)
	dst = append(dst, uint8(c.Ground), uint8(c.State), uint8(c.Basis))
	for _, t := range []int64{c.By, c.Ends, c.Papers, c.Next} {
		dst = putI64(dst, t)
	}
	dst = append(putU16(dst, c.Seen), uint8(len(c.Steps)))
	for _, s := range c.Steps {
		dst = putI64(append(s.Words.AppendTo(dst), uint8(s.Act)), s.At)
	}
	return dst
}

func (c *Complaint) read(r *reader) {
	c.Listing, c.Reporter, c.Filer = r.listing(), r.id(), r.id()
	c.Ground, c.State, c.Basis = Ground(r.u8()), ComplaintState(r.u8()), Basis(r.u8())
	c.By, c.Ends, c.Papers, c.Next = r.i64(), r.i64(), r.i64(), r.i64()
	c.Seen = r.u16()
	n := int(r.u8())
	if n == 0 || n > maxComplaintSteps {
		r.fail("the complaint has %d steps; 1 to %d are allowed", n, maxComplaintSteps)
		return
	}
	c.Steps = make([]ComplaintStep, n)
	for i := range c.Steps {
		c.Steps[i] = ComplaintStep{Words: r.listing(), Act: ComplaintAct(r.u8()), At: r.i64()} // r.listing reads any ItemID
	}
}

// maxComplaintSteps allows for the longest sequence (file, ask for papers, send papers, confirm,
// decide) plus [MaxKeyShares] ShareKeys acts.
const maxComplaintSteps = 5 + MaxKeyShares

// StateAt returns the state at time t. It does not detect that the listing ended for an unrelated
// reason; see [Void].
func (c *Complaint) StateAt(t int64) ComplaintState {
	switch {
	case (c.State == Open || c.State == AwaitingDocuments) && t >= c.Ends:
		return Lapsed
	case c.State == AwaitingDocuments && t >= c.Papers:
		return Open
	}
	return c.State
}

// ReadComplaint decodes the record of a [Complaint].
func ReadComplaint(key, value []byte) (*Complaint, error) {
	c := &Complaint{ID: ID(key[1:])}
	return c, readRecord(value, c.read)
}

// LoadComplaint reads a complaint. It returns nil if there is none with this id.
func LoadComplaint(st State, id ID) (*Complaint, error) {
	c := &Complaint{ID: id}
	raw, err := (&stateMachine{State: st}).load(c.key(), c.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return c, nil
}

// OpenComplaintCount counts the open complaints that an institution has filed. The hub's complaints
// are not counted. The byte layout is:
//
//	key:   'Q' | filer 16
//	value: u16 open
type OpenComplaintCount struct {
	Filer ID
	Open  uint16
}

func (f *OpenComplaintCount) key() []byte                { return keyOf(tableOpenComplaintCount, f.Filer[:]) }
func (f *OpenComplaintCount) appendTo(dst []byte) []byte { return putU16(dst, f.Open) }
func (f *OpenComplaintCount) read(r *reader)             { f.Open = r.u16() }

// Filing is one new complaint.
type Filing struct {
	Listing   ListingID
	Complaint ID
	Ground    Ground
}

// Complain opens complaints. The command's item i carries the sealed text of Filings[i]. The byte
// layout is:
//
//	u16 n { u64 leaf | u16 item | complaint 16 | u8 ground }
type Complain struct{ Filings []Filing }

const filingBytes = ItemIDBytes + 16 + 1

// Kind returns [KindComplain].
func (*Complain) Kind() CommandKind { return KindComplain }

func (p *Complain) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Filings)))
	for _, f := range p.Filings {
		dst = append(append(f.Listing.AppendTo(dst), f.Complaint[:]...), uint8(f.Ground))
	}
	return dst
}

func (p *Complain) read(r *reader) {
	p.Filings = make([]Filing, r.count(MaxItems, filingBytes))
	for i := range p.Filings {
		p.Filings[i] = Filing{Listing: r.listing(), Complaint: r.id(), Ground: Ground(r.u8())}
	}
}

// ComplaintAct is an action that a party takes on a complaint.
type ComplaintAct uint8

// The actions. complaintTransitions defines who may take each action, and when.
const (
	Concede        ComplaintAct = 1
	ConfirmListing ComplaintAct = 2
	AskPapers      ComplaintAct = 3
	SendPapers     ComplaintAct = 4
	Cancel         ComplaintAct = 5
	Uphold         ComplaintAct = 6
	Amend          ComplaintAct = 7
	Overturn       ComplaintAct = 8
	// ShareKeys grants another reader, or a newer key, access to the complaint's sealed texts. The
	// item's body contains the decryption keys. The complaint's state does not change.
	ShareKeys ComplaintAct = 9
)

var complaintActNames = [...]string{Concede: "concede", ConfirmListing: "confirm", AskPapers: "ask_papers", SendPapers: "send_papers",
	Cancel: "cancel", Uphold: "uphold", Amend: "amend", Overturn: "overturn", ShareKeys: "share"}

func (a ComplaintAct) String() string {
	return nameOf(complaintActNames[:], uint8(a), "act on a complaint")
}

// ParseComplaintAct reads an act's name.
func ParseComplaintAct(name string) (ComplaintAct, error) {
	n, err := parseName(complaintActNames[:], name, "act on a complaint")
	return ComplaintAct(n), err
}

// ComplaintAnswer is one act on one complaint.
type ComplaintAnswer struct {
	Complaint ID
	Act       ComplaintAct
	Basis     Basis // only for [ConfirmListing]
	// AtMost is used only with [Amend]. It is the strictest advice that the listing may still give.
	// Zero means that the hub rules instead that the subject is a victim, not a suspect.
	AtMost Advice
}

// AnswerComplaints acts on complaints. The command's item i carries the sealed text of Answers[i].
// The byte layout is:
//
//	u16 n { complaint 16 | u8 act | u8 basis | u8 at_most }
type AnswerComplaints struct{ Answers []ComplaintAnswer }

const complaintAnswerBytes = 16 + 3

// Kind returns [KindAnswerComplaints].
func (*AnswerComplaints) Kind() CommandKind { return KindAnswerComplaints }

func (p *AnswerComplaints) appendTo(dst []byte) []byte {
	dst = putU16(dst, uint16(len(p.Answers)))
	for _, a := range p.Answers {
		dst = append(append(dst, a.Complaint[:]...), uint8(a.Act), uint8(a.Basis), uint8(a.AtMost))
	}
	return dst
}

func (p *AnswerComplaints) read(r *reader) {
	p.Answers = make([]ComplaintAnswer, r.count(MaxItems, complaintAnswerBytes))
	for i := range p.Answers {
		p.Answers[i] = ComplaintAnswer{Complaint: r.id(), Act: ComplaintAct(r.u8()), Basis: Basis(r.u8()), AtMost: Advice(r.u8())}
	}
}

// Holiday is a period, such as Spring Festival, that does not count towards deadlines. From
// and To are Unix milliseconds, and To is exclusive.
type Holiday struct{ From, To int64 }

// Holidays lists the holidays in time order. The hub sets them. The byte layout is:
//
//	key:   'D'
//	value: u8 n { i64 from | i64 to }
type Holidays struct{ Periods []Holiday }

// SetHolidays replaces the list of holidays. Deadlines that were computed earlier do not
// change. The byte layout is:
//
//	u8 n { i64 from | i64 to }
type SetHolidays struct{ Periods []Holiday }

// Kind returns [KindSetHolidays].
func (*SetHolidays) Kind() CommandKind { return KindSetHolidays }

func (p *SetHolidays) appendTo(dst []byte) []byte { return appendPeriods(dst, p.Periods) }
func (p *SetHolidays) read(r *reader)             { p.Periods = readPeriods(r) }

func (*Holidays) key() []byte                  { return []byte{tableHolidays} }
func (d *Holidays) appendTo(dst []byte) []byte { return appendPeriods(dst, d.Periods) }
func (d *Holidays) read(r *reader)             { d.Periods = readPeriods(r) }

func appendPeriods(dst []byte, periods []Holiday) []byte {
	dst = append(dst, uint8(len(periods)))
	for _, p := range periods {
		dst = putI64(putI64(dst, p.From), p.To)
	}
	return dst
}

func readPeriods(r *reader) []Holiday {
	n := int(r.u8())
	if n > MaxHolidays {
		r.fail("the list has %d holiday periods; at most %d are allowed", n, MaxHolidays)
		return nil
	}
	periods := make([]Holiday, n)
	for i := range periods {
		periods[i] = Holiday{From: r.i64(), To: r.i64()}
	}
	return periods
}

// LoadHolidays reads the holidays. There are none before protocol 6.
func LoadHolidays(st State) (Holidays, error) {
	d := Holidays{}
	_, err := (&stateMachine{State: st}).load(d.key(), d.read)
	return d, err
}

// AddDays returns the time that is the given number of days later. Holidays do not count.
func (d *Holidays) AddDays(from int64, days int) int64 {
	t, remaining := from, int64(days)*dayMillis
	for _, p := range d.Periods {
		if p.To <= t {
			continue
		}
		if openMillis := max(0, p.From-t); openMillis >= remaining {
			break
		} else {
			remaining -= openMillis
		}
		t = p.To
	}
	return t + remaining
}

func (p *SetHolidays) apply(s *stateMachine) error {
	for i, period := range p.Periods {
		switch {
		case period.From < 0 || period.To > MaxTimeMillis || period.To <= period.From:
			return refuse(BadField, "periods", "a period must end after it begins")
		case period.To-period.From > MaxClosedMillis: // the maximum length of a holiday
			return refuse(BadField, "periods", "a period may last at most %d days, so that people listed by mistake do not wait too long", MaxClosedMillis/dayMillis)
		case i > 0 && period.From < p.Periods[i-1].To+ClosedApartMillis: // the minimum gap between holidays
			return refuse(BadField, "periods", "periods must be in order, with at least %d days between them", ClosedApartMillis/dayMillis)
		}
	}
	holidays := &Holidays{}
	raw, err := s.load(holidays.key(), holidays.read)
	if err != nil {
		return err
	}
	if slices.Equal(holidays.Periods, p.Periods) {
		return refuse(NothingToDo, "periods", "these periods are already set")
	}
	holidays.Periods = p.Periods
	return s.save(raw, holidays)
}

// Dispute holds the effect of complaints on a listing. It is stored in the listing's record, so a
// payment check needs no extra read. All listings of a [Case] have the same Dispute. Times are in
// Unix milliseconds. The byte layout is:
//
//	complaint 16 | i64 late | i64 ends | i64 expiry | u8 at_most | u8 flags (1 victim, 2 freed, 4 ruling)
//	with flag 4, from protocol 11 on: the ruling; see ruling.go
type Dispute struct {
	Complaint ID    // the newest complaint; zero if there was none
	Late      int64 // deadline after which the advice is at most step_up; zero if no complaint is open
	Ends      int64 // when the listing ends if the reporter does not answer, or zero
	Expiry    int64 // the expiry that the reporter set; zero if Ends is zero

	AtMost Advice // cap on the advice, set by the network's operator (the hub), or zero
	Victim bool   // the hub ruled that the subject is a victim
	Freed  bool   // a complaint ended the listing

	ruling ruling // sets AtMost and Victim, unless the listing has new evidence
}

const (
	disputeVictim = 1 << iota
	disputeFreed
	disputeHasRuling
	firstUnknownDisputeFlag
)

func (d *Dispute) appendTo(dst []byte) []byte {
	flags := uint8(0)
	if d.Victim {
		flags |= disputeVictim
	}
	if d.Freed {
		flags |= disputeFreed
	}
	dst = putI64(putI64(putI64(append(dst, d.Complaint[:]...), d.Late), d.Ends), d.Expiry)
	if d.storesRuling() {
		return d.ruling.appendTo(append(dst, uint8(d.AtMost), flags|disputeHasRuling))
	}
	return append(dst, uint8(d.AtMost), flags)
}

func readDispute(r *reader) Dispute {
	d := Dispute{Complaint: r.id(), Late: r.i64(), Ends: r.i64(), Expiry: r.i64(), AtMost: Advice(r.u8())}
	flags := r.u8()
	if flags&disputeHasRuling != 0 {
		d.ruling = readRuling(r)
	}
	if r.err == nil && (flags >= firstUnknownDisputeFlag || d.Complaint.IsZero() && !d.storesRuling()) {
		r.fail("a dispute has unknown flags (%d) or no complaint id", flags)
	}
	d.Victim, d.Freed = flags&disputeVictim != 0, flags&disputeFreed != 0
	return d
}

// Disputed reports whether a complaint about the listing is open.
func (l *Listing) Disputed() bool { return l.Dispute.Late != 0 }

// IsLimitedToStepUpAt reports whether the listing advises at most step_up (extra authentication) at
// time t. The cap applies if the reporter's answer or the hub's decision is overdue.
func (l *Listing) IsLimitedToStepUpAt(t int64) bool {
	return l.Dispute.Late != 0 && t >= l.Dispute.Late
}

// MayDelayMoneyAt reports whether the listing may still delay a settlement or justify an escrow at
// time t, despite any complaints. It may not if an answer to a complaint is overdue, or if the hub
// has capped the advice below delay_settlement.
func (l *Listing) MayDelayMoneyAt(t int64) bool {
	return !l.IsLimitedToStepUpAt(t) && (l.Dispute.AtMost == 0 || l.Dispute.AtMost >= DelaySettlement)
}

// isUnansweredAt reports whether the reporter's answer to a complaint is overdue at time t. The
// listing then no longer corroborates other reporters' listings.
func (l *Listing) isUnansweredAt(t int64) bool {
	return l.Dispute.Ends != 0 && l.IsLimitedToStepUpAt(t)
}

// endsByComplaint reports whether a complaint has ended the listing, or will end it if the reporter
// does not answer.
func (l *Listing) endsByComplaint() bool {
	return l.Dispute.Freed || l.Dispute.Ends != 0 && l.Item.Expiry == l.Dispute.Ends
}

// Amend applies the hub's ruling on a complaint to a decoded body. The stored body, which the
// reporter signed, is not changed.
func (l *Listing) Amend(body *ListingBody) {
	if l.Dispute.Victim {
		body.Part = CaseRoleVictim
	}
	if maxAdvice := l.Dispute.AtMost; maxAdvice != 0 {
		body.Action = min(body.Action, maxAdvice)
	}
}

// reporterExpiry returns the expiry set by the reporter, ignoring complaint deadlines.
func (l *Listing) reporterExpiry() int64 {
	if l.Dispute.Ends != 0 {
		return l.Dispute.Expiry
	}
	return l.Item.Expiry
}

// setExpiry sets the reporter's expiry. While a complaint awaits an answer, the effective expiry is
// capped at Dispute.Ends.
func (l *Listing) setExpiry(expiry int64) {
	l.Item.Expiry = expiry
	if l.Dispute.Ends != 0 {
		l.Dispute.Expiry = expiry
		l.Item.Expiry = min(expiry, l.Dispute.Ends)
	}
}

// setDeadlines sets the deadlines of a complaint. A deadline that does not apply is zero.
func (l *Listing) setDeadlines(late, ends int64) {
	expiry := l.reporterExpiry()
	l.Dispute.Late, l.Dispute.Ends, l.Dispute.Expiry = late, ends, 0
	l.setExpiry(expiry)
}
