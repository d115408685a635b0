package shared

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// ListingJSON is the output for one listing. A listing is one institution's entry about one
// identifier in the shared lists. docs/reference/glossary.md explains the terms in the field names.
type ListingJSON struct {
	ID           string            `json:"id"`
	Kind         string            `json:"kind"`
	Code         uint32            `json:"code"`
	Level        uint32            `json:"level"`
	List         string            `json:"list"`
	Advice       string            `json:"advice"`
	Reporter     string            `json:"reporter"`
	Name         string            `json:"reporter_name,omitempty"` // see NamesByReporterID
	ReportedAt   string            `json:"reported_at"`
	ExpiresAt    string            `json:"expires_at"`
	State        string            `json:"state"`
	Scope        string            `json:"scope,omitempty"`
	Origin       string            `json:"origin"`
	OriginRef    string            `json:"origin_ref,omitempty"`
	Role         string            `json:"role,omitempty"`
	Category     string            `json:"category,omitempty"`
	Channel      string            `json:"channel,omitempty"`
	Reference    string            `json:"reference,omitempty"`
	OccurredFrom string            `json:"occurred_from,omitempty"`
	Tier         uint32            `json:"tier"`
	Purposes     string            `json:"purposes,omitempty"`
	EffectiveAt  string            `json:"effective_at,omitempty"`
	EndedAt      string            `json:"ended_at,omitempty"`
	SourceDate   string            `json:"source_date,omitempty"`
	Note         string            `json:"note,omitempty"`
	NoteZH       string            `json:"note_zh,omitempty"`
	Exit         *apiv1.AnswerExit `json:"exit,omitempty"` // appeal instructions
	Why          string            `json:"why,omitempty"`  // reason for the last lift, suspension or resumption
	Revisions    uint32            `json:"revisions"`
	Epoch        uint32            `json:"epoch"`
	Token        string            `json:"token,omitempty"`

	ActionCounts  map[string]uint32 `json:"taken,omitempty"` // number of institutions that took each action
	FindingCounts map[string]uint32 `json:"found,omitempty"` // number of institutions with each finding
	// Complaint is the id of the newest complaint against the listing. VerifiesFrom is set while
	// that complaint is open. From that time on, the listing's advice is at most step_up (verify
	// the person again).
	Complaint    string `json:"complaint,omitempty"`
	VerifiesFrom string `json:"verifies_from,omitempty"`
	Ruling       string `json:"ruling,omitempty"` // see risk.RulingBinding

	// These fields are set only for a case, which is a report with several identifiers. The
	// Identifiers field contains all listings of the case. Matched contains the kinds of identifier
	// that "list get" searched for.
	CaseID      string           `json:"case_id,omitempty"`
	Identifiers []IdentifierJSON `json:"identifiers,omitempty"`
	Matched     []string         `json:"matched,omitempty"`

	// EmptyFilters names the filter flags of "list find" or "list export" that were passed without a value. Commands
	// that read listing ids refuse such a listing, because the search was wider than intended.
	EmptyFilters []string `json:"empty_filters,omitempty"`

	Label string `json:"-"` // the reporter's name in tables; see NamesByReporterID
}

func listingOf(l *apiv1.Listing) ListingJSON {
	scope := ""
	if s := l.GetScope(); s.GetFamily() != 0 {
		scope = risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)}.String()
	}
	findings := map[string]uint32{}
	for _, f := range l.Findings {
		findings[f.Result] = f.Institutions
	}
	return ListingJSON{
		FindingCounts: findings,
		Complaint:     l.Complaint,
		VerifiesFrom:  cli.TimeText(l.VerifiesFromMs),
		Ruling:        l.Ruling,
		ID:            l.Id,
		Kind:          l.Kind,
		Code:          l.Code,
		Level:         l.Level,
		List:          l.List,
		Advice:        l.Advice,
		Reporter:      l.Reporter,
		ReportedAt:    cli.TimeText(l.ReportedAtMs),
		ExpiresAt:     cli.TimeText(l.ExpiresAtMs),
		State:         l.State,
		Scope:         scope,
		Origin:        l.Origin,
		OriginRef:     l.OriginRef,
		Role:          l.Role,
		Category:      l.Category,
		Channel:       l.Channel,
		Reference:     l.Reference,
		OccurredFrom:  cli.TimeText(l.OccurredFromMs),
		Tier:          l.Tier,
		Purposes:      l.Purposes,
		EffectiveAt:   cli.TimeText(l.EffectiveMs),
		EndedAt:       cli.TimeText(l.EndedAtMs),
		SourceDate:    cli.TimeText(l.SourceDateMs),
		Note:          l.Note,
		NoteZH:        l.NoteZh,
		Exit:          apiv1.ExitOf(l.Exit),
		Why:           l.Why,
		Revisions:     l.Revisions,
		Epoch:         l.Epoch,
		Token:         fmt.Sprintf("%x", l.Token),
		ActionCounts:  apiv1.TakenOf(l.Taken),
		CaseID:        l.CaseId,
		Identifiers:   IdentifiersOf(l.Identifiers),
	}
}

// A fraud report with several identifiers creates a "case", with one listing per identifier. The
// output shows each case once. It shows only the kinds of the identifiers, because the network does
// not know their values.

// IdentifierJSON is the listing for one identifier in a case.
type IdentifierJSON struct {
	Listing string `json:"listing"`
	Kind    string `json:"kind"`
}

func IdentifiersOf(listings []*apiv1.CaseListing) (identifiers []IdentifierJSON) {
	for _, l := range listings {
		identifiers = append(identifiers, IdentifierJSON{l.Listing, l.Kind})
	}
	return identifiers
}

// KindText returns the name of a kind, beside the Chinese one in a Chinese locale.
func KindText(name string) string {
	kind, err := risk.ParseKind(name)
	if err != nil {
		return name
	}
	return cli.TermBeside(name, kind.Chinese())
}

// MatchedText formats the identifiers of a case that also appear in the payment. It returns "" if
// there are none.
func MatchedText(matched []apiv1.AnswerMatched) string {
	if len(matched) == 0 {
		return ""
	}
	var parts []string
	for _, m := range matched {
		parts = append(parts, SubjectText(m.Role, m.Kind))
	}
	return cli.Tr(" (one case, matched: %s)", strings.Join(parts, cli.Tr("{cases}, ")))
}

// SubjectText formats a subject's role and kind, such as "payee merchant".
func SubjectText(roleName, kind string) string {
	role, err := risk.ParseRole(roleName)
	if err != nil || role == risk.RoleOther {
		return KindText(kind)
	}
	parsedKind, err := risk.ParseKind(kind)
	if err != nil {
		return roleName + " " + kind
	}
	return cli.TermBeside(roleName+" "+kind, rules.RoleInChinese(role)+parsedKind.Chinese())
}

// ExplainCodes prints a legend for the risk codes in a table.
func ExplainCodes(w io.Writer, codes ...uint32) {
	slices.Sort(codes)
	for _, code := range slices.Compact(codes) {
		if name, ok := risk.RiskTypeOf(uint16(min(code, math.MaxUint16))); ok {
			cli.Printf(w, "code %d: %s (%s)\n", code, name.English, name.Chinese)
		}
	}
}

// ListingIDFlags holds the flags of a command that takes listing ids from arguments, a file or a
// pipe.
type ListingIDFlags struct{ File string }

// ListingIDsHelp is appended to the help of such commands. The %s is an example invocation.
const ListingIDsHelp = `
Pass listing ids, such as 41.7, as arguments or in a file with --file. The file can be a plain
list of ids, the output of another risknet command, or an export from the console. Use - to read
the ids from standard input:

  risknet list find -o ndjson … | %s -`

func AddListingFlags(cmd *cobra.Command) *ListingIDFlags {
	f := &ListingIDFlags{}
	cmd.Flags().StringVar(&f.File, "file", "", "read listing ids from this `file`, such as the output of \"risknet list find -o ndjson\"; use - for standard input")
	return f
}

// Read returns the listing ids without duplicates.
func (f *ListingIDFlags) Read(cmd *cobra.Command, arguments []string) (ids []risk.ListingID, err error) {
	inputIDs, err := cli.ReadIDs(cmd, arguments, f.File, "listing", "listings", "id")
	if err != nil {
		return nil, err
	}
	seen := map[risk.ListingID]bool{}
	for _, entry := range inputIDs {
		id, err := risk.ParseItemID(entry.Text)
		if err != nil {
			return nil, entry.LineError(err)
		}
		if !seen[id] {
			seen[id] = true
			ids = append(ids, id)
		}
	}
	return ids, nil
}
