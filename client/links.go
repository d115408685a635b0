package client

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// A blacklisted merchant may move to another acquirer, where it gets a new merchant number. The new
// acquirer is then asked whether it is the same merchant. If it confirms, the hub (the network
// operator) receives a request to blacklist the new number. The resulting listing is called a link,
// because it refers to the earlier report (the "case"); see [risk.LinkOrigin].

// These notes explain a link in the answer to a check.
const (
	linkNote   = "this merchant was reported under another number; its acquirer has confirmed that it is the same merchant"
	linkNoteZH = "该商户曾以其他商户编号被报送，其收单机构已确认为同一商户"
)

// Links returns the proposed links that our institution was asked to confirm. For the hub, it also
// returns the acquirers' requests. If states are given, it returns only links in those states.
func (c *Client) Links(ctx context.Context, states ...string) ([]*apiv1.MerchantLink, error) {
	return c.listLinks(ctx, &apiv1.ListLinksRequest{States: states})
}

func (c *Client) listLinks(ctx context.Context, in *apiv1.ListLinksRequest) ([]*apiv1.MerchantLink, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.LinkList, error) {
		return apiv1.NewLinksClient(conn).ListLinks(ctx, in)
	})
	return out.GetLinks(), err
}

// LinkQuestions returns the open questions about the merchants in the check q. If q contains no
// merchant, it returns all open questions.
func (c *Client) LinkQuestions(ctx context.Context, q *Question) ([]*apiv1.MerchantLink, error) {
	links, err := c.Links(ctx, "asked")
	if err != nil || len(links) == 0 {
		return nil, err
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	var merchantTokens []risk.TokenLookup
	for _, s := range q.subjects {
		if s.subject.Kind == risk.KindMerchant && s.err == nil {
			merchantTokens = append(merchantTokens, keys.ring.ExactTokens(s.subject)...)
		}
	}
	return slices.DeleteFunc(links, func(link *apiv1.MerchantLink) bool {
		return len(merchantTokens) > 0 &&
			!slices.ContainsFunc(merchantTokens, func(lookup risk.TokenLookup) bool {
				return slices.Equal(lookup.Token[:], link.Merchant.GetToken())
			})
	}), nil
}

// NamesKind reports whether the check has a subject of the given kind.
func (q *Question) NamesKind(kind risk.Kind) bool {
	return slices.ContainsFunc(q.subjects, func(s questionSubject) bool { return s.subject.Kind == kind })
}

// AnswerLink answers the question with the given id. answer is "yes" if the merchant number belongs
// to the reported merchant, and "no" otherwise.
func (c *Client) AnswerLink(ctx context.Context, id, answer string) (*apiv1.MerchantLink, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.MerchantLink, error) {
		return apiv1.NewLinksClient(conn).AnswerLink(ctx, &apiv1.AnswerLinkRequest{Id: id, Answer: answer})
	})
}

// RefuseLink refuses an acquirer's request to create a link. Only the hub may call it.
func (c *Client) RefuseLink(ctx context.Context, id, reason string) (*apiv1.MerchantLink, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.MerchantLink, error) {
		return apiv1.NewLinksClient(conn).RefuseLink(ctx, &apiv1.RefuseLinkRequest{Id: id, Reason: reason})
	})
}

// EnterLink grants an acquirer's request: it blacklists the merchant's new number as a link to the
// earlier case. Only the hub may call it. If the link already exists, EnterLink changes nothing.
func (c *Client) EnterLink(ctx context.Context, id string) (*apiv1.MerchantLink, error) {
	links, err := c.listLinks(ctx, &apiv1.ListLinksRequest{Id: id})
	if err != nil {
		return nil, err
	}
	if len(links) != 1 || links[0].Institution == "" {
		return nil, problem.Errorf("id: this is not a request from an acquirer; only the hub can enter links (as an acquirer, use risknet link yes)")
	}
	request := links[0]
	if request.State == "entered" {
		return request, nil
	}
	if request.State != "yes" {
		return nil, problem.Errorf("id: the request is not awaiting the hub's decision (its state is %s); the acquirer must confirm the merchant again", request.State)
	}
	item, body, err := c.newLinkItem(ctx, request)
	if err != nil {
		return nil, err
	}
	author, err := c.Author(ctx)
	if err != nil {
		return nil, err
	}
	receipt, err := author.Do(ctx, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	if err != nil {
		return nil, err
	}
	if outcome := receipt.Outcomes[0]; outcome.Status == risk.Refused.String() {
		return nil, linkRefusalError(outcome.Refusal, request)
	}
	links, err = c.listLinks(ctx, &apiv1.ListLinksRequest{Id: id})
	if err == nil && len(links) == 1 && links[0].State == "entered" {
		return links[0], nil
	}
	if receipt.Outcomes[0].Status != risk.Created.String() { // the hub has too many listings for this merchant
		return nil, linkRefusalError(risk.TooMany.String(), request)
	}
	request.State = "entered"
	request.Listing = receipt.Outcomes[0].Listing
	return request, nil
}

// newLinkItem returns the command item that creates the requested link. It does not copy the
// earlier case's notes or appeal instructions (Exit), because they may name the institution that
// reported the case.
func (c *Client) newLinkItem(
	ctx context.Context, request *apiv1.MerchantLink,
) (item risk.Item, body risk.Body, err error) {
	listings, err := c.ListingsOf(ctx, risk.KindCompany.String(), []*apiv1.AskedToken{request.Company})
	if err != nil {
		return item, body, err
	}
	index := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == request.CaseListing })
	if index < 0 {
		return item, body, linkRefusalError(risk.Ended.String(), request)
	}
	source := listings[index]
	item, sourceBody, err := itemAndBody(source)
	sourceID, idErr := risk.ParseItemID(source.Id)
	if err = cmp.Or(err, idErr); err != nil {
		return item, body, problem.Errorf("listing %s: %w", source.Id, err)
	}
	content := risk.ListingBody{
		Epoch:        risk.Epoch(request.Merchant.GetEpoch()),
		Part:         sourceBody.Part,
		Action:       risk.StepUp,
		Phases:       sourceBody.Phases,
		Purposes:     sourceBody.Purposes,
		OccurredFrom: sourceBody.OccurredFrom,
		OccurredTo:   sourceBody.OccurredTo,
		Effective:    sourceBody.Effective,
		Tier:         sourceBody.Tier,
		Exit:         risk.DefaultAppealInstructions(),
		Note:         linkNote,
		NoteZH:       linkNoteZH,
	}
	copy(content.Token[:], request.Merchant.GetToken())
	data, err := content.Encode()
	if err != nil {
		return item, body, AsFieldError(err)
	}
	body = risk.NewBody(data)
	item.Kind = risk.KindMerchant
	item.Origin = risk.LinkOrigin(sourceID)
	item.Commitment = body.Commit()
	item.Expiry, item.SourceDate = source.ExpiresAtMs, source.SourceDateMs
	return item, body, nil
}

// linkRefusalError explains why the network refused a link.
func linkRefusalError(refusal string, request *apiv1.MerchantLink) error {
	switch refusal {
	case risk.Ended.String(), risk.NotFound.String(), risk.BadExpiry.String():
		return problem.Errorf("id: the case of listing %s has ended or is suspended, so nothing can be linked to it", request.CaseListing)
	case risk.Cleared.String():
		return problem.Errorf("id: the same link was previously lifted as a mistake; refuse the request")
	case risk.TooMany.String():
		return problem.Errorf("id: the case or the merchant has too many links; refuse the request, and let the acquirer report the merchant")
	case risk.EpochClosed.String():
		return problem.Errorf("id: the request's token key is no longer in use; refuse the request, and ask the acquirer to submit its merchant list again")
	}
	return problem.Errorf("id: the network rejected the link (%s); a link must be signed by the hub, and the network must use protocol %d",
		refusal, risk.LinkProtocol)
}

// CreditCodes holds merchants and their credit codes (company registration numbers), as read from
// a table. Nodes receive only tokens (keyed hashes) of these values.
type CreditCodes struct {
	// Unreadable is the number of invalid credit codes, and FirstError describes the first one.
	// Only the code is dropped: the node can still report new listings of that line's merchant.
	Unreadable int
	FirstError error

	merchants []merchantWithCode
}

type merchantWithCode struct {
	epoch           risk.Epoch
	number, company risk.Token
	value           string // the normalised merchant number
}

// add adds the merchant of a row, with one pair of tokens (merchant number and credit code) for
// each token key in use.
func (list *CreditCodes) add(keys *Keyring, row Row, merchantColumn, companyColumn int) {
	if companyColumn < 0 || row.Cells[companyColumn] == "" {
		return
	}
	number, err := token.Normalise(risk.KindMerchant, row.Cells[merchantColumn])
	company, companyErr := token.Normalise(risk.KindCompany, row.Cells[companyColumn])
	if err = errors.Join(err, companyErr); err != nil {
		list.Unreadable++
		if list.Unreadable == 1 { // keep only the first error
			list.FirstError = problem.Errorf("line %d: %w", row.Line, AsFieldError(err))
		}
		return
	}
	companyTokens := keys.ring.ListingTokens(company)
	value := strings.Clone(number.Value)
	for i, lookup := range keys.ring.ListingTokens(number) {
		list.merchants = append(list.merchants, merchantWithCode{lookup.Epoch, lookup.Token, companyTokens[i].Token, value})
	}
}

// ReadWatched reads the subjects that a node should watch for new listings. It is like
// [Client.ReadTokens], but for a table of merchants it also returns their credit codes.
func (c *Client) ReadWatched(
	ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error),
) ([]risk.TokenLookup, *CreditCodes, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, nil, err
	}
	list := &CreditCodes{}
	merchantColumn := subjectColumn(rows, kind)
	companyColumn := -1
	if kind == risk.KindMerchant {
		companyColumn = slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == risk.KindCompany.String() })
	}
	var tokens []risk.TokenLookup
	err = c.newWatchReader(ctx, keys, kind).read(rows, exact, reject, func(lookups []risk.TokenLookup, row Row) {
		tokens = append(tokens, lookups...)
		list.add(keys, row, merchantColumn, companyColumn)
	})
	return tokens, list, err
}

// maxWatchedMerchants is the maximum number of merchants in one message.
const maxWatchedMerchants = 20_000

// WatchCreditCodes sends our merchants' credit codes to the node, replacing the previous list. list
// may be nil.
//
// The codes are compared with those of reported merchants. A match raises a question for our
// institution: are the two merchants the same business? WatchCreditCodes returns the open questions
// and the merchant numbers that they refer to.
func (c *Client) WatchCreditCodes(
	ctx context.Context, list *CreditCodes,
) (questions []*apiv1.MerchantLink, numbers IdentifiersByToken, err error) {
	var merchants []merchantWithCode
	if list != nil {
		merchants = list.merchants
	}
	numbers = IdentifiersByToken{}
	for isFirst := true; isFirst || len(merchants) > 0; isFirst = false {
		batch := merchants[:min(len(merchants), maxWatchedMerchants)]
		merchants = merchants[len(batch):]
		in := &apiv1.WatchMerchantsRequest{Anew: isFirst}
		numbersByToken := map[string]string{}
		for i := range batch {
			m := &batch[i]
			numbersByToken[string(m.number[:])] = m.value
			in.Merchants = append(in.Merchants, &apiv1.MerchantPair{
				Epoch:    uint32(m.epoch),
				Merchant: m.number[:],
				Company:  m.company[:],
				Acquirer: acquirerPrefix(token.Subject{Kind: risk.KindMerchant, Value: m.value}),
			})
		}
		out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.LinkList, error) {
			return apiv1.NewLinksClient(conn).WatchMerchants(ctx, in)
		})
		if IsLinksServiceUnavailable(err) && len(batch) == 0 {
			return nil, numbers, nil
		}
		if err != nil {
			return questions, numbers, problem.Errorf("the merchants are now watched, but some credit codes could not be compared with those of reported merchants: %w", err)
		}
		for _, question := range out.Links {
			numbers[hex.EncodeToString(question.Merchant.GetToken())] = numbersByToken[string(question.Merchant.GetToken())]
		}
		questions = append(questions, out.Links...)
	}
	return questions, numbers, nil
}

// IsLinksServiceUnavailable reports whether a call to the Links service failed because the node
// belongs to another institution. That service links merchants that are the same business.
func IsLinksServiceUnavailable(err error) bool {
	callErr, ok := errors.AsType[*CallError](err)
	return ok && callErr.Status.Code() == codes.PermissionDenied
}
