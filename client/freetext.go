package client

import (
	"bytes"
	"slices"

	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Every member can read the free text in listings and commands, and some of it stays in the ledger
// for years. Personal numbers, such as phone and ID numbers, are therefore masked before signing;
// see package mask. Appeal instructions are exempt, because they contain hotline numbers.

// mayHavePersonalNumbers is a quick pre-check. If it returns false, the listing needs no masking.
func mayHavePersonalNumbers(body *risk.ListingBody) bool {
	return mask.MayContainNumber(body.Note) || mask.MayContainNumber(body.NoteZH) || mask.MayContainNumber(body.Reference) ||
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
		{"note", &body.Note, mask.Text}, {"note_zh", &body.NoteZH, mask.Text}, {"reference", &body.Reference, mask.IfPersonalNumber},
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
			items, bodies, cloned = slices.Clone(items), slices.Clone(bodies), true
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
		if err != nil || maskListing(body) == "" {
			return data, nil // the network refuses an invalid body
		}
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
	default: // rule sets are masked earlier, by maskComments
		return data, nil
	}
}

// maskComments masks personal numbers in the comments of a rule set. Numbers in expressions are
// part of the rule and stay unchanged.
func maskComments(source []byte) []byte {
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
