package client

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// PreviewIdentifier is like [Client.PreviewAdvice] for a raw identifier. It sends the same tokens as a check,
// so the advice includes the listings of enclosing ranges.
func (c *Client) PreviewIdentifier(ctx context.Context, kind risk.Kind, raw string) (*apiv1.PreviewAdviceResponse, error) {
	var question Question
	if err := question.SetLenient(kind.String(), raw); err != nil {
		return nil, err
	}
	if err := question.Validate(); err != nil {
		return nil, err
	}
	keys, err := c.FreshKeyring(ctx) // unlike a check, a preview does not report outdated tokens
	if err != nil {
		return nil, err
	}
	request, _ := question.Request(keys, nil)
	return c.PreviewAdvice(ctx, request.Subjects[0])
}
