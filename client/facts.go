package client

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/structpb"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Own facts stay inside the institution. So a request is made without them, and they are added only
// once the certificate on the open stream shows a node of our own.

// SetFact adds a fact for the institution's own rules: a whole number, a word, true or false. It is
// the same as [Question.Set] with the field facts.NAME.
func (q *Question) SetFact(name, value string) error {
	switch {
	case !risk.IsFactName(name):
		return risk.ErrFactName
	case value == "" || slices.Contains(q.facts, risk.Fact{Name: name, Value: value}):
		return nil
	case slices.ContainsFunc(q.facts, func(f risk.Fact) bool { return f.Name == name }):
		return problem.Errorf("facts.%s: specified twice; remove one value", name)
	case len(q.facts) == risk.MaxFacts:
		return risk.ErrTooManyFacts
	}
	value = strings.ToValidUTF8(value[:min(len(value), risk.MaxNameBytes)], "?") // still unreadable, but it can be sent
	q.facts = append(slices.Clip(q.facts), risk.Fact{Name: name, Value: value})  // q may be a copy of a template
	return nil
}

// isOwnNode reports whether an open stream leads to a node of the client's institution.
func (c *Client) isOwnNode(stream grpc.ClientStream) bool {
	institution := answeringInstitution(stream.Context())
	return institution != "" && institution == c.institution()
}

// factsFor returns the field CheckRequest.Facts.
func (q *Question) factsFor(isOwnNode bool) map[string]*structpb.Value {
	if !isOwnNode || len(q.facts) == 0 {
		return nil
	}
	facts := make(map[string]*structpb.Value, len(q.facts))
	for _, fact := range q.facts {
		facts[fact.Name] = structpb.NewStringValue(fact.Value)
	}
	return facts
}

// markAnswer marks an answer from a node of another institution. A guest that sends no facts is at
// home there, and gets no mark.
func (q *Question) markAnswer(answer *apiv1.CheckResponse, isOwnNode bool) {
	if answer != nil && answer.Error == "" {
		answer.WithoutOwnRules = answer.OtherInstitution != nil || !isOwnNode && len(q.facts) > 0
	}
}

// invokeCheck calls the method Check, and makes the request only when it knows the node.
func (c *Client) invokeCheck(
	ctx context.Context, conn grpc.ClientConnInterface, request func(isOwnNode bool) any, answer any,
) (isOwnNode bool, err error) {
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{}, apiv1.Checks_Check_FullMethodName)
	if err != nil {
		return false, err
	}
	isOwnNode = c.isOwnNode(stream)
	if err := stream.SendMsg(request(isOwnNode)); err != nil {
		return isOwnNode, err
	}
	return isOwnNode, stream.RecvMsg(answer)
}

// checkOnce sends a request with the facts that the node may get.
func (c *Client) checkOnce(
	ctx context.Context, conn grpc.ClientConnInterface, q *Question, in *apiv1.CheckRequest,
) (*apiv1.CheckResponse, error) {
	answer := &apiv1.CheckResponse{}
	withFacts := func(isOwnNode bool) any {
		in.Facts = q.factsFor(isOwnNode)
		return in
	}
	isOwnNode, err := c.invokeCheck(ctx, conn, withFacts, answer)
	if err != nil {
		return nil, err
	}
	q.markAnswer(answer, isOwnNode)
	return answer, nil
}

// encodeFacts returns the encoded field CheckRequest.Facts, for an [Asker].
func (q *Question) encodeFacts() (data []byte) {
	for _, fact := range q.facts {
		var entry, value int
		data, entry = openField(data, 9)
		data = appendText(data, 1, fact.Name)
		data, value = openField(data, 2)
		data = appendText(data, 3, fact.Value) // Value.string_value
		data = closeField(data, value)
		data = closeField(data, entry)
	}
	return data
}

// appendTo appends the check to an encoded CheckBatchRequest.
func (a *attempt) appendTo(batch []byte, isOwnNode bool) []byte {
	if !isOwnNode || len(a.facts) == 0 {
		return append(batch, a.request...)
	}
	batch, start := openField(batch, 1)
	batch = append(batch, singleCheck(a.request)...)
	batch = append(batch, a.facts...)
	return closeField(batch, start)
}
