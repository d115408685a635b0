package client

import (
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
	"github.com/risknet/risknet/token"
)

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
		if list.Unreadable++; list.Unreadable == 1 { // keep only the first error
			list.FirstError = problem.Errorf("line %d: %w", row.Line, asFieldError(err))
		}
		return
	}
	companyTokens, value := keys.ring.ListingTokens(company), strings.Clone(number.Value)
	for i, lookup := range keys.ring.ListingTokens(number) {
		list.merchants = append(list.merchants, merchantWithCode{lookup.Epoch, lookup.Token, companyTokens[i].Token, value})
	}
}

// ReadWatched reads the subjects that a node should watch for new listings. It is like
// [Client.ReadTokens], but for a table of merchants it also returns their credit codes.
func (c *Client) ReadWatched(ctx context.Context, kind risk.Kind, rows *RowReader, exact bool, reject func(line int, err error)) ([]risk.TokenLookup, *CreditCodes, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, nil, err
	}
	list, merchantColumn, companyColumn := &CreditCodes{}, subjectColumn(rows, kind), -1
	if kind == risk.KindMerchant {
		companyColumn = slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == risk.KindCompany.String() })
	}
	var tokens []risk.TokenLookup
	err = keys.eachSubjectRow(kind, rows, exact, reject, func(lookup risk.TokenLookup, row Row) {
		tokens = append(tokens, lookup)
		list.add(keys, row, merchantColumn, companyColumn)
	})
	return sortedTokens(tokens), list, err
}

// maxWatchedMerchants is the maximum number of merchants in one message.
const maxWatchedMerchants = 20_000

// WatchCreditCodes sends our merchants' credit codes to the node, replacing the previous list. list
// may be nil.
//
// The codes are compared with those of reported merchants. A match raises a question for our
// institution: are the two merchants the same business? WatchCreditCodes returns the open questions
// and the merchant numbers that they refer to.
func (c *Client) WatchCreditCodes(ctx context.Context, list *CreditCodes) (questions []*apiv1.MerchantLink, numbers IdentifiersByToken, err error) {
	var merchants []merchantWithCode
	if list != nil {
		merchants = list.merchants
	}
	numbers = IdentifiersByToken{}
	for isFirst := true; isFirst || len(merchants) > 0; isFirst = false {
		batch := merchants[:min(len(merchants), maxWatchedMerchants)]
		merchants = merchants[len(batch):]
		in, numbersByToken := &apiv1.WatchMerchantsRequest{Anew: isFirst}, map[string]string{}
		for i := range batch {
			m := &batch[i]
			numbersByToken[string(m.number[:])] = m.value
			in.Merchants = append(in.Merchants, &apiv1.MerchantPair{Epoch: uint32(m.epoch), Merchant: m.number[:], Company: m.company[:],
				Acquirer: acquirerPrefix(token.Subject{Kind: risk.KindMerchant, Value: m.value})})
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

// IsLinksServiceUnavailable reports whether a call to the Links service failed because the node is
// too old or belongs to another institution. That service links merchants that are the same business.
func IsLinksServiceUnavailable(err error) bool {
	callErr, ok := errors.AsType[*CallError](err)
	return ok && (callErr.Status.Code() == codes.Unimplemented || callErr.Status.Code() == codes.PermissionDenied)
}
