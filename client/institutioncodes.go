package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// InstitutionCodes returns the directory of acquirer and bank codes, with their aliases.
func (c *Client) InstitutionCodes(ctx context.Context) (*risk.InstitutionCodes, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.InstitutionCodesResponse, error) {
		return apiv1.NewRegistryClient(conn).InstitutionCodes(ctx, &apiv1.InstitutionCodesRequest{})
	})
	if err != nil {
		return nil, err
	}
	return decodeCodes(out.GetCodes())
}

// decodeCodes decodes a directory, ignoring identifier kinds that this version does not know.
func decodeCodes(in *apiv1.InstitutionCodes) (*risk.InstitutionCodes, error) {
	directory := &risk.InstitutionCodes{Version: in.GetVersion(), Closed: in.GetClosed()}
	for _, institution := range in.GetInstitutions() {
		if len(institution.Names) == 0 {
			return nil, fmt.Errorf("institution codes: an institution has no name; use the same version for client and node")
		}
		entry := risk.InstitutionCodeEntry{}
		for _, name := range institution.Kinds {
			if kind, err := risk.ParseKind(name); err == nil {
				entry.Kinds |= 1 << kind
			}
		}
		for _, name := range institution.Names {
			entry.Names = append(entry.Names, risk.InstitutionName{Name: name.Name, RetiredAt: name.RetiredAtMs, IsAbsorbed: name.Absorbed})
		}
		directory.List = append(directory.List, entry)
	}
	return directory, nil
}

// useCodes makes the keyring resolve institution codes with this directory when it hashes
// identifiers.
func (k *Keyring) useCodes(in *apiv1.InstitutionCodes) error {
	directory, err := decodeCodes(in)
	if err == nil {
		k.codes = token.NewCodes(directory, 0) // a time of 0 includes retired names
		k.ring = k.ring.WithCodes(k.codes)
	}
	return err
}

// addReasonsForUnknownCodes adds a reason to the answer for each institution code that is not in the
// directory. The node cannot do this, because it sees only hashes.
func (q *Question) addReasonsForUnknownCodes(k *Keyring, answer *apiv1.CheckResponse) {
	if answer == nil || answer.Error != "" {
		return
	}
	for i := range q.subjects {
		s := &q.subjects[i]
		if s.invalidReason != "" {
			continue
		}
		if state, code := k.codes.StateOf(s.subject.Kind, s.subject.Value); state == token.CodeUnknown {
			answer.Reasons = append(answer.Reasons, &apiv1.Reason{
				Rule:    risk.ReasonInput,
				Subject: int32(i),
				Advice:  risk.Allow.String(),
				Text:    token.UnknownCode(s.subject.Kind, code),
				TextZh:  token.UnknownCodeChinese(code),
			})
		}
	}
}

// UnlistedCodes counts, for each unknown or retired institution code, the records of an import that
// use it.
type UnlistedCodes struct{ Records map[UnlistedCode]int }

// UnlistedCode is an unknown or retired code for one identifier kind.
type UnlistedCode struct {
	Kind    risk.Kind
	Code    string
	Retired bool
}

// LineTexts describes the most frequent codes, one per line, followed by a count of the rest.
func (u *UnlistedCodes) LineTexts(keys *Keyring) (lines []i18n.Text) {
	const maxShown = 5
	codes := slices.SortedFunc(maps.Keys(u.Records), func(a, b UnlistedCode) int {
		return cmp.Or(u.Records[b]-u.Records[a], cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Code, b.Code))
	})
	for _, code := range codes[:min(len(codes), maxShown)] {
		records := i18n.Textf("{unlisted codes}1 record")
		if n := u.Records[code]; n > 1 {
			records = i18n.Textf("{unlisted codes}%d records", n)
		}
		lines = append(lines,
			i18n.Textf("{unlisted codes}%s: %s (%s); %s", code.Kind, code.describe(), records, code.suggest(keys.codes)),
		)
	}
	if remaining := len(codes) - maxShown; remaining > 0 {
		lines = append(lines, i18n.Textf("%d more institution codes are unknown or retired", remaining))
	}
	return lines
}

// String describes what is wrong with the code.
func (u UnlistedCode) String() string { return u.describe().String() }

func (u UnlistedCode) describe() i18n.Text {
	if u.Retired {
		return i18n.Textf("the institution code %q is retired", u.Code)
	}
	return i18n.Textf("no institution has the code %q", u.Code)
}

func (u UnlistedCode) suggest(codes *token.Codes) i18n.Text {
	if current := codes.Current(u.Kind, u.Code); current != "" {
		return i18n.Textf("{unlisted codes}use %s", current)
	}
	if known := u.knownOperator(); known != "" {
		return i18n.Textf("checks that name the operator %[1]s will not match; report the wallet as %[1]s:NUMBER", known)
	}
	return i18n.Textf("see risknet institution code list%s", problem.SuggestText(u.Code, codes.InUse(u.Kind)))
}

// knownOperator returns the wallet operator of which the code is another spelling, or "".
func (u UnlistedCode) knownOperator() string {
	if known := token.WalletOperatorOf(u.Code); u.Kind == risk.KindWallet && known != u.Code {
		return known
	}
	return ""
}

// countInstitutionCode counts a record whose institution code is unknown or retired. It returns
// an error instead if the code has no replacement and the hub has declared the directory complete.
func (run *importRun) countInstitutionCode(s token.Subject) error {
	if run.Keys == nil || run.AllowsUnknownCodes {
		return nil
	}
	state, code := run.Keys.codes.StateOf(s.Kind, s.Value)
	unlisted := UnlistedCode{Kind: s.Kind, Code: cmp.Or(s.WalletAlias(), code), Retired: state == token.CodeRetired}
	if state == token.CodeKnown && unlisted.Code == code {
		return nil
	}
	if run.Keys.codes.IsComplete() && run.Keys.codes.Current(s.Kind, code) == "" {
		return unlisted.refuse(run.Keys.codes)
	}
	if run.result.Unlisted == nil {
		run.result.Unlisted = &UnlistedCodes{Records: map[UnlistedCode]int{}}
	}
	run.result.Unlisted.Records[unlisted]++
	return nil
}

// refuse returns the error for a record with a code that has no replacement.
func (u UnlistedCode) refuse(codes *token.Codes) error {
	similar := problem.SuggestText(cmp.Or(u.knownOperator(), u.Code), codes.InUse(u.Kind))
	if u.Retired {
		return problem.Errorf("%s: the institution code %q is retired; see risknet institution code list%s", u.Kind, u.Code, similar)
	}
	return problem.Errorf("%s: no institution has the code %q; see risknet institution code list%s", u.Kind, u.Code, similar)
}
