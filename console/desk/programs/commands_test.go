package programs

import (
	"context"
	"crypto/ed25519"
	"errors"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// failingNode answers each command with an error.
type failingNode struct{ err error }

func (n failingNode) Submit(context.Context, *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	return nil, &client.CallError{Status: status.Convert(n.err)}
}

// The desk forgets a refused command. After any other error, an earlier try may have taken effect.
func TestOnlyARefusalOfTheCommandEndsAPendingReport(t *testing.T) {
	forbidden := errors.New(`role "member" of member-1 may not use /risknet.v1.Commands/Submit`)
	reworded := rpcerror.WithCode(codes.Unauthenticated, errors.New("in other words"))
	for name, c := range map[string]struct {
		answer    error
		isRefused bool
	}{
		"the command is refused":           {wire.AddErrorDetails(rpcerror.AsRefusal(risk.UnknownKey, reworded)), true},
		"the certificate is forbidden":     {answer: wire.AddErrorDetails(rpcerror.From(forbidden, problem.Forbidden))},
		"the certificate is not accepted":  {answer: status.Error(codes.Unauthenticated, "certificate: is revoked")},
		"the request has an unknown field": {answer: status.Error(codes.InvalidArgument, "request: has fields that this node does not know")},
		"the refusal has no detail":        {answer: status.Error(codes.PermissionDenied, forbidden.Error())},
	} {
		t.Run(name, func(t *testing.T) {
			key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
			author := &client.Author{Reporter: risk.ID{1}, Keys: []ed25519.PrivateKey{key}, To: failingNode{c.answer}}
			signed, err := author.Sign(&risk.EndImport{Import: risk.ID{1}}, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			_, refusal, err := send(t.Context(), author, &command{Signed: signed.Encode()}, false)
			if (refusal != nil) != c.isRefused || (err != nil) == c.isRefused {
				t.Errorf("got the refusal %v and the error %v; want a refusal: %t", refusal, err, c.isRefused)
			}
		})
	}
}
